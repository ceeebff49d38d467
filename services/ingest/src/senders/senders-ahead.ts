import type { Instruments } from '@tandem/runtime/telemetry';

import type { INGEST_METRICS } from '../metrics.ts';
import type { FutureSender } from '../plan/records.ts';

/** Further senders are not reported. */
const MAX_SENDERS = 256;
/** A sender is reported for this long after its last future samples. */
const RECENT_MS = 300_000;

interface Sender extends Pick<FutureSender, 'cluster' | 'replica'> {
  readonly tenant: string;
  readonly seenAtMs: number;
  /** When it last sent an `up` for the future. Only that series surely has the time of its sender's clock. */
  readonly upAtMs: number;
}

interface OnTimeSamples {
  /** Returns when a cluster last sent any, or `-Infinity`. */
  seenAtMs(tenant: string, cluster: string): number;
}

/** Finds the senders whose clock is far ahead. A forecast series beside samples that are on time is no fault. */
export class SendersAhead {
  readonly #senders = new Map<string, Sender>();
  readonly #onTime: OnTimeSamples;

  constructor(onTime: OnTimeSamples) {
    this.#onTime = onTime;
  }

  /** Records the senders of an appended request's future samples. */
  observe(tenant: string, senders: readonly FutureSender[], nowMs: number): void {
    for (const { cluster, replica, hasUp } of senders) {
      const key = JSON.stringify([tenant, cluster, replica]);
      const before = this.#senders.get(key);
      const upAtMs = hasUp ? nowMs : (before?.upAtMs ?? -Infinity);
      const sender = { tenant, cluster, replica, seenAtMs: nowMs, upAtMs };
      const hasRoom = before !== undefined || this.#senders.size < MAX_SENDERS;
      if (hasRoom && this.#isAhead(sender, nowMs)) this.#senders.set(key, sender);
    }
  }

  collect(gauge: Instruments<typeof INGEST_METRICS>['sendersAhead'], nowMs: number): void {
    gauge.reset();
    for (const [key, sender] of this.#senders) {
      const { tenant, cluster, replica } = sender;
      const name = [tenant, cluster, replica].filter((part) => part !== '').join('/');
      if (this.#isAhead(sender, nowMs)) gauge.set({ sender: name }, 1);
      else this.#senders.delete(key);
    }
  }

  /** Only a pair's samples that are on time are sure to be known under its cluster's name. */
  #isAhead({ tenant, cluster, replica, seenAtMs, upAtMs }: Sender, nowMs: number): boolean {
    const sinceMs = nowMs - RECENT_MS;
    return (
      upAtMs > sinceMs || (replica !== '' && seenAtMs > sinceMs && this.#onTime.seenAtMs(tenant, cluster) <= sinceMs)
    );
  }
}
