import { setTimeout as delay } from 'node:timers/promises';

import { type Log } from '@tandem/log';

import { laidOut } from '../compose/laid-out.ts';
import type { TandemConfig } from '../config/schema.ts';
import { letElectionsThrough } from './let-elections-through.ts';
import { electorOf, endsOfWork, openWork, readersOf } from './open-work.ts';
import { outlasting } from './outlasting.ts';

/** What a log is drained with. */
export interface DrainOptions {
  /** The log as the driver has it. */
  readonly log: Log;
  readonly config: TandemConfig;
  /** Told of each step, and of what is waited for. */
  readonly tell: (text: string) => void;
  /** Gives it up. */
  readonly signal: AbortSignal;
  /** Gives up even taking from senders again, which is tried until then. */
  readonly abandoned?: AbortSignal;
  /** Nobody writes any more who has written nothing for so long, ms. Default 3000, on Kafka `request_timeout` where that is longer. */
  readonly quietMs?: number;
}

const LOOK_MS = 500;
/** Who reads a seam again commits ten times a second. */
const QUIET_MS = 3000;

/**
 * What was on its way to Kafka when senders were no longer taken from is acknowledged within the time of a request, if a follower stalls:
 * after that it never is, and its sender has it still.
 */
function quietOf({ stream }: TandemConfig): number {
  return stream.driver === 'kafka' ? Math.max(QUIET_MS, stream.kafka.request_timeout) : QUIET_MS;
}

/** Resolves when everybody has read everything, and nothing was written for a while: to where the topics end then. */
export async function drained(options: DrainOptions): Promise<string> {
  const { log, config, tell, signal, quietMs = quietOf(options.config) } = options;
  const view = laidOut(log, config);
  const readers = readersOf(config);
  const elector = electorOf(config);
  let told = '';
  let ends = '';
  let sinceMs = performance.now();
  const standstill = new Standstill(2 * Math.min(quietMs, QUIET_MS));
  let failures = 0;
  const onAway = (): void => {
    failures++;
  };
  for (;;) {
    const failuresBefore = failures;
    const open = await outlasting(signal, () => openWork(view, readers), onAway);
    const now = await outlasting(signal, () => endsOfWork(view, config.stream.kafka.topic_prefix), onAway);
    // While the log was away nobody could write.
    if (now !== ends || open.length > 0 || failures !== failuresBefore) sinceMs = performance.now();
    ends = now;
    if (performance.now() - sinceMs >= quietMs) return ends;
    // What is tried in vain moves the ends, too.
    const elections = open.filter((one) => one.includes(elector.topic));
    if (standstill.isReached(elections.join())) await letElectionsThrough(options, view);
    const waiting =
      open.length === 0 ? 'everything is read; waiting until nobody writes' : `waiting for ${open.join('; ')}`;
    if (waiting !== told) tell(waiting);
    told = waiting;
    await delay(Math.min(LOOK_MS, quietMs), undefined, { signal });
  }
}

/** Notices that nothing has changed for a time. */
class Standstill {
  readonly #timeMs: number;
  #seen = '';
  #sinceMs = 0;

  constructor(timeMs: number) {
    this.#timeMs = timeMs;
  }

  /** Once for each such time. */
  isReached(state: string): boolean {
    const nowMs = performance.now();
    const isReached = state === this.#seen && nowMs - this.#sinceMs >= this.#timeMs;
    if (state !== this.#seen || isReached) this.#sinceMs = nowMs;
    this.#seen = state;
    return isReached;
  }
}
