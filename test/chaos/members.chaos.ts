import { expect } from '@jest/globals';
import { Random, testRuns, testSeed } from '@tandem/testing';

import type { BackendSource } from '../harness/stage/backend.ts';
import { describeInTurns, type Scenario } from './run.ts';
import { expectFailoversAmidRebalances } from './scenarios/failovers.ts';
import { expectFillsAmidKills, takeTurnsAmidKills } from './scenarios/fills.ts';
import { expectNoZombies, expectToScaleOut } from './scenarios/membership.ts';

const SCENARIOS: readonly Scenario[] = [
  [
    'no scrape is lost or duplicated when dedup is killed repeatedly during a fill and a handover',
    expectFillsAmidKills,
  ],
  ['members that resume after their session has expired write no duplicates', expectNoZombies],
  [
    'replicas fail over during repeated rebalances: one election each, no loss, no duplicates',
    expectFailoversAmidRebalances,
  ],
  ['partitions move without loss or duplicates when dedup members are killed, join and leave', expectToScaleOut],
  ['replicas die in turn while dedup is killed: the step at every seam is 0.5 to 1.5 intervals', expectEvenSeams],
];

describeInTurns(SCENARIOS.slice(0, testRuns(3)));

async function expectEvenSeams(source: BackendSource): Promise<void> {
  const { findings, elections } = await takeTurnsAmidKills(source, new Random(testSeed()));
  expect(findings).toEqual([]);
  expect(elections.length).toBeGreaterThan(3);
}
