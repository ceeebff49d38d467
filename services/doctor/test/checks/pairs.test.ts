import { expect, test } from '@jest/globals';
import { instanceOf } from '@tandem/admin/test/reports';

import { checkOf } from '../../src/checks/check.ts';
import { judgeSenders } from '../../src/checks/pairs.ts';

test.each([
  ['is not blamed while the log refuses it', 1, 'skipped'],
  ['is reported once the log has room', 0, 'failing'],
])('a silent sender %s', (_, value, state) => {
  const silent = { health: 'failing', problem: 'It has gone silent.', remedy: 'Retire it.' } as const;
  const senders = { pairs: [], counts: { clusters: 0, replicas: 0, failoversIn24h: 0 }, agents: 1, strays: [silent] };
  const instances = [instanceOf({ tandem_log_disk_full: [{ labels: { path: '/data' }, value }] })];
  expect(checkOf('senders', judgeSenders(senders, instances)).state).toBe(state);
});

test.each([
  [0, 2, '2 single agents'],
  [1, 1, '1 cluster with 2 replicas, and 1 single agent'],
  [1, 0, '1 cluster with 2 replicas'],
])('%d pairs and %d agents are summed up as "%s"', (clusters, agents, summary) => {
  const counts = { clusters, replicas: 2 * clusters, failoversIn24h: 0 };
  expect(judgeSenders({ pairs: [], counts, agents, strays: [] }, [])).toEqual({ summary, findings: [] });
});
