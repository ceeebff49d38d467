import { describe, expect, test } from '@jest/globals';

import { expectRight } from './expected.ts';
import {
  atOnce,
  batched,
  ELECTED,
  EVERY,
  expectRightThrough,
  pair,
  stageOf,
  stalled,
  STANDBY,
  targets,
  within,
  XS,
  YS,
} from './pairs.ts';

describe('a result', () => {
  test('comes within 3 s of its time if samples arrive at once', async () => {
    const stage = stageOf(pair('c', 0, targets('x', 2, 0, 1), atOnce));
    await stage.run(async () => {
      await stage.passTo(12, 1);
      await stage.passTo(33, 1, within(stage, 'xs', 3));
      await expectRight(stage, XS, { from: 5, until: 30, every: EVERY });
      // The partition with samples began earlier than those without.
      expect(await stage.metrics.render()).toMatch(/^tandem_rollup_rule_group_iterations_missed_total\{.*xs.*\} 0$/mu);
    });
  });

  test('comes within 15 s with the default queue and 15 s scrapes, also beside a slower job', async () => {
    const stage = stageOf(pair('c', 0, [...targets('x', 15, 0, 4, 11), ...targets('y', 60, 7)], batched));
    await stage.run(async () => {
      await stage.passTo(30, 5);
      await stage.passTo(150, 5, within(stage, 'xs', 15));
      await within(stage, 'ys', 40)();
      await expectRight(stage, XS, { from: 5, until: 135, every: EVERY });
      await expectRight(stage, YS, { from: 10, until: 110, every: EVERY });
    });
  });
});

test('no result is too early at a failover', () => expectRightThrough([{ ...ELECTED, until: 68 }, STANDBY]));

describe('a cluster that falls behind', () => {
  test.each([
    ['the same partition', 0],
    ['another partition', 1],
  ])('delays only the rules that read it, in %s', async (_, partition) => {
    const slow = pair('slow', partition, targets('y', 5, 0), stalled(40, 130));
    const stage = stageOf([...pair('c', 0, targets('x', 5, 0), batched), ...slow]);
    await stage.run(async () => {
      await stage.passTo(30, 5);
      await stage.passTo(125, 5, within(stage, 'xs', 15));
      expect(await stage.progressOf('ys')).toBeLessThan(45);
      await stage.passTo(220, 10);
      await stage.untilRecorded('ys', 125);
      await expectRight(stage, YS, { from: 5, until: 125, every: EVERY });
      expect(await stage.metrics.render()).not.toContain('tandem_rollup_incomplete_evaluations_total{');
    });
  });

  test('is named once a rule has run without it', async () => {
    const gone = pair('gone', 0, targets('y', 10, 0), batched).map((queue) => ({ ...queue, until: 40 }));
    const stage = stageOf([...pair('c', 0, targets('x', 10, 0), batched), ...gone]);
    await stage.run(async () => {
      await stage.passTo(200, 10);
      await stage.untilRecorded('ys', 100);
      const counted = (await stage.metrics.render()).match(/^tandem_rollup_incomplete_evaluations_total\{.*\}/gmu);
      expect(counted).toEqual([expect.stringContaining('cluster="gone"')]);
    });
  });
});
