import { ArrivalClock } from '@tandem/prometheus/series';

import type { Request } from './queues.ts';
import type { Random } from './random.ts';
import { isWithin, type Jump } from './world.ts';

/** The worlds below this seed have right clocks. */
const FIRST_JUMP_SEED = 1_000_003;
const JUMP_EVERY = 4;
const SIZES_S = [5, 20, 45, 100, 300, 3600, 86_400, 3 * 86_400] as const;

/** Draws the jump of some worlds, around the time of its stories. */
export function jumpOf(seed: number, random: Random, beginMs: number, hasWrongSender: boolean): Jump | undefined {
  if (seed < FIRST_JUMP_SEED || (seed - FIRST_JUMP_SEED) % JUMP_EVERY !== 0) return undefined;
  const fromMs = Math.max(25_000, beginMs + random.int(-150_000, 60_000));
  const jump: Jump = {
    clock: random.pick(['both', 'both', 'log', 'ingest']),
    byMs: random.pick([1000, -1000]) * random.pick(SIZES_S),
    fromMs,
    untilMs: fromMs + random.pick([3000, 40_000, 150_000, 400_000]),
    isRestarted: random.chance(0.4),
  };
  // An ingest that starts with its clock behind has only the senders' time, so it cannot tell that one is ahead.
  return hasWrongSender && jump.byMs < 0 && jump.clock !== 'log' ? { ...jump, isRestarted: false } : jump;
}

/** Returns the time that the clock of the log or of ingest shows. */
export function shownMs(jump: Jump | undefined, clock: 'log' | 'ingest', atMs: number): number {
  const isWrong = jump !== undefined && isWithin(jump, atMs) && [clock, 'both'].includes(jump.clock);
  return atMs + (isWrong ? jump.byMs : 0);
}

/** Returns the time at which ingest takes each request to have arrived. */
export function arrivalsOf(jump: Jump | undefined, requests: readonly Request[]): readonly number[] {
  let clock = new ArrivalClock();
  let last = { atMs: 0, timesMs: [] as readonly number[] };
  return requests.map(({ atMs, samples }) => {
    const reading = { wallMs: shownMs(jump, 'ingest', atMs), elapsedMs: atMs };
    if (jump?.isRestarted === true && isWithin(jump, atMs) !== isWithin(jump, last.atMs)) {
      clock = new ArrivalClock();
      clock.recall(last.timesMs, reading);
    }
    const arrivedMs = clock.arrive(reading, () => Math.max(...samples.map(({ timestampMs }) => timestampMs)));
    last = { atMs, timesMs: [arrivedMs, shownMs(jump, 'log', atMs)] };
    return arrivedMs;
  });
}
