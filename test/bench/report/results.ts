import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { type AlertsResult } from '../alerts/result.ts';
import { type DedupResult } from '../dedup/result.ts';
import { type HistoryResult } from '../history/result.ts';
import { type IngestGrowthResult } from '../ingest/growth/result.ts';
import { type IngestLatencyResult } from '../ingest/latency/result.ts';
import { type IngestMemoryResult } from '../ingest/memory/result.ts';
import { type IngestResult } from '../ingest/result.ts';
import { type RollupResult } from '../rollup/result.ts';

export interface Results {
  readonly ingest: IngestResult;
  readonly 'ingest-latency': IngestLatencyResult;
  readonly 'ingest-growth': IngestGrowthResult;
  readonly 'ingest-memory': IngestMemoryResult;
  readonly dedup: DedupResult;
  readonly alerts: AlertsResult;
  readonly history: HistoryResult;
  readonly rollup: RollupResult;
}

const FOLDER = new URL('../../../bench/results/', import.meta.url);

export async function writeResult(result: Results[keyof Results]): Promise<void> {
  await mkdir(FOLDER, { recursive: true });
  const file = new URL(`${result.benchmark}.json`, FOLDER);
  await writeFile(file, `${JSON.stringify(result, undefined, 2)}\n`);
  process.stderr.write(`wrote ${fileURLToPath(file)}\n`);
}

export async function readResult<Name extends keyof Results>(benchmark: Name): Promise<Results[Name] | undefined> {
  try {
    return JSON.parse(await readFile(new URL(`${benchmark}.json`, FOLDER), 'utf8')) as Results[Name];
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined;
    throw error;
  }
}
