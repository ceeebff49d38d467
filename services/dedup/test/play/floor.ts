// Shows a play to the judge of the floor.
import { electionRecord } from '@tandem/records';
import { entryOf } from '@tandem/runtime/maps';
import { type Delivered, floorText, intervalOf, judgeFloor, type SeriesRun } from '@tandem/testing';

import { T0, TOPICS } from '../support/pipeline.ts';
import type { SimulatedStorage } from '../support/simulated-log.ts';
import type { Labels, Request, Sample } from './senders.ts';

/** A sample with the time at which the store got it. */
export interface Stored extends Sample {
  readonly arrivedAt: number;
}

/** What arrives this shortly before the end of a play may still wait, unless its series is slower. */
const UNDECIDED_MS = 80_000;

export function floorViolations(
  requests: readonly Request[],
  stored: readonly Stored[],
  storage: SimulatedStorage,
): readonly string[] {
  const elections = storage.records(TOPICS.elections).flatMap((record) => {
    const election = electionRecord.decode(record);
    return election.ok ? election.value : [];
  });
  const all = new Map<string, { labels: Labels; delivered: Delivered[]; stored: SeriesRun['stored'][number][] }>();
  const runOf = ({ series, labels }: Sample) => entryOf(all, series, () => ({ labels, delivered: [], stored: [] }));
  for (const { at, replica, samples } of requests) {
    const arrivedMs = millisecondsOf(at);
    const isElected = elections.findLast(({ electedAtMs }) => electedAtMs - T0 <= arrivedMs)?.replica === replica;
    for (const sample of samples) runOf(sample).delivered.push({ replica, arrivedMs, isElected, ...pointOf(sample) });
  }
  for (const sample of stored)
    runOf(sample).stored.push({ storedMs: millisecondsOf(sample.arrivedAt), ...pointOf(sample) });
  const paced = Array.from(all, ([name, { labels, ...run }]): SeriesRun => {
    const { __name__: metric = '', job, instance } = labels;
    const isCounter = /_(?:total|bucket|count|sum)$/u.test(metric);
    return {
      name,
      target: `${job} ${instance}`,
      isCounter,
      isUp: metric === 'up',
      intervalMs: intervalOf(run.delivered),
      ...run,
    };
  });
  // A series with one sample on each replica shows no interval, but has that of its target's `up`.
  const upIntervalsMs = new Map(paced.filter(({ isUp }) => isUp).map(({ target, intervalMs }) => [target, intervalMs]));
  const series = paced.map((run) => ({ ...run, intervalMs: run.intervalMs || (upIntervalsMs.get(run.target) ?? 0) }));
  const slowestMs = Math.max(...series.map(({ intervalMs }) => intervalMs));
  const untilMs = millisecondsOf(requests.at(-1)?.at ?? 0) - UNDECIDED_MS - slowestMs;
  return judgeFloor({ series, untilMs }).map(floorText);
}

function pointOf({ at, value }: Sample): Pick<Delivered, 'timestampMs' | 'value' | 'stale'> {
  return { timestampMs: millisecondsOf(at), value: value === 'stale' ? NaN : value, stale: value === 'stale' };
}

function millisecondsOf(seconds: number): number {
  return Math.round(1000 * seconds);
}
