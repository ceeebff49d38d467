import { type Environment } from '../../measure/environment.ts';
import { type SubjectDescription } from '../subject.ts';

/** What a process had in memory while it was saturated. */
export interface MemoryRun {
  readonly subject: string;
  readonly workload: string;
  readonly wallSeconds: number;
  readonly samples: number;
  /** The most anonymous memory that was seen, looking each second, bytes. */
  readonly peakBytes: number;
  /** Medians of the fifths of the time, bytes. */
  readonly fifthsBytes: readonly number[];
}

/** Memory over minutes: what `results/ingest-memory.json` holds. */
export interface IngestMemoryResult {
  readonly benchmark: 'ingest-memory';
  readonly environment: Environment;
  readonly settings: { readonly minutes: number; readonly connections: number };
  readonly subjects: readonly SubjectDescription[];
  readonly runs: readonly MemoryRun[];
}
