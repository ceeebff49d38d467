import { setImmediate as nextTurn } from 'node:timers/promises';

import type { DedupSettings } from '../../src/index.ts';
import { createInstance, isSettled, T0, TOPICS } from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { SimulatedLog, SimulatedStorage, type StepOutcome, type TestRecord } from '../support/simulated-log.ts';
import type { InputRecord } from './world/ingest.ts';
import type { Random } from './world/random.ts';
import type { Jump, World } from './world/world.ts';

/** Describes how the log is consumed, which must not affect the output. */
export interface Consumer {
  /** The numbers of records in successive reads, cycled. */
  readonly batches: readonly number[];
  /** The log time that is appended whenever the consumer has caught up. */
  readonly strideMs: number;
  /** The time of the log at which each successive instance begins to die, and after how many more steps it does. */
  readonly deaths: readonly { readonly atMs: number; readonly steps: number; readonly how: StepOutcome }[];
  readonly hasLeaseStore: boolean;
  readonly work: Partial<Pick<DedupSettings, 'commitBytes' | 'replayWindowMs'>>;
}

const SMOOTH: Consumer = { batches: [1000], strideMs: Infinity, deaths: [], hasLeaseStore: true, work: {} };

/** An instance that has not caught up after this many turns of the event loop, and this much time, is stuck. */
const STUCK_AFTER_TURNS = 200_000;
const STUCK_AFTER_MS = 20_000;
/** A loop that reads the log again and again never yields to the event loop, so reads are counted too. */
const MAX_READS = 300_000;
const LOOPS = 'cannot finish the log: dedup reads it endlessly';

/** Draws a consumer that reads in odd batches and crashes. */
export function roughConsumer(random: Random, input: readonly InputRecord[], jump: Jump | undefined): Consumer {
  const top = random.pick([5, 40, 200]);
  const deaths = Array.from({ length: random.int(1, 3) }, () => ({
    atMs: input[random.int(0, input.length - 1)]?.record.trueMs ?? 0,
    steps: random.int(0, 3),
    how: random.pick<StepOutcome>(['dies', 'dies-after']),
  }));
  deaths.push(...restartsAt(jump));
  // The elector has to keep up with the senders, because its barriers are appended between their records.
  const isSpread = input.some(({ topic }) => topic === TOPICS.heartbeats);
  return {
    batches: Array.from({ length: 5 }, () => random.int(1, top)),
    strideMs: random.pick(isSpread ? [10_000, 20_000] : [20_000, 60_000, 200_000]),
    deaths: deaths.sort((x, y) => x.atMs - y.atMs),
    hasLeaseStore: random.chance(0.8),
    work: { commitBytes: random.pick([2000, 65_536]), replayWindowMs: random.pick([1000, 20_000, 60_000]) },
  };
}

/** Returns the cheapest consumer of a world. It reads all at once, unless dedup appends to the log or a clock jumps. */
export function cheapConsumer(rough: Consumer, { clusters, jump }: World): Consumer {
  const mustKeepUp = jump !== undefined || clusters.some(({ shards }) => shards > 1);
  return { ...SMOOTH, strideMs: mustKeepUp ? rough.strideMs : Infinity, deaths: restartsAt(jump) };
}

function restartsAt(jump: Jump | undefined): Consumer['deaths'] {
  const timesMs = jump?.isRestarted === true ? [jump.fromMs, jump.untilMs] : [];
  return timesMs.map((atMs) => ({ atMs: T0 + atMs, steps: 0, how: 'dies' }));
}

/** Appends the input stride by stride, and starts one instance after another until all of it is processed. */
export async function consume(
  storage: SimulatedStorage,
  input: readonly InputRecord[],
  settings: DedupSettings,
  { batches, strideMs, deaths, hasLeaseStore, work }: Consumer,
): Promise<void> {
  const leases = new ScriptedLeases();
  leases.unavailable = !hasLeaseStore;
  let next = 0;
  let fedMs = 0;
  const feed = (): boolean => {
    const untilMs = (input[next]?.record.trueMs ?? -Infinity) + strideMs;
    const from = next;
    for (let each = input[next]; each !== undefined && each.record.trueMs < untilMs; each = input[++next]) {
      storage.append(each.topic, each.partition, [each.record]);
      fedMs = each.record.trueMs;
      if (storage.clock !== undefined) storage.clock = { timestampMs: each.record.timestampMs, trueMs: fedMs };
    }
    return next > from;
  };
  for (const [life, death] of [...deaths, undefined].entries()) {
    let steps = 0;
    let isLooping = false as boolean;
    const log: SimulatedLog = new SimulatedLog(storage, {
      batchRecords: (n) => {
        if (n < MAX_READS) return batches[n % batches.length] ?? 1;
        isLooping = true;
        log.kill();
        throw new Error(LOOPS);
      },
      stepOutcome: () => (death !== undefined && fedMs >= death.atMs && steps++ >= death.steps ? death.how : 'lives'),
    });
    const service = createInstance({ log, leases, settings: { ...settings, ...work }, instance: `d${life}` });
    await service.start(new AbortController().signal);
    try {
      do await until(() => log.dead || log.errors.length > 0 || isSettled(storage, service));
      while (!log.dead && log.errors.length === 0 && feed());
    } finally {
      await service.stop();
    }
    if (isLooping) throw new Error(LOOPS);
    if (log.dead) continue;
    if (log.errors.length > 0) throw log.errors[0];
    return;
  }
}

/** Lets one instance that never fails read the same log again, including the records that dedup added to it. */
export async function replay(original: SimulatedStorage, settings: DedupSettings): Promise<SimulatedStorage> {
  const storage = new ClosedStorage(original);
  await consume(storage, [], settings, SMOOTH);
  return storage;
}

/** A copy of another run's input, with the same offsets. It ignores what dedup would add to `samples` a second time. */
class ClosedStorage extends SimulatedStorage {
  constructor(original: SimulatedStorage) {
    super(original.partitions);
    for (let partition = 0; partition < original.partitions; partition++) {
      for (const topic of [TOPICS.samples, TOPICS.heartbeats]) {
        this.records(topic, partition).push(...original.records(topic, partition));
      }
    }
  }

  override append(topic: string, partition: number, records: readonly TestRecord[], hole?: number): void {
    if (topic !== TOPICS.samples) super.append(topic, partition, records, hole);
  }
}

async function until(holds: () => boolean): Promise<void> {
  const beganMs = performance.now();
  for (let turns = 0; !holds(); turns++) {
    const isStuck = turns > STUCK_AFTER_TURNS && performance.now() - beganMs > STUCK_AFTER_MS;
    if (isStuck) throw new Error('cannot finish the log: dedup is stuck');
    await nextTurn();
  }
}
