import { type AlertTable, type GroupOpening, isResolved } from '@tandem/alertmanager';

import type { EncodedRecord } from '../log/keys.ts';
import type { AlertCodec } from './alert-codec.ts';

/** The records pending for a group: a tombstone, an opening, or both in that order. */
interface GroupChange {
  readonly ended: boolean;
  readonly opening?: GroupOpening | undefined;
}

interface PendingChanges {
  /** Fingerprints of alerts that were received here. */
  readonly received: Set<string>;
  /** Fingerprints of alerts whose last record lacks part of their merged state. */
  readonly incomplete: Set<string>;
  /** Fingerprints of resolved alerts to delete. */
  readonly forgotten: Set<string>;
  readonly groups: Map<string, GroupChange>;
}

/**
 * Changes waiting to be appended. Only the newest state of each alert and group is kept, so the size does not depend
 * on the length of an outage.
 */
export class Outbox {
  #changes = noChanges();

  get size(): number {
    const { received, incomplete, forgotten, groups } = this.#changes;
    return received.size + incomplete.size + forgotten.size + groups.size;
  }

  received(fingerprint: string): void {
    this.#changes.received.add(fingerprint);
  }

  incomplete(fingerprint: string): void {
    this.#changes.incomplete.add(fingerprint);
  }

  forgotten(fingerprint: string): void {
    this.#changes.forgotten.add(fingerprint);
  }

  groupOpened(id: string, opening: GroupOpening): void {
    this.#changes.groups.set(id, { ended: this.#changes.groups.get(id)?.ended ?? false, opening });
  }

  groupEnded(id: string): void {
    this.#changes.groups.set(id, { ended: true });
  }

  /** Cancels the pending opening of a group that has already ended. */
  cancelOpening(id: string): void {
    if (this.#changes.groups.get(id)?.ended === true) this.#changes.groups.set(id, { ended: true });
    else this.#changes.groups.delete(id);
  }

  take(): PendingChanges {
    const changes = this.#changes;
    this.#changes = noChanges();
    return changes;
  }

  /** Requeues changes after a failed append. Changes queued since then take precedence. */
  putBack({ received, incomplete, forgotten, groups }: PendingChanges): void {
    for (const fingerprint of received) this.#changes.received.add(fingerprint);
    for (const fingerprint of incomplete) this.#changes.incomplete.add(fingerprint);
    for (const fingerprint of forgotten) this.#changes.forgotten.add(fingerprint);
    for (const [id, older] of groups) {
      const newer = this.#changes.groups.get(id);
      if (newer === undefined) this.#changes.groups.set(id, older);
      else if (!newer.ended) this.#changes.groups.set(id, { ended: older.ended, opening: newer.opening });
    }
  }
}

function noChanges(): PendingChanges {
  return { received: new Set(), incomplete: new Set(), forgotten: new Set(), groups: new Map() };
}

/** Encodes queued changes. Alerts are written in their current state, which includes the queued one. */
export function* encodeChanges(
  { received, incomplete, forgotten, groups }: PendingChanges,
  codec: AlertCodec,
  alerts: AlertTable,
  nowMs: number,
): IterableIterator<EncodedRecord> {
  for (const fingerprint of received) {
    const alert = alerts.pending(fingerprint);
    if (alert !== undefined) yield codec.alert(fingerprint, alert);
  }
  for (const fingerprint of incomplete) {
    const alert = alerts.get(fingerprint);
    if (alert !== undefined && !received.has(fingerprint)) yield codec.alert(fingerprint, alert);
  }
  for (const fingerprint of forgotten) {
    // The alert may have fired again since it was queued.
    const alert = alerts.get(fingerprint);
    if (alert !== undefined && isResolved(alert, nowMs)) yield codec.alertForgotten(fingerprint);
  }
  for (const [id, { ended, opening }] of groups) {
    if (ended) yield codec.groupEnded(id);
    if (opening !== undefined) yield codec.groupOpened(id, opening);
  }
}
