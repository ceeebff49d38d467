import { type OutgoingRecord, partitionOf } from '@tandem/log';
import { senderId, senderRecord, tenantKey } from '@tandem/records';
import type { Identity } from '@tandem/remote-write';

import type { Plan, PlanSettings } from '../plan/records.ts';

type MissingLabel = 'cluster' | 'replica';

/** Returns the missing HA label if all series come from one sender that has exactly one of the two. */
export function missingLabel(identity: Identity): MissingLabel | undefined {
  if (identity.kind === 'mixed') return undefined;
  const { cluster, replica } = identity;
  if ((cluster === undefined) === (replica === undefined)) return undefined;
  return cluster === undefined ? 'cluster' : 'replica';
}

/** Returns the HA labels that `ingest.relabel_configs` have taken from a sender that had both. */
export function removedLabels({ relabeled, summary }: Plan): readonly MissingLabel[] | undefined {
  if (relabeled === undefined || summary.series === 0) return undefined;
  const { kind, cluster, replica } = relabeled.received.identity;
  // The first series stands for a mixed request, and after a drop it may be another sender's.
  if (cluster === undefined || replica === undefined || (kind === 'mixed' && relabeled.droppedSamples > 0))
    return undefined;
  const removed = (['cluster', 'replica'] as const).filter((label) => summary.identity[label] === undefined);
  return removed.length === 0 ? undefined : removed;
}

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
