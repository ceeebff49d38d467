import { summarize } from '@tandem/system-tests/harness/measure/statistics';
import { formatSummary, table } from '@tandem/system-tests/harness/report/markdown';
import type { WorkloadId } from '../workloads.ts';
import { runMemory } from './memory.ts';
import type { RecordedBodies } from './record-bodies.ts';
import { TRAFFIC, type Traffic } from './replay.ts';
import { fillLog, runTogether } from './throughput.ts';

/** This build's cost divided by another build's, for a pair. */
export interface Comparison {
  readonly workload: WorkloadId;
  readonly traffic: Traffic;
  /** One ratio for each round. */
  readonly cpu: readonly number[];
  /** This build's CPU divided by its own with steady traffic. */
  readonly ofSteady: readonly number[];
  readonly memory: number;
}

interface ComparisonOptions {
  /** The path of the other build's `tandem` command. */
  readonly script: string;
  readonly rounds: number;
  readonly samplesPerRun: number;
  readonly report: (line: string) => void;
}

/** This many clusters have a million series. */
const MEMORY_CLUSTERS = 100;

/** Runs both builds at the same time on one core, so that noise affects them equally. */
export async function compareBuilds(
  recording: RecordedBodies,
  workload: WorkloadId,
  { script, rounds, samplesPerRun, report }: ComparisonOptions,
): Promise<readonly Comparison[]> {
  const comparisons: Comparison[] = [];
  for (const traffic of TRAFFIC) {
    const log = await fillLog(recording, workload, 'pair', samplesPerRun, traffic);
    const steady = await fillLog(recording, workload, 'pair', samplesPerRun);
    const cpu: number[] = [];
    const ofSteady: number[] = [];
    try {
      for (let round = 0; round < rounds; round++) {
        const used = await runTogether([log, { ...log, script }, steady]);
        const [ours = NaN, theirs = NaN, oursSteady = NaN] = used.map(
          ({ cpuSeconds, samples }) => cpuSeconds / samples,
        );
        cpu.push(ours / theirs);
        ofSteady.push(ours / oursSteady);
      }
    } finally {
      await Promise.all([log.dir.remove(), steady.dir.remove()]);
    }
    const growthOf = async (of?: string): Promise<number> => {
      const { idleBytes, loadedBytes } = await runMemory(recording, workload, MEMORY_CLUSTERS, { traffic, script: of });
      return loadedBytes - idleBytes;
    };
    comparisons.push({ workload, traffic, cpu, ofSteady, memory: (await growthOf()) / (await growthOf(script)) });
    report(JSON.stringify(comparisons.at(-1)));
  }
  return comparisons;
}

export function renderComparisons(comparisons: readonly Comparison[]): string {
  const rows = comparisons.map(({ workload, traffic, cpu, ofSteady, memory }) => [
    workload,
    traffic,
    formatSummary(summarize(cpu), 2),
    memory.toFixed(2),
    formatSummary(summarize(ofSteady), 2),
  ]);
  return table(['', 'traffic', 'CPU', 'memory', 'CPU ÷ own steady'], rows);
}
