import { FAR_AHEAD_MS } from '@tandem/prometheus/series';
import { clusterIdOf } from '@tandem/records';

import type { DedupSettings } from '../../src/index.ts';
import { SETTINGS } from '../support/pipeline.ts';
import { SimulatedStorage } from '../support/simulated-log.ts';
import { consume, type Consumer, replay, roughConsumer } from './consumer.ts';
import { checkHealthy, checkLedger, checkReplay, checkWatermarks, type Violation } from './invariants.ts';
import { type Output, outputOf } from './output.ts';
import { checkPromises } from './promises.ts';
import { type History, historyOf } from './world/history.ts';
import { inputOf } from './world/ingest.ts';
import { makeWorld } from './world/make-world.ts';
import { Random } from './world/random.ts';
import { IDLE_MS } from './world/stories.ts';
import { type Fault, TENANT, type World } from './world/world.ts';

/** The longest that a hole waits for another replica. */
const WAIT_MS = 150_000;

export interface Simulation {
  readonly world: World;
  readonly history: History;
  readonly consumer: Consumer;
  /** The output of the rough consumer. */
  readonly output: Output;
  readonly violations: readonly Violation[];
}

/** Runs dedup on the world of a seed with a rough consumer, replays the log with a smooth one, and judges both. */
export async function simulate(seed: number, changes: Partial<DedupSettings> = {}): Promise<Simulation> {
  const world = makeWorld(seed);
  const history = historyOf(world);
  const input = inputOf(world, history.requests);
  const consumer = roughConsumer(new Random(seed ^ 0xc0de), input, world.jump);
  const settings = { ...settingsOf(world), ...changes };
  const rough = new SimulatedStorage(world.partitions);
  if (world.jump !== undefined) rough.clock = { timestampMs: 0 };
  try {
    await consume(rough, input, settings, consumer);
    const smooth = await replay(rough, settings);
    const output = outputOf(rough);
    const violations = [
      ...[...checkPromises(world, history, output)].filter(
        (violation) =>
          !isDueToLeap(world, violation) &&
          !followsClockJump(world, violation) &&
          !mayBeRenamed(world, violation) &&
          !isHiddenByStrays(world, violation),
      ),
      ...checkReplay(rough, smooth),
      ...(await checkLedger(rough, smooth, history, output)),
      ...checkWatermarks(world, output),
      ...checkHealthy(world, history, output),
    ];
    return { world, history, consumer, output, violations };
  } catch (error) {
    const detail = error instanceof Error ? (error.stack ?? error.message) : String(error);
    const output = { series: new Map(), watermarks: [], elections: [] };
    return { world, history, consumer, output, violations: [{ rule: 'error', detail }] };
  }
}

/** A leap ahead looks like a pause: it ends the waits for other replicas, and may leave the cluster vacant. */
function isDueToLeap({ jump, stories }: World, { rule, detail, timestampMs = NaN }: Violation): boolean {
  if (jump === undefined || jump.byMs < 0 || timestampMs < jump.fromMs - WAIT_MS || timestampMs > jump.untilMs)
    return false;
  return rule === 'double'
    ? jump.byMs >= IDLE_MS && detail.includes('too close')
    : stories.length > 0 && ['gap', 'query', 'false-end'].includes(rule);
}

/**
 * A sender's clock that jumps breaks the beat of its series, which then show a hole again only after four intervals.
 * Its own counters seem to fall when it is set back, which can hide a fall at a move that a second fault causes.
 */
function followsClockJump({ clusters, stories }: World, { rule, timestampMs = NaN }: Violation): boolean {
  const slowestMs = Math.max(...clusters.flatMap(({ jobs }) => jobs.map(({ intervalMs }) => intervalMs)));
  const faults = clusters.flatMap(({ replicas }) => replicas.flatMap((replica) => replica.faults));
  const isNear = ({ kind, fromMs, untilMs, byMs = 0 }: Fault): boolean =>
    kind === 'clock' &&
    untilMs !== Infinity &&
    Math.abs(byMs) <= FAR_AHEAD_MS &&
    timestampMs > fromMs - Math.abs(byMs) &&
    timestampMs < untilMs + Math.abs(byMs) + 4 * slowestMs;
  const hasSecondFault = stories.filter((story) => story !== 'strays').length > 1;
  return (rule === 'gap' || (rule === 'false-reset' && hasSecondFault)) && faults.some(isNear);
}

/** Two replicas that each lack another target look just like a pair in the middle of a rename, so nothing is added. */
function mayBeRenamed({ clusters }: World, { rule, timestampMs = NaN }: Violation): boolean {
  const lacking = clusters.flatMap(({ replicas, jobs }) => {
    const slackMs = WAIT_MS + 3 * Math.max(...jobs.map(({ intervalMs }) => intervalMs));
    const isNear = ({ kind, fromMs, untilMs }: Fault): boolean =>
      kind === 'skipped' && timestampMs > fromMs - slackMs && timestampMs < untilMs;
    return replicas.flatMap(({ name, faults }) => faults.filter(isNear).map(({ job }) => ({ name, job })));
  });
  const isCrossed = lacking.some((one) => lacking.some(({ name, job }) => name !== one.name && job !== one.job));
  return isCrossed && ['gap', 'stop', 'false-end'].includes(rule);
}

/** After an outage, strays can make a replica seem to be back. A cohort that it supplied is then ended too early. */
function isHiddenByStrays({ stories, outages }: World, { rule, timestampMs = NaN }: Violation): boolean {
  const isNear = outages.some(({ fromMs, untilMs }) => timestampMs > fromMs - WAIT_MS && timestampMs < untilMs);
  const hasRestart = stories.some((story) => story.includes('restart') || story === 'roll');
  return stories.includes('strays') && hasRestart && isNear && ['gap', 'false-end'].includes(rule);
}

function settingsOf({ clusters }: World): DedupSettings {
  const overrides = clusters
    .filter(({ allowsOutOfOrder }) => allowsOutOfOrder)
    .map(({ name }) => ({ tenant: TENANT, cluster: clusterIdOf(TENANT, name), rule: 'pass' as const }));
  return {
    ...SETTINGS,
    elections: { ...SETTINGS.elections, idleTimeoutMs: IDLE_MS, forgetAfterMs: 2 * IDLE_MS },
    outOfOrder: { ...SETTINGS.outOfOrder, overrides },
    spread: clusters
      .filter(({ shards }) => shards > 1)
      .map(({ name, shards }) => ({ tenant: TENANT, cluster: name, shards })),
  };
}
