// Damages the output of real runs, and judges it as every simulated world is judged.

import { beforeAll, describe, expect, test } from '@jest/globals';

import type { OutputSample } from './output.ts';
import { simulate, type Simulation } from './simulation.ts';
import { type Verdict, verdictOf } from './verdict.ts';

const COUNTER = 'c/requests_total{j0}';
const INTERVAL_MS = 15_000;

type Damage = (samples: readonly OutputSample[], series: string) => readonly OutputSample[];

function judgeWith({ world, history, output }: Simulation, damage: Damage): Verdict {
  const series = new Map(Array.from(output.series, ([id, samples]) => [id, damage(samples, id)]));
  return verdictOf(world, history, { ...output, series });
}

function withoutScrapeAfter(fromMs: number): Damage {
  return (samples) => samples.filter(({ timestampMs }) => timestampMs < fromMs || timestampMs >= fromMs + INTERVAL_MS);
}

function inCounter(damage: Damage): Damage {
  return (samples, series) => (series === COUNTER ? damage(samples, series) : samples);
}

describe.each([
  { seed: 298, kind: 'no fault', stories: [] },
  { seed: 322, kind: 'a target that differs by replica', stories: ['strays'] },
  { seed: 376, kind: 'two faults', stories: ['clock-offset', 'failover'] },
])('the verdict on a world with $kind', ({ seed, stories }) => {
  let run: Simulation;
  beforeAll(async () => {
    run = await simulate(seed);
  });

  test('has no violation without damage', () => {
    expect(run).toMatchObject({ world: { stories }, violations: [] });
  });

  test.each<[string, string, Damage]>([
    ['missing', 'a lost scrape', withoutScrapeAfter(70_000)],
    ['missing', 'a lost scrape in the first minute', withoutScrapeAfter(30_000)],
    ['missing', 'a scrape that one series lacks', inCounter(withoutScrapeAfter(70_000))],
    ['missing', 'the loss of every other scrape', (samples) => samples.filter((_, index) => index % 2 === 0)],
    [
      'delayed',
      'samples that wait for 2 s',
      inCounter((samples) => samples.map((one) => ({ ...one, earliestMs: one.earliestMs + 2000 }))),
    ],
    ['missing', 'a lost series', inCounter(() => [])],
    ['doubled', 'a doubled series', inCounter((samples) => samples.flatMap((one) => [one, one]))],
    [
      'made-up',
      'a rate that is 5 % off',
      inCounter((samples) => samples.map((one) => ({ ...one, value: 1.05 * one.value }))),
    ],
  ])('has the violation "%s" for %s', (rule, _, damage) => {
    expect(judgeWith(run, damage).violations.map((violation) => violation.rule)).toContain(rule);
  });

  test('has a violation for a series under a second name', () => {
    const { world, history, output } = run;
    const series = new Map(output.series).set('c/copy{j0}', output.series.get(COUNTER) ?? []);
    expect(verdictOf(world, history, { ...output, series }).violations).toMatchObject([{ rule: 'invented' }]);
  });
});
