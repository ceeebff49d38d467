// Rules have followed a clock that was ahead. Two minutes after its correction they record and page again.
import { expect, test } from '@jest/globals';
import { testCases } from '@tandem/testing';

import { Pager } from './pager.ts';
import { batched, pair, targets } from './pairs.ts';
import { requestsOf } from './senders.ts';
import { Stage } from './stage.ts';

const [WRONG_AT, RIGHT_AT, WELL_AT, END] = [100, 400, 520, 700];
const RULES = { total: 'sum(x)', Gone: 'absent(x)', Always: 'sum(x) > 0' };
const GROUPS = [
  { name: 'own', interval: '20s', rules: [{ alert: 'High', expr: `x > ${WELL_AT}`, for: '40s' }] },
  {
    name: 'history',
    interval: '20s',
    rules: [
      { record: 'newest', expr: 'max(x) or vector(-1)' },
      { record: 'least', expr: 'min_over_time(newest[1m])' },
    ],
  },
];

type Fault = (stage: Stage, off: number) => Promise<void>;

const startsWrong: Fault = async (stage, off) => {
  await stage.stop();
  stage.clockOff = off;
  await stage.start();
  await stage.passTo(RIGHT_AT, 10);
  stage.clockOff = 0;
};
const jumps: Fault = async (stage, off) => {
  stage.clockOff = off;
  await stage.passTo(RIGHT_AT, 10);
  await stage.untilRecorded('total', RIGHT_AT + 600);
  stage.clockOff = 0;
};
const isPutRightWhileStopped: Fault = async (stage, off) => {
  await jumps(stage, off);
  stage.clockOff = off;
  await stage.stop();
  stage.clockOff = 0;
  await stage.start();
};
const startsWrongWithSenders: Fault = (stage, off) => {
  stage.isClockShared = true;
  return startsWrong(stage, off);
};
const jumpsWithSenders: Fault = async (stage, off) => {
  stage.isClockShared = true;
  stage.clockOff = off;
  await stage.passTo(RIGHT_AT, 10);
  stage.clockOff = 0;
};

test.each(
  testCases(3, [
    ['Tandem starts with a clock that is off', 3600, startsWrong, false],
    ['Tandem starts without senders, with a clock that is off', 3600, startsWrong, true],
    ['Tandem starts without senders, with a clock that is off', -3600, startsWrong, true],
    ['no sender is heard while the clock is off', 7200, jumps, true],
    ['Tandem is stopped after its clock was off', 3600, isPutRightWhileStopped, true],
    ['Tandem and its senders start with a clock that is off', 14_400, startsWrongWithSenders, false],
    ['the clock of Tandem and its senders is off', 3600, jumpsWithSenders, false],
    ['the clock of Tandem and its senders is off', -3600, jumpsWithSenders, false],
  ]),
)('rules work again after %s by %d s', async (_, off, fault, isSilent) => {
  const arrival = (at: number): number => batched(isSilent && at > WRONG_AT - 10 ? Math.max(at, RIGHT_AT) : at);
  const queues = pair('c', 0, targets('x', 10, 0), arrival).map((queue) => ({ ...queue, until: END }));
  const pager = new Pager();
  const stage = new Stage({ rules: RULES, groups: GROUPS, interval: '20s', requests: requestsOf(queues), pager });
  await stage.run(async () => {
    await stage.passTo(WRONG_AT, 10);
    await fault(stage, off);
    await stage.passTo(WELL_AT, 10);
    const earlier = pager.posts.length;
    // What was recorded for the future must not come back with a restart.
    await stage.passTo(600, 10);
    await stage.restartAt(600);
    await stage.passTo(END, 10);

    const results = await stage.read('rollups');
    const times = [520, 540, 560, 580, 600, 620, 640, 660, 680];
    // A sample's value is the second of its scrape.
    expect(times.map((at) => results.get('total')?.get(at))).toEqual(times.map((at) => at - 9));
    const later = times.slice(2);
    expect(later.map((at) => results.get('least')?.get(at))).toEqual(later.map((at) => at - 49));
    const firing = pager.posts.slice(earlier).filter(({ isFiring }) => isFiring);
    expect([...new Set(firing.map(({ name }) => name))].sort()).toEqual(['Always', 'High']);
    expect(firing.filter(({ at, since }) => since > at)).toEqual([]);
    expect(pager.pages.filter(({ name }) => name === 'High')).toMatchObject([{ isFiring: true, since: 580 }]);
    expect(pager.pages.findLast(({ name }) => name === 'Gone')?.isFiring ?? false).toBe(false);
  });
});
