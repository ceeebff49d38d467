import { type BodySpec } from '../bodies/bodies.ts';
import { type SubjectId } from './subject.ts';
import { type WorkloadId } from './workloads.ts';

/** How long and how much to measure. */
export interface IngestBenchOptions {
  /** Rounds that count. */
  readonly rounds: number;
  /** Samples sent in one run of one subject. */
  readonly samplesPerRun: number;
  /** Minutes of a run that goes by time. */
  readonly minutes: number;
  /** Which programs and which bodies. */
  readonly select: Selection;
  /** Told what happens, a line at a time. */
  readonly report: (line: string) => void;
}

/** A part of the programs and bodies, by ids. */
export interface Selection {
  readonly subjects: readonly SubjectId[];
  readonly workloads: readonly WorkloadId[];
}

/** Connections of a load generator. */
export const CONNECTIONS = 32;

const SEED = 20_261_121;

/** What all bodies of a run of the benchmark begin with. */
export type Origin = Pick<BodySpec, 'seed' | 'startMs'>;

/** The first scrape is an hour old, so that nothing lies in the future however long this takes. */
export function originOfNow(): Origin {
  return { seed: SEED, startMs: Math.floor(Date.now() / 1000) * 1000 - 3_600_000 };
}
