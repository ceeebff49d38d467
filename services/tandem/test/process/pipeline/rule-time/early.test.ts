import { describe, expect, test } from '@jest/globals';

import { expectRight, sum } from './expected.ts';
import { type Queue, requestsOf, type Target } from './senders.ts';
import { Stage } from './stage.ts';

const EVERY = 5;
const RULES = { xs: 'sum(x)', ys: 'sum(y)' };
const XS = { rule: 'xs', metric: 'x', oracle: sum };
const YS = { rule: 'ys', metric: 'y', oracle: sum };

const atOnce = (at: number): number => at;
/** Prometheus' default queue sends what it has every five seconds. */
const batched = (at: number): number => Math.floor(at / 5) * 5 + 5;
const stalled = (from: number, until: number) => (at: number) => (at >= from && at < until ? until : batched(at));

function pair(cluster: string, partition: number, targets: readonly Target[], arrival: Queue['arrival']): Queue[] {
  return ['a', 'b'].map((replica) => ({ cluster, partition, replica, targets, until: 600, arrival }));
}

function targets(metric: string, every: number, ...offsets: number[]): Target[] {
  return offsets.map((offset) => ({ metric, every, offset }));
}

function stageOf(queues: readonly Queue[], dedup = {}): Stage {
  return new Stage({ rules: RULES, interval: `${EVERY}s`, requests: requestsOf(queues), dedup });
}

/** Returns a step that waits for all evaluations of a rule that are older than a bound. */
function within(stage: Stage, rule: string, seconds: number): () => Promise<void> {
  return () => stage.untilRecorded(rule, Math.floor((stage.now - seconds) / EVERY) * EVERY);
}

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

  test('waits for a delay that is set', async () => {
    const stage = stageOf(pair('c', 0, targets('x', 5, 0), batched), { watermark_delay: '70s' });
    await stage.run(async () => {
      await stage.passTo(100, 10);
      await stage.untilRecorded('xs', 10);
      expect(await stage.progressOf('xs')).toBeLessThanOrEqual(30);
    });
  });
});

describe('no result is too early', () => {
  const [elected, standby] = pair('c', 0, targets('x', 15, 0, 4, 11), batched) as [Queue, Queue];
  const withTarget = (target: Target): Queue[] =>
    [elected, standby].map((queue) => ({ ...queue, targets: [...queue.targets, target] }));
  test.each<readonly [string, readonly Queue[]]>([
    ['at a failover', [{ ...elected, until: 68 }, standby]],
    ['while one queue is stuck', [elected, standby, ...pair('c', 0, targets('x', 15, 7), stalled(60, 110))]],
    ['for a new series', withTarget({ metric: 'x', every: 15, offset: 3, absent: [0, 70] })],
    ['for a series that ends and returns', withTarget({ metric: 'x', every: 30, offset: 3, absent: [70, 130] })],
    [
      'for a series that only the elected replica loses',
      [
        {
          ...elected,
          targets: elected.targets.map((target) => ({ ...target, absent: target.offset === 4 ? [60, 100] : [0, 0] })),
        },
        standby,
      ],
    ],
  ])('%s', async (_, queues) => {
    const stage = stageOf(queues);
    await stage.run(async () => {
      await stage.passTo(55, 5);
      await within(stage, 'xs', 15)();
      await stage.passTo(220, 5);
      await within(stage, 'xs', 20)();
      await expectRight(stage, XS, { from: 5, until: 200, every: EVERY });
    });
  });
});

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
