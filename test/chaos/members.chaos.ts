import { expect, test } from '@jest/globals';
import { Random, testSeed } from '@tandem/testing';

import { describeOnBothLogs, RUN_TIMEOUT_MS } from './run.ts';
import { expectFailoversAmidRebalances } from './scenarios/failovers.ts';
import { expectFillsAmidKills, takeTurnsAmidKills } from './scenarios/fills.ts';
import { expectNoZombies, expectToScaleOut } from './scenarios/membership.ts';

describeOnBothLogs((source) => {
  test(
    'partitions move without loss or duplicates when dedup members are killed, join and leave',
    () => expectToScaleOut(source()),
    RUN_TIMEOUT_MS,
  );

  test(
    'replicas fail over during repeated rebalances: one election each, no loss, no duplicates',
    () => expectFailoversAmidRebalances(source()),
    RUN_TIMEOUT_MS,
  );

  test(
    'members that resume after their session has expired write no duplicates',
    () => expectNoZombies(source()),
    RUN_TIMEOUT_MS,
  );

  test(
    'no scrape is lost or duplicated when dedup is killed repeatedly during a fill and a handover',
    () => expectFillsAmidKills(source()),
    RUN_TIMEOUT_MS,
  );

  test(
    'replicas die in turn while dedup is killed: the step at every seam is 0.5 to 1.5 intervals',
    async () => {
      const { findings, elections } = await takeTurnsAmidKills(source(), new Random(testSeed()));
      expect(findings).toEqual([]);
      expect(elections.length).toBeGreaterThan(3);
    },
    RUN_TIMEOUT_MS,
  );
});
