import { expect, test } from '@jest/globals';

import { afterFailure, afterProbe, type Reaction, type RequestFailure } from '../../src/queue/after-failure.ts';

/** A small record has got a bare status for the fifth time. */
const STUCK: RequestFailure = {
  content: 'record',
  samples: 100,
  attempts: 5,
  reason: 'server-error',
  answer: 'unexplained',
  sinceAcceptedMs: 59_999,
};

test.each<[Partial<RequestFailure>, Reaction | 'probe']>([
  [{ attempts: 4 }, 'wait'],
  [{ attempts: 5 }, 'probe'],
  [{ answer: 'explained' }, 'wait'],
  [{ answer: 'proven', attempts: 1 }, 'wait'],
  [{ content: 'aside', answer: 'proven', attempts: 1 }, 'give-up'],
  [{ content: 'aside', answer: 'proven', attempts: 1, sinceAcceptedMs: 60_000 }, 'wait'],
  [{ content: 'aside', attempts: 1 }, 'wait'],
  [{ content: 'half', attempts: 1 }, 'divide'],
  [{ content: 'half', attempts: 1, answer: 'explained' }, 'wait'],
  [{ content: 'half', attempts: 1, reason: 'throttled' }, 'wait'],
  [{ content: 'last', attempts: 4 }, 'wait'],
  [{ content: 'last', attempts: 1, answer: 'proven' }, 'probe'],
  [{ content: 'last', reason: 'throttled' }, 'probe'],
  [{ content: 'last', reason: 'throttled', answer: 'explained', samples: 101 }, 'wait'],
  [{ content: 'last', reason: 'network', answer: 'none', samples: 101 }, 'wait'],
  [{ content: 'last', reason: 'timeout', answer: 'none' }, 'wait'],
  [{ reason: 'throttled' }, 'wait-and-divide'],
  [{ reason: 'throttled', answer: 'explained' }, 'wait'],
  [{ reason: 'throttled', answer: 'explained', samples: 101 }, 'wait-and-divide'],
  [{ reason: 'throttled', answer: 'explained', content: 'records' }, 'wait-and-divide'],
  [{ reason: 'timeout', answer: 'none', samples: 101 }, 'wait'],
  [{ reason: 'timeout', answer: 'none', content: 'records' }, 'wait-and-divide'],
  [{ reason: 'network', answer: 'none' }, 'wait'],
  [{ reason: 'network', answer: 'none', samples: 101 }, 'probe'],
  [{ reason: 'network', answer: 'unsent', samples: 101 }, 'wait'],
])('a failure with %j is followed by %s', (facts, expected) => {
  expect(afterFailure({ ...STUCK, ...facts })).toBe(expected);
});

test.each<[Partial<RequestFailure>, number, Reaction]>([
  [{ content: 'record' }, 0, 'wait'],
  [{ content: 'record' }, 1, 'divide'],
  [{ content: 'last' }, 7, 'wait'],
  [{ content: 'last' }, 8, 'give-up'],
  [{ content: 'last', answer: 'proven' }, 0, 'wait'],
  [{ content: 'last', answer: 'proven' }, 3, 'repeat'],
  [{ content: 'last', answer: 'proven' }, 4, 'give-up'],
])('a failure with %j and %d proofs is followed by %s', (facts, proofs, expected) => {
  expect(afterProbe({ ...STUCK, ...facts }, proofs)).toBe(expected);
});
