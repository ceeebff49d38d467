import { benchIngest } from './bench-ingest.ts';
import { benchGrowth } from './growth/bench-growth.ts';
import { type IngestGrowthResult } from './growth/result.ts';
import { benchLatency } from './latency/bench-latency.ts';
import { type IngestLatencyResult } from './latency/result.ts';
import { benchMemory } from './memory/bench-memory.ts';
import { type IngestMemoryResult } from './memory/result.ts';
import { type IngestBenchOptions } from './options.ts';
import { type IngestResult } from './result.ts';

/** Each part of the ingest benchmark has its own result file. */
export const PARTS = ['cost', 'latency', 'growth', 'memory'] as const;

export type PartId = (typeof PARTS)[number];

export type PartResult = IngestResult | IngestLatencyResult | IngestGrowthResult | IngestMemoryResult;

const BENCHES: Readonly<Record<PartId, (options: IngestBenchOptions) => Promise<PartResult>>> = {
  cost: benchIngest,
  latency: benchLatency,
  growth: benchGrowth,
  memory: benchMemory,
};

export function benchPart(part: PartId, options: IngestBenchOptions): Promise<PartResult> {
  return BENCHES[part](options);
}
