import { describe, expect, it } from '@jest/globals';
import type { SendOutcome } from '@tandem/alertmanager';

import { Attempts } from '../../src/dispatch/attempts.ts';

const CUT: SendOutcome = { outcome: 'retry', reason: 'contextDeadlineExceeded', message: 'cut' };
const ERROR_500 = { outcome: 'retry', reason: 'serverError', message: '500' } as const;
const pausesMs: number[] = [];

/** Runs attempts with these outcomes. The flush deadline passes during the last one. */
function attempted(outcomes: readonly SendOutcome[], random = 0): object {
  const attempts = new Attempts();
  for (const [index, outcome] of outcomes.entries()) {
    if (index > 0) pausesMs.push(attempts.nextPause(random)?.forMs ?? Infinity);
    attempts.add(outcome, index === outcomes.length - 1);
  }
  return { ...attempts.result, attempts: attempts.count };
}

describe('retries that reach the flush deadline', () => {
  it('report the last failure that had a response, like Alertmanager', () => {
    expect(attempted([ERROR_500, CUT])).toEqual({
      outcome: 'failed',
      attempts: 2,
      reason: 'serverError',
      message: '500',
    });
  });

  it('report the abort if no attempt had a response', () => {
    expect(attempted([CUT])).toMatchObject({ reason: 'contextDeadlineExceeded', attempts: 1 });
  });
});

describe('a notification that reached some of its recipients', () => {
  const partial = { outcome: 'retry', reason: 'other', message: 'mailbox full', isPartial: true } as const;

  it.each<[string, SendOutcome[], string]>([
    ['the flush ends', [partial], 'partly delivered: mailbox full'],
    ['the retries fail', [partial, ERROR_500, CUT], 'partly delivered: mailbox full'],
    ['a retry reaches the rest', [partial, { outcome: 'sent', answer: '250 OK' }], '250 OK'],
  ])('counts as sent when %s', (_name, outcomes, answer) => {
    expect(attempted(outcomes)).toMatchObject({
      outcome: 'sent',
      attempts: outcomes.length,
      answer,
    });
  });
});

describe('the pause before a retry', () => {
  it('is the longer of the back-off and the wait that the receiver asked for', () => {
    pausesMs.length = 0;
    attempted([{ ...ERROR_500, retryAfterMs: 7000 }, { ...ERROR_500, retryAfterMs: 10 }, ERROR_500, CUT]);
    expect(pausesMs).toEqual([7000, 375, 563]);
  });

  it.each([
    [0, [250, 375]],
    [0.5, [500, 750]],
    [1, [750, 1125]],
  ])('varies by half in either direction: a random %d gives %j', (random, expectedMs) => {
    pausesMs.length = 0;
    attempted([ERROR_500, ERROR_500, CUT], random);
    expect(pausesMs).toEqual(expectedMs);
  });
});
