import { loadavg } from 'node:os';

import { describeEnvironment, type Environment } from '@tandem/system-tests/harness/measure/machine';
import { MIB } from '@tandem/system-tests/harness/measure/process-usage';
import { table } from '@tandem/system-tests/harness/report/markdown';
import { Scrapes } from '../scrapes.ts';
import { runPrometheus } from './run-prometheus.ts';
import { runTandem } from './run-tandem.ts';
import { EVALUATIONS, EXPRESSION, METRIC, type WideRun } from './work.ts';

interface WideSize {
  readonly series: number;
  /** The machine's load average in the minute before each run. */
  readonly loadBefore: { readonly tandem: number; readonly prometheus: number };
  readonly tandem: WideRun;
  readonly prometheus: WideRun & { readonly version: string };
}

/** The contents of `results/wide-rules.json`. */
export interface WideResult {
  readonly benchmark: 'rollup-wide';
  readonly environment: Environment;
  readonly sizes: readonly WideSize[];
}

const SCRAPE_MS = 60_000;
const FIGURES = ['firstCpuSeconds', 'cpuSeconds', 'peakBytes'] as const;

/** Benchmarks one rule that has a result for every series, against Prometheus. */
export async function benchWide(counts: readonly number[], report: (line: string) => void): Promise<WideResult> {
  const sizes: WideSize[] = [];
  for (const series of counts) {
    const [firstLoad = 0] = loadavg();
    const scrapes = new Scrapes('v1', { series, scrapeMs: SCRAPE_MS, metric: METRIC });
    const tandem = await runTandem(scrapes);
    report(`tandem, ${series} results: ${cellsOf(tandem).join(', ')}`);
    const [secondLoad = 0] = loadavg();
    const prometheus = await runPrometheus(scrapes);
    report(`prometheus, ${series} results: ${cellsOf(prometheus).join(', ')}`);
    sizes.push({ series, loadBefore: { tandem: firstLoad, prometheus: secondLoad }, tandem, prometheus });
  }
  return { benchmark: 'rollup-wide', environment: { ...(await describeEnvironment()), pinned: false }, sizes };
}

export function renderWide({ sizes }: WideResult): readonly string[] {
  const rows = sizes.flatMap(({ series, loadBefore, tandem, prometheus }) => [
    [`Tandem, ${series}`, ...cellsOf(tandem), loadBefore.tandem.toFixed(0)],
    [`Prometheus ${prometheus.version}, ${series}`, ...cellsOf(prometheus), loadBefore.prometheus.toFixed(0)],
    ['ratio', ...FIGURES.map((figure) => (tandem[figure] / prometheus[figure]).toFixed(2)), ''],
  ]);
  return [
    `\`npm run bench -- rollup --parts=wide\` records \`${EXPRESSION}\` over series with 11 labels. The CPU is that of the
first evaluation, and the mean of the next ${EVALUATIONS}. Tandem's includes reading a scrape from an embedded log.
Prometheus has stored one scrape beforehand, and stores the results.`,
    table(['results', 'first, CPU s', 'later, CPU s', 'peak, MiB', 'load average'], rows),
  ];
}

function cellsOf({ firstCpuSeconds, cpuSeconds, peakBytes }: WideRun): readonly string[] {
  return [firstCpuSeconds.toFixed(2), cpuSeconds.toFixed(2), (peakBytes / MIB).toFixed(0)];
}
