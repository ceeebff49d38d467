// Turns alerts into what the browser shows.
import { createMatcher, formatMatcher } from '@tandem/alertmanager';
import type { Alert, Label, Severity } from '@tandem/api/alerts';

import type { KnownAlert, Snapshot } from '../client/snapshot.ts';

export function labelsOf(pairs: Iterable<readonly [string, string]>): readonly Label[] {
  return [...pairs].flatMap(([name, value]): Label[] => {
    const matcher = createMatcher('=', name, value);
    return matcher.ok ? [[name, value, formatMatcher(matcher.value)]] : [];
  });
}

export function filterText(labels: readonly Label[]): string {
  return `{${labels.map(([, , matcher]) => matcher).join(', ')}}`;
}

export function severityOf({ labels, rank }: KnownAlert): Severity {
  const value = labels.get('severity');
  const [label = null] = value === undefined ? [] : labelsOf([['severity', value]]);
  return { label, health: (['failing', 'warning'] as const)[rank] ?? 'idle' };
}

export function alertOf({ view, labels, state, startsAtMs }: KnownAlert, { alerts }: Snapshot): Alert {
  const { silencedBy, inhibitedBy, mutedBy } = view.status;
  const all = labelsOf(labels);
  return {
    fingerprint: view.fingerprint,
    labels: all,
    annotations: Object.entries(view.annotations),
    filter: filterText(all),
    startsAtMs,
    state,
    silencedBy,
    heldBy: [...inhibitedBy.map((id) => alerts.get(id)?.labels.get('alertname') ?? id), ...mutedBy],
    source: view.generatorURL ?? '',
  };
}
