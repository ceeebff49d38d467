// Sorts all that the checks find in a run into violations, lapses and what the limits of the promises excuse.
import { checkHealthy, checkWatermarks, type Violation } from './invariants.ts';
import { excuseFor, isLapse } from './limits.ts';
import type { Output } from './output.ts';
import { checkPlainWay, passesOverElected } from './plain-way.ts';
import { checkPromises } from './promises.ts';
import type { History } from './world/history.ts';
import type { World } from './world/world.ts';

export interface Verdict {
  readonly violations: readonly Violation[];
  /** What would be violations if the world had only one fault. */
  readonly lapses: readonly Violation[];
  /** One reason for each finding that is outside the promises. */
  readonly excused: readonly string[];
}

/** @param ofLog what the checks of the replay and the ledger have found, which need more than the output */
export function verdictOf(world: World, history: History, output: Output, ofLog: readonly Violation[] = []): Verdict {
  const findings = [
    ...checkPromises(world, history, output),
    ...checkPlainWay(world, history, output),
    ...ofLog,
    ...checkWatermarks(world, output),
    ...checkHealthy(world, history, output),
  ];
  const violations: Violation[] = [];
  const lapses: Violation[] = [];
  const excused: string[] = [];
  for (const finding of findings) {
    const excuse = finding.excuse ?? excuseFor(world, finding);
    if (passesOverElected(world, output, finding)) violations.push(finding);
    else if (excuse !== undefined) excused.push(excuse);
    else if (isLapse(world, finding)) lapses.push(finding);
    else violations.push(finding);
  }
  return { violations, lapses, excused };
}
