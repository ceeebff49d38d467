export { CANCELLED, unlessAborted, whenAborted } from './abort.ts';
export { Backoff, backoffMs, type BackoffPolicy } from './backoff.ts';
export { type Clock, every, MAX_TIMER_MS, sleep, SYSTEM_CLOCK, WALL_CLOCK } from './clock.ts';
export { Deadline } from './deadline.ts';
export { neverBack } from './never-back.ts';
export { runWithin, withTimeout } from './timeout.ts';
export { inTurn } from './turn-budget.ts';
export { SerialQueue } from './serial-queue.ts';
