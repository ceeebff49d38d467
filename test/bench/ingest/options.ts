import { type BodySpec } from '../bodies/bodies.ts';
import { type SubjectId } from './subject.ts';
import { type WorkloadId } from './workloads.ts';

export interface IngestBenchOptions {
  /** The number of rounds, excluding the warm-up. */
  readonly rounds: number;
  readonly samplesPerRun: number;
  /** The duration of the memory benchmark. */
  readonly minutes: number;
  readonly select: Selection;
  readonly report: (line: string) => void;
}

export interface Selection {
  readonly subjects: readonly SubjectId[];
  readonly workloads: readonly WorkloadId[];
}

export const CONNECTIONS = 32;

const SEED = 20_261_121;

export type Origin = Pick<BodySpec, 'seed' | 'startMs'>;

/** The first scrape is an hour old, so that no sample lies in the future. */
export function originOfNow(): Origin {
  return { seed: SEED, startMs: Math.floor(Date.now() / 1000) * 1000 - 3_600_000 };
}
