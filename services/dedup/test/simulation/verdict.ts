// Sorts all that the checks find in a run: what breaks the floor or the log's own rules fails it, and the rest is a rate.
import { judgeFloor } from '@tandem/testing';

import { type Holes, holesOf, isWeekly } from './fill-rate.ts';
import { pairRunsOf } from './floor.ts';
import { checkHealthy, checkWatermarks, type Violation } from './invariants.ts';
import type { Output } from './output.ts';
import { checkPromises } from './promises.ts';
import { type Overtaken, overtakenOf, trackerStreamOf } from './tracker.ts';
import type { History } from './world/history.ts';
import type { World } from './world/world.ts';

export interface Verdict {
  readonly violations: readonly Violation[];
  /** Where the output is no worse than the tracker's, but could have been better. */
  readonly lapses: readonly Violation[];
  readonly holes: Holes;
  readonly overtaken: Overtaken;
  /** The lapses of the plain tracker. They are looked for only in a weekly world. */
  readonly trackerLapses: readonly Violation[];
}

/** These findings are about what the merge adds. */
const ABOVE_FLOOR = new Set([
  'gap',
  'stop',
  'no-end',
  'query',
  'increase',
  'live-query',
  'double',
  'false-reset',
  'needless-election',
]);

export function isGap(rule: string): boolean {
  return rule === 'gap' || rule === 'stop';
}

/** @param ofLog what the checks of the replay and the ledger have found, which need more than the output */
export function verdictOf(world: World, history: History, output: Output, ofLog: readonly Violation[] = []): Verdict {
  const runs = pairRunsOf(world, history, output);
  const findings = [
    ...checkPromises(world, history, output),
    ...ofLog,
    ...checkWatermarks(world, output),
    ...checkHealthy(world, history, output),
  ];
  // In a rare world, a new owner may fill other holes than the old one would have. Both outputs hold the floor.
  const isLapse = ({ rule }: Violation): boolean =>
    ABOVE_FLOOR.has(rule) || (!isWeekly(world) && ['replay', 'order'].includes(rule));
  return {
    violations: [...runs.flatMap(judgeFloor), ...findings.filter((finding) => !isLapse(finding))],
    lapses: findings.filter(isLapse),
    holes: holesOf(world, runs),
    overtaken: overtakenOf(runs),
    trackerLapses: isWeekly(world)
      ? [...checkPromises(world, history, { elections: output.elections, series: trackerStreamOf(runs) })]
      : [],
  };
}
