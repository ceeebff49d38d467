import { expect, test } from '@jest/globals';

import { inSlices } from '../../src/time/slices.ts';

test('long work yields to other work and to the event loop, and stops when aborted', async () => {
  const stop = new AbortController();
  const endless = { [Symbol.iterator]: () => ({ next: () => ({ value: 0 }) }) };
  const long = inSlices(endless, () => undefined, stop.signal);
  const done: number[] = [];
  await inSlices([1, 2], (item) => done.push(item));
  expect(done).toEqual([1, 2]);
  setImmediate(() => stop.abort(new Error('cancelled')));
  await expect(long).rejects.toThrow('cancelled');
});
