import { type Arrival, LOOKBACK_MS, type MetricScope, type Schedule, type Version } from '@tandem/aggregates/forms';
import type { Label } from '@tandem/prometheus/series';
import { FingerprintMap } from '@tandem/promql';
import type { DedupedHeaders } from '@tandem/records';
import {
  compress,
  decompress,
  encode,
  type Failure,
  merge,
  type Protocol,
  readSamples,
  selectSeries,
  type SeriesInput,
} from '@tandem/remote-write';
import { entryOf } from '@tandem/runtime/maps';

export interface Reduced {
  readonly ok: true;
  /** Uncompressed. It is `undefined` if nothing has changed. */
  readonly body: Uint8Array | undefined;
  readonly removedSamples: number;
  readonly markers: number;
}

/** Removes the samples that aggregates stand for from an uncompressed body. */
export type Reduce = (protocol: Protocol, data: Uint8Array) => Reduced | Failure;

const NONE = -1;
/** The series are looked at again after this time, so that those which have ended are forgotten. */
const CACHED_MS = 3_600_000;

/** The metrics that one version of the entries gives to the series of one tenant. */
class Scopes {
  readonly #ids = new FingerprintMap();
  readonly #scopes: MetricScope[] = [];
  readonly #idsByKey = new Map<string, number>();

  of(high: number, low: number, find: () => MetricScope | undefined): MetricScope | undefined {
    let id = this.#ids.get(high, low);
    if (id === undefined) {
      const scope = find();
      id = scope === undefined ? NONE : entryOf(this.#idsByKey, scope.key, () => this.#scopes.push(scope) - 1);
      this.#ids.set(high, low, id);
    }
    return id === NONE ? undefined : this.#scopes[id];
  }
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

  /** Returns `undefined` if no entry applies to a record. */
  reducerOf(headers: Pick<DedupedHeaders, 'span' | 'tenant' | 'pair'>, appendedMs: number): Reduce | undefined {
    const arrival = arrivalOf(headers, appendedMs);
    const version = this.#schedule.versionOf(arrival);
    if (version === undefined || version.settings.entries.length === 0) return undefined;
    const oldestMs = headers.span?.minTimestampMs ?? appendedMs;
    return (protocol, data) => this.#reduce(protocol, data, { arrival, version, oldestMs });
  }

  #reduce(
    protocol: Protocol,
    data: Uint8Array,
    { arrival, version, oldestMs }: { readonly arrival: Arrival; readonly version: Version; readonly oldestMs: number },
  ): Reduced | Failure {
    const schedule = this.#schedule;
    const scopes = this.#scopesOf(version, arrival.tenant);
    let readLabels = (): readonly Label[] => [];
    const find = (): MetricScope | undefined => version.scopeOf(arrival.tenant, readLabels());
    /** The series that the store may still return from their last raw sample. */
    const recent = new FingerprintMap();
    let last = { scope: undefined as MetricScope | undefined, isTaken: false, isRecent: false };
    const rest = selectSeries(protocol, data, null, (high, low, _countSeries, labels) => {
      readLabels = labels;
      const scope = scopes.of(high, low, find);
      if (scope === undefined) return true;
      if (scope !== last.scope) {
        const isTaken = schedule.formOf(version, scope, arrival.appendedMs) !== undefined;
        last = { scope, isTaken, isRecent: isTaken && schedule.lastChangeMs(scope.key) > oldestMs - LOOKBACK_MS };
      }
      if (last.isRecent) recent.set(high, low, 0);
      return !last.isTaken;
    });
    if (!rest.ok) return rest;
    const { body, leftOut } = rest;
    const removedSamples = leftOut.samples + leftOut.histograms;
    const markers = recent.size === 0 ? [] : this.#markersOf(protocol, data, arrival, recent);
    if (body === undefined || markers.length === 0) return { ok: true, body, removedSamples, markers: 0 };
    const parts = [body, encode(protocol, markers)].filter(({ length }) => length > 0);
    const merged = merge(protocol, parts.map(compress));
    const whole = merged.ok ? decompress(merged.block, Infinity) : merged;
    return whole.ok ? { ok: true, body: whole.data, removedSamples, markers: markers.length } : whole;
  }

  /** Returns the stale markers that end raw series in the store. A sum would otherwise have them twice for five minutes. */
  #markersOf(protocol: Protocol, data: Uint8Array, arrival: Arrival, recent: FingerprintMap): readonly SeriesInput[] {
    const markers: SeriesInput[] = [];
    let unmarked: readonly Label[] | undefined;
    const mark = (timeMs: number, isHistogram: boolean): void => {
      const markerMs = unmarked && this.#schedule.markerMsOf(arrival, unmarked, timeMs);
      // Prometheus refuses a second marker for the same time if the series has histograms.
      const timestampMs = isHistogram ? timeMs : markerMs;
      if (unmarked !== undefined && markerMs !== undefined && timestampMs !== undefined)
        markers.push({ labels: unmarked, samples: [{ value: 0, timestampMs, stale: true }] });
      unmarked = undefined;
    };
    readSamples(protocol, data, {
      series: (high, low, readLabels) => {
        unmarked = recent.get(high, low) === undefined ? undefined : readLabels();
        return unmarked === undefined ? NONE : 0;
      },
      sample: (_series, timeMs) => mark(timeMs, false),
      stale: (_series, timeMs) => mark(timeMs, false),
      histogram: (_series, timeMs) => mark(timeMs, true),
    });
    return markers;
  }

  #scopesOf(version: Version, tenant: string): Scopes {
    const nowMs = this.#now();
    if (Math.abs(nowMs - this.#cache.sinceMs) > CACHED_MS) this.#cache = { sinceMs: nowMs, byVersion: new WeakMap() };
    const byTenant = this.#cache.byVersion.get(version) ?? new Map<string, Scopes>();
    this.#cache.byVersion.set(version, byTenant);
    return entryOf(byTenant, tenant, () => new Scopes());
  }
}

export function arrivalOf(
  { tenant, pair, span }: Pick<DedupedHeaders, 'span' | 'tenant' | 'pair'>,
  appendedMs: number,
): Arrival {
  return { tenant, cluster: pair?.cluster, appendedMs, newestMs: span?.maxTimestampMs ?? 0 };
}
