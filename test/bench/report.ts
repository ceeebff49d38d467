import { machineText } from '@tandem/testing';

import { writeSections } from '../harness/report/page.ts';
import { ResultFiles } from '../harness/report/result-files.ts';
import { type AlertsResult, renderAlerts } from './alerts/benchmark.ts';
import { type DedupResult, renderDedup } from './dedup/benchmark.ts';
import { type EmailResult, renderEmail } from './email/benchmark.ts';
import { type HistoryResult, renderHistory } from './history/benchmark.ts';
import { type IngestResult, renderIngest } from './ingest/cost.ts';
import { type IngestGrowthResult, renderIngestGrowth } from './ingest/growth.ts';
import { type IngestLatencyResult, renderIngestLatency } from './ingest/latency.ts';
import { type IngestMemoryResult, renderIngestMemory } from './ingest/memory.ts';
import { type PathResult, renderPath } from './path/report.ts';
import { renderRollup, type RollupResult } from './rollup/benchmark.ts';
import { renderSlos, type SloResult } from './rollup/slo/benchmark.ts';
import { renderStart, type StartResult } from './start/benchmark.ts';

interface Results {
  readonly path: PathResult;
  readonly ingest: IngestResult;
  readonly 'ingest-latency': IngestLatencyResult;
  readonly 'ingest-growth': IngestGrowthResult;
  readonly 'ingest-memory': IngestMemoryResult;
  readonly dedup: DedupResult;
  readonly alerts: AlertsResult;
  readonly email: EmailResult;
  readonly history: HistoryResult;
  readonly rollup: RollupResult;
  readonly 'rollup-slo': SloResult;
  readonly start: StartResult;
}

export const RESULTS = new ResultFiles<Results>('bench');

export function writeResult(result: Results[keyof Results]): void {
  RESULTS.write(result.benchmark, result);
}

/** Writes one section of docs/benchmarks.md for each stored result. */
export function renderBenchmarks(): Promise<void> {
  return writeSections({
    'From pair to store': section('path', renderPath),
    Ingest: section('ingest', renderIngest),
    'Ingest latency': section('ingest-latency', renderIngestLatency),
    'Ingest scaling': section('ingest-growth', renderIngestGrowth),
    'Ingest memory': section('ingest-memory', renderIngestMemory),
    Dedup: section('dedup', renderDedup),
    Alerts: section('alerts', renderAlerts),
    Email: section('email', renderEmail),
    'Notification history': section('history', renderHistory),
    'Roll-ups': section('rollup', renderRollup),
    SLOs: section('rollup-slo', renderSlos),
    'Start time': section('start', renderStart),
  });
}

function section<Name extends keyof Results>(
  name: Name,
  render: (result: Results[Name]) => readonly string[],
): readonly string[] {
  const result = RESULTS.read(name);
  if (result === undefined) return [];
  const { measuredAt, memoryBytes, pinned } = result.environment;
  const machine = `${machineText(result.environment)}, ${(memoryBytes / 2 ** 30).toFixed(0)} GiB`;
  return [...render(result), `Measured on ${measuredAt.slice(0, 10)}: ${machine}, ${pinned ? '' : 'not '}pinned.`];
}
