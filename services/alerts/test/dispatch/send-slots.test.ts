import { setImmediate } from 'node:timers/promises';

import { expect, it } from '@jest/globals';

import { MAX_REQUESTS, SendSlots } from '../../src/dispatch/send-slots.ts';

/** Starts requests that last until the test answers them. */
function requested(names: readonly string[]) {
  const slots = new SendSlots();
  const over = new AbortController();
  const open: { readonly name: string; readonly answer: (result: string) => void }[] = [];
  const results = names.map((name) =>
    slots.run(name, over.signal, () => new Promise<string>((answer) => open.push({ name, answer }))),
  );
  const answer = async (count: number): Promise<void> => {
    for (const request of open.splice(0, count)) request.answer('sent');
    await setImmediate();
  };
  return { over, results, answer, open: () => open.map(({ name }) => name) };
}

const STORM = Array.from({ length: 1200 }, () => 'Storm');

it('another alert is sent at once during a storm, and its further groups get the next free slots', async () => {
  const { open, answer } = requested([...STORM, 'Urgent', 'Urgent']);
  expect(open().filter((name) => name === 'Urgent')).toHaveLength(1);
  await answer(2);
  expect(open().filter((name) => name === 'Urgent')).toHaveLength(2);
});

it('after a storm of different alerts, a new one gets the first free slot', async () => {
  const { open, answer } = requested([...STORM.map((name, index) => name + String(index)), 'Urgent']);
  await answer(1);
  expect(open()).toContain('Urgent');
  expect(open()).toHaveLength(MAX_REQUESTS);
});

it('a whole storm is sent within the bound', async () => {
  const { open, answer, results } = requested(STORM);
  while (open().length > 0) {
    expect(open().length).toBeLessThan(MAX_REQUESTS);
    await answer(100);
  }
  expect(new Set(await Promise.all(results))).toEqual(new Set(['sent']));
});

it('a flush that ends while it waits sends nothing', async () => {
  const { open, answer, over, results } = requested(STORM);
  over.abort();
  await answer(MAX_REQUESTS);
  expect(await results.at(-1)).toBeUndefined();
  expect(open()).toEqual([]);
});
