import { compareText, matchesAll } from '@tandem/alertmanager';
import { ALERT_STATES, type AlertGroup, type AlertList, type AlertState } from '@tandem/api/alerts';

import { inSlices } from '../../time/slices.ts';
import { isFree, type KnownAlert, type KnownGroup, type Snapshot, worstFirst } from '../client/snapshot.ts';
import { countOf, filterOf, hasWords, receiverTest } from './parameters.ts';
import { alertOf, filterText, labelsOf, severityOf } from './shown.ts';

const FIRST_GROUPS = 20;
const FIRST_ROWS = 5;
const MAX_SEVERITIES = 6;

/** A group with the alerts that are shown. */
interface Selected extends KnownGroup {
  readonly worst: KnownAlert;
  readonly free: number;
}

/** Filters the alerts, and returns the first groups. @throws {Refused} if a parameter is invalid */
export async function listAlerts(snapshot: Snapshot, query: URLSearchParams, signal: AbortSignal): Promise<AlertList> {
  const limit = countOf(query, 'limit', FIRST_GROUPS);
  const rows = countOf(query, 'rows', FIRST_ROWS);
  const receivers = [...new Set(snapshot.groups.map(({ receiver }) => receiver))].toSorted(compareText);
  const wanted = new Set(receivers.filter(receiverTest(query)));
  const selection = new Selection(query);
  const steps = selection.add(snapshot.groups.filter(({ receiver }) => wanted.has(receiver)));
  await inSlices(steps, () => undefined, signal);
  const groups = selection.groups.toSorted((a, b) => worstFirst(a.worst, b.worst)).slice(0, limit);
  return {
    states: selection.states,
    severities: [...selection.severities.values()]
      .toSorted((a, b) => a.alert.rank - b.alert.rank || b.count - a.count)
      .slice(0, MAX_SEVERITIES)
      .map(({ alert, count }) => ({ ...severityOf(alert), count })),
    receivers,
    total: selection.groups.length,
    groups: groups.map((group) => groupOf(group, group.id === query.get('open') ? rows : FIRST_ROWS, snapshot)),
  };
}

class Selection {
  readonly groups: Selected[] = [];
  readonly states = { active: 0, silenced: 0, inhibited: 0, muted: 0 };
  readonly severities = new Map<string, { readonly alert: KnownAlert; count: number }>();
  readonly #counted = { active: new Set(), silenced: new Set(), inhibited: new Set(), muted: new Set() };
  readonly #shown: ReadonlySet<AlertState>;
  readonly #matches: (alert: KnownAlert) => boolean;

  constructor(query: URLSearchParams) {
    const { matchers, words } = filterOf(query);
    // As in Alertmanager, suppressed alerts are shown only on request.
    this.#shown = new Set(ALERT_STATES.filter((state) => (query.get(state) ?? String(state === 'active')) === 'true'));
    this.#matches = ({ labels, view }) =>
      matchesAll(matchers, labels) && hasWords(words, () => [...labels.values(), ...Object.values(view.annotations)]);
  }

  /** Yields after each alert, because one group may hold all of them. */
  *add(groups: readonly KnownGroup[]): Generator<void> {
    for (const group of groups) {
      const alerts: KnownAlert[] = [];
      for (const alert of group.alerts) {
        yield;
        if (!this.#matches(alert)) continue;
        this.#count(alert);
        if (this.#shown.has(alert.state)) alerts.push(alert);
      }
      if (alerts[0] !== undefined)
        this.groups.push({ ...group, alerts, worst: alerts[0], free: group.alerts.filter(isFree).length });
    }
  }

  /** An alert that goes to several receivers counts once. */
  #count(alert: KnownAlert): void {
    const { state, labels, view } = alert;
    if (this.#counted[state].has(view.fingerprint)) return;
    this.states[state] = this.#counted[state].add(view.fingerprint).size;
    const name = labels.get('severity');
    if (name === undefined || !this.#shown.has(state)) return;
    const severity = this.severities.get(name) ?? { alert, count: 0 };
    severity.count++;
    this.severities.set(name, severity);
  }
}

function groupOf({ id, receiver, alerts, worst, ...group }: Selected, rows: number, snapshot: Snapshot): AlertGroup {
  const shared = new Map([
    ...group.labels,
    ...[...worst.labels].filter(([name, value]) => alerts.every(({ labels }) => labels.get(name) === value)),
  ]);
  const annotations = Object.entries(worst.view.annotations).filter(([name, value]) =>
    alerts.every(({ view }) => view.annotations[name] === value),
  );
  const labels = labelsOf(shared);
  return {
    id,
    receiver,
    severity: severityOf(worst),
    labels,
    annotations,
    filter: filterText(labels),
    total: alerts.length,
    free: group.free,
    alerts: alerts.slice(0, rows).map((known) => {
      const alert = alertOf(known, snapshot);
      return {
        ...alert,
        labels: alert.labels.filter(([name]) => !shared.has(name)),
        annotations: alert.annotations.filter(([name]) => !annotations.some(([other]) => other === name)),
      };
    }),
  };
}
