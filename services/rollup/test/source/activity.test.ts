import { expect, test } from '@jest/globals';

import { activityAfter, assumedActivity, removedUntilMs } from '../../src/source/activity.ts';

const REACH = 10;

test.each([
  ['nothing is removed', [100, 105], -Infinity, -Infinity],
  ['a busy partition has lost its start', [100, 110, 120], 110, 110],
  ['an idle partition has lost everything', [100, 105], Infinity, 105],
  ['all from before a silence is gone', [100, 111, 115], 111, 100],
  ['more than that is gone', [100, 111, 115], 115, 115],
  ['a partition that was empty has begun', [100, 105], 100, 0],
])('when %s, the loss ends with what the partition had', (_, appended, retainedFrom, expected) => {
  const activity = appended.reduce((before, at) => activityAfter(before, at, REACH), assumedActivity(Infinity, 99));
  expect(removedUntilMs(activity, retainedFrom)).toBe(expected);
});
