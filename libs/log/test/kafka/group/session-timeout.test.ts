import { expect, test } from '@jest/globals';
import { NO_LOGGER } from '@tandem/runtime/telemetry';

import { SessionTimeout } from '../../../src/kafka/group/session-timeout.ts';

test.each([
  [6000, 6000, 1_800_000, 6000],
  [6000, 10_000, 1_800_000, 10_000],
  [6000, 25_000, 30_000, 30_000],
  [120_000, 6000, 50_000, 45_000],
  [6000, 7000, 8000, undefined],
])('a session of %d ms on brokers that allow %d to %d becomes %s', (wantedMs, minMs, maxMs, expected) => {
  const session = new SessionTimeout(wantedMs, NO_LOGGER);
  const isAllowed = (): boolean => session.ms >= minMs && session.ms <= maxMs;
  let hasMore = true;
  while (hasMore && !isAllowed()) hasMore = session.refused(session.ms);
  expect(hasMore ? session.ms : undefined).toBe(expected);
});

test('two members that are refused together try the same next value', () => {
  const session = new SessionTimeout(6000, NO_LOGGER);
  expect([session.refused(6000), session.refused(6000), session.ms]).toEqual([true, true, 10_000]);
});
