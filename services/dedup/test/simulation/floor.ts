// Shows a simulated world to the judge of the floor.
import { FAR_AHEAD_MS } from '@tandem/prometheus/series';
import type { Delivered, PairRun, SeriesRun } from '@tandem/testing';

import { T0 } from '../support/pipeline.ts';
import type { Delivery } from './judge.ts';
import type { Output } from './output.ts';
import type { History } from './world/history.ts';
import { arrivalsOf } from './world/jump.ts';
import { COUNTER_GAIN } from './world/scrapes.ts';
import { type Cluster, idOf, shiftAt, type World } from './world/world.ts';

/** What arrives this shortly before the end may still wait for older samples. */
const WAITING_MS = 80_000;

/** Returns one run for each cluster. Strays belong to the one that their label names. */
export function pairRunsOf(world: World, { truths, requests }: History, output: Output): readonly PairRun[] {
  const shownMs = new Map(arrivalsOf(world.jump, requests).map((timeMs, at) => [requests[at]?.atMs, timeMs]));
  const seriesOf = (name: string, target: string): readonly SeriesRun[] => {
    const truth = truths.get(name);
    if (truth === undefined) return [];
    const elections = output.elections.filter(({ cluster }) => name.startsWith(`${cluster}/`));
    // A single sender has neither a name nor an election.
    const isElected = ({ replica, arrivedMs }: Delivery): boolean =>
      (elections.findLast(({ trueMs }) => trueMs - T0 <= arrivedMs)?.replica ?? '') === replica;
    const stored = (output.series.get(name) ?? []).map((sample) => ({ ...sample, storedMs: sample.earliestMs }));
    // A request in the millisecond of an election may have come before it or after it. This tracker does as Tandem did.
    const wasElectedThen = (sample: Delivery): boolean =>
      isElected({ ...sample, arrivedMs: sample.arrivedMs - 1 }) ||
      elections.some(({ replica, trueMs }) => replica === sample.replica && trueMs - T0 === sample.arrivedMs);
    const cameOutInOwnEpoch = ({ replica, timestampMs, arrivedMs }: Delivery): boolean =>
      stored.some(
        (own) =>
          own.timestampMs === timestampMs &&
          elections.some((one) => one.epoch === own.epoch && one.replica === replica && one.trueMs - T0 <= arrivedMs),
      );
    const isLast = (sample: Delivery): boolean => wasElectedThen(sample) && cameOutInOwnEpoch(sample);
    const delivered = truth.deliveries.map((sample): Delivered => {
      const first = elections.find((election) => hasWaitedFor(election, sample));
      if (first === undefined) return { ...sample, isElected: isElected(sample) || isLast(sample) };
      return { ...sample, isElected: sample.replica === first.replica, electedMs: first.trueMs - T0 };
    });
    return [
      {
        name,
        target,
        isCounter: truth.isCounter,
        gain: COUNTER_GAIN,
        isUp: name.includes('/up{'),
        intervalMs: truth.interval.longestMs,
        keepsInterval: true,
        delivered,
        stored,
      },
    ];
  };
  const jobs = world.clusters.flatMap(({ name: cluster, jobs: own }) =>
    own.map(({ name: job, series }) => ({ job, ids: [idOf({ cluster, name: 'up', job }), ...series.map(idOf)] })),
  );
  return world.clusters.map((cluster) => ({
    series: jobs.flatMap(({ job, ids }) =>
      ids.filter((id) => id.startsWith(`${cluster.name}/`)).flatMap((id) => seriesOf(id, job)),
    ),
    untilMs: world.durationMs - WAITING_MS,
    clocksApartMs: clocksApartMs(cluster),
    outageEndsMs: world.outages.map(({ untilMs }) => untilMs),
    shownMs: (atMs) => shownMs.get(atMs) ?? atMs,
  }));
}

/** The shards of a spread cluster keep what arrives while it is new or vacant for its next election. */
function hasWaitedFor({ vacantFromMs, trueMs }: Output['elections'][number], { arrivedMs }: Delivery): boolean {
  return vacantFromMs - T0 < arrivedMs && arrivedMs < trueMs - T0;
}

/** A clock that is far ahead does not count, because nothing that it stamps may stand in for another sample. */
function clocksApartMs({ replicas }: Cluster): number {
  const shiftsMs = replicas.flatMap(({ faults }) => {
    const clock = faults.filter(({ kind }) => kind === 'clock');
    return clock.map(({ fromMs }) => shiftAt(clock, fromMs)).filter((shiftMs) => shiftMs <= FAR_AHEAD_MS);
  });
  return Math.max(...shiftsMs) - Math.min(...shiftsMs);
}
