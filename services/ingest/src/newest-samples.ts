import { decodeSamplesHeaders } from '@tandem/records';
import { type Instruments } from '@tandem/runtime/telemetry';

import { type INGEST_METRICS } from './metrics.ts';
import { type Plan } from './plan.ts';

/** Clusters that are told apart; more of them are not shown. */
const MAX_CLUSTERS = 4096;
/** A cluster that nobody has sent for is no longer shown after this time. */
const FORGET_AFTER_MS = 3_600_000;

interface Newest {
  readonly tenant: string;
  readonly cluster: string;
  timestampMs: number;
  heardAtMs: number;
}

/** The newest sample that each cluster has sent, for a metric. */
export class NewestSamples {
  readonly #known = new Map<string, Newest>();

  /** Takes note of what is in the log. */
  note(tenant: string, { summary, records }: Plan, nowMs: number): void {
    const { identity, maxTimestampMs } = summary;
    if (identity.kind === 'uniform') {
      this.#note({
        tenant,
        cluster: identity.cluster ?? '',
        timestampMs: maxTimestampMs ?? -Infinity,
        heardAtMs: nowMs,
      });
      return;
    }
    for (const { headers = {} } of records) {
      const decoded = decodeSamplesHeaders(headers);
      if (!decoded.ok || decoded.headers.span === undefined) continue;
      const { pair, span } = decoded.headers;
      this.#note({ tenant, cluster: pair?.cluster ?? '', timestampMs: span.maxTimestampMs, heardAtMs: nowMs });
    }
  }

  /** Writes the metric. */
  show(gauge: Instruments<typeof INGEST_METRICS>['newestSample'], nowMs: number): void {
    gauge.reset();
    for (const [name, { tenant, cluster, timestampMs, heardAtMs }] of this.#known) {
      if (nowMs - heardAtMs > FORGET_AFTER_MS) this.#known.delete(name);
      else gauge.set({ user: tenant, cluster }, timestampMs / 1000);
    }
  }

  #note(heard: Newest): void {
    if (heard.timestampMs === -Infinity) return;
    const name = `${heard.tenant}/${heard.cluster}`;
    const known = this.#known.get(name);
    if (known !== undefined) {
      known.timestampMs = Math.max(known.timestampMs, heard.timestampMs);
      known.heardAtMs = heard.heardAtMs;
    } else if (this.#known.size < MAX_CLUSTERS) this.#known.set(name, heard);
  }
}
