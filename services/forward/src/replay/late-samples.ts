// Dedup keeps late samples in `rejects` as they came from the sender. This gives them the form that forward reads.
import type { LogRecord } from '@tandem/log';
import { decodeSamplesHeaders, encodeDedupedHeaders, type Reject, type SamplesHeaders } from '@tandem/records';
import { compress, inflate, type Protocol, rewrite, scan, throwIfNoMemory } from '@tandem/remote-write';

import type { ResendContext } from './resender.ts';

const LATE_REASONS: readonly string[] = ['out-of-order', 'too-late'];
/** The Prometheus Operator's replica label needs no setting, so the configuration may no longer name it. */
const OPERATOR_REPLICA_LABEL = 'prometheus_replica';

/** Checks whether a reject holds sound samples that no store has been offered. */
export function hasLateSamples({ by, reason }: Pick<Reject, 'by' | 'reason'>): boolean {
  return by === 'dedup' && LATE_REASONS.includes(reason);
}

/** Returns a record of `samples` as one of `deduped`, without its replica label, or says why it is unreadable. */
export function asDeduped(
  record: LogRecord,
  sourcePartition: number,
  { settings, replicaLabelOf }: Pick<ResendContext, 'settings' | 'replicaLabelOf'>,
): LogRecord | string {
  const decoded = decodeSamplesHeaders(record.headers);
  if (!decoded.ok) return decoded.problem;
  const { tenant, pair, protocol, samples, receivedAtMs, span } = decoded.headers;
  const version = protocol === '1.0' ? 'v1' : 'v2';
  const inflated = inflate(record.value ?? new Uint8Array(), settings.maxDecodedBytes, (data) => {
    const replicaLabel = replicaLabelIn(version, data, decoded.headers, replicaLabelOf(tenant));
    const rewritten = rewrite(version, data, { replicaLabel });
    return rewritten.ok ? { ok: true as const, value: compress(rewritten.body) } : rewritten;
  });
  const body = inflated.ok ? inflated.value : inflated;
  if (!body.ok) {
    throwIfNoMemory(body.problem);
    return body.problem.message;
  }
  const source = { sourcePartition, sourceOffset: record.offset };
  // The headers of a pair need an epoch. A reject has none, and forward does not use it.
  const own = { tenant, protocol, samples, receivedAtMs, ...(span && { span }), ...(pair && { pair, epoch: 1 }) };
  return { ...record, value: body.value, headers: encodeDedupedHeaders({ ...own, ...source, outOfOrder: true }) };
}

/** The header that names the label is optional. Without it, the label is the one that has the replica's name. */
function replicaLabelIn(
  protocol: Protocol,
  data: Uint8Array,
  { pair, replicaLabel }: SamplesHeaders,
  configured: string,
): string | null {
  if (pair === undefined) return null;
  const hasReplica = (name: string): boolean => {
    const scanned = scan(protocol, data, { clusterLabel: '\u0000', replicaLabel: name });
    return scanned.ok && scanned.summary.identity.replica === pair.replica;
  };
  return replicaLabel ?? [configured, OPERATOR_REPLICA_LABEL].find(hasReplica) ?? configured;
}
