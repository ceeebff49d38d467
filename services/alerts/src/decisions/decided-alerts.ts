import { formatMatchers, type FlushedAlert, type LabelSet, type Suppression } from '@tandem/alertmanager';
import { type NotificationDecision } from '@tandem/records';

/** Limits per decision on the number of alerts and on the length of their labels in UTF-16 units. */
const MAX_ALERTS = 64;
const MAX_LABELS = 49_152;

export type DecidedAlert = NotificationDecision['alerts'][number];

export type DecidedAlerts = Pick<
  NotificationDecision,
  'alerts' | 'alertsCut' | 'firing' | 'resolved' | 'suppressed' | 'mutedBy'
>;

const NOTHING_LOOKED_AT: DecidedAlerts = {
  alerts: [],
  alertsCut: 0,
  firing: 0,
  resolved: 0,
  suppressed: 0,
  mutedBy: [],
};

/** Lists as many alerts of a flush as fit in a decision, suppressed ones first. */
export function decidedAlerts(suppression: Suppression | undefined): DecidedAlerts {
  if (suppression === undefined) return NOTHING_LOOKED_AT;
  const { inhibited, silenced, muted, alerts: left, mutedBy } = suppression;
  const all = [
    ...inhibited.map(({ alert, by }) => {
      const inhibitRule = by.rule.name === '' ? formatMatchers(by.rule.target) : by.rule.name;
      return decidedAlert(alert, { inhibitedBy: by.source, inhibitRule });
    }),
    ...silenced.map(({ alert, ids }) => decidedAlert(alert, { silencedBy: ids })),
    ...muted.map((alert) => decidedAlert(alert)),
    ...left.map((alert) => decidedAlert(alert)),
  ];
  const alerts = all.slice(0, roomFor(all));
  const resolved = all.filter((alert) => alert.resolved).length;
  return {
    alerts,
    alertsCut: all.length - alerts.length,
    firing: all.length - resolved,
    resolved,
    suppressed: all.length - left.length,
    mutedBy: mutedBy?.names ?? [],
  };
}

function decidedAlert({ fingerprint, labels, resolved }: FlushedAlert, by: Partial<DecidedAlert> = {}): DecidedAlert {
  const own = { fingerprint, labels: recordOf(labels), resolved };
  return { ...own, silencedBy: [], inhibitedBy: null, inhibitRule: null, ...by };
}

export function recordOf(labels: LabelSet): Readonly<Record<string, string>> {
  return Object.fromEntries(labels);
}

/** Returns how many leading alerts fit within the limits. */
function roomFor(alerts: readonly DecidedAlert[]): number {
  let units = 0;
  const end = alerts.slice(0, MAX_ALERTS).findIndex(({ labels }) => {
    units += Object.entries(labels).reduce((sum, [name, value]) => sum + name.length + value.length, 0);
    return units > MAX_LABELS;
  });
  return end === -1 ? Math.min(alerts.length, MAX_ALERTS) : end;
}
