import { describe, expect, it } from '@jest/globals';
import type { Integration, Notification, SendOutcome } from '@tandem/alertmanager';
import { type Clock, SYSTEM_CLOCK } from '@tandem/runtime/time';

import { sendWithRetries } from '../../src/dispatch/notify.ts';

const NOTIFICATION: Notification = {
  target: { groupKey: '{}:{}', receiver: 'ops', integration: 'webhook', index: 0 },
  groupLabels: new Map(),
  routeLabels: new Map(),
  reason: 'first notification',
  alerts: [],
  receiverData: new Map(),
};
const CUT: SendOutcome = { outcome: 'retry', reason: 'contextDeadlineExceeded', message: 'cut' };
const ERROR_500 = { outcome: 'retry', reason: 'serverError', message: '500' } as const;
const pausesMs: number[] = [];
const clock: Clock = {
  now: () => 0,
  schedule: (run, delayMs) => {
    pausesMs.push(delayMs);
    return SYSTEM_CLOCK.schedule(run, 0);
  },
};

/** Runs attempts with these outcomes. The flush deadline passes during the last one. */
async function attempted(outcomes: readonly SendOutcome[], random = 0) {
  const over = new AbortController();
  const left = [...outcomes];
  const integration: Integration = {
    type: 'webhook',
    index: 0,
    sendResolved: true,
    send: () => {
      const outcome = left.shift() ?? CUT;
      if (left.length === 0) over.abort();
      return Promise.resolve(outcome);
    },
  };
  const { signal } = over;
  return sendWithRetries(integration, NOTIFICATION, {
    clock,
    random: () => random,
    signal,
    attemptSignal: signal,
    onAttempt: () => undefined,
  });
}

describe('retries that reach the flush deadline', () => {
  it('report the last failure that had a response, like Alertmanager', async () => {
    await expect(attempted([ERROR_500, CUT])).resolves.toEqual({
      outcome: 'failed',
      attempts: 2,
      reason: 'serverError',
      message: '500',
    });
  });

  it('report the abort if no attempt had a response', async () => {
    await expect(attempted([CUT])).resolves.toMatchObject({ reason: 'contextDeadlineExceeded', attempts: 1 });
  });
});

describe('a notification that reached some of its recipients', () => {
  const partial = { outcome: 'retry', reason: 'other', message: 'mailbox full', isPartial: true } as const;

  it.each<[string, SendOutcome[], string]>([
    ['the flush ends', [partial], 'partly delivered: mailbox full'],
    ['the retries fail', [partial, ERROR_500, CUT], 'partly delivered: mailbox full'],
    ['a retry reaches the rest', [partial, { outcome: 'sent', answer: '250 OK' }], '250 OK'],
  ])('counts as sent when %s', async (_name, outcomes, answer) => {
    await expect(attempted(outcomes)).resolves.toMatchObject({
      outcome: 'sent',
      attempts: outcomes.length,
      sent: { answer },
    });
  });
});

describe('the pause before a retry', () => {
  it('is the longer of the back-off and the wait that the receiver asked for', async () => {
    pausesMs.length = 0;
    await attempted([{ ...ERROR_500, retryAfterMs: 7000 }, { ...ERROR_500, retryAfterMs: 10 }, ERROR_500, CUT]);
    expect(pausesMs).toEqual([7000, 375, 563]);
  });

  it.each([
    [0, [250, 375]],
    [0.5, [500, 750]],
    [1, [750, 1125]],
  ])('varies by half in either direction: a random %d gives %j', async (random, expectedMs) => {
    pausesMs.length = 0;
    await attempted([ERROR_500, ERROR_500, CUT], random);
    expect(pausesMs).toEqual(expectedMs);
  });
});
