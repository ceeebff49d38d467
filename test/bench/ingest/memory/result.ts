import { type Environment } from '../../measure/environment.ts';
import { type SubjectDescription } from '../subject.ts';

export interface MemoryRun {
  readonly subject: string;
  readonly workload: string;
  readonly wallSeconds: number;
  readonly samples: number;
  /** The highest reading of anonymous memory. */
  readonly peakBytes: number;
  /** The median of each fifth of the run. */
  readonly fifthsBytes: readonly number[];
}

/** The contents of `results/ingest-memory.json`. */
export interface IngestMemoryResult {
  readonly benchmark: 'ingest-memory';
  readonly environment: Environment;
  readonly settings: { readonly minutes: number; readonly connections: number };
  readonly subjects: readonly SubjectDescription[];
  readonly runs: readonly MemoryRun[];
}
