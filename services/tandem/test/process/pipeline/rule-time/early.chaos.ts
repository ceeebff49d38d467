import { test } from '@jest/globals';

import { ELECTED, expectRightThrough, pair, stalled, STANDBY, targets } from './pairs.ts';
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
