// The plain way is an HA tracker, which forwards all that the elected replica sends. Dedup must not have less.
import { FAR_AHEAD_MS } from '@tandem/prometheus/series';

import { T0 } from '../support/pipeline.ts';
import type { Violation } from './invariants.ts';
import { type Delivery, type SeriesTruth, text, UNDECIDED_MS } from './judge.ts';
import type { Output } from './output.ts';
import type { History } from './world/history.ts';
import { shownMs } from './world/jump.ts';
import { idOf, shiftAt, type World } from './world/world.ts';

/** Finds the series that lack a sample of the elected replica, and have no other replica's in its place. */
export function* checkPlainWay(world: World, { truths }: History, output: Output): Iterable<Violation> {
  for (const [series, truth] of truths) {
    const emittedMs = new Set(output.series.get(series)?.map(({ timestampMs }) => timestampMs));
    const emitted = spellingsOf(world, series).flatMap((id) => output.series.get(id) ?? []);
    const isReplaced = ({ replica, timestampMs }: Delivery, withinMs: number): boolean =>
      emitted.some((other) => other.replica !== replica && Math.abs(other.timestampMs - timestampMs) <= withinMs);
    const intervalMs = truth.interval.longestMs;
    const lacking = forwarded(world, output, series, truth).filter(
      (sample) => !emittedMs.has(sample.timestampMs) && !isReplaced(sample, intervalMs),
    );
    const lost = lacking.filter((sample) => !isReplaced(sample, intervalMs + clocksApartMs(world)));
    const first = lost[0] ?? lacking[0];
    if (first === undefined) continue;
    const detail = `${lacking.length} of the elected replica's samples did not come out, such as ${text(first)}`;
    const excuse = lost.length === 0 ? "a sample's replacement has the timestamp of another clock" : undefined;
    yield { rule: 'lost', detail, series, timestampMs: first.timestampMs, passedOver: lost, excuse };
  }
}

/** Checks whether a gap or an end leaves out a sample that an HA tracker would have forwarded. */
export function passesOverElected(world: World, output: Output, { series = '', passedOver = [] }: Violation): boolean {
  return passedOver.some((delivery) => wasElected(world, output, series, delivery));
}

/** Returns the values that a store would have taken from an HA tracker. It refuses those that are out of order. */
function forwarded(world: World, output: Output, series: string, truth: SeriesTruth): readonly Delivery[] {
  const taken: Delivery[] = [];
  for (const sample of truth.deliveries) {
    const isInOrder = sample.timestampMs > (taken.at(-1)?.timestampMs ?? -Infinity);
    if (isInOrder && wasElected(world, output, series, sample)) taken.push(sample);
  }
  return taken.filter(
    ({ stale, timestampMs, arrivedMs }) =>
      !stale && timestampMs <= arrivedMs + FAR_AHEAD_MS && arrivedMs <= truth.endMs - UNDECIDED_MS,
  );
}

/** Returns the IDs under which the replicas have a series. There are two if they spell a bucket differently. */
function spellingsOf({ clusters }: World, series: string): readonly string[] {
  const all = clusters.flatMap(({ jobs }) => jobs.flatMap((job) => job.series));
  const spelled = all.filter(({ only }) => only !== undefined).map(idOf);
  return spelled.includes(series) ? spelled : [series];
}

/** Returns how far the replicas' clocks differ for the whole time. Two scrapes of one moment are that far apart. */
function clocksApartMs({ clusters }: World): number {
  const replicas = clusters.flatMap((cluster) => cluster.replicas);
  const clocks = replicas.map(({ faults }) => faults.filter(({ kind }) => kind === 'clock'));
  const shiftsMs = clocks.map((faults) => shiftAt(faults, 0));
  return Math.max(...shiftsMs) - Math.min(...shiftsMs);
}

function wasElected({ jump }: World, { elections }: Output, series: string, { replica, arrivedMs }: Delivery): boolean {
  const own = elections.filter(({ cluster }) => series.startsWith(`${cluster}/`));
  const isElectedAt = (atMs: number): boolean =>
    own.findLast(({ electedAtMs }) => electedAtMs - T0 <= atMs)?.replica === replica;
  // An election has the time of the log, which can be wrong.
  return isElectedAt(arrivedMs) && isElectedAt(shownMs(jump, 'log', arrivedMs));
}
