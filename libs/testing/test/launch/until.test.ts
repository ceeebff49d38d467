import { expect, test } from '@jest/globals';

import { delay, settlesWithin, until, UntilError } from '../../src/until.ts';

test('until returns the first truthy value', async () => {
  const values = [0, '', undefined, null, false, 'there'];
  await expect(until(() => values.shift(), { what: 'a value', intervalMs: 1 })).resolves.toBe('there');
});

test('until retries after an error, and reports the last error and the detail on timeout', async () => {
  const failing = until(() => Promise.reject(new Error('no route')), {
    what: 'the door to open',
    timeoutMs: 20,
    intervalMs: 5,
    detail: () => 'the bell rang',
  });
  await expect(failing).rejects.toThrow(UntilError);
  await expect(failing).rejects.toThrow(
    'gave up waiting for the door to open: not within 20 ms; last error: no route\nthe bell rang',
  );
});

test('until fails at once when giveUp returns a reason', async () => {
  let looks = 0;
  const hopeless = until(() => (looks++, false), { what: 'rain', giveUp: () => 'a desert' });
  await expect(hopeless).rejects.toThrow('gave up waiting for rain: a desert');
  expect(looks).toBe(1);
});

test.each([
  [10, 5000, true],
  [500, 10, false],
])('a timer of %i ms settles within %i ms: %s', async (timerMs, limitMs, expected) => {
  expect(await settlesWithin(limitMs, delay(timerMs))).toBe(expected);
});
