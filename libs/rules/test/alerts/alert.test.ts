import { expect, test } from '@jest/globals';

import { type Alert, alertBy, isActive, stateOf } from '../../src/alerts/alert.ts';

function alertWith(times: Partial<Alert>): Alert {
  const unset = { firedAtMs: undefined, resolvedAtMs: undefined, keepFiringSinceMs: undefined };
  return { labels: [], annotations: [], value: 1, activeAtMs: 10, ...unset, ...times };
}

test.each<[Partial<Alert>, string, boolean]>([
  [{}, 'pending', true],
  [{ firedAtMs: 20 }, 'firing', true],
  [{ firedAtMs: 20, keepFiringSinceMs: 30 }, 'firing', true],
  [{ firedAtMs: 20, resolvedAtMs: 30 }, 'resolved', false],
])('an alert with %j is %s', (times, state, active) => {
  expect(stateOf(alertWith(times))).toBe(state);
  expect(isActive(alertWith(times))).toBe(active);
});

test.each<[Partial<Alert>, Partial<Alert>]>([
  [{ activeAtMs: 30 }, { activeAtMs: 25 }],
  [{ firedAtMs: 30 }, { firedAtMs: 25 }],
  [
    { firedAtMs: 20, resolvedAtMs: 30 },
    { firedAtMs: 20, resolvedAtMs: 25 },
  ],
  [
    { firedAtMs: 20, keepFiringSinceMs: 30 },
    { firedAtMs: 20, keepFiringSinceMs: 25 },
  ],
])('a clock that is set back to 25 turns %j into %j', (before, after) => {
  expect(alertBy(alertWith(before), 25)).toEqual(alertWith(after));
});
