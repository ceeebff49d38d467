import { type Environment } from '../measure/environment.ts';
import { type RuleTimes } from './rules.ts';
import { type PeerRun, type RollupPeerId } from './run-peers.ts';
import { type TandemRun } from './run-tandem.ts';

export interface Pace extends RuleTimes {
  readonly scrapeMs: number;
}

export interface RollupSize {
  readonly series: number;
  readonly pace: Pace;
  /** The machine's load average in the minute before the run. */
  readonly loadBefore: number;
  /** The number of series that one rule selects. */
  readonly seriesOfRule: number;
  readonly tandem: readonly TandemRun[];
  readonly peers: readonly PeerRun[];
}

/** The contents of `results/rollup.json`. */
export interface RollupResult {
  readonly benchmark: 'rollup';
  readonly environment: Environment;
  readonly settings: {
    readonly peerIntervals: number;
    readonly tandemIntervals: number;
  };
  readonly versions: Readonly<Record<RollupPeerId, string>>;
  readonly sizes: readonly RollupSize[];
}
