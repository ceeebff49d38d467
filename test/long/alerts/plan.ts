import { delay, type WebhookBehaviour } from '@tandem/testing';

import { PROGRAMS, type Program } from './cluster.ts';

/** `group_interval` of all runs, ms. */
export const GROUP_INTERVAL_MS = 60_000;

/** How a webhook troubles those who tell it. */
export interface Trouble {
  readonly id: 'slow' | 'failing';
  /** In words, behind "a webhook that". */
  readonly title: string;
  /** How long it lasts from the first request on, ms. */
  readonly forMs: number;
  /** What it answers, by the time since the first request, ms. */
  readonly answer: (sinceFirstMs: number) => ReturnType<WebhookBehaviour>;
}

const SLOW_MS = 30_000;
const FAILING_MS = 300_000;
/** A webhook that fails takes so long for it: two who ask it at once meet there. */
const THINKING_MS = 1000;

/** What is run. */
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

/** One run: a webhook and three instances of a program. */
export interface AlertsPlan {
  /** `slow-tandem`, also the name of the alert. */
  readonly id: string;
  readonly trouble: Trouble;
  readonly program: Program;
}

/** All runs, those of one webhook together. */
export const PLANS: readonly AlertsPlan[] = TROUBLES.flatMap((trouble) =>
  PROGRAMS.map((program) => ({ id: `${trouble.id}-${program}`, trouble, program })),
);
