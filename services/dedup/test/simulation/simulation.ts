import { clusterIdOf } from '@tandem/records';

import type { DedupSettings } from '../../src/index.ts';
import { SETTINGS } from '../support/pipeline.ts';
import { SimulatedStorage } from '../support/simulated-log.ts';
import { cheapConsumer, consume, type Consumer, replay, roughConsumer } from './consumer.ts';
import { isWeekly } from './fill-rate.ts';
import { checkLedger, checkReplay, type Violation } from './invariants.ts';
import { type Output, outputOf } from './output.ts';
import { type Verdict, verdictOf } from './verdict.ts';
import { type History, historyOf } from './world/history.ts';
import { inputOf } from './world/ingest.ts';
import { makeWorld } from './world/make-world.ts';
import { Random } from './world/random.ts';
import { IDLE_MS } from './world/stories.ts';
import { TENANT, type World } from './world/world.ts';

const UNJUDGED = {
  lapses: [],
  trackerLapses: [],
  holes: { fillable: 0, filled: 0 },
  overtaken: { samples: 0, kept: 0 },
};

export interface Simulation extends Verdict {
  readonly world: World;
  readonly history: History;
  readonly consumer: Consumer;
  readonly output: Output;
}

export interface SimulationOptions {
  /** Whether to leave out the crashes of dedup, and the replay with which they are compared. */
  readonly isQuick?: boolean;
}

/** Runs dedup on the world of a seed with a rough consumer, replays the log with a smooth one, and judges both. */
export async function simulate(seed: number, { isQuick = false }: SimulationOptions = {}): Promise<Simulation> {
  const world = makeWorld(seed);
  const history = historyOf(world);
  const input = inputOf(world, history.requests);
  const rough = roughConsumer(new Random(seed ^ 0xc0de), input, world.jump);
  const consumer = isQuick ? cheapConsumer(rough, world) : rough;
  const settings = settingsOf(world);
  const storage = new SimulatedStorage(world.partitions);
  if (world.jump !== undefined) storage.clock = { timestampMs: 0 };
  try {
    await consume(storage, input, settings, consumer);
    const smooth = isQuick ? undefined : await replay(storage, settings);
    const output = outputOf(storage);
    const ofReplay = smooth === undefined ? [] : checkReplay(storage, smooth);
    const ofLog = [...ofReplay, ...(await checkLedger(storage, smooth, history, output))];
    return { world, history, consumer, output, ...verdictOf(world, history, output, ofLog) };
  } catch (error) {
    const detail = error instanceof Error ? (error.stack ?? error.message) : String(error);
    const output = { series: new Map(), watermarks: [], elections: [] };
    return { world, history, consumer, output, ...UNJUDGED, violations: [{ rule: 'error', detail }] };
  }
}

/** Returns what fails a world of the tests. A weekly one must also have no kind of lapse that the tracker is free of. */
export function failuresOf({ world, violations, lapses, trackerLapses }: Simulation): readonly Violation[] {
  const isOwn = ({ rule }: Violation): boolean => !trackerLapses.some((other) => other.rule === rule);
  return isWeekly(world) ? [...violations, ...lapses.filter(isOwn)] : violations;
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
