import { parseArgs } from 'node:util';

import { isWeekly } from './fill-rate.ts';
import { simulate } from './simulation.ts';
import { Summary } from './summary.ts';
import { traceOf, violationText } from './trace.ts';
import { makeWorld } from './world/make-world.ts';

/** This many failing seeds print a full trace. Later ones print only their first violation. */
const MAX_TRACES = 3;

type NumberFlag = 'runs' | 'seed' | 'minutes' | 'lines';

const text = { type: 'string' } as const;
const flag = { type: 'boolean', default: false } as const;
const { values } = parseArgs({
  options: { runs: text, seed: text, minutes: text, lines: text, series: text, quick: flag, weekly: flag },
});
// Seeds without `--runs` replay their worlds.
const listed = values.runs === undefined ? values.seed?.split(',').map((seed) => numberIn(seed, 'seed')) : undefined;
const seeds = listed ?? Array.from({ length: numberOf('runs', 500) }, (_, n) => numberOf('seed', 1) + n);
const minutes = numberOf('minutes', Infinity);
const lines = numberOf('lines', 30);

const beganMs = performance.now();
const summary = new Summary();
let runs = 0;
let failed = 0;
for (const seed of seeds) {
  if (performance.now() - beganMs >= minutes * 60_000) break;
  if (values.weekly && !isWeekly(makeWorld(seed))) continue;
  const simulation = await simulate(seed, { isQuick: values.quick });
  runs++;
  summary.add(simulation);
  const { world, violations } = simulation;
  const [first] = violations;
  if (first !== undefined) failed++;
  if (seeds.length === 1 || (first !== undefined && failed <= MAX_TRACES))
    print(
      `${traceOf(simulation, lines, values.series)}\nagain: npm run simulate -- --seed=${world.seed}${values.quick ? ' --quick' : ''}\n`,
    );
  else if (first !== undefined)
    print(
      `seed ${world.seed} (${[...world.stories, world.twist ?? ''].join(', ')}): ${violationText(first).split('\n')[0] ?? ''}`,
    );
}
for (const line of summary.lines()) print(line);
print(`${runs} runs, ${failed} failed, ${Math.round((performance.now() - beganMs) / 1000)} s`);
process.exitCode = failed === 0 ? 0 : 1;

function numberOf(name: NumberFlag, fallback: number): number {
  return numberIn(values[name] ?? String(fallback), name);
}

function numberIn(written: string, name: NumberFlag): number {
  const value = Number(written);
  if (!(value > 0)) throw new Error(`cannot run the simulation: --${name} must be a number above 0`);
  return value;
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
