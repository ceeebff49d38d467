import type { RuleSet } from '@tandem/records';

import type { GroupReport, RuleReport } from './rules-report.ts';

/** Returns a group with a failing rule in place of a broken set, so that whatever shows rules shows the problem. */
export function brokenSetReport({ name, tenant, problem }: RuleSet): GroupReport {
  const rule: RuleReport = {
    type: 'recording',
    name,
    query: '',
    labels: {},
    seriesIn: 0,
    seriesOut: 0,
    health: 'err',
    lastError: `${problem} (what was applied before keeps running)`,
  };
  return {
    name: 'not applied',
    file: name,
    source: 'broken',
    interval: 0,
    queryOffset: 0,
    limit: 0,
    ...(tenant !== null && { tenant }),
    rules: [rule],
  };
}
