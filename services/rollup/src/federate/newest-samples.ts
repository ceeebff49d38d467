import { fromMessage } from '@tandem/prometheus/histogram';
import { METRIC_NAME } from '@tandem/prometheus/promql';
import { type SampleReader } from '@tandem/remote-write';
import { type Label, toHex } from '@tandem/prometheus/series';
import { type LogRecord } from '@tandem/log';

import { readBody, sortedLabels } from '../read-body.ts';
import { type HeldSample, HeldSeries } from './held-series.ts';

/** How much is held. */
export interface NewestSamplesOptions {
  /** Series that had no sample for so long go, ms. */
  readonly lookbackMs: number;
  /** Series held at most, of all tenants; those that ended in the lookback are among them. */
  readonly maxSeries: number;
  /** Largest body once inflated, bytes. */
  readonly maxDecodedBytes: number;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
  readonly observer: NewestSamplesObserver;
}

/** Told of what is not held. */
export interface NewestSamplesObserver {
  /** A sample of a series for which there is no room. */
  refused(): void;
  unreadable(problem: string): void;
}

/** The series of a tenant. */
interface TenantSeries {
  readonly byFingerprint: Map<string, HeldSeries>;
  readonly byMetric: Map<string, Set<HeldSeries>>;
}

/** What a reader says of a series. */
const TAKEN = 0;
const PASSED_OVER = -1;
const NO_SERIES: ReadonlyMap<string, ReadonlySet<HeldSeries>> = new Map();

/**
 * The newest sample of each series, out of records with the headers of `deduped`. Records may come in any order and more than
 * once: an ended series is kept as ended for the lookback, so that what is read later, and is older, does not bring it back.
 */
export class NewestSamples {
  readonly #options: NewestSamplesOptions;
  readonly #tenants = new Map<string, TenantSeries>();
  #size = 0;

  constructor(options: NewestSamplesOptions) {
    this.#options = options;
  }

  /** Series held. */
  get size(): number {
    return this.#size;
  }

  /** The series of a tenant by metric. */
  of(tenant: string): ReadonlyMap<string, ReadonlySet<HeldSeries>> {
    return this.#tenants.get(tenant)?.byMetric ?? NO_SERIES;
  }

  /** The value of a series that was given out in the lookback, and has not ended since. */
  valueOf(series: HeldSeries): (HeldSample & { readonly value: Exclude<HeldSample['value'], 'stale'> }) | undefined {
    const nowMs = this.#options.now();
    const sample = series.at(nowMs);
    if (sample === undefined || sample.timeMs < nowMs - this.#options.lookbackMs) return undefined;
    const { timeMs, value } = sample;
    return value === 'stale' ? undefined : { timeMs, value };
  }

  take(record: LogRecord): void {
    const { maxDecodedBytes, observer } = this.#options;
    const problem = readBody(record, maxDecodedBytes, (tenant) => this.#readerInto(this.#tenantOf(tenant)));
    if (problem !== undefined) observer.unreadable(problem);
  }

  /** Lets go of the series that have been silent for the lookback. */
  forget(): void {
    const oldestMs = this.#options.now() - this.#options.lookbackMs;
    for (const [tenant, { byFingerprint, byMetric }] of this.#tenants) {
      for (const [fingerprint, series] of byFingerprint) {
        if (series.lastMs >= oldestMs) continue;
        byFingerprint.delete(fingerprint);
        const others = byMetric.get(series.metric);
        others?.delete(series);
        if (others?.size === 0) byMetric.delete(series.metric);
        this.#size--;
      }
      if (byFingerprint.size === 0) this.#tenants.delete(tenant);
    }
  }

  #tenantOf(tenant: string): TenantSeries {
    const known = this.#tenants.get(tenant) ?? { byFingerprint: new Map(), byMetric: new Map() };
    this.#tenants.set(tenant, known);
    return known;
  }

  #readerInto(tenant: TenantSeries): SampleReader {
    const { now, observer } = this.#options;
    const nowMs = now();
    const oldestMs = nowMs - this.#options.lookbackMs;
    let fingerprint = '';
    let series: HeldSeries | undefined;
    let unknown: readonly Label[] = [];
    const add = (sample: HeldSample): void => {
      // What has gone by would take the room of what is there.
      if (sample.timeMs < oldestMs) return;
      series ??= this.#open(tenant, fingerprint, unknown);
      if (series === undefined) observer.refused();
      else series.add(sample, nowMs);
    };
    return {
      series: (high, low, labels) => {
        fingerprint = toHex({ high, low });
        series = tenant.byFingerprint.get(fingerprint);
        if (series !== undefined) return TAKEN;
        unknown = sortedLabels(labels());
        if (unknown.some(({ name }) => name === METRIC_NAME)) return TAKEN;
        observer.unreadable('a series has no name');
        return PASSED_OVER;
      },
      sample: (_series, timeMs, value) => add({ timeMs, value }),
      stale: (_series, timeMs) => add({ timeMs, value: 'stale' }),
      histogram: (_series, timeMs, message) => {
        const histogram = fromMessage(message);
        if (histogram.ok) add({ timeMs, value: histogram.value });
        else observer.unreadable(histogram.error);
      },
    };
  }

  #open(tenant: TenantSeries, fingerprint: string, labels: readonly Label[]): HeldSeries | undefined {
    if (this.#size >= this.#options.maxSeries) return undefined;
    const metric = labels.find(({ name }) => name === METRIC_NAME)?.value ?? '';
    const series = new HeldSeries(
      metric,
      labels.filter(({ name }) => name !== METRIC_NAME),
    );
    tenant.byFingerprint.set(fingerprint, series);
    const others = tenant.byMetric.get(metric) ?? new Set();
    tenant.byMetric.set(metric, others.add(series));
    this.#size++;
    return series;
  }
}
