import type { Finding } from '@tandem/api/common';

import { aggregateFindings } from './aggregates.ts';
import { type Facts, isRunning } from './facts.ts';
import { distinct, worstFirst } from './finding.ts';
import { type Flows, judgeFlows, targetFlow } from './flows.ts';
import {
  differenceFindings,
  instanceClockFindings,
  instanceFindings,
  logFindings,
  restartFindings,
} from './instances.ts';
import { spaceFindings } from './log-space.ts';
import { memoryFindings } from './memory.ts';
import { metricFindings } from './metrics.ts';
import { ruleDifferenceFindings } from './rule-differences.ts';
import { secretFindings } from './secrets.ts';
import { slowBrokerFindings } from './slow-brokers.ts';
import { noTargetFindings, targetNames } from './targets.ts';

type BySubject = Readonly<Record<string, readonly Finding[]>>;
/** The subjects for which `doctor` has a check, or a place, of their own. */
type Apart = Readonly<Record<'space' | 'differences' | 'clocks', readonly Finding[]>>;

/** The one list from which the console, `top`, `doctor` and a process' log tell what is wrong. Causes come first. */
export function findingsOf(facts: Facts, flows: Flows = judgeFlows(facts)): BySubject & Apart {
  const { instances, config } = facts;
  const { ingest, dedup, targets, rollup } = flows;
  return {
    log: logFindings(facts),
    secrets: secretFindings(facts),
    flows: [ingest, dedup, ...targets, rollup].flatMap((judged) => judged?.findings ?? []),
    space: spaceFindings(config, instances),
    memory: memoryFindings(facts),
    rules: ruleDifferenceFindings(instances),
    metrics: metricFindings(facts),
    brokers: slowBrokerFindings(facts),
    aggregates: aggregateFindings(facts),
    restarts: restartFindings(instances),
    instances: instanceFindings(facts),
    disk: facts.diskFindings,
    differences: differenceFindings(instances),
    clocks: instanceClockFindings(instances),
    // Every cluster looks silent while nothing reaches dedup.
    pairs: [ingest, dedup].some(({ flow }) => flow.health === 'failing') ? [] : facts.pairFindings,
    noTarget: isRunning(facts, 'dedup') ? noTargetFindings(targets, rollup !== undefined) : [],
  };
}

export function inOrder(findings: BySubject): readonly Finding[] {
  return worstFirst(distinct(Object.values(findings).flat()));
}

/** Returns the findings that a process can make from its own report, without reading the log. */
export function ownFindings(facts: Facts): readonly Finding[] {
  const targets = isRunning(facts, 'forward') ? targetNames(facts) : [];
  const ofTargets = targets.flatMap((name) => targetFlow(facts, name).findings);
  return [
    ...ofTargets,
    ...spaceFindings(facts.config, facts.instances),
    ...metricFindings(facts),
    ...slowBrokerFindings(facts),
    ...aggregateFindings(facts),
  ];
}
