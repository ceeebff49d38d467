// The cluster `edge` is cut off from 60 s to 300 s. Most of its backlog then comes at once, and that of `x` later.
import { expect, test } from '@jest/globals';

import { Pager } from './pager.ts';
import { batched, pair, targets } from './pairs.ts';
import { type Queue, requestsOf } from './senders.ts';
import { Stage } from './stage.ts';

/** The link is back at `backAt`, and the backlog takes so many seconds. */
const cutUntil =
  (backAt: number, seconds = 0): Queue['arrival'] =>
  (at) =>
    batched(at < 60 ? at : Math.max(at, backAt + (seconds * (at - 60)) / 240));

/** Prometheus drops the request that hangs in a dead link when it changes its number of shards. */
const losing =
  (arrival: Queue['arrival']): Queue['arrival'] =>
  (at) =>
    at >= 60 && at < 80 ? Infinity : arrival(at);

function queue(replica: string, metric: string, offset: number, arrival: Queue['arrival']): Queue {
  return { cluster: 'edge', partition: 0, replica, targets: targets(metric, 10, offset), until: 480, arrival };
}

async function expectOnTime(edge: readonly Queue[], restartAt?: number): Promise<void> {
  const queues = [...edge, ...pair('prod', 0, targets('y', 10, 0), batched)];
  const requests = requestsOf(queues).filter(({ at }) => at < Infinity);
  const groups = [{ name: 'own', interval: '10s', rules: [{ alert: 'High', expr: 'x > 150', for: '3m' }] }];
  const pager = new Pager();
  const stage = new Stage({ rules: {}, groups, interval: '10s', requests, pager });
  await stage.run(async () => {
    if (restartAt !== undefined) await stage.passTo(restartAt, 5).then(() => stage.restartAt(restartAt));
    await stage.passTo(450, 5);
  });
  const pages = pager.pages.filter(({ name }) => name === 'High');
  expect(pages.map(({ isFiring, since }) => [isFiring, since])).toEqual([[true, 340]]);
}

test.each([
  ['at once', 0],
  ['slowly', 30],
])('an alert fires on time if its queue resumes 20 s after another, and sends its backlog %s', (_, seconds) =>
  expectOnTime(
    ['a', 'b'].flatMap((one) => [queue(one, 'x', 5, cutUntil(320, seconds)), queue(one, 'y', 6, cutUntil(300))]),
  ),
);

test.each([
  ['the elected replica', 'b', 'a', 345, undefined],
  ['a standby that never returns', 'a', 'b', Infinity, undefined],
  ['the standby, across a restart', 'a', 'b', 375, 350],
])('an alert fires on time if a hole in the backlog makes dedup wait for %s', (_, first, second, backAt, restartAt) => {
  const early = [queue(first, 'x', 0, losing(cutUntil(300))), queue(first, 'y', 3, cutUntil(300))];
  const late = [queue(second, 'x', 0, cutUntil(backAt)), queue(second, 'y', 3, cutUntil(backAt))];
  return expectOnTime([...early, ...late], restartAt);
});
