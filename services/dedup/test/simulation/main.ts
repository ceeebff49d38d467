import { parseArgs } from 'node:util';

import { isWeekly } from './fill-rate.ts';
import { simulate, type Simulation } from './simulation.ts';
import { traceOf, violationText } from './trace.ts';

/** This many failing seeds print a full trace. Later ones print only their first violation. */
const MAX_TRACES = 3;

const text = { type: 'string' } as const;
const { values } = parseArgs({ options: { runs: text, seed: text, minutes: text, lines: text, series: text } });
// Seeds without `--runs` replay their worlds.
const listed = values.runs === undefined ? values.seed?.split(',').map((seed) => numberIn(seed, 'seed')) : undefined;
const seeds = listed ?? Array.from({ length: numberOf('runs', 500) }, (_, n) => numberOf('seed', 1) + n);
const minutes = numberOf('minutes', Infinity);
const lines = numberOf('lines', 30);

const beganMs = performance.now();
const counts = new Map<string, number>();
const rates = { weekly: newRate(), rare: newRate() };
let runs = 0;
let failed = 0;
for (const seed of seeds) {
  if (performance.now() - beganMs >= minutes * 60_000) break;
  const simulation = await simulate(seed);
  runs++;
  tally(simulation);
  const { world, violations } = simulation;
  const [first] = violations;
  if (first !== undefined) failed++;
  if (seeds.length === 1 || (first !== undefined && failed <= MAX_TRACES))
    print(`${traceOf(simulation, lines, values.series)}\nagain: npm run simulate -- --seed=${world.seed}\n`);
  else if (first !== undefined)
    print(
      `seed ${world.seed} (${[...world.stories, world.twist ?? ''].join(', ')}): ${violationText(first).split('\n')[0] ?? ''}`,
    );
}
for (const name of [...counts.keys()].sort()) print(`${String(counts.get(name)).padStart(9)} ${name}`);
for (const [kind, { worlds, lapsed, fillable, filled }] of Object.entries(rates)) {
  const share = fillable === 0 ? '' : ` (${((100 * filled) / fillable).toFixed(1)} %)`;
  print(`${worlds} ${kind} worlds: ${filled} of ${fillable} fillable holes are filled${share}, ${lapsed} with a lapse`);
}
print(`${runs} runs, ${failed} failed, ${Math.round((performance.now() - beganMs) / 1000)} s`);
process.exitCode = failed === 0 ? 0 : 1;

function newRate(): Record<'worlds' | 'lapsed' | 'fillable' | 'filled', number> {
  return { worlds: 0, lapsed: 0, fillable: 0, filled: 0 };
}

function tally({ world, output, wentPlain, violations, lapses, holes }: Simulation): void {
  const kind = isWeekly(world) ? 'weekly' : 'rare';
  const samples = [...output.series.values()].flat();
  count('samples emitted', samples.length);
  count('samples that waited or were filled', samples.filter(({ isFill }) => isFill).length);
  count(`${kind} worlds in which a stream went plain`, Number(wentPlain));
  for (const { reason } of output.elections) count(`elections for ${reason}`, 1);
  for (const rule of new Set(violations.map((violation) => violation.rule))) count(`worlds that break "${rule}"`, 1);
  for (const rule of new Set(lapses.map((lapse) => lapse.rule))) count(`${kind} worlds with a lapse of "${rule}"`, 1);
  const rate = rates[kind];
  rate.worlds++;
  rate.lapsed += Number(lapses.length > 0);
  rate.fillable += holes.fillable;
  rate.filled += holes.filled;
}

function numberOf(name: keyof typeof values, fallback: number): number {
  return numberIn(values[name] ?? String(fallback), name);
}

function numberIn(written: string, name: keyof typeof values): number {
  const value = Number(written);
  if (!(value > 0)) throw new Error(`cannot run the simulation: --${name} must be a number above 0`);
  return value;
}

function count(name: string, more: number): void {
  counts.set(name, (counts.get(name) ?? 0) + more);
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
