import {
  HOLE_INTERVALS,
  isFarAhead,
  QUEUES_APART_MS,
  type SeriesTable,
  SLOWEST_SCRAPE_MS,
} from '@tandem/prometheus/series';
import type { SamplesHeaders } from '@tandem/records';
import type { TargetRuns } from '@tandem/remote-write';

import type { OutOfOrderRule } from '../settings/output-settings.ts';
import type { BodySamples } from './body-samples.ts';
import type { PossibleRepeat } from './emitted-samples.ts';

/** With the rule `drop`, a sample is looked up only if it is at most this much older than the newest in its series. */
const OUT_OF_ORDER_WINDOW_MS = 3_600_000;

/**
 * A sample is held back as `seam` while its target still has a source from an earlier epoch, and else as `fill`. It is
 * a `repeat` if the gate holds a copy of it.
 */
export type HoldReason = 'seam' | 'fill' | 'repeat';

/** Decides which samples of the elected replica pass on arrival. A run is an index into the body's `TargetRuns`. */
export interface SampleGate {
  /** Looks at a body before any of it is recorded. */
  plan(samples: BodySamples, runs: TargetRuns): void;
  /** Checks whether those samples of a run pass that plainly continue their series. `hold` decides on the others. */
  passesWhole(run: number): boolean;
  /** Returns the reason for holding a sample back, or `undefined` to leave it to the filter. */
  hold(run: number, row: number, samples: BodySamples, index: number): HoldReason | undefined;
}

interface RepeatTrackerOptions {
  readonly table: SeriesTable;
  readonly samples: BodySamples;
  readonly gate: SampleGate | undefined;
  readonly runs: TargetRuns | undefined;
  /** The key's timestamps that are far ahead, or may be. */
  readonly ahead: SeriesTable | undefined;
  readonly headers: Pick<SamplesHeaders, 'receivedAtMs' | 'pair'>;
  readonly rule: OutOfOrderRule;
}

/** Records the samples of one body that are newer than the last in their series, and classifies the rest. */
export class RepeatTracker {
  readonly #options: RepeatTrackerOptions;
  /** The positions of the samples that are not emitted in order, ascending. */
  readonly dropped: number[] = [];
  /** The number of samples that the gate held back. */
  readonly held: Record<HoldReason, number> = { seam: 0, fill: 0, repeat: 0 };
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
    const { samples, gate, runs } = this.#options;
    let from = 0;
    if (gate !== undefined && runs !== undefined) {
      gate.plan(samples, runs);
      for (const [run, count] of runs.counts.entries()) {
        const to = Math.min(samples.length, from + count);
        this.#judgeRun(run, from, to);
        from = to;
      }
    }
    this.#judgeRun(-1, from, samples.length);
  }

  #judgeRun(run: number, from: number, to: number): void {
    const { table, samples, gate } = this.#options;
    for (let position = from; position < to; position++) {
      if (run < 0 || gate?.passesWhole(run) === true) position = table.continueAll(samples, position, to, run >= 0);
      if (position < to) this.#judgeOne(run, position);
    }
  }

  #judgeOne(run: number, position: number): void {
    const { table, samples, gate } = this.#options;
    const row = table.rowOf(samples.high(position), samples.low(position));
    const timestampMs = samples.timestampMs(position);
    const order = table.orderOf(row, timestampMs);
    const reason = gate?.hold(run, row, samples, position);
    if (order === 'newer' && reason === undefined) {
      table.record(row, timestampMs, samples.value(position), samples.isStale(position));
      return;
    }
    this.dropped.push(position);
    const sample = { high: samples.high(position), low: samples.low(position), timestampMs, position };
    if (order !== 'newer' && this.#isBehindWrongClock(sample)) {
      // The request may just be late. Dedup then drops this sample if it has already emitted a standby's for that scrape.
      const twinMs = this.#options.ahead === table ? halfIntervalMs(table.timestampsOf(row)) : 0;
      this.possibleRepeats.push({ ...sample, isBehindWrongClock: true, twinMs });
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

  get rule(): OutOfOrderRule {
    return this.#options.rule;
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

/** Returns half a series' scrape interval, or 0 if it has under four samples. The median ignores one leap of a clock. */
function halfIntervalMs([first = NaN, second = NaN, third = NaN, fourth = NaN]: readonly number[]): number {
  if (Number.isNaN(fourth)) return 0;
  const [, medianMs = 0] = [first - second, second - third, third - fourth].sort((a, b) => a - b);
  return Math.floor(medianMs / 2);
}

type PositionedSample = Pick<PossibleRepeat, 'high' | 'low' | 'timestampMs' | 'position'>;

interface Undecided extends PossibleRepeat {
  /** How it is counted unless it passes, if not as a repeat. */
  readonly held?: HoldReason | undefined;
}
