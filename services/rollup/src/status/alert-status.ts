import { formatExponent, formatShortest } from '@tandem/go/strconv';
import { type NotifierSettings, recordOf, withTenant } from '@tandem/notifier';
import { compareText } from '@tandem/prometheus/series';
import { laneOfSnapshot } from '@tandem/rules/alerts';
import { type Alert, type Snapshot, stateOf } from '@tandem/rules/snapshots';

import type { AlertReport, GroupReport, RuleReport } from './rules-report.ts';

/** A problem can quote label values of any length. */
export const MAX_PROBLEM_LENGTH = 1000;

interface AlertSource {
  /** The newest snapshot of each group and lane. */
  readonly snapshots: readonly Snapshot[];
  readonly settings: Pick<NotifierSettings, 'tenantLabel' | 'unlabelledTenant'>;
  /** The most alerts to list for each rule. */
  readonly maxAlerts: number;
}

/** Gives alerting rules their state. It is from the log and not from own partitions, so all instances agree. */
export function withAlerts(groups: readonly GroupReport[], source: AlertSource): readonly GroupReport[] {
  const running = source.snapshots.filter(({ isFinal }) => !isFinal);
  const byGroup = Map.groupBy(running, ({ file, group }) => `${file};${group}`);
  return groups.map((group) => {
    const { file, name } = group.storedAs ?? group;
    const snapshots = (byGroup.get(`${file};${name}`) ?? []).sort((a, b) =>
      compareText(laneOfSnapshot(a), laneOfSnapshot(b)),
    );
    if (snapshots.length === 0) return group;
    const lastEvaluation = new Date(Math.max(...snapshots.map(({ timeMs }) => timeMs))).toISOString();
    return { ...group, lastEvaluation, rules: group.rules.map((rule) => withState(rule, { ...source, snapshots })) };
  });
}

function withState(rule: RuleReport, { snapshots, settings, maxAlerts }: AlertSource): RuleReport {
  if (rule.type !== 'alerting' || rule.skipped === true) return rule;
  const results = snapshots.flatMap(({ tenant, rules }) =>
    rules.filter(({ key }) => key === rule.key).map((result) => ({ tenant, ...result })),
  );
  const all = results.flatMap(({ tenant, alerts }) => alerts.map((alert) => ({ tenant, alert })));
  const firing = all.filter(({ alert }) => stateOf(alert) === 'firing');
  const pending = all.filter(({ alert }) => stateOf(alert) === 'pending');
  const lastError = results.find(({ error }) => error !== '')?.error.slice(0, MAX_PROBLEM_LENGTH) ?? rule.storeError;
  const { lastError: _, ...definition } = rule;
  return {
    ...definition,
    ...(lastError === undefined ? { health: 'ok' } : { health: 'err', lastError }),
    state: firing.length > 0 ? 'firing' : pending.length > 0 ? 'pending' : 'inactive',
    firing: firing.length,
    pending: pending.length,
    alerts: [...firing, ...pending]
      .slice(0, maxAlerts)
      .map(({ tenant, alert }) => reportOf({ ...alert, labels: withTenant(alert.labels, tenant, settings) })),
  };
}

function reportOf({ labels, annotations, value, activeAtMs, firedAtMs, keepFiringSinceMs }: Alert): AlertReport {
  return {
    labels: recordOf(labels),
    annotations: recordOf(annotations),
    state: firedAtMs === undefined ? 'pending' : 'firing',
    activeAt: new Date(activeAtMs).toISOString(),
    ...(keepFiringSinceMs !== undefined && { keepFiringSince: new Date(keepFiringSinceMs).toISOString() }),
    value: Number.isFinite(value) ? formatExponent(value) : formatShortest(value),
  };
}
