import { expect, test } from '@jest/globals';
import type { Pair } from '@tandem/api/pairs';

import { listPairs } from '../../src/console/list.ts';
import { finding, pairFindings } from '../../src/pairs/findings.ts';

const BY_HARM = ['silent', 'pinned and silent', 'gaps', 'other targets', 'no standby'] as const;
const pairs = BY_HARM.toReversed().map((kind) => {
  const name = { tenant: 't', cluster: kind };
  const found = finding(name, { kind });
  return { ...name, health: found.health, failoverAtMs: null, findings: [found] } as unknown as Pair;
});

test('the clusters and their verdicts are listed by harm', () => {
  const counts = { clusters: pairs.length, replicas: 0, failoversIn24h: 0 };
  const list = listPairs({ pairs, counts, strays: [] }, new URLSearchParams());
  expect(list.pairs.map(({ cluster }) => cluster)).toEqual(BY_HARM);
  expect(list.verdicts.map(({ verdict }) => verdict)).toEqual(BY_HARM);
});

test.each([1, 40])('the past gaps of %i clusters count as limited harm', (count) => {
  const findings = pairFindings(Array.from({ length: count }, () => pairs).flat());
  expect(findings.filter(({ isLimited }) => isLimited === true)).toMatchObject([
    { problem: expect.stringContaining('had gaps') },
  ]);
});
