import type { LogRecord } from '@tandem/log';
import { type FloatHistogram, fromMessage } from '@tandem/prometheus/histogram';
import { type Fingerprint, isFarAhead, type Label } from '@tandem/prometheus/series';
import { FingerprintMap, labelValue, sortedLabels } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';
import { FEDERATED_KIND, HEADER } from '@tandem/records';
import type { SampleReader } from '@tandem/remote-write';
import { entryOf } from '@tandem/runtime/maps';
import { type MemoryAccount, MemoryBudget } from '@tandem/runtime/memory';
import { inTurn } from '@tandem/runtime/time';

import { readBody } from '../records/read-body.ts';

interface NewestSamplesOptions {
  /** A series is evicted after this long without a sample. */
  readonly lookbackMs: number;
  /** The series limit across all tenants, including series that went stale within the lookback. */
  readonly maxSeries: number;
  readonly budget?: MemoryBudget | undefined;
  /** The maximum decompressed body size. */
  readonly maxDecodedBytes: number;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
  readonly observer: NewestSamplesObserver;
}

/** Receives reports of dropped data. */
interface NewestSamplesObserver {
  /** Samples were dropped at the series limit, or for lack of memory. */
  refused(samples: number): void;
  unreadable(problem: string): void;
}

interface TenantSeries {
  /** Indexes into `all`, whose free places are listed too. */
  readonly byFingerprint: FingerprintMap;
  readonly all: (CachedSeries | undefined)[];
  readonly free: number[];
  readonly byMetric: Map<string, Set<CachedSeries>>;
}

/** The return values of `SampleReader.series`. */
const ACCEPTED = 0;
const SKIPPED = -1;
const SERIES_PER_STEP = 4096;
const SERIES_BYTES = 1000;
/** The series may always take this share of the memory budget, and more while nobody else needs it. */
const OWN_SHARE = 1 / 8;
/** A tenant gives up this share of its places at a time, because finding them takes a pass over all its series. */
const YIELDED_SHARE = 1 / 64;
const NO_SERIES: ReadonlyMap<string, ReadonlySet<CachedSeries>> = new Map();

/**
 * Keeps the newest sample of each series, from records in the format of `deduped`. Records may be repeated or out of
 * order. A stale series is therefore kept for the lookback, so that an older sample cannot revive it.
 */
export class NewestSamples {
  readonly #options: NewestSamplesOptions;
  readonly #tenants = new Map<string, TenantSeries>();
  readonly #budget: MemoryBudget;
  readonly #account: MemoryAccount;
  #size = 0;

  constructor(options: NewestSamplesOptions) {
    this.#options = options;
    this.#budget = options.budget ?? new MemoryBudget();
    this.#account = this.#budget.open();
  }

  get size(): number {
    return this.#size;
  }

  /** The series of a tenant by metric. */
  of(tenant: string): ReadonlyMap<string, ReadonlySet<CachedSeries>> {
    return this.#tenants.get(tenant)?.byMetric ?? NO_SERIES;
  }

  /** Returns a series' newest sample, unless it is a stale marker or older than the lookback. */
  valueOf(
    series: CachedSeries,
  ): (Pick<CachedSample, 'timeMs'> & { readonly value: Exclude<CachedSample['value'], 'stale'> }) | undefined {
    const nowMs = this.#options.now();
    const sample = series.at(nowMs);
    if (sample === undefined || sample.timeMs < nowMs - this.#options.lookbackMs) return undefined;
    const { timeMs, value } = sample;
    return value === 'stale' ? undefined : { timeMs, value };
  }

  addRecord(record: LogRecord): void {
    const { maxDecodedBytes, observer } = this.#options;
    const isRaw = record.headers[HEADER.kind] === FEDERATED_KIND && !(HEADER.withheld in record.headers);
    let refused = 0;
    const problem = readBody(record, maxDecodedBytes, ({ tenant }) =>
      this.#readerInto(this.#tenantOf(tenant), isRaw, () => refused++),
    );
    this.#account.hold(this.#size * SERIES_BYTES, 0);
    if (refused > 0) observer.refused(refused);
    if (problem !== undefined) observer.unreadable(problem);
  }

  /** Evicts series that have no sample within the lookback. One that moves in its table meanwhile goes next time. */
  async evict(): Promise<void> {
    const nowMs = this.#options.now();
    const oldestMs = nowMs - this.#options.lookbackMs;
    for (const [name, tenant] of this.#tenants) {
      const remove = this.#remover(tenant, (series) => series.lastMsAt(nowMs) < oldestMs);
      let from = 0;
      while (await inTurn(() => tenant.byFingerprint.prune(remove, from, (from += SERIES_PER_STEP))));
      if (this.#tenants.get(name)?.byFingerprint.size === 0) this.#tenants.delete(name);
    }
    this.#account.hold(this.#size * SERIES_BYTES, 0);
  }

  /** Gives its memory back to the budget. */
  close(): void {
    this.#account.close();
  }

  /** Drops the samples whose time has not come, because the rules have taken them back. */
  forgetFuture(): void {
    for (const { all } of this.#tenants.values()) for (const series of all) series?.forgetFuture();
  }

  /** Returns a function for `FingerprintMap.prune`, which removes the chosen series from the other tables too. */
  #remover(
    { all, free, byMetric }: TenantSeries,
    isChosen: (series: CachedSeries) => boolean,
  ): (index: number) => boolean {
    return (index) => {
      const series = all[index];
      if (series === undefined || !isChosen(series)) return false;
      all[index] = undefined;
      free.push(index);
      const others = byMetric.get(series.metric);
      others?.delete(series);
      if (others?.size === 0) byMetric.delete(series.metric);
      this.#size--;
      return true;
    };
  }

  /** Returns how many series there may be after the next record. */
  #capacity(): number {
    const { maxSeries } = this.#options;
    if (this.#budget.hasRoomFor(0)) return maxSeries;
    return Math.min(maxSeries, Math.max(this.#size, (this.#budget.limitBytes * OWN_SHARE) / SERIES_BYTES));
  }

  /** Takes places from the largest metric of a tenant that has over twice as many. Returns whether there is one. */
  #makeRoomFor({ byFingerprint: own }: TenantSeries): boolean {
    const largest = [...this.#tenants.values()].reduce((a, b) => (b.byFingerprint.size > a.byFingerprint.size ? b : a));
    if (largest.byFingerprint.size <= 2 * own.size + 1) return false;
    const metric = [...largest.byMetric.values()].reduce((a, b) => (b.size > a.size ? b : a));
    const sizeBefore = this.#size;
    const goal = sizeBefore - largest.byFingerprint.size * YIELDED_SHARE;
    largest.byFingerprint.prune(this.#remover(largest, (series) => this.#size > goal && metric.has(series)));
    this.#options.observer.refused(sizeBefore - this.#size);
    return true;
  }

  #tenantOf(tenant: string): TenantSeries {
    const empty = (): TenantSeries => ({ byFingerprint: new FingerprintMap(), all: [], free: [], byMetric: new Map() });
    return entryOf(this.#tenants, tenant, empty);
  }

  #readerInto(tenant: TenantSeries, isRaw: boolean, refuse: () => void): SampleReader {
    const { now, observer } = this.#options;
    const nowMs = now();
    const oldestMs = nowMs - this.#options.lookbackMs;
    const fingerprint = { high: 0, low: 0 };
    let series: CachedSeries | undefined;
    let newLabels: readonly Label[] = [];
    const capacity = this.#capacity();
    let isFull = false;
    const add = (timeMs: number, value: CachedSample['value']): void => {
      // Expired samples must not use up the series limit.
      if (timeMs < oldestMs) return;
      if (series === undefined) isFull ||= this.#size >= capacity && !this.#makeRoomFor(tenant);
      if (!isFull) series ??= this.#open(tenant, fingerprint, newLabels);
      if (series === undefined) refuse();
      else if (!isRaw || !series.isRecordedAfter(oldestMs, nowMs)) series.add({ timeMs, value, isRaw }, nowMs);
    };
    return {
      series: (high, low, labels) => {
        fingerprint.high = high;
        fingerprint.low = low;
        const index = tenant.byFingerprint.get(high, low);
        series = index === undefined ? undefined : tenant.all[index];
        if (series !== undefined) return ACCEPTED;
        // The labels of a series that finds no room are not needed.
        if (isFull) return ACCEPTED;
        newLabels = sortedLabels(labels());
        if (newLabels.some(({ name }) => name === METRIC_NAME)) return ACCEPTED;
        observer.unreadable('a series has no name');
        return SKIPPED;
      },
      sample: (_series, timeMs, value) => add(timeMs, value),
      stale: (_series, timeMs) => add(timeMs, 'stale'),
      histogram: (_series, timeMs, message) => {
        const histogram = fromMessage(message);
        if (histogram.ok) add(timeMs, histogram.value);
        else observer.unreadable(histogram.error);
      },
    };
  }

  #open(tenant: TenantSeries, { high, low }: Fingerprint, labels: readonly Label[]): CachedSeries {
    const metric = labelValue(labels, METRIC_NAME);
    // Unlike a filtered list, a copy has no spare room.
    const series = new CachedSeries(metric, labels.filter(({ name }) => name !== METRIC_NAME).slice());
    const index = tenant.free.pop() ?? tenant.all.length;
    tenant.all[index] = series;
    tenant.byFingerprint.set(high, low, index);
    const others = tenant.byMetric.get(metric) ?? new Set();
    tenant.byMetric.set(metric, others.add(series));
    this.#size++;
    return series;
  }
}

interface CachedSample {
  /** Unix ms. */
  readonly timeMs: number;
  readonly value: number | FloatHistogram | 'stale';
  /** Whether it is from `rollup.federate.match`, and not a rule's result. */
  readonly isRaw: boolean;
}

const NONE: readonly CachedSample[] = [];

/**
 * A series with its newest sample. If a sender's clock is ahead, samples from the future are held back until their
 * time.
 */
export class CachedSeries {
  readonly metric: string;
  /** The labels sorted by name, without the metric name. */
  readonly labels: readonly Label[];
  /** It is changed in place, so that a new sample leaves no garbage. */
  #newest: { -readonly [Field in keyof CachedSample]: CachedSample[Field] } | undefined;
  /** Future samples, oldest first. */
  #future = NONE;

  constructor(metric: string, labels: readonly Label[]) {
    this.metric = metric;
    this.labels = labels;
  }

  /** The time of the last sample, including future ones. */
  lastMsAt(nowMs: number): number {
    return (this.#future.at(-1) ?? this.at(nowMs))?.timeMs ?? -Infinity;
  }

  /** Whether a rule's result is newer than a time, and has not ended. It hides a sent series with the same labels. */
  isRecordedAfter(oldestMs: number, nowMs: number): boolean {
    const newest = this.at(nowMs);
    return newest !== undefined && !newest.isRaw && newest.value !== 'stale' && newest.timeMs > oldestMs;
  }

  /** Adds a sample, but ignores it unless it is newer than the current one, or a result in place of a raw one. */
  add({ timeMs, value, isRaw }: CachedSample, nowMs: number): void {
    const newestMs = this.at(nowMs)?.timeMs ?? -Infinity;
    if (timeMs > nowMs) {
      const others = this.#future.filter((sample) => sample.timeMs !== timeMs);
      this.#future = [...others, { timeMs, value, isRaw }].sort((a, b) => a.timeMs - b.timeMs);
    } else if (this.#newest === undefined) this.#newest = { timeMs, value, isRaw };
    else if (timeMs > newestMs || (this.#newest.isRaw && !isRaw && timeMs === newestMs)) {
      this.#newest.timeMs = timeMs;
      this.#newest.value = value;
      this.#newest.isRaw = isRaw;
    }
  }

  forgetFuture(): void {
    this.#future = NONE;
  }

  /** Returns the newest sample that is not in the future. */
  at(nowMs: number): CachedSample | undefined {
    // It was taken for the newest by a clock that was ahead.
    if (isFarAhead(this.#newest?.timeMs, nowMs)) this.#newest = undefined;
    if (this.#future.length > 0) {
      this.#newest = this.#future.findLast(({ timeMs }) => timeMs <= nowMs) ?? this.#newest;
      this.#future = this.#future.filter(({ timeMs }) => timeMs > nowMs);
    }
    return this.#newest;
  }
}
