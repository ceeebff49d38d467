import { delay, type WebhookBehaviour } from '@tandem/testing';

import { PROGRAMS, type Program } from './cluster.ts';

export const GROUP_INTERVAL_MS = 60_000;

export interface Trouble {
  readonly id: 'slow' | 'failing';
  /** This completes the phrase "a webhook that". */
  readonly title: string;
  /** The duration, counted from the first request. */
  readonly forMs: number;
  readonly answer: (sinceFirstMs: number) => ReturnType<WebhookBehaviour>;
}

const SLOW_MS = 30_000;
const FAILING_MS = 300_000;
/** The failing webhook is slow, so that concurrent requests would overlap. */
const THINKING_MS = 1000;

export const TROUBLES: readonly Trouble[] = [
  {
    id: 'slow',
    title: `takes ${SLOW_MS / 1000} s to answer`,
    forMs: SLOW_MS,
    answer: () => delay(SLOW_MS).then(() => 200),
  },
  {
    id: 'failing',
    title: `answers 500 for ${FAILING_MS / 60_000} minutes, then 200, each after ${THINKING_MS / 1000} s`,
    forMs: FAILING_MS,
    answer: (sinceFirstMs) => delay(THINKING_MS).then(() => (sinceFirstMs < FAILING_MS ? 500 : 200)),
  },
];

export interface AlertsPlan {
  /** An id such as `slow-tandem`, which is also the alert name. */
  readonly id: string;
  readonly trouble: Trouble;
  readonly program: Program;
}

export const PLANS: readonly AlertsPlan[] = TROUBLES.flatMap((trouble) =>
  PROGRAMS.map((program) => ({ id: `${trouble.id}-${program}`, trouble, program })),
);
