import { expect, test } from '@jest/globals';

import type { StoredSample, StoredSeries } from './destination.ts';
import { explosionOutcomeOf, type ExplosionRun, missingMetrics } from './outcome.ts';
import { INTERVAL_MS, LOUD, NEIGHBOURS } from './plan.ts';

const ROUNDS = 30;
const STOP_MS = ROUNDS * INTERVAL_MS;
const METRICS = ['up', 'http_requests_total', 'code_resource:requests:rate5m'];
const SOUND = Array.from({ length: ROUNDS }, (_, round): StoredSample => {
  const timestampMs = round * INTERVAL_MS;
  return { timestampMs, value: 1, arrivalMs: timestampMs + 1000 };
});

function seriesOf(tenant: string, samples: StoredSample[]): StoredSeries[] {
  return METRICS.map((name) => ({ tenant, labels: { __name__: name }, samples }));
}

function runOf(samples: StoredSample[], restarts = 0): ExplosionRun {
  return {
    startMs: 0,
    stopMs: STOP_MS,
    series: NEIGHBOURS.flatMap((tenant) => seriesOf(tenant, samples)),
    pages: NEIGHBOURS.flatMap((tenant) => samples.map((sample) => ({ ...sample, tenant }))),
    usage: [{ name: 'up', restarts, peakBytes: 0, lastBytes: 0 }],
    amissUntilMs: new Map(),
    peakLoad: 1,
  };
}

const withDelay = (ms: number): StoredSample[] =>
  SOUND.map((sample, round) => (round === 10 ? { ...sample, arrivalMs: sample.arrivalMs + ms } : sample));

test('a delay of 15 s passes', () => {
  expect(explosionOutcomeOf(runOf(withDelay(15_000))).findings).toEqual([]);
});

test.each([
  ['pages of near came 16 s later than before', runOf(withDelay(16_000))],
  ['samples of far have a gap of 60 s', runOf(SOUND.toSpliced(10, 1))],
  ['rule results of far have a gap of 210 s', runOf(SOUND.slice(0, 20))],
  ['there are no aggregates of near', { ...runOf(SOUND), series: [] }],
  ['not as before: x', { ...runOf(SOUND), amissUntilMs: new Map([['x', STOP_MS]]) }],
  ['a neighbour gave way: user="far"', { ...runOf(SOUND), amissUntilMs: new Map([['user="far"', 1]]) }],
  ['up died 2 times', runOf(SOUND, 2)],
])('it finds that %s', (finding, run) => {
  expect(explosionOutcomeOf(run).findings).toContain(finding);
});

test('the loud tenant is as before once it has the metrics of its neighbour', () => {
  const far = seriesOf('far', SOUND);
  expect(missingMetrics([...far, ...seriesOf(LOUD, SOUND)], STOP_MS)).toEqual([]);
  expect(missingMetrics([...far, ...seriesOf(LOUD, SOUND.slice(0, 10))], STOP_MS)).toEqual(METRICS);
});
