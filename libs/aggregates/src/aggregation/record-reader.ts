import { fromMessage, type HistogramMessage } from '@tandem/prometheus/histogram';
import type { Label } from '@tandem/prometheus/series';
import { sortedLabels, type Value } from '@tandem/promql';
import type { Family, SampleReader } from '@tandem/remote-write';

import type { Aggregated } from '../forms/form.ts';
import type { Arrival, Schedule } from '../forms/schedule.ts';
import type { Version } from '../forms/version.ts';
import type { Room } from './room.ts';
import { bytesOfValue } from './sizes.ts';
import type { Placed, Tenant, Unplaced } from './tenant.ts';

export interface ReaderOptions {
  readonly tenant: Tenant;
  readonly room: Pick<Room, 'admits'>;
  readonly schedule: Schedule;
  readonly version: Version;
  readonly arrival: Arrival;
  /** When the log was last restored from a backup, Unix ms. */
  readonly restoredMs: number;
}

/** A step that is longer than this many scrapes lacks one. A step across a failover is shorter. */
const GAP_SCRAPES = 1.9;

/** Hands the samples of one record to their aggregates, and shows all that the entries match to their judges. */
export class RecordReader implements SampleReader {
  /** The samples that were left out and that no aggregate can have, because their series had a newer one. */
  outOfOrder = 0;
  /** The same, because there was no memory for their series. */
  overBudget = 0;
  /** Whether it has met a metric whose metadata is worth looking for. */
  lacksMetadata = false;
  readonly #options: ReaderOptions;
  #placed: Placed | undefined;
  #form: Aggregated | undefined;
  /** The present series, if it needs a place. It gets one at its first sample, since it may have only exemplars. */
  #unplaced: Unplaced | undefined;
  /** Whether the present series has no place, although the target does not get it raw. */
  #isLeftOut = false;

  constructor(options: ReaderOptions) {
    this.#options = options;
  }

  series(high: number, low: number, readLabels: () => readonly Label[]): number {
    const { tenant, version } = this.#options;
    this.#isLeftOut = false;
    const known = tenant.find(high, low);
    if (known === undefined && tenant.isPassed(high, low, version)) return -1;
    this.#unplaced =
      known?.series.versionMs === version.fromMs ? undefined : { high, low, labels: sortedLabels(readLabels()) };
    if (this.#unplaced === undefined) this.#turnTo(known);
    return 0;
  }

  sample(_series: number, timeMs: number, value: number): void {
    this.#read(timeMs, value);
  }

  stale(_series: number, timeMs: number): void {
    this.#read(timeMs, undefined);
  }

  histogram(_series: number, timeMs: number, message: HistogramMessage): void {
    // Ingest has refused those that Prometheus would.
    const read = fromMessage(message);
    if (read.ok) this.#read(timeMs, read.value);
  }

  families(families: readonly Family[]): void {
    this.#options.tenant.types.declare(families);
  }

  #turnTo(placed: Placed | undefined): void {
    const metric = placed?.metric;
    const isSame = metric === this.#placed?.metric;
    this.#placed = placed;
    if (isSame) return;
    const { tenant, schedule, arrival } = this.#options;
    this.#form = metric && schedule.formOf(metric, arrival.appendedMs);
    metric?.cluster.noteArrival(arrival);
    if (metric?.judge.evidence.timing.isEmpty === true)
      this.lacksMetadata ||= tenant.types.of(metric.name).declared === undefined;
  }

  #place(unplaced: Unplaced, timeMs: number): void {
    const { tenant, room, schedule, version, arrival } = this.#options;
    const { high, low, labels } = unplaced;
    const former = tenant.find(high, low);
    const scope = version.scopeOf(tenant.name, labels);
    this.#unplaced = undefined;
    if (former === undefined && scope !== undefined && !room.admits(tenant, scope.key, labels)) {
      this.#turnTo(undefined);
      this.#isLeftOut = schedule.formOf(scope, arrival.appendedMs) !== undefined;
      if (this.#isLeftOut) tenant.findOutput(scope, labels)?.miss(timeMs, arrival.appendedMs);
      if (arrival.appendedMs >= (schedule.crowdedOutMs(scope.key) ?? Infinity)) tenant.passOver(high, low, version);
      return;
    }
    this.#turnTo(tenant.place(unplaced, scope, version));
    if (former !== undefined && former.series !== this.#placed?.series) this.#leave(former, timeMs);
  }

  #read(timeMs: number, value: Value | undefined): void {
    if (this.#unplaced !== undefined) this.#place(this.#unplaced, timeMs);
    if (this.#isLeftOut && value !== undefined) this.overBudget++;
    if (this.#placed === undefined) return;
    const { series, metric } = this.#placed;
    const form = this.#form;
    if (timeMs <= series.timeMs) {
      if (form !== undefined && timeMs < series.timeMs) this.outOfOrder++;
      return;
    }
    if (value !== undefined) {
      const ageMs = metric.cluster.ageOf(timeMs, this.#options.arrival.appendedMs);
      metric.judge.evidence.note(series.isLive ? series : undefined, timeMs, value, ageMs);
    }
    // A counter cannot grow by NaN or infinity, and its next value is compared with the last real one.
    if (form?.kind === 'counter' && typeof value === 'number' && !Number.isFinite(value)) return;
    const wasLive = series.isLive;
    if (wasLive && form !== undefined && value !== undefined) metric.job.noteContinued(timeMs);
    if (form === undefined) this.#passRaw(this.#placed, timeMs);
    else this.#take(this.#placed, form, timeMs, value);
    series.stepMs = wasLive && value !== undefined ? timeMs - series.timeMs : 0;
    series.timeMs = timeMs;
    if (value === undefined) {
      series.state = 'ended';
      series.dueMs = Infinity;
    } else {
      if (series.value === undefined) metric.bytes += bytesOfValue(value);
      series.isFirst = form !== undefined && series.value === undefined;
      series.value = value;
      series.valueMs = timeMs;
    }
  }

  #passRaw({ series, output }: Placed, timeMs: number): void {
    if (series.state === 'taken') output.release(series, timeMs, this.#options.arrival.appendedMs);
    series.dueMs = series.isLive ? 2 * timeMs - series.timeMs : Infinity;
    series.state = 'raw';
  }

  #take({ series, output, metric }: Placed, form: Aggregated, timeMs: number, value: Value | undefined): void {
    const { restoredMs, arrival, version } = this.#options;
    const { appendedMs } = arrival;
    const scrapeMs = series.scrapeMsAt(timeMs, form.scrapeMs);
    const spansRestore = series.value !== undefined && series.timeMs < restoredMs && restoredMs <= appendedMs;
    const followsRestore = spansRestore && timeMs - series.timeMs > GAP_SCRAPES * scrapeMs;
    // A wider entry also takes series for the first time, in pods that it knows.
    const isNewInPod =
      series.isFirst && series.valueMs > version.fromMs + 2 * scrapeMs && metric.job.continuedMs.has(series.valueMs);
    output.take(series, { timeMs, value, form, scrapeMs, appendedMs, followsRestore, isNewInPod });
    series.dueMs = timeMs + scrapeMs;
    series.state = 'taken';
  }

  #leave({ series, output }: Placed, timeMs: number): void {
    const { appendedMs } = this.#options.arrival;
    if (series.state === 'taken') {
      if (this.#form === undefined) output.release(series, timeMs, appendedMs);
      else output.passOn(series, timeMs, appendedMs);
    }
    series.state = 'moved';
    series.dueMs = Infinity;
  }
}
