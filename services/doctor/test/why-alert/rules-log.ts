import type { MemoryLog } from '@tandem/log/memory';
import { electionOutput, emptyLog, T0, TOPICS } from '@tandem/pairs/test/ha-log';
import { encodeDedupedHeaders, encodeWatermark } from '@tandem/records';
import { compress, encode } from '@tandem/remote-write';
import { RuleRunner } from '@tandem/rollup/offline';
import type { GroupReport, RuleReport } from '@tandem/rollup/status';
import { type BacktestLimits, backtestSettings, parseRuleFile } from '@tandem/rule-tools';
import { planGroups } from '@tandem/rules/planning';
import { encodeSnapshot } from '@tandem/rules/snapshots';

import { configFromText } from '../config.ts';

export const MINUTE = 60_000;
export const at = (minute: number): number => T0 + minute * MINUTE;
export const time = (minute: number): string => new Date(at(minute)).toISOString();

export const CONFIG = configFromText('{}');
export const SETTINGS = backtestSettings(CONFIG);
export const DEFAULTS = { intervalMs: MINUTE, queryOffsetMs: 0 };
export const NO_LIMITS: BacktestLimits = { onProgress: () => undefined, signal: new AbortController().signal };
export const END = 200;

/** The minutes in which the load of host x is 9. It is 1 otherwise, and that of host y is always 2. */
const BUSY = [
  [10, 11],
  [40, 49],
  [70, 74],
  [100, END],
] as const;
/** The results of these minutes reach the log only at their end. */
const OUTAGE = [65, 80] as const;
/** Replica b of host x's cluster takes over in this minute. */
const FAILOVER = 42;

const RULES = [
  { record: 'total', expr: 'sum(load)' },
  { alert: 'Busy', expr: 'load > 5', for: '3m', labels: { severity: 'page' } },
  { alert: 'Slow', expr: 'load > 5', for: '2h' },
  { alert: 'Unheard', expr: 'load > 5' },
  { alert: 'Typo', expr: 'lode > 5' },
  { alert: 'Clash', expr: 'load', labels: { host: 'all', cluster: 'all' } },
  { alert: 'Never', expr: 'load unless load' },
];
const { groups } = parseRuleFile(JSON.stringify({ groups: [{ name: 'g', rules: RULES }] }), '/rules.yml', DEFAULTS);

export const RUNNING: GroupReport = {
  name: 'g',
  file: '/rules.yml',
  source: 'rules',
  interval: 60,
  queryOffset: 0,
  limit: 0,
  rules: (groups[0]?.rules ?? []).map(({ record, text, alerting }): RuleReport => {
    const common = { query: text, health: 'ok', seriesIn: 2, seriesOut: 0 } as const;
    if (alerting === undefined) return { type: 'recording', name: record, labels: {}, ...common };
    const labels = Object.fromEntries(alerting.labels.map(({ name, value }) => [name, value]));
    const { name, key, forMs } = alerting;
    const state = { state: 'inactive', firing: 0, pending: 0, alerts: [] } as const;
    return {
      type: 'alerting',
      name,
      key,
      labels,
      annotations: {},
      duration: forMs / 1000,
      keepFiringFor: 0,
      ...common,
      ...state,
    };
  }),
};

/** The cluster in whose lane the snapshots are, and one that their alerts lack. */
interface Lacks {
  readonly cluster?: string;
  readonly missing?: string;
}

/** Returns a log with the samples of two clusters of the tenant t, and the snapshots of {@link RUNNING}. */
export async function rulesLog(
  end = END,
  hasWatermarks = true,
  { cluster: lane, missing }: Lacks = {},
): Promise<MemoryLog> {
  let nowMs = T0;
  const log = await emptyLog(() => nowMs);
  const runner = new RuleRunner(planGroups(groups, { maxWindowMs: Infinity, defaultStepMs: MINUTE }).groups);
  runner.begin({ fromMs: () => T0 });
  const held: ReturnType<typeof encodeSnapshot>[] = [];
  for (let minute = 0; minute <= end; minute++) {
    nowMs = at(minute);
    const isBusy = BUSY.some(([from, to]) => minute >= from && minute <= to);
    const hosts = [
      ['x', 'prod', minute < FAILOVER ? 'a' : 'b', isBusy ? 9 : 1],
      ['y', 'test', 'a', 2],
    ] as const;
    for (const [index, [host, cluster, replica, value]] of hosts.entries()) {
      const labels = Object.entries({ __name__: 'load', cluster, host }).map(([name, text]) => ({ name, value: text }));
      runner.input.add(runner.input.find(index, 1) ?? runner.input.open(index, 1, labels), nowMs, value);
      const headers = encodeDedupedHeaders({
        tenant: 't',
        pair: { cluster, replica },
        epoch: 1,
        protocol: '1.0',
        samples: 1,
        receivedAtMs: nowMs,
        span: { minTimestampMs: nowMs, maxTimestampMs: nowMs },
        sourcePartition: 0,
        sourceOffset: 0,
      });
      const body = compress(encode('v1', [{ labels, samples: [{ timestampMs: nowMs, value }] }]));
      await log.append([{ topic: TOPICS.deduped, partition: 0, key: null, value: body, headers }]);
    }
    if (hasWatermarks)
      await log.append([
        { topic: TOPICS.deduped, partition: 0, key: null, value: null, headers: encodeWatermark(nowMs) },
      ]);
    if (minute === FAILOVER)
      await log.append([
        electionOutput({ replica: 'b', previousReplica: 'a', reason: 'failover', electedAtMs: nowMs }),
      ]);
    for (const { alerts, group } of runner.advance(nowMs)) {
      // The group's primary moves to an earlier partition while an alert is pending.
      const place = { group: group.id, topic: 'tandem.rollups', partition: minute < FAILOVER ? 2 : 1 };
      if (alerts === undefined) continue;
      const annotations = missing === undefined ? [] : [{ name: 'missing_clusters', value: missing }];
      const rules = alerts.snapshot.rules.map((rule) => ({
        ...rule,
        alerts: rule.alerts.map((alert) => ({ ...alert, annotations })),
      }));
      held.push(encodeSnapshot({ ...alerts.snapshot, tenant: 't', cluster: lane, rules }, place));
    }
    if (minute < OUTAGE[0] || minute >= OUTAGE[1]) await log.append(held.splice(0).flat());
  }
  return log;
}
