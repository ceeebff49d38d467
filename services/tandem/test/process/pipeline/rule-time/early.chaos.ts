import { test } from '@jest/globals';

import { expectRight } from './expected.ts';
import {
  atOnce,
  ELECTED,
  EVERY,
  expectRightThrough,
  pair,
  stageOf,
  stalled,
  STANDBY,
  targets,
  within,
  YS,
} from './pairs.ts';
import type { Queue, Target } from './senders.ts';

const withTarget = (target: Target): Queue[] =>
  [ELECTED, STANDBY].map((queue) => ({ ...queue, targets: [...queue.targets, target] }));
const LOSING = ELECTED.targets.map((target): Target => ({
  ...target,
  absent: target.offset === 4 ? [60, 100] : [0, 0],
}));

test.each<readonly [string, readonly Queue[]]>([
  ['while one queue is stuck', [ELECTED, STANDBY, ...pair('c', 0, targets('x', 15, 7), stalled(60, 110))]],
  ['for a new series', withTarget({ metric: 'x', every: 15, offset: 3, absent: [0, 70] })],
  ['for a series that ends and returns', withTarget({ metric: 'x', every: 30, offset: 3, absent: [70, 130] })],
  ['for a series that only the elected replica loses', [{ ...ELECTED, targets: LOSING }, STANDBY]],
])('no result is too early %s', (_, queues) => expectRightThrough(queues));

test('a stale marker that dedup holds back delays only the groups that select its series', async () => {
  // The standby supplies a last sample at 59 s, and the marker of the elected replica is at the evaluation of 65 s.
  const ending: Target = { metric: 'y', every: 15, offset: 4, absent: [61, Infinity] };
  const stage = stageOf(pair('c', 0, [...targets('x', 15, 0), ...targets('y', 15, 0), ending], atOnce));
  await stage.run(async () => {
    await stage.passTo(40, 5);
    await stage.passTo(160, 5, within(stage, 'xs', 20));
    await within(stage, 'ys', 15)();
    await expectRight(stage, YS, { from: 5, until: 140, every: EVERY });
  });
});
