// What two replicas scrape in 20 minutes in which each restarts once, and what a store gets that follows one at a time.
import type { SeriesInput } from '@tandem/remote-write';
import { entryOf } from '@tandem/runtime/maps';

import { type Labels, type Schedule, type Shape, upTo } from './shapes.ts';

type Replica = 'a' | 'b';
export type Source = Replica | 'elected';

export interface Point {
  readonly second: number;
  readonly value: number;
  readonly stale: boolean;
}

interface Scrape {
  readonly second: number;
  readonly replica: Replica;
}

const SECONDS = 1200;
/** It is on a full minute, so that a deduplicating store keeps the same samples in every run. */
const START_MS = Math.floor(Date.now() / 60_000) * 60_000 - 2 * SECONDS * 1000;
const DOWN = { a: { from: 420, to: 510 }, b: { from: 880, to: 950 } };
const SCRAPES: Readonly<Record<Source, Map<Schedule, readonly Scrape[]>>> = {
  a: new Map(),
  b: new Map(),
  elected: new Map(),
};

export function timeMsOf(second: number): number {
  return START_MS + Math.round(second * 1000);
}

export function pointsOf(shape: Shape, source: Source): readonly Point[] {
  const points: Point[] = [];
  const [from, to] = shape.life;
  for (const { second, replica } of entryOf(SCRAPES[source], shape.schedule, () => scrapesOf(shape.schedule, source))) {
    if (second < from) continue;
    // A replica that is down when a pod ends writes no marker, and its rules see the pod for five more minutes.
    const down = DOWN[replica];
    const missedEnd = from < down.from && to > down.from && to < down.to;
    const isRecorded = shape.kind === 'recorded';
    if (second > (missedEnd && isRecorded ? down.from + 300 : to)) {
      if (points.length > 0 && (isRecorded || !missedEnd)) points.push({ second, value: 0, stale: true });
      break;
    }
    const tick = Math.floor(second / 12) - 1;
    const stamp = shape.hasOwnTimestamps ? 12 * tick + 8 * noise(tick, shape.salt) : second;
    points.push({ second: stamp, value: valueOf(shape, stamp, replica), stale: false });
  }
  return points;
}

export function inputOf(labels: Labels, points: readonly Point[]): SeriesInput {
  return {
    labels: Object.entries(labels)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([name, value]) => ({ name, value })),
    samples: points.map(({ second, value, stale }) => ({ timestampMs: timeMsOf(second), value, stale })),
  };
}

function scrapesOf(schedule: Schedule, source: Source): readonly Scrape[] {
  const { interval, phases } = schedule;
  if (source !== 'elected') {
    return upTo(SECONDS / interval)
      .map((at) => ({ second: phases[source] + at * interval, replica: source }))
      .filter(({ second }) => second < DOWN[source].from || second > DOWN[source].to);
  }
  const scrapes: Scrape[] = [];
  for (const [replica, until] of [
    ['a', DOWN.a.from],
    ['b', DOWN.b.from],
    ['a', Infinity],
  ] as const) {
    const after = (scrapes.at(-1)?.second ?? -Infinity) + interval / 2;
    scrapes.push(...scrapesOf(schedule, replica).filter(({ second }) => second >= after && second < until));
  }
  return scrapes;
}

function valueOf({ kind, salt }: Shape, second: number, replica: Replica): number {
  switch (kind) {
    case 'constant':
      return 1;
    case 'counter':
      return Math.floor(1000 + second * 50 * salt ** 4);
    case 'gauge':
      return Math.round(100 * salt + 100 * noise(second, salt) ** 3);
    case 'sawtooth':
      return Math.round(1000 + (second % (50 + 500 * salt)));
    case 'quantile':
      return second > (2 * salt - 0.5) * SECONDS ? NaN : 0.25;
    case 'duration':
      return (replica === 'a' ? 0.002 : 0.05) * (1 + noise(second, salt));
    case 'recorded':
      return 10 + noise(second, replica === 'a' ? salt : 1 - salt);
  }
}

/** Returns a number from 0 to 1 that depends only on the arguments. */
function noise(at: number, salt: number): number {
  return Math.abs(Math.sin(at * 7.31 + salt * 1000) * 10_000) % 1;
}
