import {
  HOLE_INTERVALS,
  isFarAhead,
  QUEUES_APART_MS,
  type SeriesTable,
  SLOWEST_SCRAPE_MS,
} from '@tandem/prometheus/series';
import type { SamplesHeaders } from '@tandem/records';

import type { OutOfOrderRule } from '../settings/output-settings.ts';
import type { BodySamples } from './body-samples.ts';
import type { PossibleRepeat } from './emitted-samples.ts';

/** With the rule `drop`, a sample is looked up only if it is at most this much older than the newest in its series. */
const OUT_OF_ORDER_WINDOW_MS = 3_600_000;

/**
 * A gate drops a sample as `seam` if another replica's has taken its place, and as `repeat` if it holds a copy. A sample
 * that waits counts as `fill`, and a guest that another replica supplies as `standby`.
 */
export type HoldReason = 'seam' | 'fill' | 'repeat' | 'standby';

/** Keeps some samples from passing on arrival. */
export interface SampleGate {
  /**
   * Which samples it is asked about. `changes` spares it those that continue a series of the same source, `holes` only
   * those that also keep the interval.
   */
  readonly sees: 'changes' | 'holes' | 'all';
  /** Looks at a body before any of it is recorded. */
  plan?(samples: BodySamples): void;
  /** Returns the reason for holding a sample back, or `undefined` to leave it to the filter. */
  hold(row: number, samples: BodySamples, position: number): HoldReason | undefined;
}

interface RepeatTrackerOptions {
  readonly table: SeriesTable;
  readonly samples: BodySamples;
  /** The first that holds a sample back decides. */
  readonly gates: readonly SampleGate[];
  /** The key's timestamps that are far ahead. */
  readonly ahead: SeriesTable | undefined;
  readonly headers: Pick<SamplesHeaders, 'receivedAtMs' | 'pair'>;
  readonly rule: OutOfOrderRule;
}

/** Records the samples of one body that are newer than the last in their series, and classifies the rest. */
export class RepeatTracker {
  readonly #options: RepeatTrackerOptions;
  /** The positions of the samples that are not emitted in order, ascending. */
  readonly dropped: number[] = [];
  /** The number of samples that the gates held back. */
  readonly held: Record<HoldReason, number> = { seam: 0, fill: 0, repeat: 0, standby: 0 };
  /** The number of out-of-order samples, emitted or not. */
  outOfOrder = 0;
  /** The number of stale markers behind newer samples. Their series have gone on, so Prometheus discards them too. */
  lateMarkers = 0;
  /** The out-of-order samples to emit. */
  readonly passed: PositionedSample[] = [];
  /** The samples to emit if the log shows that they are not repeats. */
  readonly possibleRepeats: Undecided[] = [];
  /** The positions of the samples that are too old to be looked up, or to be emitted. */
  readonly tooLate: number[] = [];
  /** The positions of the out-of-order samples that the rule keeps from the output. */
  readonly refused: number[] = [];

  constructor(options: RepeatTrackerOptions) {
    this.#options = options;
  }

  judge(): void {
    const { table, samples, gates } = this.#options;
    for (const gate of gates) gate.plan?.(samples);
    const seesHoles = gates.some(({ sees }) => sees !== 'changes');
    for (let position = 0; position < samples.length; position++) {
      const seesAll = seesHoles && gates.some(({ sees }) => sees === 'all');
      if (!seesAll) position = table.continueAll(samples, position, samples.length, seesHoles);
      if (position < samples.length) this.#judgeOne(position);
    }
  }

  #judgeOne(position: number): void {
    const { table, samples, gates } = this.#options;
    const row = table.rowOf(samples.high(position), samples.low(position));
    const timestampMs = samples.timestampMs(position);
    const order = table.orderOf(row, timestampMs);
    let reason: HoldReason | undefined;
    for (const gate of gates) reason ??= gate.hold(row, samples, position);
    if (order === 'newer' && reason === undefined) {
      table.record(row, timestampMs, samples.value(position), samples.isStale(position));
      return;
    }
    this.dropped.push(position);
    const sample = { high: samples.high(position), low: samples.low(position), timestampMs, position };
    if (order !== 'newer' && this.#isBehindWrongClock(sample)) {
      this.possibleRepeats.push({ ...sample, isBehindWrongClock: true, twinMs: 0 });
      return;
    }
    if (reason !== undefined) this.held[reason]++;
    if (order === 'newer' || table.remembers(row, timestampMs)) return;
    if (samples.isStale(position)) {
      if (reason === undefined) this.lateMarkers++;
    } else if (order === 'repeat') this.#doubt(row, sample, reason);
    else if (reason === undefined) this.settle(sample);
  }

  /** Has a late sample looked up in the log, unless the table shows that another replica has covered its time. */
  #doubt(row: number, sample: PositionedSample, held: HoldReason | undefined): void {
    const { table, headers, rule } = this.#options;
    const { timestampMs } = sample;
    const isWithOtherReplica = held !== undefined;
    // The scrapes of two replicas overlap at every change. Only in a backlog may the other have lacked this one.
    if (isWithOtherReplica && headers.receivedAtMs - timestampMs <= QUEUES_APART_MS) return;
    const twinMs = headers.pair === undefined ? 0 : this.#twinMs(row, timestampMs, isWithOtherReplica);
    if (isWithOtherReplica && this.#isCoveredByLastSource(row, timestampMs, twinMs)) return;
    const isFarBehind = timestampMs < table.lastMs(row) - OUT_OF_ORDER_WINDOW_MS;
    if (!isFarBehind || rule === 'pass') {
      this.possibleRepeats.push({
        ...sample,
        isBehindWrongClock: false,
        isFarBehind,
        isWithOtherReplica,
        twinMs,
        held,
      });
    } else if (!isWithOtherReplica) this.tooLate.push(sample.position);
  }

  #isCoveredByLastSource(row: number, timestampMs: number, twinMs: number): boolean {
    const { table } = this.#options;
    const sinceMs = table.sourceChangedMs(row);
    return table.timestampsOf(row).some((otherMs) => otherMs >= sinceMs && Math.abs(otherMs - timestampMs) <= twinMs);
  }

  /**
   * Dedup drops a late sample as a copy if it has emitted one of another replica within this distance, which it derives
   * from the scrape interval. If it does not know that yet, and the same replica sent the series' last sample, it uses
   * the time between those two samples.
   */
  #twinMs(row: number, timestampMs: number, isWithOtherReplica: boolean): number {
    const { table } = this.#options;
    const longestMs = isWithOtherReplica ? Infinity : table.lastMs(row) - timestampMs;
    const timesMs = table.timestampsOf(row);
    // Even where the replica changes, two samples are half an interval apart.
    const boundsMs = timesMs.slice(1).map((earlierMs, at) => 2 * ((timesMs[at] ?? Infinity) - earlierMs));
    const intervalMs = table.intervalMs(row, timestampMs) || Math.min(longestMs, SLOWEST_SCRAPE_MS, ...boundsMs);
    return Math.floor((intervalMs * HOLE_INTERVALS) / 2);
  }

  #isBehindWrongClock({ high, low, timestampMs }: PositionedSample): boolean {
    const { ahead, headers } = this.#options;
    const behindMs = (ahead?.get(high, low) ?? -Infinity) - timestampMs;
    return behindMs > 0 && behindMs <= OUT_OF_ORDER_WINDOW_MS && !isFarAhead(timestampMs, headers.receivedAtMs);
  }

  /** Checks whether a sample that is out of order may be emitted. */
  mayPass(sample: Omit<PositionedSample, 'position'> & Partial<Undecided>): boolean {
    return this.#options.rule === 'pass' || sample.isBehindWrongClock === true || this.#isBehindOnlyItsEnd(sample);
  }

  /**
   * A sender may stamp a marker with the time of the scrape, as vmagent does. A series whose timestamps are 100 s old and
   * that ends at 12:00:00 then comes back at 12:00:15 with a sample of 11:58:35.
   */
  #isBehindOnlyItsEnd({ high, low, timestampMs }: Omit<PositionedSample, 'position'>): boolean {
    const { table } = this.#options;
    const row = table.rowOf(high, low);
    return table.hasEnded(row) && timestampMs > (table.timestampsOf(row)[1] ?? -Infinity);
  }

  /** Marks a sample that is no copy to be emitted out of order, or else to be kept in `rejects`. */
  settle(sample: PositionedSample & Partial<Undecided>): void {
    const { table } = this.#options;
    if (sample.held !== undefined) this.held[sample.held]--;
    this.outOfOrder++;
    if (!this.mayPass(sample)) {
      this.refused.push(sample.position);
      return;
    }
    table.record(table.rowOf(sample.high, sample.low), sample.timestampMs);
    this.passed.push(sample);
  }

  /** Marks a sample that is neither emitted nor a copy. */
  reject({ position, held }: Undecided): void {
    if (held !== undefined) this.held[held]--;
    this.tooLate.push(position);
  }

  /** Returns the possible repeats, except samples that this body already emits. */
  undecided(): readonly Undecided[] {
    const sampleKey = ({ high, low, timestampMs }: PositionedSample): string => `${high} ${low} ${timestampMs}`;
    const passed = new Set(this.passed.map(sampleKey));
    return this.possibleRepeats.filter((sample) => !passed.has(sampleKey(sample)));
  }
}

type PositionedSample = Pick<PossibleRepeat, 'high' | 'low' | 'timestampMs' | 'position'>;

interface Undecided extends PossibleRepeat {
  /** How it is counted unless it passes, if not as a repeat. */
  readonly held?: HoldReason | undefined;
}
