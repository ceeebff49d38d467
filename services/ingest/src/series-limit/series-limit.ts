import type { LogRecord, OutgoingRecord, RecordReader } from '@tandem/log';
import { decodeSamplesHeaders, isBody, type SamplesHeaders } from '@tandem/records';
import { inflate, type Selected, selectSeries, throwIfNoMemory } from '@tandem/remote-write';
import type { Component, Supervisor } from '@tandem/runtime/lifecycle';
import { type Clock, withTimeout } from '@tandem/runtime/time';

import { limitsOf, type SeriesCaps } from '../limits.ts';
import type { IngestMetrics } from '../metrics.ts';
import { withDropped } from '../plan/plan.ts';
import type { Plan } from '../plan/records.ts';
import { type Refusal, refuse } from '../refusal.ts';
import type { IngestSettings, TenantSettings } from '../settings.ts';
import { ActiveSeries, NO_CAPS } from './active-series.ts';
import { dropSamples } from './drop-samples.ts';
import { followSamples } from './follow-samples.ts';

interface SeriesLimitOptions {
  readonly reader: RecordReader;
  readonly settings: IngestSettings;
  readonly supervisor: Supervisor;
  readonly clock: Clock;
  /** Unix ms. */
  readonly now: () => number;
}

/** A request waits this long for the count after a start. Prometheus gives up after 30 s. */
const PATIENCE_MS = 20_000;
/** No sender keeps its backlog for longer than this. */
const FORGOTTEN_MS = 3 * 3_600_000;

/**
 * Limits the active series of clusters and tenants. The limit is applied here and not in dedup, so that the excess
 * fills neither the log nor dedup's memory, and no replay can decide otherwise. Every instance follows `samples` to
 * learn what the others, and its own predecessor, have admitted.
 */
export class SeriesLimit implements Component {
  readonly name = 'series-limit';
  readonly #options: SeriesLimitOptions;
  readonly #tenants = new Map<string, ActiveSeries>();
  #settings: TenantSettings;
  #following: { readonly stop: AbortController; readonly counted: Promise<true> } | undefined;

  constructor(options: SeriesLimitOptions) {
    this.#options = options;
    this.#settings = options.settings;
  }

  start(): void {
    this.reload(this.#settings);
  }

  stop(): void {
    this.#following?.stop.abort();
  }

  /** Reads the past again only if a further tenant is limited, because requests wait for that. */
  reload(settings: TenantSettings): void {
    const before = this.#settings.limits;
    this.#settings = settings;
    // The empty name stands for all tenants without an override.
    const named = ['', ...before.tenants.keys(), ...settings.limits.tenants.keys()];
    const limited = named.filter((tenant) => this.#capsOf(tenant) !== undefined);
    const isCounted = (tenant: string): boolean => limitsOf(before, tenant).seriesCaps !== undefined;
    if (this.#following !== undefined && limited.length > 0 && limited.every(isCounted)) return;
    this.stop();
    this.#following = undefined;
    if (limited.length === 0) return;
    const stop = new AbortController();
    const { reader: log, supervisor, clock, settings: own } = this.#options;
    const following = { log, supervisor, clock, topic: own.topic, signal: stop.signal };
    const read = followSamples({ ...following, apply: (record, isPast) => this.#learn(record, isPast) });
    this.#following = { stop, counted: read.then(() => true) };
  }

  /** Drops the samples of new series for which there is no room. Returns `undefined` if the tenant has no limit. */
  apply(plan: Plan, tenant: string): Promise<Plan | Refusal> | undefined {
    const caps = this.#capsOf(tenant);
    return caps && this.#apply(plan, tenant, caps);
  }

  /** Reports how full each tenant and its fullest cluster are. */
  collect(gauge: IngestMetrics['seriesLimitUsed']): void {
    gauge.reset();
    for (const [user, { present, usedAtMs }] of this.#tenants) {
      const caps = this.#capsOf(user);
      if (caps === undefined || this.#options.now() > usedAtMs + FORGOTTEN_MS) {
        this.#tenants.delete(user);
        continue;
      }
      if (caps.perTenant > 0) gauge.set({ user, cluster: '' }, present.size / caps.perTenant);
      const named = [...present.clusters].flatMap(([name, { table }]) =>
        name === '' ? [] : { name, size: table.size },
      );
      const [fullest] = named.sort((a, b) => b.size - a.size);
      if (caps.perCluster > 0 && fullest) gauge.set({ user, cluster: fullest.name }, fullest.size / caps.perCluster);
    }
  }

  async #apply(plan: Plan, tenant: string, caps: SeriesCaps): Promise<Plan | Refusal> {
    const following = this.#following;
    const isCounted =
      following && (await withTimeout(following.counted, PATIENCE_MS, () => false, this.#options.clock));
    if (following === undefined || isCounted !== true || following.stop.signal.aborted) {
      return refuse(503, 'counting-series', 'the active series are still being read from the log');
    }
    const summary = { ...plan.summary };
    let dropped = 0;
    let points = 0;
    let where = '';
    const records = plan.records.map((record) => {
      const headers = headersOf(record);
      const selected = headers && this.#admit(record, headers, caps);
      if (headers === undefined || selected?.body === undefined) return record;
      const { body, leftOut } = selected;
      for (const kind of ['samples', 'histograms', 'exemplars'] as const) summary[kind] -= leftOut[kind];
      dropped += leftOut.samples + leftOut.histograms;
      points += leftOut.points;
      where ||= `${this.#limitReached(tenant, headers.pair?.cluster, caps)}; the first: ${leftOut.first}`;
      return dropSamples(record, headers, body, this.#settings.labelsOf(tenant));
    });
    if (dropped === 0) return { ...plan, records, summary };
    const refusal = refuse(400, 'series-limit', `${dropped} samples of new series were dropped: ${where}`);
    return withDropped({ ...plan, records, summary }, refusal, [{ reason: 'series-limit', samples: dropped, points }]);
  }

  #limitReached(tenant: string, cluster: string | undefined, { perCluster, perTenant }: SeriesCaps): string {
    return perTenant > 0 && (perCluster === 0 || (this.#tenants.get(tenant)?.present.size ?? 0) >= perTenant)
      ? `the tenant ${tenant} has reached ingest.max_series_per_tenant (${perTenant})`
      : `the cluster ${JSON.stringify(cluster)} has reached ingest.max_series_per_cluster (${perCluster})`;
  }

  /** What is in the log is active, whatever the limit. */
  #learn(record: LogRecord, isPast: boolean): void {
    const headers = headersOf(record);
    if (headers === undefined || this.#capsOf(headers.tenant) === undefined) return;
    this.#admit(record, headers, NO_CAPS, isPast ? record.timestampMs : undefined);
  }

  /** Selects the series for which there is room at a time, Unix ms. */
  #admit(
    { value }: Pick<OutgoingRecord, 'value'>,
    headers: SamplesHeaders,
    caps: SeriesCaps,
    atMs = this.#options.now(),
  ): Selected | undefined {
    const { tenant, pair, protocol, span } = headers;
    const active = this.#tenants.getOrInsertComputed(tenant, () => new ActiveSeries());
    active.usedAtMs = this.#options.now();
    const isKept = active.hear(pair?.cluster ?? '', span?.maxTimestampMs ?? atMs, atMs, caps);
    // Without its replica label, a series is the same for both replicas.
    const replicaLabel = pair ? (headers.replicaLabel ?? this.#settings.labelsOf(tenant).replicaLabel) : null;
    const read = inflate(value ?? new Uint8Array(), Infinity, (data) =>
      selectSeries(protocol === '1.0' ? 'v1' : 'v2', data, replicaLabel, isKept),
    );
    // Dedup reports a record that is unreadable for any other reason.
    const result = read.ok ? read.value : read;
    if (!result.ok) throwIfNoMemory(result.problem);
    return result.ok ? result : undefined;
  }

  #capsOf(tenant: string): SeriesCaps | undefined {
    return limitsOf(this.#settings.limits, tenant).seriesCaps;
  }
}

function headersOf({ headers = {} }: Pick<OutgoingRecord, 'headers'>): SamplesHeaders | undefined {
  const decoded = isBody(headers) ? decodeSamplesHeaders(headers) : undefined;
  return decoded?.ok === true && decoded.headers.samples > 0 ? decoded.headers : undefined;
}
