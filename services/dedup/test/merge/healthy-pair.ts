import { Random } from '@tandem/testing';

import { NO_HANDOVERS, play, type Played } from '../play/play.ts';
import type { Loop, Pair } from '../play/senders.ts';
import { background, CHANGING, LASTING } from '../play/shapes.ts';
import { SETTINGS } from '../support/pipeline.ts';

const SHAPES = Object.values({ ...LASTING, ...CHANGING });
const INTERVALS = [5, 10, 15, 15, 30, 30, 60, 120, 600];
/** A pair that sends rarely may fail over before it has shown its pace, which would change the oracle. */
const PATIENT = { ...NO_HANDOVERS, elections: { ...NO_HANDOVERS.elections, failoverTimeoutMs: 1_500_000 } };

const isBackground = ({ labels }: Loop): boolean => labels?.['job'] === 'background';

function healthyPair(seed: number): Pair {
  const random = new Random(seed);
  const loops = Array.from({ length: random.between(1, 5) }, (_, n): readonly Loop[] =>
    (n === 0 ? (SHAPES[seed % SHAPES.length] ?? random.pick(SHAPES)) : random.pick(SHAPES))(
      random.fork(),
      n,
      random.pick(INTERVALS),
    ),
  ).flat();
  const slowest = Math.max(...loops.map(({ every }) => every));
  const isBusy = slowest <= 120 && random.chance(0.7);
  const fastest = Math.min(...loops.map(({ every }) => every));
  const kept = isBusy || fastest === slowest ? loops : loops.filter(({ every }) => every >= slowest / 10);
  // A replica that sends nothing at all has failed, as far as anybody can tell.
  const always = isBusy ? background() : LASTING['a plain target'](random.fork(), 9, slowest);
  // Several queues of vmagent would overtake each other, and the plain way would lose samples.
  const sender = seed % 2 === 1 ? { isVmagent: true } : { shards: random.pick([1, 2, 4]) };
  return { seconds: 400 + 5 * slowest, loops: [...always, ...kept], ...sender };
}

export async function playHealthy(seed: number): Promise<Played> {
  const pair = healthyPair(seed);
  return play(pair, 1 + (seed % 3), pair.loops.some(isBackground) ? SETTINGS : PATIENT);
}
