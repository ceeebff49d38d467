import { hasOnlyMarkers } from '@tandem/remote-write';

import { type ReplicaRecord, tableKeyOf } from '../replica-record.ts';
import { BATCHES_MS, type CatchUp, catchUpAfter, hasJustResumed, isCatchingUp, type RequestTimes } from './catch-up.ts';

/** Beyond this many senders in a partition, the one that was heard longest ago is forgotten. */
const MAX_SENDERS = 16_384;

export function replicaName(tableKey: string, replica: string): string {
  return `${tableKey} ${replica}`;
}

/** A tenant's senders that have no cluster label count as one. */
export function senderOf({ record, headers }: ReplicaRecord): string {
  return replicaName(tableKeyOf(record.key), headers.agent ?? headers.pair?.replica ?? '');
}

/** Knows which senders of a partition are catching up. */
export class CatchingSenders {
  /** In the order in which they were last heard. */
  readonly #byName = new Map<string, CatchUp>();

  /**
   * Notes a sender's request, and returns whether it may have overtaken others. After a pause, an idle queue can send a
   * fresh request before those that show the sender to be catching up. A replica's pause is mostly a restart that a
   * standby has filled, so it counts only if ingest has been away.
   */
  hear(entry: ReplicaRecord): boolean {
    const request = requestTimesOf(entry);
    if (request === undefined) return false;
    const name = senderOf(entry);
    const sender = catchUpAfter(this.#byName.get(name), request);
    this.#byName.delete(name);
    this.#byName.set(name, sender);
    const [oldest] = this.#byName.size > MAX_SENDERS ? this.#byName.keys() : [];
    if (oldest !== undefined) this.#byName.delete(oldest);
    const { pair, resumed } = entry.headers;
    const mayHaveKept = (pair === undefined || resumed === true) && hasJustResumed(sender, request.nowMs);
    return mayHaveKept || isCatchingUp(sender, request.nowMs);
  }

  isCatchingUp(sender: string, nowMs: number): boolean {
    return isCatchingUp(this.#byName.get(sender), nowMs);
  }

  /** Checks whether a sender may still deliver requests that have been overtaken. */
  mayHaveMore(name: string, nowMs: number): boolean {
    const sender = this.#byName.get(name);
    return isCatchingUp(sender, nowMs) || hasJustResumed(sender, nowMs);
  }

  /** Returns a sender's newest sample (Unix ms), or `-Infinity` if it is unknown. */
  reachedMs(sender: string): number {
    return this.#byName.get(sender)?.reachedMs ?? -Infinity;
  }
}

/** Returns what a record says of its sender's delay. Old stale markers say nothing, because Prometheus backdates some. */
function requestTimesOf({ record, headers }: ReplicaRecord): RequestTimes | undefined {
  const { span, receivedAtMs, pair, shard, upSamples = 0, scrapes = '' } = headers;
  if (span === undefined) return undefined;
  if (span.maxTimestampMs < receivedAtMs - BATCHES_MS && hasOnlyMarkers(scrapes)) return undefined;
  const nowMs = record.timestampMs;
  const newestMs = span.maxTimestampMs;
  // Only a leap of both clocks looks like a pause. Ingest's is a little behind if only it takes a sample for too new.
  const isIngestBehind = receivedAtMs < newestMs && nowMs < receivedAtMs + BATCHES_MS;
  const arrivedMs = isIngestBehind ? nowMs : Math.min(receivedAtMs, nowMs);
  const isPart = pair !== undefined && shard !== undefined;
  return { newestMs, receivedAtMs: arrivedMs, nowMs, hasUp: upSamples > 0, isPart };
}
