import { type LoopResult } from '../../load/loop.ts';
import { type Environment } from '../../measure/environment.ts';
import { type Percentiles } from '../../measure/statistics.ts';
import { type IngestRun } from '../result.ts';
import { type SubjectDescription } from '../subject.ts';

/** The load that all programs got of one kind of bodies. */
export interface EqualLoad {
  readonly workload: string;
  readonly requestsPerSecond: number;
  /** What each program took in a closed loop before, samples a second. */
  readonly saturated: readonly { readonly subject: string; readonly samplesPerSecond: number }[];
}

/** What the logs by themselves take, in the same round. */
export interface LogRun {
  readonly round: number;
  readonly workload: string;
  /** The same bodies at the same pace, appended to Kafka by the driver alone. */
  readonly produce: LoopResult;
  /** One body written to a file and synced, ms. */
  readonly syncMs: Percentiles;
}

/** Latency at equal load: what `results/ingest-latency.json` holds. */
export interface IngestLatencyResult {
  readonly benchmark: 'ingest-latency';
  readonly environment: Environment;
  readonly settings: { readonly rounds: number; readonly samplesPerRun: number; readonly connections: number };
  readonly subjects: readonly SubjectDescription[];
  readonly loads: readonly EqualLoad[];
  readonly runs: readonly IngestRun[];
  readonly logs: readonly LogRun[];
}
