import { expect, test } from '@jest/globals';
import type { Instance } from '@tandem/admin/status/instances';
import type { InstanceReport } from '@tandem/records';

import { limitTroubles } from '../../../src/process/pipeline/limit-troubles.ts';

const NOW_MS = 1_800_000_000_000;

function dropping(user: string, secondsAgo: number): Instance {
  const series = [
    { labels: { user, reason: 'too-many-clusters' }, value: 1, perSecond: 0, grewAtMs: NOW_MS - secondsAgo * 1000 },
  ];
  const metrics = [{ name: 'tandem_dedup_discarded_samples_total', omitted: 0, series }];
  const report: Partial<InstanceReport> = { sentAtMs: NOW_MS, metrics };
  return { report: report as InstanceReport, ageMs: 0, isSilent: false, clockSkewMs: null };
}

test.each<readonly [string, readonly Instance[], readonly string[]]>([
  ['a cluster that sends every five minutes pages throughout', [dropping('a', 359)], ['a']],
  ['the page ends six minutes after the last drop', [dropping('a', 360)], []],
  ['each tenant pages once', [dropping('a', 0), dropping('a', 1), dropping('b', 0)], ['a', 'b']],
])('%s', (_, instances, tenants) => {
  expect(limitTroubles(instances).map(({ labels }) => labels['tenant'])).toEqual(tenants);
});
