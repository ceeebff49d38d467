import { expect, test } from '@jest/globals';
import { NO_LOGGER } from '@tandem/runtime/telemetry';

import { Throttling } from '../../../src/kafka/cluster/throttling.ts';

test('waits that overlap are counted once, stop the clock of retries, and name the quota', () => {
  let now = 0;
  const counted: string[] = [];
  const quotas: unknown[] = [];
  const logger = {
    ...NO_LOGGER,
    warn: (fields: Readonly<Record<string, unknown>>) => void quotas.push(fields['quota']),
  };
  const throttling = new Throttling(
    { logger, clientId: 'c' },
    (kind, ms) => counted.push(`${kind} ${ms}`),
    () => now,
  );
  throttling.note('Fetch', 700);
  expect(throttling.slowsCommits).toBe(false);
  throttling.note('Produce', 1000);
  now = 400;
  throttling.note('Produce', 100);
  throttling.note('Produce', 1000);
  throttling.note('Heartbeat', 5);
  expect(counted).toEqual(['fetch 700', 'produce 1000', 'produce 400', 'other 5']);
  expect(quotas).toEqual([
    expect.stringMatching(/^consumer_byte_rate/),
    expect.stringMatching(/^producer_byte_rate/),
    'request_percentage',
  ]);
  expect([throttling.unthrottledNow(), throttling.slowsCommits]).toEqual([0, true]);
  now = 601_400;
  expect([throttling.unthrottledNow(), throttling.slowsCommits]).toEqual([600_000, false]);
});
