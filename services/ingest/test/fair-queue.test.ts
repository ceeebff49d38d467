import { describe, expect, it } from '@jest/globals';

import { FairQueue } from '../src/fair-queue.ts';

/** Lets requests that take 5 ms each arrive at once, and returns the order in which they are served. */
async function served(requests: readonly (readonly [tenant: string, sender: string])[], order: string[] = []) {
  let nowMs = 0;
  const queue = new FairQueue({ now: () => nowMs }, Infinity);
  await Promise.all(
    requests.map(async ([tenant, sender], at) => {
      const turn = queue.turn(tenant, sender);
      if (turn !== undefined) await turn;
      nowMs += 5;
      order.push(`${tenant}${sender}${at}`);
    }),
  );
  return order;
}

const flood = (tenant: string, sender: string, length: number) =>
  Array.from({ length }, () => [tenant, sender] as const);

describe('under a flood', () => {
  it('another tenant is next, however many senders the flood has', async () => {
    const order = await served([...flood('t', 'a', 50), ...flood('t', 'b', 50), ['u', 'a']]);
    expect(order.slice(0, 3)).toEqual(['ta0', 'ta1', 'ua100']);
  });

  it('the senders of a tenant take turns, and each keeps its order', async () => {
    expect(await served([...flood('t', 'a', 4), ...flood('t', 'b', 2)])).toEqual([
      'ta0',
      'ta1',
      'tb4',
      'ta2',
      'tb5',
      'ta3',
    ]);
  });

  it('the rest of the process runs between the requests', async () => {
    const order: string[] = [];
    const serving = served(flood('t', 'a', 4), order);
    setImmediate(() => order.push('other work'));
    await serving;
    expect(order).toEqual(['ta0', 'ta1', 'other work', 'ta2', 'ta3']);
  });

  it('a tenant leaves room for the bodies of others', () => {
    const queue = new FairQueue({ now: () => 0 }, 100);
    expect([50, 25, 1].map((bytes) => queue.reserve('t', bytes))).toEqual([true, true, false]);
    expect(queue.reserve('u', 10)).toBe(true);
    queue.release('t', 50);
    expect(queue.reserve('t', 25)).toBe(true);
  });
});
