import type { OutgoingRecord } from '@tandem/log';
import type { RuleWindows } from '@tandem/rules/source';
import { type Leaf, longReachOf, type PlannedGroup } from '@tandem/rules/groups';
import {
  sampleSpansOf,
  SEAL_DELAY_MS,
  sealedUntil,
  spanAt,
  spansOf,
  TOP_LEVEL,
  UNSEALED_MS,
} from '@tandem/rules/parts';

import type { Loss } from '../records/losses.ts';
import { readSampleTimes } from '../sample-times.ts';
import { keyOfCoverage } from './coverage.ts';
import { findDeletedUntilMs, hasVanished, type NewestPart } from './deleted-parts.ts';
import { FirstParts } from './first-parts.ts';
import { droppedIn, holesFor } from './holes.ts';
import { type Author, type PartIndex, SERVICE_WRITER } from './part-index.ts';
import { PartStore, type PartStoreOptions } from './part-store.ts';
import type { SeriesLayout } from './series-owner.ts';

/** Whether any rule needs the topics `windows` and `window-index`. */
export function hasLongWindows(groups: readonly PlannedGroup[]): boolean {
  return groups.some(({ leaves, historyLeaves }) => longReachOf([...leaves, ...historyLeaves]) > 0);
}

/** What all partitions of a process share. */
export interface SharedParts {
  readonly index: PartIndex;
  /** It is only called after the log has been used, which loads its layout. */
  readonly layout: () => SeriesLayout;
  /** Resolves to whether a store is named, from which parts may come at any time. */
  readonly hasStore: () => Promise<boolean>;
  /** Reports each commit of parts. */
  readonly onWritten: (stage: string, records: readonly OutgoingRecord[]) => void;
}

interface LongWindowsOptions extends SharedParts, Omit<PartStoreOptions, 'author' | 'spread'> {
  readonly owner: Pick<Author, 'stage' | 'partition'> & Partial<Pick<Author, 'writer'>>;
  /** What the owner commits with its offset, and the samples that the log has lost before it could read them. */
  readonly progress: { newestPart: NewestPart | undefined; readonly losses: readonly Loss[] };
  /** The longest window with which other owners may read this one's parts. */
  readonly sharedReachMs?: number;
}

/** An evaluation that is about to run. */
interface Upcoming {
  readonly leaves: readonly Leaf[];
  /** Unix ms. */
  readonly timeMs: number;
  /** The time of the oldest evaluation with a long window that has not run in some lane, including this one. */
  readonly oldestMs: number;
}

/** Moves one partition's samples into parts as they age, and loads what its long windows need from them. */
export class LongWindows {
  readonly #options: LongWindowsOptions;
  readonly #author: Author;
  readonly #store: PartStore;
  readonly #first: FirstParts;
  /** The latest evaluation for which it has looked for the parts of a first start. */
  #lookedMs = -Infinity;
  /** The index's count of backfilled parts when the covers were loaded. */
  #backfilled = 0;
  #lastMs = -Infinity;
  #hasMetUnreadable = false;

  constructor(options: LongWindowsOptions) {
    this.#options = options;
    const { version: layout, ...placement } = options.layout();
    const commit: PartStoreOptions['commit'] = async (records) => {
      await options.commit(records);
      options.onWritten(options.owner.stage, records);
    };
    const unreadable = (problem: string): void => {
      this.#hasMetUnreadable = true;
      options.unreadable(problem);
    };
    this.#author = { writer: SERVICE_WRITER, ...options.owner, layout };
    this.#store = new PartStore({ ...options, ...placement, commit, unreadable, author: this.#author });
    this.#first = new FirstParts(options.index, this.#store, this.#author);
  }

  /** Makes the windows ready for an evaluation. Everything that it writes is committed when it resolves. */
  async prepare(windows: RuleWindows, { leaves, timeMs, oldestMs }: Upcoming): Promise<void> {
    const { index } = this.#options;
    await this.#lookForFirstParts(timeMs);
    await this.#first.load(windows, timeMs);
    // Without long windows the topics need not exist. If they do, parts of earlier rules still expire.
    if (windows.longReachMs === 0 && !index.hasLongWindows) return;
    const isSealing = sealedUntil(oldestMs) > windows.sealedMs;
    if (windows.longReachMs > 0 && (isSealing || timeMs > this.#lastMs)) await this.#recordHoles(windows, timeMs);
    if (isSealing) await this.#seal(windows, sealedUntil(oldestMs), oldestMs);
    if (timeMs > this.#lastMs) {
      if (windows.longReachMs > 0) await index.refreshFor(timeMs, this.#options.signal);
      windows.forgetCovers(index.backfilled === this.#backfilled ? oldestMs : undefined);
      this.#backfilled = index.backfilled;
      this.#lastMs = timeMs;
    }
    for (const cover of windows.missingCovers(leaves, timeMs)) {
      const loader = windows.load(cover, droppedIn(index, this.#author.stage));
      for (const span of sampleSpansOf(cover)) await this.#store.read(span, (series) => loader.addSamples(series));
      await this.#store.readRange(cover.middle, TOP_LEVEL, (series, level) => loader.addToMiddle(series, level));
      loader.finish();
    }
    await this.#lookForDeletion(timeMs);
  }

  async #lookForFirstParts(timeMs: number): Promise<void> {
    const { index, hasStore, signal } = this.#options;
    if (timeMs <= this.#lookedMs || !index.isLoaded) return;
    this.#lookedMs = timeMs;
    if (await hasStore()) await index.refreshIfThere(timeMs, signal);
  }

  /** Puts on record what the parts will lack, before any of them is written. */
  async #recordHoles(windows: RuleWindows, timeMs: number): Promise<void> {
    const { index, owner, progress, commit, signal } = this.#options;
    const { stage } = owner;
    await index.refreshFor(timeMs, signal);
    const { writtenUntilMs } = this.#store;
    const lost = progress.losses.map(({ of, fromMs, toMs }) => ({
      tenant: of?.tenant ?? null,
      // A loss without a beginning has taken what memory held.
      fromMs: (fromMs === 0 && writtenUntilMs === -Infinity ? toMs - UNSEALED_MS : fromMs) + 1,
      toMs,
      isInLog: false,
    }));
    const holes = [...windows.takeHoles(timeMs), ...lost]
      .map((each) => ('isWritten' in each ? each : { ...each, fromMs: Math.max(each.fromMs, writtenUntilMs + 1) }))
      .flatMap((each) => holesFor({ ...each, stage }, { keepMs: windows.longReachMs, atMs: timeMs }))
      .filter((hole) => !index.hasCoverage(hole));
    if (holes.length === 0) return;
    await commit([...new Map(holes.map((hole) => [keyOfCoverage(hole), index.coverageAddition(hole)])).values()]);
    await index.refresh(signal);
  }

  /** Puts the loss of either topic on record, before any result that lacks its samples is committed. */
  async #lookForDeletion(timeMs: number): Promise<void> {
    const { index, progress, commit, unreadable, signal } = this.#options;
    const { newestPart } = progress;
    const knownMs = index.deletion?.toMs ?? -Infinity;
    let untilMs = this.#hasMetUnreadable
      ? await findDeletedUntilMs(index, (part) => this.#store.isGone(part))
      : -Infinity;
    this.#hasMetUnreadable = false;
    if (newestPart !== undefined && newestPart.fromMs >= knownMs && (await this.#hasVanished(newestPart, timeMs))) {
      unreadable('the index has lost its parts');
      untilMs = Math.max(untilMs, spanAt(0, newestPart.fromMs).toMs);
    }
    if (untilMs <= knownMs) return;
    await commit([index.deletionRecord(untilMs, timeMs)]);
    await index.refresh(signal);
  }

  /** It asks twice, because another partition may be in the middle of reading the index anew. */
  async #hasVanished(part: NewestPart, timeMs: number): Promise<boolean> {
    const { index, signal } = this.#options;
    if (!hasVanished(index, this.#author, part, timeMs)) return false;
    await index.refresh(signal);
    return hasVanished(index, this.#author, part, timeMs);
  }

  /** Returns the time of the evaluation that wrote this owner's newest part at the earliest (Unix ms), or −∞. */
  async lastSealedAtMs(groups: readonly PlannedGroup[]): Promise<number> {
    if (hasLongWindows(groups)) await this.#options.index.refresh(this.#options.signal);
    return this.#store.writtenUntilMs + SEAL_DELAY_MS;
  }

  /** Deletes the parts that evaluations after a time have written. Their spans are sealed again when they are due. */
  goBack(timeMs: number): Promise<void> {
    this.#options.progress.newestPart = undefined;
    return this.#store.deleteAfter(sealedUntil(timeMs));
  }

  async #seal(windows: RuleWindows, toMs: number, oldestMs: number): Promise<void> {
    const { longReachMs } = windows;
    await this.#options.index.refresh(this.#options.signal);
    await this.#lookForDeletion(oldestMs);
    if (longReachMs > 0) {
      // A sample may have any timestamp, so those that no window reaches must not count.
      const firstMs = Math.min(toMs, Math.max(windows.oldestSampleMs - 1, oldestMs - longReachMs));
      const fromMs = Math.max(windows.sealedMs, this.#store.writtenUntilMs, spanAt(0, firstMs).fromMs);
      for (const span of spansOf({ fromMs, toMs }, 0)) await this.#store.write(span, windows.chunks(span), longReachMs);
      await this.#store.summarise(toMs, longReachMs);
    }
    windows.sealedMs = toMs;
    // A clock that is ahead must delete nothing. The margin is for evaluations that are repeated after a crash.
    const { log, topics, signal } = this.#options;
    const passedMs = Math.min(oldestMs, Math.max(...(await readSampleTimes(log, { topic: topics.deduped, signal }))));
    await this.#store.expire(passedMs - UNSEALED_MS, Math.max(longReachMs, this.#options.sharedReachMs ?? 0));
    const { newest } = this.#store;
    this.#options.progress.newestPart = newest && { fromMs: newest.fromMs, keepMs: newest.keepMs };
  }
}
