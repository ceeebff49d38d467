import { type Environment } from '../measure/environment.ts';
import { type RuleTimes } from './rules.ts';
import { type PeerRun, type RollupPeerId } from './run-peers.ts';
import { type TandemRun } from './run-tandem.ts';

/** How often series have a sample and rules are evaluated, and how far those look back. */
export interface Pace extends RuleTimes {
  readonly scrapeMs: number;
}

/** What was found with so many series. */
export interface RollupSize {
  readonly series: number;
  readonly pace: Pace;
  /** Load average of the machine in the minute before: what else ran. */
  readonly loadBefore: number;
  /** Those that one rule selects. */
  readonly seriesOfRule: number;
  readonly tandem: readonly TandemRun[];
  readonly peers: readonly PeerRun[];
}

/** Everything one run of the benchmark found: what `results/rollup.json` holds. */
export interface RollupResult {
  readonly benchmark: 'rollup';
  readonly environment: Environment;
  readonly settings: {
    /** Intervals that were measured: the others at the pace of the clock, Tandem as fast as it can. */
    readonly peerIntervals: number;
    readonly tandemIntervals: number;
  };
  readonly versions: Readonly<Record<RollupPeerId, string>>;
  readonly sizes: readonly RollupSize[];
}
