import type { Label } from '@tandem/prometheus/series';
import { alertBytes } from '@tandem/runtime/memory';

import type { Snapshot } from '../alerts/alert.ts';
import type { WantedAlert } from '../alerts/alert-room.ts';

/** The error of a rule in a snapshot that its reader has no memory for. */
export const ALERTS_LEFT_OUT = 'its alerts exceeded the memory budget of this process, so some of them are left out';

const snapshotBytes = new WeakMap<Snapshot, number>();

export function bytesOfAlert({ labels, annotations = [] }: WantedAlert): number {
  return alertBytes(labels.length + annotations.length, lengthOf(labels) + lengthOf(annotations));
}

export function bytesOfAlerts(alerts: readonly WantedAlert[]): number {
  return alerts.reduce((sum, alert) => sum + bytesOfAlert(alert), 0);
}

export function bytesOfSnapshot(snapshot: Snapshot): number {
  const known = snapshotBytes.get(snapshot);
  if (known !== undefined) return known;
  const bytes = snapshot.rules.reduce((sum, { alerts }) => sum + bytesOfAlerts(alerts), 0);
  snapshotBytes.set(snapshot, bytes);
  return bytes;
}

function lengthOf(pairs: readonly Label[]): number {
  return pairs.reduce((sum, { name, value }) => sum + name.length + value.length, 0);
}
