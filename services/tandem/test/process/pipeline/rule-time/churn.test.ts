import { expect, test } from '@jest/globals';

import { expectRight } from './expected.ts';
import { batched, EVERY, pair, stageOf, stalled, targets, within, YS } from './pairs.ts';
import { type Queue, requestsOf, type Target } from './senders.ts';
import { Stage } from './stage.ts';

const [ELECTED, STANDBY] = pair('c', 0, targets('x', 5, 0), batched) as [Queue, Queue];
const BRIEF: Target = { metric: 'y', every: 15, offset: 20 };

test('the backdated markers of removed targets delay only the groups that select them', async () => {
  const removed = [31, 46, 61].map((from, offset): Target => {
    return { metric: 'y', every: 15, offset, absent: [from, Infinity], isRemoved: true };
  });
  const stage = stageOf(pair('c', 0, [...targets('x', 5, 0), ...targets('y', 15, 7), ...removed], batched));
  await stage.run(async () => {
    await stage.passTo(40, 5);
    await stage.passTo(140, 5, within(stage, 'xs', 15));
    await stage.untilRecorded('ys', 90);
    await expectRight(stage, YS, { from: 5, until: 90, every: EVERY });
    expect(await stage.metrics.render()).not.toContain('tandem_rollup_incomplete_evaluations_total{');
  });
});

test.each<[string, readonly Queue[], readonly number[]]>([
  [
    'a removed target is no',
    pair('c', 0, [...ELECTED.targets, { ...BRIEF, absent: [50, Infinity], isRemoved: true }], batched),
    [60, 65],
  ],
  [
    'its own samples, while a cluster that they never read stalls, is no',
    [ELECTED, STANDBY, ...pair('other', 0, targets('z', 5, 0), stalled(30, 70))],
    [60, 65],
  ],
  ['a sender that stalls is a', pair('c', 0, ELECTED.targets, stalled(50, 90)), []],
])('for alerts that wait, the wait for %s catch-up', async (_, queues, prompt) => {
  const stage = new Stage({
    rules: { Any: 'x or y' },
    interval: `${EVERY}s`,
    requests: requestsOf(queues),
    alerting: { max_delay: '1h' },
  });
  await stage.run(async () => {
    await stage.passTo(150, 5);
    await stage.untilRecorded('Any', 65);
    expect((await stage.promptEvaluations()).filter((at) => at >= 60 && at <= 65)).toEqual(prompt);
  });
});
