import { type LoopResult } from '../../load/loop.ts';
import { type Environment } from '../../measure/environment.ts';
import { type Percentiles } from '../../measure/statistics.ts';
import { type IngestRun } from '../result.ts';
import { type SubjectDescription } from '../subject.ts';

export interface EqualLoad {
  readonly workload: string;
  readonly requestsPerSecond: number;
  /** Each program's rate in the preceding closed loop. */
  readonly saturated: readonly { readonly subject: string; readonly samplesPerSecond: number }[];
}

export interface LogRun {
  readonly round: number;
  readonly workload: string;
  /** The same bodies at the same pace, appended to Kafka by the driver alone. */
  readonly produce: LoopResult;
  /** The time to write and sync one body. */
  readonly syncMs: Percentiles;
}

/** The contents of `results/ingest-latency.json`. */
export interface IngestLatencyResult {
  readonly benchmark: 'ingest-latency';
  readonly environment: Environment;
  readonly settings: { readonly rounds: number; readonly samplesPerRun: number; readonly connections: number };
  readonly subjects: readonly SubjectDescription[];
  readonly loads: readonly EqualLoad[];
  readonly runs: readonly IngestRun[];
  readonly logs: readonly LogRun[];
}
