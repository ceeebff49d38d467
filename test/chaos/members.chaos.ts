import { expect, test } from '@jest/globals';
import { Random, testSeed } from '@tandem/testing';

import { describeOnBothLogs } from './on-both-logs.ts';
import {
  expectFailoversAmidRebalances,
  expectFillsAmidKills,
  expectNoZombies,
  expectOneFailover,
  expectToScaleOut,
  expectToSurviveKills,
} from './scenario/expectations.ts';
import { takeTurnsAmidKills } from './scenario/fill-amid-kills.ts';
import { RUN_TIMEOUT_MS } from './scenario/rounds.ts';

describeOnBothLogs((source) => {
  test(
    'they are killed at random moments under full load: nothing is lost, nothing is there twice',
    () => expectToSurviveKills(source()),
    RUN_TIMEOUT_MS,
  );

  test(
    'the elected replica stops while dedup is killed again and again: one election, no sample lost, none twice',
    () => expectOneFailover(source()),
    RUN_TIMEOUT_MS,
  );

  test(
    'members of dedup are killed, join and leave: the others take their partitions over without loss or double',
    () => expectToScaleOut(source()),
    RUN_TIMEOUT_MS,
  );

  test(
    'members of dedup join and leave every few seconds while replicas fail over: one election each, no sample lost, none twice',
    () => expectFailoversAmidRebalances(source()),
    RUN_TIMEOUT_MS,
  );

  test(
    'members that stood still for longer than their session go on: they write nothing that others have written',
    () => expectNoZombies(source()),
    RUN_TIMEOUT_MS,
  );

  test(
    'dedup is killed again and again while targets are filled and a living replica is succeeded: no scrape missing, none twice',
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
