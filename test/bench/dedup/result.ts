import { type Environment } from '../measure/environment.ts';
import { type CatchUpRun } from './catch-up.ts';
import { type MemoryRun } from './memory.ts';
import { type BodyCost } from './snappy-share.ts';
import { type ThroughputRound } from './throughput.ts';

export interface DedupRound extends ThroughputRound {
  readonly body: BodyCost;
}

/** The contents of `results/dedup.json`. */
export interface DedupResult {
  readonly benchmark: 'dedup';
  readonly environment: Environment;
  readonly settings: { readonly rounds: number; readonly samplesPerRun: number; readonly seed: number };
  readonly recording: {
    readonly prometheus: string;
    readonly series: number;
    readonly scrapes: number;
  };
  readonly throughput: readonly DedupRound[];
  readonly memory: readonly MemoryRun[];
  readonly catchUp: readonly CatchUpRun[];
}
