import { type Environment } from '../../measure/environment.ts';
import { type IngestRun } from '../result.ts';
import { type SubjectDescription } from '../subject.ts';

/** What several processes took together. */
export interface ProcessesRun extends IngestRun {
  readonly processes: number;
}

/** What a process had in memory after a number of samples. */
export interface ClustersRun {
  readonly round: number;
  readonly clusters: number;
  readonly samples: number;
  /** Anonymous memory before the first sample, bytes. */
  readonly idleBytes: number;
  /** The most that was seen, looking each second. */
  readonly peakBytes: number;
  /** Some seconds after the last sample. */
  readonly settledBytes: number;
}

/** More processes, more clusters: what `results/ingest-growth.json` holds. */
export interface IngestGrowthResult {
  readonly benchmark: 'ingest-growth';
  readonly environment: Environment;
  readonly settings: {
    readonly rounds: number;
    readonly samplesPerRun: number;
    readonly connections: number;
    /** Bodies of the runs with several processes. */
    readonly workload: string;
    /** Samples of a body in the runs with many clusters. */
    readonly samplesPerBody: number;
  };
  readonly subjects: readonly SubjectDescription[];
  readonly processes: readonly ProcessesRun[];
  readonly clusters: readonly ClustersRun[];
}
