// Above the floor, quality is a rate: the share of the tracker's holes that could be filled, and were.
import type { PairRun, SeriesRun } from '@tandem/testing';

import { UNDECIDED_MS } from './judge.ts';
import { idOf, type World } from './world/world.ts';

export interface Holes {
  readonly fillable: number;
  readonly filled: number;
}

/** With the allowance for jitter. */
const HOLE_INTERVALS = 1.5 * 1.05;
/** These stories happen without anything going wrong. */
const NO_FAULTS = new Set(['churn', 'strays']);
const WEEKLY = new Set([
  'kill',
  'restart',
  'early-restart',
  'roll',
  'outage',
  'cut',
  'failed-scrapes',
  'skipped-scrapes',
  'lost-target',
  'unknown-target',
  'target-down',
  'failover',
]);

/** Checks whether a world has at most one fault, of a kind that an ordinary installation meets every week. */
export function isWeekly({ stories, jump }: World): boolean {
  const faults = stories.filter((story) => !NO_FAULTS.has(story));
  return jump === undefined && faults.length <= 1 && faults.every((story) => WEEKLY.has(story));
}

export function holesOf({ clusters, durationMs }: World, runs: readonly PairRun[]): Holes {
  // One replica's scrape of these is no substitute for another's.
  const differing = clusters
    .flatMap(({ jobs }) => jobs)
    .filter(({ isOwn, series }) => isOwn === true || series.some(({ only }) => only !== undefined))
    .flatMap(({ series }) => series.map(idOf));
  const all = runs.flatMap(({ series }) =>
    series.flatMap((one) => (differing.includes(one.name) ? [] : fillableHoles(one, durationMs - UNDECIDED_MS))),
  );
  return { fillable: all.length, filled: all.filter(Boolean).length };
}

/** Returns, for each hole behind the tracker that all replicas together do not have, whether the output lacks it too. */
function fillableHoles({ delivered, stored, intervalMs }: SeriesRun, untilMs: number): readonly boolean[] {
  const timesOf = (samples: readonly { readonly timestampMs: number; readonly stale: boolean }[]): readonly number[] =>
    samples.flatMap(({ timestampMs, stale }) => (stale ? [] : timestampMs)).sort((a, b) => a - b);
  const holesIn = (timesMs: readonly number[]): readonly (readonly [number, number])[] =>
    timesMs.flatMap((toMs, at) => {
      const fromMs = timesMs[at - 1] ?? toMs;
      return toMs - fromMs > HOLE_INTERVALS * intervalMs ? [[fromMs, toMs] as const] : [];
    });
  const ofAll = holesIn(timesOf(delivered));
  const ofOutput = holesIn(timesOf(stored));
  return holesIn(timesOf(delivered.filter(({ isElected }) => isElected))).flatMap(([fromMs, toMs]) => {
    const overlaps = ([otherFromMs, otherToMs]: readonly [number, number]): boolean =>
      otherFromMs < toMs && otherToMs > fromMs;
    return toMs > untilMs || ofAll.some(overlaps) ? [] : !ofOutput.some(overlaps);
  });
}
