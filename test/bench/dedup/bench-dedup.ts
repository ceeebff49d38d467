import { describeEnvironment } from '../measure/environment.ts';
import { WORKLOADS, type WorkloadId } from '../ingest/workloads.ts';
import { runCatchUp, type CatchUpRun } from './catch-up.ts';
import { runMemory, type MemoryRun } from './memory.ts';
import { recordBodies, type Recording } from './record-bodies.ts';
import { rateOf, ratioOf } from './report.ts';
import { type DedupResult, type DedupRound } from './result.ts';
import { bodyCost } from './snappy-share.ts';
import { fillLog, runRound } from './throughput.ts';

export interface DedupBenchOptions {
  readonly rounds: number;
  /** Samples per replica. */
  readonly samplesPerRun: number;
  readonly workloads: readonly WorkloadId[];
  readonly report: (line: string) => void;
}

const SEED = 20_261_121;
/** Series per cluster. */
const SERIES = 10_000;
/** These cluster counts give one million and four million series. */
const MEMORY_CLUSTERS = [100, 400];

/** Measures dedup's throughput, its memory and the cost of a failover. */
export async function benchDedup(options: DedupBenchOptions): Promise<DedupResult> {
  const { rounds, samplesPerRun, report } = options;
  const workloads = WORKLOADS.map(({ id }) => id).filter((id) => options.workloads.includes(id));
  const recording = await recordBodies(SEED, SERIES);
  report(`recorded ${recording.scrapes} scrapes of ${recording.series} series by Prometheus ${recording.version}`);
  const throughput: DedupRound[] = [];
  for (const workload of workloads) throughput.push(...(await measureRounds(recording, workload, options)));
  const memory: MemoryRun[] = [];
  const catchUp: CatchUpRun[] = [];
  // Prometheus sends 2000 samples per request by default.
  for (const workload of workloads.filter((id) => id.endsWith('/2000'))) {
    for (const clusters of MEMORY_CLUSTERS) {
      memory.push(await runMemory(recording, workload, clusters));
      report(JSON.stringify(memory.at(-1)));
    }
    catchUp.push(await runCatchUp(recording, workload));
    report(JSON.stringify(catchUp.at(-1)));
  }
  return {
    benchmark: 'dedup',
    environment: await describeEnvironment(),
    settings: { rounds, samplesPerRun, seed: SEED },
    recording: { prometheus: recording.version, series: recording.series, scrapes: recording.scrapes },
    throughput,
    memory,
    catchUp,
  };
}

async function measureRounds(
  recording: Recording,
  workload: WorkloadId,
  { rounds, samplesPerRun: samples, report }: DedupBenchOptions,
): Promise<readonly DedupRound[]> {
  const single = await fillLog(recording, { workload, senders: 'single', samples });
  const pair = await fillLog(recording, { workload, senders: 'pair', samples });
  const found: DedupRound[] = [];
  try {
    for (let round = 1; round <= rounds; round++) {
      const measured = { body: bodyCost(recording, workload), ...(await runRound(workload, { single, pair })) };
      found.push(measured);
      const text = `${rateOf(measured).toFixed(2)} M samples per CPU second, a pair takes ${ratioOf(measured).toFixed(2)} times as much`;
      report(`round ${round}, ${workload}: ${text}`);
    }
  } finally {
    for (const { dir } of [single, pair]) await dir.remove();
  }
  return found;
}
