import { type OutgoingRecord, partitionOf } from '@tandem/log';
import { type HaPair, senderId, senderRecord, tenantKey } from '@tandem/records';
import { type HaLabels, type Identity, inflate, scan, type Summary } from '@tandem/remote-write';
import type { Logger } from '@tandem/runtime/telemetry';

import type { IngestMetrics } from './metrics.ts';
import type { PlanSettings } from './plan/records.ts';
import type { IncomingRequest } from './plan/request.ts';

type MissingLabel = 'cluster' | 'replica';

/** Returns the missing HA label if all series come from one sender that has exactly one of the two. */
export function missingLabel(identity: Identity): MissingLabel | undefined {
  if (identity.kind === 'mixed') return undefined;
  const { cluster, replica } = identity;
  if ((cluster === undefined) === (replica === undefined)) return undefined;
  return cluster === undefined ? 'cluster' : 'replica';
}

/** Counts and logs a request that is not deduplicated because an HA label is missing. */
export function reportMissingLabel(
  identity: Identity,
  tenant: string,
  labels: HaLabels,
  metrics: IngestMetrics,
  throttledLogger: Logger,
): void {
  const lacks = missingLabel(identity);
  if (lacks === undefined) return;
  metrics.missingLabel.inc({ lacks });
  const missing = lacks === 'cluster' ? labels.clusterLabel : labels.replicaLabel;
  const of = identity.cluster ?? identity.replica ?? '';
  throttledLogger.warn({ tenant, lacks, of, missing }, `${ADVICE[lacks]}: add it to its external_labels`);
}

const ADVICE: Readonly<Record<MissingLabel, string>> = {
  cluster: 'series are not deduplicated because the sender has no cluster label',
  replica: 'series are not deduplicated because the sender has no replica label',
};

const NOTE_INTERVAL_MS = 60_000;
/** Evicting a sender only causes one redundant note. */
const MAX_NOTED = 1024;
/** Senders with longer names are not reported, because the name becomes part of a key. */
const MAX_NAME_LENGTH = 2048;

/**
 * Produces a log record once a minute for each sender that lacks an HA label. Dedup needs these to report such
 * senders, because it cannot tell who sent an unpaired series. The state is bounded and safe to lose.
 */
export class SenderNotes {
  readonly #notedMs = new Map<string, number>();

  /** Returns the note to append for this sender, if one is due. */
  noteOf(
    identity: Identity,
    tenant: string,
    nowMs: number,
    settings: Pick<PlanSettings, 'topic' | 'partitions'>,
  ): OutgoingRecord | undefined {
    if (missingLabel(identity) === undefined) return undefined;
    const { cluster = null, replica = null } = identity;
    if ((cluster ?? replica ?? '').length > MAX_NAME_LENGTH) return undefined;
    if (!this.#isDue(senderId(tenant, cluster, replica), nowMs)) return undefined;
    const key = tenantKey(tenant);
    const record = senderRecord.encode({ tenant, cluster, replica, sinceMs: nowMs, heardAtMs: nowMs });
    return { topic: settings.topic, partition: partitionOf(key, settings.partitions), key, ...record };
  }

  #isDue(id: string, nowMs: number): boolean {
    const notedMs = this.#notedMs.get(id) ?? -Infinity;
    // Setting the clock back must not suppress notes.
    if (nowMs >= notedMs && nowMs - notedMs < NOTE_INTERVAL_MS) return false;
    this.#notedMs.delete(id);
    const [oldest] = this.#notedMs.keys();
    if (this.#notedMs.size >= MAX_NOTED && oldest !== undefined) this.#notedMs.delete(oldest);
    this.#notedMs.set(id, nowMs);
    return true;
  }
}

/** Each check costs as much as a request, so checks are throttled per tenant. */
const CHECK_INTERVAL_MS = 1000;
const WARN_INTERVAL_MS = 60_000;

/**
 * Warns about senders that use the default HA labels although their tenant overrides them, since their series are not
 * deduplicated. Requests with the right labels incur no cost.
 */
export class DefaultLabelCheck {
  readonly #maxDecodedBytes: number;
  readonly #logger: Logger;
  /** Time of each tenant's next check. Only tenants with configured overrides appear here. */
  readonly #nextMs = new Map<string, number>();

  constructor(maxDecodedBytes: number, logger: Logger) {
    this.#maxDecodedBytes = maxDecodedBytes;
    this.#logger = logger;
  }

  /** Rescans a request with the default labels if a check is due. */
  check(request: IncomingRequest, summary: Summary): void {
    const { tenant, receivedAtMs } = request;
    const { defaults: general, clusterLabel, replicaLabel } = request.labels;
    if (general === undefined || !hasNoHaLabels(summary) || !this.#isDue(tenant, receivedAtMs)) return;
    const pair = pairBy(general, request, this.#maxDecodedBytes);
    if (pair === undefined) return;
    this.#nextMs.set(tenant, receivedAtMs + WARN_INTERVAL_MS);
    this.#logger.warn({ tenant, ...pair, wanted: [clusterLabel, replicaLabel] }, DEFAULT_LABELS_ADVICE);
  }

  #isDue(tenant: string, nowMs: number): boolean {
    const nextMs = this.#nextMs.get(tenant) ?? -Infinity;
    // Setting the clock back must not suppress warnings.
    if (nowMs < nextMs && nextMs - nowMs <= WARN_INTERVAL_MS) return false;
    this.#nextMs.set(tenant, nowMs + CHECK_INTERVAL_MS);
    return true;
  }
}

function hasNoHaLabels({ series, identity: { kind, cluster, replica } }: Summary): boolean {
  return series > 0 && kind === 'uniform' && cluster === undefined && replica === undefined;
}

/** Returns the request's pair according to other labels, if it has exactly one. */
function pairBy(labels: HaLabels, { protocol, body }: IncomingRequest, maxDecodedBytes: number): HaPair | undefined {
  const inflated = inflate(body, maxDecodedBytes, (data) => scan(protocol, data, labels));
  if (!inflated.ok || !inflated.value.ok) return undefined;
  const { kind, cluster, replica } = inflated.value.summary.identity;
  return kind === 'mixed' || cluster === undefined || replica === undefined ? undefined : { cluster, replica };
}

const DEFAULT_LABELS_ADVICE =
  'series are not deduplicated because the sender uses the default cluster and replica labels, which its tenant overrides: change its external_labels or the tenant in dedup.overrides';
