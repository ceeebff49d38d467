import { entryOf } from '@tandem/runtime/maps';

import type { Borrower } from '../../merge-budget.ts';
import type { BodySamples } from '../../output/body-samples.ts';
import type { OutputOptions } from '../../output/deduped-output.ts';
import type { RecordFilter } from '../../output/record-filter.ts';
import { keyText, type ReplicaRecord } from '../../replica-record.ts';
import type { OutputView } from '../output-view.ts';
import { isWithin, widestOf } from '../reach.ts';
import type { Position, Stream } from '../stream.ts';
import { DecodedRecords } from './decoded-records.ts';
import type { Listed } from './listed.ts';
import { OpenTarget, type Standing } from './open-target.ts';
import { type Place, placesIn } from './piece.ts';
import type { RecentRecords } from './recent-records.ts';
import type { SampleReader } from './sample-reader.ts';

/** A turn reads the log again, so the targets that are loaded keep their place for this long while others wait. */
const TURN_MS = 10_000;
/** A target that has waited this long gets no turn any more. It is less than the watermark's usual delay. */
const LONGEST_QUEUE_MS = 60_000;
/** The last bits of a key rule out most records much faster than a map does. */
const ENDING_MASK = 4095;

export interface OpenOptions extends OutputOptions {
  readonly filter: RecordFilter;
  readonly sampleReader: SampleReader;
}

/** Gives the open targets of a stream their pieces of its recent records, within its budget (SPEC.md, "The budget"). */
export class OpenTargets {
  readonly all = new Map<number, OpenTarget>();
  readonly recent: RecentRecords;
  readonly decoded: DecodedRecords;
  /** The log time at which samples were last emitted the plain way, Unix ms. */
  unmergedAtMs = -Infinity;
  readonly #options: OpenOptions;
  readonly #key: string;
  readonly #borrower: Borrower;
  /** The numbering of the rows in the pieces. */
  #numbering: symbol | undefined;
  /** The series table has to cover the samples from this time on, Unix ms. */
  #oldestMs = Infinity;
  #turnAtMs = -Infinity;

  constructor(options: OpenOptions, stream: Stream, recent: RecentRecords) {
    this.recent = recent;
    this.decoded = new DecodedRecords(options, stream, options.sampleReader);
    this.#options = options;
    this.#key = keyText(stream.key);
    this.#borrower = { signal: options.signal };
  }

  get memoryBytes(): number {
    return this.recent.memoryBytes + this.#loadedBytes + this.decoded.bytes;
  }

  /** The number of decoded samples in memory. */
  get samples(): number {
    return [...this.all.values()].reduce((sum, { samples }) => sum + samples, this.decoded.samples);
  }

  get shareBytes(): number {
    return this.#options.budget.shareBytes(this.#options.state.index.sizeOf(this.#key));
  }

  /** The memory that the stream may take now. */
  get limitBytes(): number {
    return this.shareBytes + this.#options.budget.reserveBytes(this.#borrower);
  }

  withStanding(kind: Standing['kind']): readonly OpenTarget[] {
    return [...this.all.values()].filter(({ standing }) => standing.kind === kind);
  }

  /**
   * Gives the loaded targets their pieces of the stream's newest record. Returns whether it has any open target.
   *
   * @param heldKeys the targets of which samples of this record wait
   * @param samples those of its body, if the caller has them
   */
  add(sent: Listed, entry: ReplicaRecord, heldKeys?: ReadonlyMap<number, unknown>, samples?: BodySamples): boolean {
    if (this.all.size === 0 || !sent.runs.keys.some((key) => this.all.has(key))) return false;
    const { sampleReader } = this.#options;
    sampleReader.keep(entry);
    const places = placesIn(sent, (key) => {
      const target = this.all.get(key);
      return target?.isLoaded === true && (isWithin(target.reach, sent) || heldKeys?.has(key) === true);
    });
    if (places.length === 0) return true;
    this.#oldestMs = Math.min(this.#oldestMs, sent.oldestMs);
    const body = samples?.length === entry.headers.samples ? samples : sampleReader.decode(entry);
    for (const piece of this.decoded.cut(sent, places, body)) this.all.get(piece.key)?.add(piece);
    return true;
  }

  /** Makes the series table and the pieces agree. Returns a promise only if it has to read the log. */
  prepare(position: Pick<Position, 'nowMs' | 'until'>): Promise<void> | undefined {
    const isReady = this.all.size === 0 || (this.#isCovered && !this.#isRenumbered);
    if (isReady) this.#oldestMs = Infinity;
    return isReady ? undefined : this.#load([], position);
  }

  /** Opens some targets or updates their reach, and loads those that fit. This may replace the series table. */
  async open(keys: Iterable<number>, view: OutputView, until: number): Promise<void> {
    const { nowMs } = view.situation;
    const wanted: OpenTarget[] = [];
    for (const key of keys) {
      const reach = view.reachOf(key);
      const target = entryOf(this.all, key, () => new OpenTarget(key));
      const isWider = reach.fromMs < target.reach.fromMs || reach.oldestMs < target.reach.oldestMs;
      if (target.standing.kind === 'relayed' || (target.isLoaded && isWider)) {
        target.unload({ kind: 'queued', sinceMs: nowMs });
        wanted.push(target);
      }
      target.follow(reach, view);
      if (!this.#isRenumbered) target.trim(view);
    }
    if (wanted.length > 0 || this.#isRenumbered) await this.#load(wanted, { nowMs, until });
  }

  /** Notes that samples of some targets may wait in the records that a replica has sent from a log time on. */
  noteHeld(keys: Iterable<number>, replica: string, fromMs: number): void {
    for (const key of keys) entryOf(this.all, key, () => new OpenTarget(key)).held ??= { replica, fromMs };
  }

  /** Opens a target without loading it. */
  leaveToRelay(key: number, waiting: { readonly samples: number; readonly isHeld: boolean }): OpenTarget {
    const target = entryOf(this.all, key, () => new OpenTarget(key));
    target.unload({ kind: 'relayed', ...waiting });
    return target;
  }

  /** Keeps to the budget, and lets the targets that wait for room have their turn. This may replace the series table. */
  async takeTurns(position: Pick<Position, 'nowMs' | 'until'>): Promise<void> {
    const { nowMs } = position;
    for (const target of this.withStanding('queued')) {
      if (queuedAtMs(target) <= nowMs - LONGEST_QUEUE_MS) target.standing = { kind: 'plain', until: 0 };
    }
    const { limitBytes } = this;
    let bytes = this.#loadedBytes;
    const isTurnOver = nowMs >= this.#turnAtMs + TURN_MS;
    if (this.withStanding('queued').length > 0 && (isTurnOver || bytes < limitBytes / 2)) {
      if (isTurnOver)
        for (const target of this.withStanding('loaded')) target.unload({ kind: 'queued', sinceMs: nowMs });
      await this.#load(this.withStanding('queued'), position);
    } else if (bytes > limitBytes) {
      for (const target of this.withStanding('loaded').toSorted((a, b) => b.bytes - a.bytes)) {
        if (bytes <= limitBytes) break;
        bytes -= target.bytes;
        target.unload({ kind: 'queued', sinceMs: nowMs });
      }
    }
    if (isTurnOver) this.#turnAtMs = nowMs;
  }

  /** Closes all targets. The decoded records stay at hand, because an election needs many of them again. */
  closeAll(): void {
    this.all.clear();
    this.#turnAtMs = -Infinity;
    this.#options.budget.lend(this.#borrower, 0);
  }

  /** Closes all targets, and gives back all memory. */
  free(): void {
    this.closeAll();
    this.decoded.limit(0);
  }

  /** Gives back the memory that closed targets and unused records have taken. */
  sweep(): void {
    this.#account(this.#loadedBytes);
  }

  /** Returns the oldest timestamp that dedup remembers of any series that it holds back (Unix ms), or ∞. */
  heldHistoryMs(view: OutputView): number {
    let oldestMs = Infinity;
    for (const target of this.all.values()) {
      for (const row of target.heldRows(view)) {
        if (view.table.lastMs(row) !== -Infinity) oldestMs = Math.min(oldestMs, view.table.oldestMs(row));
      }
    }
    return oldestMs;
  }

  /** Loads as many of some queued targets as fit, in one pass over the log. */
  async #load(queued: readonly OpenTarget[], position: Pick<Position, 'nowMs' | 'until'>): Promise<void> {
    const renumbered = this.#isRenumbered ? this.withStanding('loaded') : [];
    for (const target of renumbered) target.unload({ kind: 'queued', sinceMs: position.nowMs });
    this.#numbering = this.decoded.targets.numbering;
    const targets = [...renumbered, ...queued];
    const reaches = targets.map(({ reach, held }) => ({
      ...reach,
      fromMs: Math.min(reach.fromMs, held?.fromMs ?? Infinity),
    }));
    const listed = await this.recent.within(widestOf(reaches), position.until);
    const records = mayHaveAnyOf(targets, listed);
    const { admitted, bytes } = this.#admit(targets, records);
    const wanted = new Map(placesOf(admitted, records));
    for (const { oldestMs } of wanted.keys()) this.#oldestMs = Math.min(this.#oldestMs, oldestMs);
    if (!this.#isCovered) await this.#options.filter.lookBack(this.#key, this.#oldestMs);
    this.#oldestMs = Infinity;
    if (this.#isRenumbered) return this.#load(admitted, position);
    this.#account(bytes);
    for (const piece of await this.decoded.pieces(wanted)) this.all.get(piece.key)?.add(piece);
    for (const target of admitted) target.standing = { kind: 'loaded' };
  }

  /** Returns the targets that fit beside the loaded ones, and the memory of both. One that can never fit becomes plain. */
  #admit(
    targets: readonly OpenTarget[],
    records: readonly Listed[],
  ): { admitted: readonly OpenTarget[]; bytes: number } {
    const needs = new Map<number, number>();
    for (const [, places] of placesOf(targets, records)) {
      for (const place of places) needs.set(place.key, (needs.get(place.key) ?? 0) + place.bytes);
    }
    const { limitBytes } = this;
    const mostBytes = this.shareBytes + this.#options.budget.limits.sharedBytes;
    const admitted: OpenTarget[] = [];
    let bytes = this.#loadedBytes;
    for (const target of targets.toSorted(byTurn)) {
      const neededBytes = needs.get(target.key) ?? 0;
      if (neededBytes > mostBytes) target.standing = { kind: 'plain', until: 0 };
      if (bytes + neededBytes > limitBytes) continue;
      bytes += neededBytes;
      admitted.push(target);
    }
    return { admitted, bytes };
  }

  /** Notes what the loaded targets take, and leaves the rest of the share to decoded records. Those never borrow. */
  #account(loadedBytes: number): void {
    this.#options.budget.lend(this.#borrower, loadedBytes - this.shareBytes);
    this.decoded.limit(this.shareBytes - loadedBytes);
  }

  get #loadedBytes(): number {
    let bytes = 0;
    for (const target of this.all.values()) bytes += target.bytes;
    return bytes;
  }

  get #isRenumbered(): boolean {
    return this.#numbering !== this.decoded.targets.numbering;
  }

  get #isCovered(): boolean {
    return this.#options.state.index.covers(this.#key, this.#oldestMs);
  }
}

function queuedAtMs({ standing }: OpenTarget): number {
  return standing.kind === 'queued' ? standing.sinceMs : Infinity;
}

/** Who has waited longest is first. The targets of one scrape stay together, because its `up` is evidence for the rest. */
function byTurn(one: OpenTarget, other: OpenTarget): number {
  return queuedAtMs(one) - queuedAtMs(other) || one.key - other.key;
}

function mayHaveAnyOf(targets: readonly OpenTarget[], records: readonly Listed[]): readonly Listed[] {
  const endings = new Uint8Array(ENDING_MASK + 1);
  for (const { key } of targets) endings[key & ENDING_MASK] = 1;
  return records.filter(({ runs: { keys } }) => {
    for (const key of keys) if (endings[key & ENDING_MASK] === 1) return true;
    return false;
  });
}

/** Yields the records that some targets need, with the places of their samples. */
function* placesOf(targets: readonly OpenTarget[], records: readonly Listed[]): Generator<[Listed, readonly Place[]]> {
  const byKey = new Map(targets.map((target) => [target.key, target]));
  for (const sent of records) {
    const places = placesIn(sent, (key) => byKey.get(key)?.needs(sent) === true);
    if (places.length > 0) yield [sent, places];
  }
}
