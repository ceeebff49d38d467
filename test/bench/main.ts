// The entry point of `npm run bench`.
import { parseArgs } from 'node:util';
import { benchAlerts } from './alerts/bench-alerts.ts';
import { benchDedup } from './dedup/bench-dedup.ts';
import { benchHistory } from './history/bench-history.ts';
import { type Selection } from './ingest/options.ts';
import { benchPart, PARTS, type PartId } from './ingest/parts.ts';
import { SUBJECTS } from './ingest/subject.ts';
import { WORKLOADS } from './ingest/workloads.ts';
import { renderBenchmarks } from './report/benchmarks-page.ts';
import { readResult, writeResult } from './report/results.ts';
import { benchRollup } from './rollup/bench-rollup.ts';

const USAGE = `usage: npm run bench -- <name> [--rounds=<n>] [--samples=<n>]

  ingest   CPU, memory and latency of ingest on both logs, beside vmagent
  dedup    CPU of a pair beside one replica alone, memory and catching up of dedup; bodies of a real Prometheus
  alerts   CPU, memory, latency and delay of alerts, beside Alertmanager
  history  start, memory and answers of alerts with a month of decisions
  rollup   CPU and memory of recording rules, beside vmagent's stream aggregation and Prometheus
  render   only write docs/benchmarks.md again from the results

  --rounds   rounds that count, after a warm-up (default 3)
  --samples  samples of one run of one program (default 5000000)
  --minutes  of re-sending in one run of alerts, of saturation in one run of ingest's memory (default 3)
  --parts    of ingest, with commas between them: cost, latency (at equal load), growth (with processes and
             clusters), memory (over minutes); default all, or cost where programs or bodies are chosen
  --series   of roll-ups, with commas between them (default 100000); a million needs two free cores and much memory

With one of these only a part is measured, and figures are printed but not kept:
  --subjects   programs, with commas between them: ${SUBJECTS.join(', ')}
  --workloads  bodies: ${WORKLOADS.map(({ id }) => id).join(', ')}
`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: 'string', default: '3' },
    samples: { type: 'string', default: '5000000' },
    minutes: { type: 'string', default: '3' },
    series: { type: 'string', default: '100000' },
    parts: { type: 'string' },
    subjects: { type: 'string' },
    workloads: { type: 'string' },
  },
});
const rounds = Number(values.rounds);
const samplesPerRun = Number(values.samples);
const minutes = Number(values.minutes);
const series = values.series.split(',').map(Number);
const subjects = chosen(values.subjects, SUBJECTS);
const workloads = chosen(
  values.workloads,
  WORKLOADS.map(({ id }) => id),
);
const isPart = values.subjects !== undefined || values.workloads !== undefined;
const parts = chosen(values.parts ?? (isPart ? 'cost' : undefined), PARTS);
const [name] = positionals;

if (
  positionals.length !== 1 ||
  !isPositive(rounds) ||
  !isPositive(samplesPerRun) ||
  !isPositive(minutes) ||
  !series.every(isPositive) ||
  !parts ||
  !subjects ||
  !workloads
) {
  fail(USAGE);
} else if (name === 'ingest') {
  await ingest(parts, { subjects, workloads });
} else if (name === 'dedup') {
  await dedup(workloads);
} else if (name === 'alerts') {
  await writeResult(await benchAlerts({ rounds, minutes, report: console.error }));
  await renderBenchmarks();
} else if (name === 'history') {
  await writeResult(await benchHistory(console.error));
  await renderBenchmarks();
} else if (name === 'rollup') {
  const before = await readResult('rollup');
  await writeResult(await benchRollup({ series, ...(before && { before: before.sizes }), report: console.error }));
  await renderBenchmarks();
} else if (name === 'render') {
  await renderBenchmarks();
} else {
  fail(USAGE);
}

async function ingest(chosenParts: readonly PartId[], select: Selection): Promise<void> {
  for (const part of chosenParts) {
    const result = await benchPart(part, { rounds, samplesPerRun, minutes, select, report: console.error });
    if (!isPart) await writeResult(result);
  }
  if (!isPart) await renderBenchmarks();
}

async function dedup(chosenWorkloads: Selection['workloads']): Promise<void> {
  const result = await benchDedup({ rounds, samplesPerRun, workloads: chosenWorkloads, report: console.error });
  if (isPart) return;
  await writeResult(result);
  await renderBenchmarks();
}

/** Parses a comma-separated list of ids. Returns all ids without a list, and undefined if one is unknown. */
function chosen<Id extends string>(list: string | undefined, all: readonly Id[]): readonly Id[] | undefined {
  if (list === undefined) return all;
  const names = new Set(list.split(','));
  const ids = all.filter((id) => names.has(id));
  return ids.length === names.size ? ids : undefined;
}

function isPositive(value: number): boolean {
  return Number.isSafeInteger(value) && value > 0;
}

function fail(message: string): void {
  process.stderr.write(message);
  process.exitCode = 2;
}
