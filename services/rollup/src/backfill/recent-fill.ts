import type { TimeRange } from '@tandem/promql/window';
import { matcherText } from '@tandem/query-api';
import { LOOKBACK_MS, type PlannedGroup } from '@tandem/rules/groups';
import { SPAN_MS, spanAt, UNSEALED_MS } from '@tandem/rules/parts';
import { isLong, shortKeyOf, type Window } from '@tandem/rules/reads';

import { firstStageOf } from '../long-windows/first-parts.ts';
import { FIRST_STAGE, PartIndex } from '../long-windows/part-index.ts';
import { PartStore } from '../long-windows/part-store.ts';
import type { RecentTask } from '../past/store.ts';
import type { BackfillOptions } from './backfill.ts';
import { refuseOtherLabels } from './other-labels.ts';
import { type RawSelection, type Selection, selectionsOf } from './selections.ts';
import { SeriesPlaces } from './series-places.ts';
import { sharesOf } from './shares.ts';
import { type PlacedSeries, SpanReader, unmatchedWarning } from './span-reader.ts';
import { READ_SERIES_BYTES, StoreReader } from './store-reader.ts';

export interface RecentFillOptions extends RecentTask, Omit<BackfillOptions, 'selections' | 'fromMs' | 'hole'> {
  readonly groups: readonly PlannedGroup[];
}

interface Prepared {
  readonly selections: ReadonlyMap<Window, readonly Selection[]>;
  readonly places: SeriesPlaces;
  readonly isNanStale: boolean;
}

/**
 * Reads what a tenant's windows keep in memory from a store, up to the present (see "The first start" in SPEC.md). It
 * asks one query at a time, and memory holds one share of a selection.
 */
export class RecentFill {
  readonly #options: RecentFillOptions;
  readonly #prepared: Prepared;
  readonly #index: PartIndex;
  readonly #done: Selection[] = [];
  /** It names a series that has been left out. */
  warning: string | undefined;

  private constructor(options: RecentFillOptions, prepared: Prepared) {
    this.#options = options;
    this.#prepared = prepared;
    this.#index = new PartIndex(options.log, options.settings.topics.windowIndex);
  }

  /** Checks the store and learns where the series are. It writes nothing. */
  static async open(options: RecentFillOptions): Promise<RecentFill> {
    const { log, settings, client, groups, windows, now } = options;
    const isNanStale = await new StoreReader(client).isNanStale(now());
    const selections = new Map(windows.map((window) => [window, recentSelectionsOf(groups, window, true)]));
    const raw = [...selections.values()].flat().filter((selection) => selection.kind === 'raw');
    const partitions = await log.partitions(settings.topics.deduped);
    const unpairedPartitions = await log.partitions(settings.topics.windows);
    const layout = options.layout();
    const places = new SeriesPlaces({ ...options, layout, selections: raw, partitions, unpairedPartitions });
    await places.learnFromStream(now());
    const fill = new RecentFill(options, { selections, places, isNanStale });
    // A selection that the store refuses must not fail the others, so the smallest are compared first.
    const live = [...places.live].sort(([, a], [, b]) => a.length - b.length);
    const firstShares = live.flatMap(([selection]) => fill.#sharesOf(selection).slice(0, 1));
    await refuseOtherLabels(fill.#readerFor(LOOKBACK_MS, now()), places, firstShares, now());
    return fill;
  }

  /** Writes the parts of a window, unless those of a wider one have its samples. */
  async fill(window: Window): Promise<void> {
    const { selections, places } = this.#prepared;
    for (const selection of selections.get(window) ?? []) {
      const isUnsent = selection.kind === 'raw' && selection.isSent === true && !places.live.has(selection);
      if (isUnsent || this.#done.some((done) => includes(done, selection))) continue;
      for (const share of selection.kind === 'raw' ? this.#sharesOf(selection) : [selection]) {
        const toMs = this.#options.now();
        await this.#write(share, await this.#read(window, share, toMs), toMs);
      }
      this.#done.push(selection);
    }
  }

  #sharesOf(selection: RawSelection): readonly RawSelection[] {
    const examples = this.#prepared.places.live.get(selection) ?? [];
    return sharesOf(selection.matchers, examples).map((text) => ({ ...selection, text }));
  }

  async #read(window: Window, selection: Selection, toMs: number): Promise<readonly PlacedSeries[]> {
    const range = { fromMs: toMs - selection.reachMs, toMs };
    const reader = this.#readerFor(selection.reachMs, toMs);
    const all = await reader.read(await this.#fitting(window, selection, reader, range), range);
    this.warning ??= reader.unmatched && unmatchedWarning(reader.unmatched);
    return all;
  }

  async #fitting(window: Window, selection: Selection, reader: SpanReader, range: TimeRange): Promise<Selection> {
    if (selection.kind === 'raw' || !selection.usesRecorded) return selection;
    // A Prometheus adds its external labels to what it has recorded, so the rule is evaluated in place of those series.
    const misfit = (await reader.misfitAt(selection, range.fromMs)) ?? (await reader.misfitAt(selection, range.toMs));
    const evaluated = misfit && recentSelectionsOf(this.#options.groups, window, false);
    return evaluated?.find((each) => identityOf(each) === identityOf(selection)) ?? selection;
  }

  #readerFor(reachMs: number, nowMs: number): SpanReader {
    const { client, room } = this.#options;
    const maxSeries = (room?.spareBytes ?? Infinity) / (READ_SERIES_BYTES * Math.max(1, reachMs / SPAN_MS));
    return new SpanReader({ ...this.#options, ...this.#prepared, nowMs, store: new StoreReader(client, maxSeries) });
  }

  async #write(selection: Selection, all: readonly PlacedSeries[], toMs: number): Promise<void> {
    const { log, settings, tenant, signal } = this.#options;
    const { version: layout, ...placement } = this.#options.layout();
    const stage = firstStageOf(selection.kind === 'raw' ? 'source' : 'history');
    const writer = `${FIRST_STAGE}-${shortKeyOf(tenant)}${shortKeyOf([identityOf(selection), selection.reachMs])}`;
    const commit = async (records: Parameters<typeof log.append>[0]): Promise<void> => {
      signal.throwIfAborted();
      await log.append(records);
    };
    const common = { log, topics: settings.topics, index: this.#index, ...placement, signal, commit };
    for (const [partition, own] of Map.groupBy(all, (series) => series.partition)) {
      const store = new PartStore({
        ...common,
        author: { stage, layout, partition, writer },
        unreadable: () => undefined,
      });
      const part = await store.writeRecords(spanAt(0, toMs), own, selection.reachMs);
      await commit([this.#index.addition(part)]);
    }
  }
}

/** Returns what a window reads of the time that memory holds, as a long window over that time would. */
function recentSelectionsOf(
  groups: readonly PlannedGroup[],
  window: Window,
  usesRecorded: boolean,
): readonly Selection[] {
  const { stage, reachMs, leaf, sources } = window;
  const isRecorded = stage === 'history';
  // The reach of an offset in the history leaves the lookback out.
  const ownMs = reachMs + (isRecorded && leaf.program.offsetMs > 0 ? LOOKBACK_MS : 0);
  const long = { rangeMs: isLong(window) ? UNSEALED_MS : ownMs, offsetMs: 0, isSummarised: false };
  // Only a long window has one of its own for the series that are sent under a recorded name.
  const mayBeSent = isRecorded && !isLong(window) && !sources.some(({ isSubquery }) => isSubquery);
  const sent = mayBeSent ? [{ ...window, stage: 'source', leaf: { ...leaf, long, isSent: true } }] : [];
  return selectionsOf(groups, usesRecorded, [{ ...window, leaf: { ...leaf, long } }, ...sent]);
}

function identityOf(selection: Selection): string {
  return JSON.stringify([selection.text, selection.kind === 'raw' ? selection.isSent : selection.recordedAs]);
}

/** Whether one selection has all samples of another. */
function includes(wide: Selection, narrow: Selection): boolean {
  if (wide.reachMs < narrow.reachMs) return false;
  if (wide.kind !== 'raw' || narrow.kind !== 'raw') return identityOf(wide) === identityOf(narrow);
  const texts = new Set(narrow.matchers.map(matcherText));
  return (
    (narrow.isSent === true || wide.isSent !== true) && wide.matchers.every((each) => texts.has(matcherText(each)))
  );
}
