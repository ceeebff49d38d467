// Turns alerts into what the browser shows.
import { createMatcher, formatMatcher } from '@tandem/alertmanager';
import type { Acknowledgement, Alert, Label, Severity } from '@tandem/api/alerts';

import type { AcknowledgementView } from '../../api/views.ts';
import { healthOf, type KnownAlert, type Snapshot } from '../client/snapshot.ts';

export function labelsOf(pairs: Iterable<readonly [string, string]>): readonly Label[] {
  return [...pairs].flatMap(([name, value]): Label[] => {
    const matcher = createMatcher('=', name, value);
    return matcher.ok ? [[name, value, formatMatcher(matcher.value)]] : [];
  });
}

export function filterText(labels: readonly Label[]): string {
  return `{${labels.map(([, , matcher]) => matcher).join(', ')}}`;
}

export function severityOf({ labels, rank }: Pick<KnownAlert, 'labels' | 'rank'>): Severity {
  const value = labels.get('severity');
  const [label = null] = value === undefined ? [] : labelsOf([['severity', value]]);
  return { label, health: healthOf(rank) };
}

export function alertOf(alert: KnownAlert, { alerts }: Snapshot): Alert {
  const { view, labels, state, silencedBy, startsAtMs, acknowledgement } = alert;
  const { inhibitedBy, mutedBy } = view.status;
  const all = labelsOf(labels);
  return {
    fingerprint: view.fingerprint,
    labels: all,
    annotations: Object.entries(view.annotations),
    filter: filterText(all),
    startsAtMs,
    state,
    silencedBy,
    acknowledgement: acknowledgement === undefined ? null : acknowledgementOf(acknowledgement),
    heldBy: [...inhibitedBy.map((id) => alerts.get(id)?.labels.get('alertname') ?? id), ...mutedBy],
    source: view.generatorURL ?? '',
  };
}

function acknowledgementOf({ by, comment, endsAt, warning }: AcknowledgementView): Acknowledgement {
  return { by, comment, endsAtMs: Date.parse(endsAt), warning };
}
