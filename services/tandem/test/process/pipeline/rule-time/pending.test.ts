import { expect, test } from '@jest/globals';

import { Pager } from './pager.ts';
import { batched, pair, targets } from './pairs.ts';
import { requestsOf } from './senders.ts';
import { Stage } from './stage.ts';

test.each([
  ['is brief again when the cluster is back', 'x > 80 and x < 110 or x > 290 and x < 330', 0],
  ['holds all along', 'x > 80', 1],
])('an alert that was pending when its cluster was cut off, and %s', async (_, expr, pages) => {
  const arrival = (at: number): number => batched(at < 100 ? at : Math.max(at, 300));
  const queues = [...pair('edge', 0, targets('x', 10, 0), arrival), ...pair('prod', 0, targets('y', 10, 0), batched)];
  const requests = requestsOf(queues.map((queue) => ({ ...queue, until: 450 })));
  const groups = [{ name: 'fleet', interval: '10s', rules: [{ alert: 'High', expr, for: '1m' }] }];
  const pager = new Pager();
  const stage = new Stage({ rules: {}, groups, interval: '10s', requests, pager });
  await stage.run(() => stage.passTo(430, 5));
  expect(pager.pages.filter(({ name, isFiring }) => name === 'High' && isFiring)).toHaveLength(pages);
});

test.each([
  ['in order', 300, undefined],
  ['with one queue after the other', 320, undefined],
  ['after a restart of Tandem', 320, 200],
])('an alert that began during a cut fires on time, if the backlog comes %s', async (_, slowAt, restartAt) => {
  const cutUntil = (backAt: number) => (at: number) => batched(at < 60 ? at : Math.max(at, backAt + (at - 300) / 10));
  const edge = [
    ...pair('edge', 0, targets('x', 10, 0), cutUntil(slowAt)),
    ...pair('edge', 0, targets('y', 10, 3), cutUntil(300)),
  ];
  const queues = [...edge, ...pair('prod', 0, targets('y', 10, 0), batched)];
  const requests = requestsOf(queues.map((queue) => ({ ...queue, until: 420 })));
  const groups = [{ name: 'own', interval: '10s', rules: [{ alert: 'High', expr: 'x > 150', for: '3m' }] }];
  const pager = new Pager();
  const stage = new Stage({ rules: {}, groups, interval: '10s', requests, pager });
  await stage.run(async () => {
    await stage.passTo(restartAt ?? 0, 5);
    if (restartAt !== undefined) await stage.restartAt(restartAt);
    await stage.passTo(400, 5);
  });
  const pages = pager.pages.filter(({ name }) => name === 'High');
  expect(pages.map(({ isFiring, since }) => [isFiring, since])).toEqual([[true, 340]]);
});
