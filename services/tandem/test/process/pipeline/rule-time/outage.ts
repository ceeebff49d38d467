import { expect } from '@jest/globals';

import { countOver, expectRight, sum } from './expected.ts';
import { type Queue, requestsOf } from './senders.ts';
import { Stage } from './stage.ts';

const DOWN = 240;
const STEP = 10;
/** Each row is a queue: its cluster and partition, the seconds until it retries, and the pace of its backlog. */
const QUEUES = [
  ['quick', 0, 0, 1000],
  ['sharded', 0, 0, 300],
  ['sharded', 0, 20, 13],
  ['steady', 1, 60, 40],
] as const;

/** Stops Tandem for some minutes, lets the backlogs arrive, and expects every evaluation to be right. */
export async function expectRightAfterOutage(minutes: number, stream?: object): Promise<void> {
  const back = DOWN + minutes * 60;
  const end = Math.ceil((back + (minutes * 60) / 12 + 240) / 60) * 60;
  const queues = QUEUES.flatMap(([cluster, partition, wait, pace], offset) =>
    ['a', 'b'].map((replica): Queue => {
      const delivered = (at: number): number => (at <= DOWN ? at : Math.max(at, back + 1 + wait + (at - DOWN) / pace));
      const arrival = (at: number): number => Math.ceil(delivered(at) / STEP) * STEP;
      return { cluster, partition, replica, targets: [{ metric: 'x', every: 30, offset }], until: end + 200, arrival };
    }),
  );
  const rules = { newest: 'sum(x)', hours: 'sum(count_over_time(x[2h]))' };
  const requests = requestsOf(queues);
  // The longer backlogs exceed this limit.
  const stage = new Stage({ rules, interval: '1m', requests, maxPending: 24, ...(stream && { stream }) });
  await stage.run(async () => {
    await stage.passTo(DOWN, STEP);
    await stage.untilRecorded('newest', 120);
    await stage.stop();
    await stage.jumpTo(back);
    stage.stalled.add(1);
    stage.isInStep = false;
    await stage.start();
    await stage.passTo(back + 150, STEP);
    stage.stalled.clear();
    // A restart in the middle of the backlog must not lose the patience for it.
    await stage.passTo(back + 170, STEP);
    await stage.stop();
    await stage.start();
    await stage.passTo(end + 140, STEP);
    for (const rule of Object.keys(rules)) await stage.untilRecorded(rule, end);
    const span = { from: 120, until: end, every: 60 };
    await expectRight(stage, { rule: 'newest', metric: 'x', oracle: sum }, span);
    await expectRight(stage, { rule: 'hours', metric: 'x', oracle: countOver(7200) }, span);
    // Dedup has emitted the whole backlog, so the comparison was not with a stream that has holes.
    const emitted = [...(await stage.read('deduped')).values()];
    expect(emitted.map((points) => countOver(end)([points], end) >= end / 30 - 1)).toEqual(QUEUES.map(() => true));
    expect(await stage.metrics.render()).not.toContain('tandem_rollup_incomplete_evaluations_total{');
  });
}
