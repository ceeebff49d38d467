import { describe, expect, test } from '@jest/globals';

import { expectRight } from './expected.ts';
import { batched, EVERY, pair, stalled, targets, within, XS } from './pairs.ts';
import { type Queue, requestsOf } from './senders.ts';
import { Stage } from './stage.ts';

const STEADY = pair('c', 0, targets('x', 5, 0), batched);
const ENDING = pair(
  'c',
  0,
  [...targets('x', 15, 0), { metric: 'x', every: 15, offset: 4, absent: [31, 600] }],
  batched,
);

/** `xs` advances with the alert that reads its history, and `apart` does not. */
function stageOf(queues: readonly Queue[], dedup = {}): Stage {
  const rules = { xs: 'sum(x)', Low: 'min_over_time(xs[1m]) < 0', apart: 'count(x)' };
  const alerting = { max_delay: '10s' };
  return new Stage({ rules, interval: `${EVERY}s`, requests: requestsOf(queues), dedup, alerting });
}

describe('with max_delay', () => {
  test('a cluster that stalls holds back only the groups that no alert reads', async () => {
    const stage = stageOf([...STEADY, ...pair('slow', 0, targets('x', 5, 1), stalled(30, 600))]);
    await stage.run(async () => {
      await stage.passTo(20, 5);
      await stage.passTo(70, 5, within(stage, 'Low', 11));
      expect(await stage.progressOf('apart')).toBeLessThan(50);
    });
  });

  test('a cluster that misses an evaluation is named, but none whose series merely ends', async () => {
    const stage = stageOf([...ENDING, ...pair('slow', 0, targets('x', 5, 1), stalled(20, 600))]);
    await stage.run(async () => {
      await stage.passTo(100, 5);
      await stage.untilRecorded('Low', 85);
      const counted = (await stage.metrics.render()).match(/^tandem_rollup_incomplete_evaluations_total\{.*\}/gmu);
      expect(counted).toEqual([expect.stringContaining('cluster="slow"')]);
    });
  });

  test('a cluster that fails over is not named, because its recorded values are right', async () => {
    const stage = stageOf(
      STEADY.map((queue) => (queue.replica === 'a' ? { ...queue, until: 40 } : { ...queue, arrival: stalled(40, 65) })),
    );
    await stage.run(async () => {
      await stage.passTo(140, 5);
      await stage.untilRecorded('xs', 70);
      await expectRight(stage, XS, { from: 5, until: 70, every: EVERY });
      expect(await stage.metrics.render()).not.toContain('tandem_rollup_incomplete_evaluations_total{');
    });
  });

  describe('an exporter whose timestamps are ten minutes old', () => {
    const queues = pair('c', 0, [...targets('x', 5, 0), { metric: 'cloud', every: 5, age: 600 }], batched);

    test('delays no alert after the first start', async () => {
      const stage = stageOf(queues);
      await stage.run(async () => {
        await stage.passTo(20, 5);
        await stage.passTo(70, 5, within(stage, 'Low', 11));
        expect(await stage.progressOf('Low')).toBeGreaterThanOrEqual(55);
      });
    });

    test('delays no alert once all queues have had the time to resume after an outage', async () => {
      const stage = stageOf(queues.map((queue) => ({ ...queue, arrival: stalled(40, 85) })));
      await stage.run(async () => {
        await stage.passTo(40, 5);
        await stage.restartAt(80);
        await stage.passTo(120, 5);
        await stage.passTo(160, 5, within(stage, 'Low', 11));
        expect(await stage.progressOf('Low')).toBeGreaterThanOrEqual(145);
      });
    });
  });

  test('the backlog of an outage is still waited for', async () => {
    const stage = stageOf(pair('c', 0, targets('x', 5, 0), stalled(20, 75)));
    await stage.run(async () => {
      await stage.passTo(20, 5);
      await stage.restartAt(60);
      await stage.passTo(95, 5);
      await stage.untilRecorded('xs', 80);
      await expectRight(stage, XS, { from: 5, until: 80, every: EVERY });
    });
  });
});
