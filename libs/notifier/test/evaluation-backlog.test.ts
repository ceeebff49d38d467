import { expect, test } from '@jest/globals';

import { EvaluationBacklog } from '../src/evaluation-backlog.ts';

const INTERVAL_MS = 30_000;

/** Takes the seconds between the arrivals of evaluations, and returns whether new alerts wait after the last. */
function isCatchingUpAfter(gaps: readonly number[]): boolean {
  let arrival = { timeMs: 0, appendedAtMs: 2000, intervalMs: INTERVAL_MS };
  const backlog = new EvaluationBacklog(arrival, true);
  for (const gap of gaps) {
    for (let second = 1; second < gap; second++) backlog.tick(arrival.appendedAtMs + second * 1000);
    arrival = { ...arrival, timeMs: arrival.timeMs + INTERVAL_MS, appendedAtMs: arrival.appendedAtMs + gap * 1000 };
    backlog.add(arrival);
  }
  return backlog.isCatchingUp;
}

test.each([
  ['a second outage does not end a catch-up', [600, 1, 1, 600], true],
  ['nor do pauses between which it gains', [600, 45, 1, 1, 45, 1, 1, 45], true],
  ['nor does a short wait for the next burst', [240, 9, 7], true],
  ['evaluations that lose time from pause to pause are not catching up', [120, 45, 45], false],
  ['and stay that way', [120, 45, 45, 45, 45, 45], false],
  ['however slow they are', [120, 120, 120], false],
])('%s', (_, gaps, isCatchingUp) => {
  expect(isCatchingUpAfter(gaps)).toBe(isCatchingUp);
});
