import { clusterIdOf } from '@tandem/records';

import type { DedupSettings } from '../../src/index.ts';
import { SETTINGS } from '../support/pipeline.ts';
import { SimulatedStorage } from '../support/simulated-log.ts';
import { consume, type Consumer, replay, roughConsumer } from './consumer.ts';
import { isWeekly } from './fill-rate.ts';
import { checkLedger, checkReplay, type Violation, wentPlain } from './invariants.ts';
import { type Output, outputOf } from './output.ts';
import { type Verdict, verdictOf } from './verdict.ts';
import { type History, historyOf } from './world/history.ts';
import { inputOf } from './world/ingest.ts';
import { makeWorld } from './world/make-world.ts';
import { Random } from './world/random.ts';
import { IDLE_MS } from './world/stories.ts';
import { TENANT, type World } from './world/world.ts';

export interface Simulation extends Verdict {
  readonly world: World;
  readonly history: History;
  readonly consumer: Consumer;
  /** The output of the rough consumer. */
  readonly output: Output;
  /** Whether the guard has fired. */
  readonly wentPlain: boolean;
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
    const ofLog = [...checkReplay(rough, smooth), ...(await checkLedger(rough, smooth, history, output))];
    const isPlain = wentPlain(rough);
    if (isPlain && isWeekly(world)) ofLog.push({ rule: 'guard', detail: 'a stream went plain in a weekly event' });
    return { world, history, consumer, output, wentPlain: isPlain, ...verdictOf(world, history, output, ofLog) };
  } catch (error) {
    const detail = error instanceof Error ? (error.stack ?? error.message) : String(error);
    const output = { series: new Map(), watermarks: [], elections: [] };
    const holes = { fillable: 0, filled: 0 };
    const violations = [{ rule: 'error', detail }];
    return { world, history, consumer, output, wentPlain: false, violations, lapses: [], holes };
  }
}

/** Returns what fails a world of the tests. In a weekly one, the merge must also do all that it promises. */
export function failuresOf({ world, violations, lapses }: Simulation): readonly Violation[] {
  return isWeekly(world) ? [...violations, ...lapses] : violations;
}

function settingsOf({ clusters, fillsNewTargets }: World): DedupSettings {
  const overrides = clusters
    .filter(({ allowsOutOfOrder }) => allowsOutOfOrder)
    .map(({ name }) => ({ tenant: TENANT, cluster: clusterIdOf(TENANT, name), rule: 'pass' as const }));
  return {
    ...SETTINGS,
    elections: { ...SETTINGS.elections, idleTimeoutMs: IDLE_MS, forgetAfterMs: 2 * IDLE_MS },
    fill: { enabled: true, up: 'leader', newTargets: fillsNewTargets },
    outOfOrder: { ...SETTINGS.outOfOrder, overrides },
    spread: clusters
      .filter(({ shards }) => shards > 1)
      .map(({ name, shards }) => ({ tenant: TENANT, cluster: name, shards })),
  };
}
