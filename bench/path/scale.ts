import { describeEnvironment, type Environment } from '@tandem/system-tests/harness/measure/machine';
import { MIB } from '@tandem/system-tests/harness/measure/process-usage';
import { summarize } from '@tandem/system-tests/harness/measure/statistics';
import { cell, table } from '@tandem/system-tests/harness/report/markdown';

import { POD_LIFE_MS } from '../paced/real-load.ts';
import { measureRealRounds } from './benchmark.ts';
import type { RealSize } from './real-pairs.ts';
import { tandemRelay } from './relays.ts';
import { ownCost, type PathRun } from './report.ts';

const USUAL = { series: 200_000, pairs: 8, tenants: 8 };

const SIZES: Readonly<Record<string, RealSize>> = {
  '200,000 series, 8 clusters, 8 tenants': USUAL,
  '10 × series': { ...USUAL, series: 10 * USUAL.series },
  '10 × clusters': { ...USUAL, pairs: 80 },
  '10 × clusters and series': { ...USUAL, pairs: 80, series: 10 * USUAL.series },
  '10 × clusters and tenants': { ...USUAL, pairs: 80, tenants: 80 },
  '10 × churn': { ...USUAL, podLifeMs: POD_LIFE_MS / 10 },
};

/** The contents of `results/ten-times-the-size.json`. */
export interface ScaleResult {
  readonly benchmark: 'scale';
  readonly environment: Environment;
  readonly runs: readonly PathRun[];
}

/** Measures whether a sample costs more when one measure of the real load is ten times as large. */
export async function benchScale(options: Parameters<typeof measureRealRounds>[1]): Promise<ScaleResult> {
  const runs: PathRun[] = [];
  for (const [variant, size] of Object.entries(SIZES)) {
    const relay = await tandemRelay('1.0', { threads: 1, variant });
    try {
      runs.push(...(await measureRealRounds([relay], options, size)));
    } finally {
      await relay.stop();
    }
  }
  return { benchmark: 'scale', environment: { ...(await describeEnvironment()), pinned: false }, runs };
}

export function renderScale({ runs }: ScaleResult): readonly string[] {
  const groups = Object.keys(SIZES).map((name) => ({ name, own: runs.filter(({ variant }) => variant === name) }));
  const [usual = NaN, ...others] = groups.map(({ own }) => summarize(own.map(ownCost)).median);
  const rows = groups.map(({ name, own }, at) => [
    name,
    cell(own, ownCost, 2),
    ((others[at - 1] ?? usual) / usual).toFixed(2),
    cell(own, (run) => run.peakMemoryBytes / MIB, 0),
    cell(own, (run) => run.samples / run.requests, 0),
  ]);
  return [
    'One thread gets the real load as fast as it accepts it. The CPU seconds are per million received samples.',
    table(['', 'CPU s/M', '÷ first row', 'peak MiB', 'samples in a request'], rows),
  ];
}
