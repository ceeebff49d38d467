import { type Arrival, LOOKBACK_MS, type MetricScope, type Schedule, type Version } from '@tandem/aggregates/forms';
import type { Label } from '@tandem/prometheus/series';
import { FingerprintMap } from '@tandem/promql';
import type { DedupedHeaders } from '@tandem/records';
import { type Failure, type Protocol, type Withdrawal, type Withdrawn, withdrawSeries } from '@tandem/remote-write';
import { entryOf } from '@tandem/runtime/maps';

/** Removes the samples that aggregates stand for from an uncompressed body. */
export type Reduce = (protocol: Protocol, data: Uint8Array) => Withdrawn | Failure;

const NONE = -1;
/** The series are looked at again after this time, so that those which have ended are forgotten. */
const CACHED_MS = 3_600_000;
/** A tenant's series and metrics beyond these numbers are matched anew at every sample. */
const MAX_CACHED_SERIES = 4_000_000;
const MAX_CACHED_METRICS = 100_000;

/** The metrics that one version of the entries gives to the series of one tenant. */
class Scopes {
  readonly #ids = new FingerprintMap();
  readonly #scopes: MetricScope[] = [];
  readonly #idsByKey = new Map<string, number>();
  readonly #version: Version;
  readonly #tenant: string;

  constructor(version: Version, tenant: string) {
    this.#version = version;
    this.#tenant = tenant;
  }

  of(high: number, low: number, labels: () => readonly Label[]): MetricScope | undefined {
    let id = this.#ids.get(high, low);
    if (id === undefined) {
      const scope = this.#version.scopeOf(this.#tenant, labels());
      if (this.#ids.size >= MAX_CACHED_SERIES || this.#scopes.length >= MAX_CACHED_METRICS) return scope;
      id = this.#idOf(scope);
      this.#ids.set(high, low, id);
    }
    return id === NONE ? undefined : this.#scopes[id];
  }

  #idOf(scope: MetricScope | undefined): number {
    if (scope === undefined) return NONE;
    return entryOf(this.#idsByKey, scope.key, () => this.#scopes.push(scope) - 1);
  }
}

interface RecordFacts {
  readonly schedule: Schedule;
  readonly arrival: Arrival;
  readonly version: Version;
  /** The time of the record's oldest sample, Unix ms. */
  readonly oldestMs: number;
  readonly scopesOf: (version: Version) => Scopes;
}

/** Chooses the series of one record that aggregates stand for. */
class AggregatedSeries implements Withdrawal {
  readonly #record: RecordFacts;
  readonly #scopes: Scopes;
  readonly #series = { high: 0, low: 0, labels: (): readonly Label[] => [] };
  /** The previous series' metric. Senders list a metric's series together, so this class looks it up once for them. */
  #scope: MetricScope | undefined;
  /** `newly-aggregated` lasts five minutes after a change, because queries can find the last raw sample for that long. */
  #treatment: 'raw' | 'newly-aggregated' | 'aggregated' = 'raw';

  constructor(record: RecordFacts) {
    this.#record = record;
    this.#scopes = record.scopesOf(record.version);
  }

  includes(high: number, low: number, labels: () => readonly Label[]): boolean {
    const scope = this.#scopes.of(high, low, labels);
    if (scope === undefined) return false;
    this.#series.high = high;
    this.#series.low = low;
    this.#series.labels = labels;
    if (scope !== this.#scope) this.#turnTo(scope);
    return this.#treatment !== 'raw';
  }

  /** Forward ends the raw series with a marker, or the store would return it beside its aggregate for five minutes. */
  markerMsFor(timeMs: number, isHistogram: boolean): number | undefined {
    if (this.#treatment !== 'newly-aggregated') return undefined;
    const { schedule, arrival } = this.#record;
    const markerMs = schedule.markerMsOf(arrival, this.#scopeIn, timeMs);
    // Prometheus refuses a second marker for the same time in a series of native histograms.
    // Forward therefore gives each such marker the timestamp of the sample that it replaces.
    return markerMs !== undefined && isHistogram ? timeMs : markerMs;
  }

  #turnTo(scope: MetricScope): void {
    const { schedule, arrival, oldestMs } = this.#record;
    this.#scope = scope;
    if (schedule.formOf(scope, arrival.appendedMs) === undefined) this.#treatment = 'raw';
    else
      this.#treatment = schedule.lastChangeMs(scope.key) > oldestMs - LOOKBACK_MS ? 'newly-aggregated' : 'aggregated';
  }

  readonly #scopeIn = (version: Version): MetricScope | undefined => {
    const { high, low, labels } = this.#series;
    return version === this.#record.version ? this.#scope : this.#record.scopesOf(version).of(high, low, labels);
  };
}

/** Leaves out of a target's requests what its schedule says that it gets as aggregates. */
export class RawFilter {
  readonly #schedule: Schedule;
  readonly #now: () => number;
  #cache = { sinceMs: 0, byVersion: new WeakMap<Version, Map<string, Scopes>>() };

  constructor(schedule: Schedule, now: () => number) {
    this.#schedule = schedule;
    this.#now = now;
  }

  /** Returns `undefined` if no entry applies to a record. No aggregate stands for future samples, so they go raw. */
  reducerOf(
    headers: Pick<DedupedHeaders, 'span' | 'tenant' | 'pair' | 'isFuture'>,
    appendedMs: number,
  ): Reduce | undefined {
    if (headers.isFuture === true) return undefined;
    const arrival = arrivalOf(headers, appendedMs);
    const version = this.#schedule.versionOf(arrival);
    if (version === undefined || version.settings.entries.length === 0) return undefined;
    const oldestMs = headers.span?.minTimestampMs ?? appendedMs;
    const scopesOf = (each: Version): Scopes => this.#scopesOf(each, arrival.tenant);
    const record = { schedule: this.#schedule, arrival, version, oldestMs, scopesOf };
    return (protocol, data) => withdrawSeries(protocol, data, new AggregatedSeries(record));
  }

  #scopesOf(version: Version, tenant: string): Scopes {
    const nowMs = this.#now();
    if (Math.abs(nowMs - this.#cache.sinceMs) > CACHED_MS) this.#cache = { sinceMs: nowMs, byVersion: new WeakMap() };
    const byTenant = this.#cache.byVersion.get(version) ?? new Map<string, Scopes>();
    this.#cache.byVersion.set(version, byTenant);
    return entryOf(byTenant, tenant, () => new Scopes(version, tenant));
  }
}

export function arrivalOf(
  { tenant, pair, span, behindMs, fill }: Pick<DedupedHeaders, 'span' | 'tenant' | 'pair' | 'behindMs' | 'fill'>,
  appendedMs: number,
): Arrival {
  const filledMs = fill === undefined ? undefined : span?.minTimestampMs;
  return { tenant, cluster: pair?.cluster, appendedMs, newestMs: span?.maxTimestampMs ?? 0, behindMs, filledMs };
}
