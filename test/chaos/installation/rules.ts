// The rules that Tandem runs, and that the plain way's store runs on its raw series.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { EDGE, type Plan, PROD } from './plan.ts';
import { APP_INSTANCES } from './shapes.ts';

interface RecordingRule {
  readonly record: string;
  readonly expr: string;
}

interface AlertingRule {
  readonly alert: string;
  readonly expr: string;
  readonly for?: string;
  readonly labels?: Readonly<Record<string, string>>;
}

interface Group {
  readonly name: string;
  readonly interval: string;
  readonly rules: readonly (RecordingRule | AlertingRule)[];
}

/** Tandem runs this group for each cluster. Its rules keep the cluster label, so they mean the same in the store. */
export const OWN_GROUP = 'own';
/** The label of the alerts that are meant to fire. It has the number of the period that the exporters' clock shows. */
export const PERIOD = 'period';
const PERIOD_INTERVALS = 10;
const PREFIX = 'ruled:';

/** Each such alert fires for one period, and the next one takes over. */
export function periodSecondsOf({ intervalMs }: Plan): number {
  return (PERIOD_INTERVALS * intervalMs) / 1000;
}

export function isRuleResult(metric = ''): boolean {
  return metric.startsWith(PREFIX) || metric.startsWith('ALERTS');
}

export function recordingRulesOf(plan: Plan): readonly RecordingRule[] {
  return groupsOf(plan).flatMap(({ rules }) => rules.filter((rule) => 'record' in rule));
}

export function periodicAlertsOf(plan: Plan): readonly string[] {
  return groupsOf(plan).flatMap(({ rules }) => rules.flatMap((rule) => ('labels' in rule ? rule.alert : [])));
}

/** Tandem and Prometheus read the same file. Each derives a group's offset from its path, so both evaluate together. */
export async function writeRules(plan: Plan, dir: string): Promise<string> {
  const file = join(dir, 'rules.yml');
  await writeFile(file, JSON.stringify({ groups: groupsOf(plan) }));
  return file;
}

function groupsOf(plan: Plan): readonly Group[] {
  const interval = `${plan.intervalMs}ms`;
  const range = `[${plan.windowMs}ms]`;
  const apps = APP_INSTANCES.length;
  // No event keeps a replica from scraping the kubelet, so the plain way has its clock throughout.
  const clock = 'max by (cluster) (kubelet_clock_seconds)';
  const periodic = (alert: string, seconds: string): AlertingRule => ({
    alert,
    expr: `floor(${seconds} / ${periodSecondsOf(plan)})`,
    labels: { [PERIOD]: '{{ $value }}' },
  });
  const across = [
    { record: `${PREFIX}clock:max`, expr: clock },
    { record: `${PREFIX}requests:rate`, expr: `sum by (cluster) (rate(app_requests_total${range}))` },
    { record: `${PREFIX}clocks:sum`, expr: 'sum(app_clock_seconds)' },
    { record: `${PREFIX}errors:count`, expr: 'count by (cluster) (app_errors_total)' },
    { ...periodic('RecordedPeriod', `${PREFIX}clock:max`), for: interval },
    periodic('FleetPeriod', 'max(kubelet_clock_seconds)'),
    { alert: 'CountedTwice', expr: `${PREFIX}requests:rate > ${1.5 * apps}` },
    ...[PROD, EDGE].map(({ name }) => ({
      alert: 'ClusterGone',
      // The rules begin before the senders do.
      expr: `absent(kubelet_clock_seconds{cluster="${name}"}) and on () up{cluster="${name}"} offset 30s`,
    })),
  ];
  const own = [
    { record: `${PREFIX}sent:increase`, expr: `sum by (cluster, instance) (increase(app_sent_bytes${range}))` },
    periodic('OwnPeriod', clock),
    { alert: 'TooManyApps', expr: `count by (cluster) (app_clock_seconds) > ${apps}` },
  ];
  return [
    { name: 'across', interval, rules: across },
    { name: OWN_GROUP, interval, rules: own },
  ];
}
