import { expect, test } from '@jest/globals';

import { GroupAlerts } from '../../src/alerts/group-alerts.ts';
import { readRuleFile } from '../../src/files/read-rule-file.ts';
import { type Lane, laneOf } from '../../src/lanes/lanes.ts';
import { planGroups } from '../../src/plan/plan-groups.ts';

class CountedMap extends Map<Lane, number> {
  passes = 0;

  override [Symbol.iterator](): MapIterator<[Lane, number]> {
    this.passes++;
    return super[Symbol.iterator]();
  }
}

test('a tick goes through the missing clusters once, however many lanes it has', () => {
  const text = 'groups: [{ name: g, rules: [{ alert: Down, expr: up == 0 }] }]';
  const file = readRuleFile(text, 'rules.yml', { intervalMs: 60_000, queryOffsetMs: 0, withAlerting: true });
  const perCluster = { general: 'cluster', ofTenants: [] };
  const groups = file.ok ? file.groups.map((group) => ({ ...group, perCluster })) : [];
  const lanes = Array.from({ length: 100 }, (_, at) => laneOf('tenant', `c${at}`));
  const missing = new CountedMap(lanes.map((lane) => [lane, 0]));
  const begun = planGroups(groups, { maxWindowMs: 3_600_000 }).groups.map(
    (planned) => new GroupAlerts().begin(planned, true, { timeMs: 60_000, lanes, missing }).size,
  );
  expect([begun, missing.passes]).toEqual([[100], 1]);
});
