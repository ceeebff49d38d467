import { fingerprint, type LabelSet } from '@tandem/alertmanager';
import type { AlertState } from '@tandem/api/alerts';
import type { Health } from '@tandem/api/common';

import type { AcknowledgementView, AlertView, GroupView } from '../../api/views.ts';
import { inSlices } from '../../time/slices.ts';

export interface KnownAlert {
  readonly view: AlertView;
  readonly labels: LabelSet;
  readonly state: AlertState;
  /** The IDs of its silences, without the acknowledgements. */
  readonly silencedBy: readonly string[];
  readonly acknowledgement: AcknowledgementView | undefined;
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

export async function snapshotOf(
  views: readonly GroupView[],
  acknowledgements: readonly AcknowledgementView[],
  signal: AbortSignal,
): Promise<Snapshot> {
  const taken = new Map(acknowledgements.map((one) => [one.silenceID, one]));
  const groups: KnownGroup[] = [];
  const alerts = new Map<string, KnownAlert>();
  const uses = new Map<string, number>();
  function* steps(): Generator<void> {
    for (const group of views) {
      const members: KnownAlert[] = [];
      for (const view of group.alerts) {
        const alert = knownAlert(view, taken);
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

export function rankOf(labels: LabelSet): number {
  const rank = SEVERITIES.findIndex((pattern) => pattern.test(labels.get('severity') ?? ''));
  return rank === -1 ? SEVERITIES.length : rank;
}

export function healthOf(rank: number): Health {
  return (['failing', 'warning'] as const)[rank] ?? 'idle';
}

/** Checks whether an alert pages, and nobody has taken it. */
export function isFree({ state, acknowledgement }: KnownAlert): boolean {
  return state === 'active' && acknowledgement === undefined;
}

function knownAlert(view: AlertView, taken: ReadonlyMap<string, AcknowledgementView>): KnownAlert {
  const labels = new Map(Object.entries(view.labels));
  const silencedBy = view.status.silencedBy.filter((id) => !taken.has(id));
  return {
    view,
    labels,
    state: silencedBy.length > 0 ? 'silenced' : unsilencedState(view),
    silencedBy,
    acknowledgement: view.status.silencedBy.map((id) => taken.get(id)).find(Boolean),
    startsAtMs: Date.parse(view.startsAt),
    rank: rankOf(labels),
  };
}

function unsilencedState({ status }: AlertView): AlertState {
  if (status.inhibitedBy.length > 0) return 'inhibited';
  return status.mutedBy.length > 0 ? 'muted' : 'active';
}
