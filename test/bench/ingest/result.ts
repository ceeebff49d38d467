import { type BodyShape } from '../bodies/bodies.ts';
import { type Environment } from '../measure/environment.ts';
import { type RunResult } from './run.ts';
import { type SubjectDescription } from './subject.ts';

export interface IngestRun extends RunResult {
  /** Rounds count from 1. */
  readonly round: number;
}

/** The contents of `results/ingest.json`. */
export interface IngestResult {
  readonly benchmark: 'ingest';
  readonly environment: Environment;
  readonly settings: {
    readonly rounds: number;
    readonly samplesPerRun: number;
    readonly connections: number;
    readonly seed: number;
    readonly startMs: number;
  };
  readonly bodies: readonly (BodyShape & { readonly workload: string; readonly count: number })[];
  readonly broker: { readonly jvm: readonly string[] };
  readonly subjects: readonly SubjectDescription[];
  readonly runs: readonly IngestRun[];
}
