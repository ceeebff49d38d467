import { expect, test } from '@jest/globals';

import { judgeSenders } from '../../src/checks/pairs.ts';

test.each([
  [0, 2, '2 single agents'],
  [1, 1, '1 cluster with 2 replicas, and 1 single agent'],
  [1, 0, '1 cluster with 2 replicas'],
])('%d pairs and %d agents are summed up as "%s"', (clusters, agents, summary) => {
  const counts = { clusters, replicas: 2 * clusters, failoversIn24h: 0 };
  expect(judgeSenders({ pairs: [], counts, agents, strays: [] })).toEqual({ summary, findings: [] });
});
