import { setMaxListeners } from 'node:events';
import { parseArgs } from 'node:util';

import { Excuses } from '@tandem/testing';

import { simulate } from './simulation.ts';
import { traceOf, violationText } from './trace.ts';

/** This many failing seeds print a full trace. Later ones print only their first violation. */
const MAX_TRACES = 3;
/** A run fails if more of its worlds than this share and three have a lapse. */
const MAX_LAPSES = 0.02;

// The simulated log adds a listener to the claim's signal at every wait.
setMaxListeners(0);

const text = { type: 'string' } as const;
const { values } = parseArgs({ options: { runs: text, seed: text, minutes: text, lines: text, series: text } });
const firstSeed = numberOf('seed', 1);
// A seed without `--runs` replays one world.
const maxRuns = numberOf('runs', values.seed === undefined ? 500 : 1);
const minutes = numberOf('minutes', Infinity);
const lines = numberOf('lines', 30);

const beganMs = performance.now();
const counts = new Map<string, number>();
const excuses = new Excuses();
let runs = 0;
let failed = 0;
let lapsed = 0;
for (; runs < maxRuns && performance.now() - beganMs < minutes * 60_000; runs++) {
  const simulation = await simulate(firstSeed + runs);
  const { world, output, violations, lapses } = simulation;
  const samples = [...output.series.values()].flat();
  count('spread worlds', Number(world.clusters.some(({ shards }) => shards > 1)));
  count('samples emitted', samples.length);
  count('samples that waited or were filled', samples.filter(({ isFill }) => isFill).length);
  for (const { reason } of output.elections) count(`elections for ${reason}`, 1);
  for (const rule of new Set(violations.map((violation) => violation.rule))) count(`worlds that break "${rule}"`, 1);
  for (const rule of new Set(lapses.map((lapse) => lapse.rule))) count(`worlds with a lapse of "${rule}"`, 1);
  if (lapses.length > 0) lapsed++;
  excuses.addEach([...simulation.excused, ...lapses.map(() => 'two faults come at once')]);
  if (lapses.length > 0 && maxRuns === 1 && violations.length === 0) print(traceOf(simulation, lines, values.series));
  const [first] = violations;
  if (first === undefined) continue;
  if (++failed <= MAX_TRACES)
    print(`${traceOf(simulation, lines, values.series)}\nagain: npm run simulate -- --seed=${world.seed}\n`);
  else
    print(
      `seed ${world.seed} (${[...world.stories, world.twist ?? ''].join(', ')}): ${violationText(first).split('\n')[0] ?? ''}`,
    );
}
for (const name of [...counts.keys()].sort()) print(`${String(counts.get(name)).padStart(9)} ${name}`);
excuses.print('the simulation');
print(`${runs} runs, ${failed} failed, ${lapsed} with a lapse, ${Math.round((performance.now() - beganMs) / 1000)} s`);
process.exitCode = failed === 0 && lapsed <= MAX_LAPSES * runs + 3 ? 0 : 1;

function numberOf(name: keyof typeof values, fallback: number): number {
  const value = Number(values[name] ?? fallback);
  if (!(value > 0)) throw new Error(`cannot run the simulation: --${name} must be a number above 0`);
  return value;
}

function count(name: string, more: number): void {
  counts.set(name, (counts.get(name) ?? 0) + more);
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
