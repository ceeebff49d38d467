import { type Environment } from '../../measure/environment.ts';
import { type IngestRun } from '../result.ts';
import { type SubjectDescription } from '../subject.ts';

export interface ProcessesRun extends IngestRun {
  readonly processes: number;
}

export interface ClustersRun {
  readonly round: number;
  readonly clusters: number;
  readonly samples: number;
  /** Anonymous memory before the first sample. */
  readonly idleBytes: number;
  /** The highest of the readings, taken once a second. */
  readonly peakBytes: number;
  /** The reading a few seconds after the last sample. */
  readonly settledBytes: number;
}

/** The contents of `results/ingest-growth.json`. */
export interface IngestGrowthResult {
  readonly benchmark: 'ingest-growth';
  readonly environment: Environment;
  readonly settings: {
    readonly rounds: number;
    readonly samplesPerRun: number;
    readonly connections: number;
    readonly workload: string;
    readonly samplesPerBody: number;
  };
  readonly subjects: readonly SubjectDescription[];
  readonly processes: readonly ProcessesRun[];
  readonly clusters: readonly ClustersRun[];
}
