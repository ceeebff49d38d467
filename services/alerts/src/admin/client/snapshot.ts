import { fingerprint, type LabelSet } from '@tandem/alertmanager';
import type { AlertState } from '@tandem/api/alerts';

import type { AlertView, GroupView } from '../../api/views.ts';
import { inSlices } from '../../time/slices.ts';

export interface KnownAlert {
  readonly view: AlertView;
  readonly labels: LabelSet;
  readonly state: AlertState;
  /** 0 is the most severe. */
  readonly rank: number;
  readonly startsAtMs: number;
}

export interface KnownGroup {
  readonly id: string;
  readonly receiver: string;
  readonly labels: LabelSet;
  /** The most severe come first, and then the newest. */
  readonly alerts: readonly KnownAlert[];
}

/** The unresolved alerts at one time. */
export interface Snapshot {
  readonly groups: readonly KnownGroup[];
  /** By fingerprint. An alert can be in several groups, but is here once. */
  readonly alerts: ReadonlyMap<string, KnownAlert>;
}

/** The usual values of the label `severity`, worst first. Any other ranks below them. */
const SEVERITIES = [/^(?:critical|page|fatal|emergency|error|high)$/iu, /^(?:warning|warn|major|medium)$/iu];

export async function snapshotOf(views: readonly GroupView[], signal: AbortSignal): Promise<Snapshot> {
  const groups: KnownGroup[] = [];
  const alerts = new Map<string, KnownAlert>();
  const uses = new Map<string, number>();
  function* steps(): Generator<void> {
    for (const group of views) {
      const members: KnownAlert[] = [];
      for (const view of group.alerts) {
        const alert = knownAlert(view);
        members.push(alert);
        // One route may mute an alert that another tells.
        if (alerts.get(view.fingerprint)?.state !== 'active') alerts.set(view.fingerprint, alert);
        yield;
      }
      members.sort(worstFirst);
      const receiver = group.receiver.name;
      const labels = new Map(Object.entries(group.labels));
      // Two routes can have the same receiver and group labels.
      const name = `${receiver}/${fingerprint(labels)}/`;
      uses.set(name, (uses.get(name) ?? 0) + 1);
      groups.push({ id: `${name}${uses.get(name)}`, receiver, labels, alerts: members });
    }
  }
  await inSlices(steps(), () => undefined, signal);
  return { groups, alerts };
}

export function worstFirst(a: KnownAlert, b: KnownAlert): number {
  return a.rank - b.rank || b.startsAtMs - a.startsAtMs;
}

function knownAlert(view: AlertView): KnownAlert {
  const labels = new Map(Object.entries(view.labels));
  const rank = SEVERITIES.findIndex((pattern) => pattern.test(labels.get('severity') ?? ''));
  return {
    view,
    labels,
    state: stateOf(view),
    startsAtMs: Date.parse(view.startsAt),
    rank: rank === -1 ? SEVERITIES.length : rank,
  };
}

function stateOf({ status }: AlertView): AlertState {
  if (status.silencedBy.length > 0) return 'silenced';
  if (status.inhibitedBy.length > 0) return 'inhibited';
  return status.mutedBy.length > 0 ? 'muted' : 'active';
}
