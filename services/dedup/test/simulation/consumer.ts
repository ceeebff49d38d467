import { setImmediate as nextTurn } from 'node:timers/promises';

import type { LeaseClaim, LeaseOutcome, LeaseStore } from '@tandem/leases';
import type { ReadRequest, RecordBatch } from '@tandem/log';
import { clusterId } from '@tandem/records';

import type { DedupSettings } from '../../src/index.ts';
import { settingsDocument } from '../../src/settings/settings-document.ts';
import { activeSettingsOutput } from '../../src/settings/settings-records.ts';
import { createInstance, isSettled, SETTINGS, TOPICS } from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import {
  type ClientOptions,
  SimulatedLog,
  SimulatedStorage,
  type StepOutcome,
  type TestRecord,
} from '../support/simulated-log.ts';
import type { Random } from './world/random.ts';
import { TENANT, type World } from './world/world.ts';

/** Describes how the log is consumed, which must not affect the output. All lists except `deaths` are cycled. */
export interface Consumer {
  readonly name: string;
  /** The number of records per read. */
  readonly batches: readonly [number, ...number[]];
  /** The step at which each successive instance dies, and how. */
  readonly deaths: readonly { readonly atStep: number; readonly how: StepOutcome }[];
  /** The number of records that are appended each time the consumer has caught up. */
  readonly chunks: readonly [number, ...number[]];
  /** Whether the lease store is unavailable, per call. */
  readonly leaseAway: readonly [boolean, ...boolean[]];
  readonly pace: Pace;
  readonly commitBytes: number;
  readonly replayWindowMs: number;
  /** Whether an instance starts with an outdated configuration, which the settings in the log must override. */
  readonly misconfigured: readonly [boolean, ...boolean[]];
}

/** This consumer reads large batches and never fails. */
export const SMOOTH: Consumer = {
  name: 'smooth',
  batches: [1000],
  deaths: [],
  chunks: [Infinity],
  leaseAway: [false],
  pace: { work: [0], beside: [0] },
  commitBytes: 65_536,
  replayWindowMs: SETTINGS.replayWindowMs,
  misconfigured: [false],
};

export function roughConsumer(random: Random): Consumer {
  const top = random.pick([5, 40, 200]);
  return {
    name: 'rough',
    batches: [random.int(1, top), ...Array.from({ length: 4 }, () => random.int(1, top))],
    deaths: Array.from({ length: random.int(0, 8) }, () => ({
      atStep: random.int(0, random.pick([4, 20, 60])),
      how: random.pick<StepOutcome>(['dies', 'dies-after']),
    })),
    chunks: random.pick<Consumer['chunks']>([[Infinity], [300, 1, 40, 500, 90], [100, 7, 250]]),
    leaseAway: [random.chance(0.3), random.chance(0.3), random.chance(0.5)],
    pace: random.pick<Pace>([
      { work: [0], beside: [0] },
      { work: [1, 0, 3], beside: [0] },
      { work: [2], beside: [0, 1, 0, 7] },
    ]),
    commitBytes: random.pick([500, 4000, 65_536]),
    replayWindowMs: random.pick([1000, 20_000, 60_000]),
    misconfigured: [random.chance(0.3), random.chance(0.5), true],
  };
}

/** An instance is stuck after this much CPU time without progress. */
const STUCK_AFTER_MS = 30_000;

export interface InputRecord {
  /** The default is `samples`. */
  readonly topic?: string;
  readonly partition: number;
  readonly record: TestRecord;
}

/**
 * Starts one instance after another until the whole history is processed.
 *
 * @param storage the initial contents of the log
 */
export async function consume(
  world: World,
  history: readonly InputRecord[],
  consumer: Consumer,
  storage = new SimulatedStorage(world.partitions),
): Promise<SimulatedStorage> {
  storeInitialSettings(storage, settingsOf(world, consumer));
  const feed = new Feed(storage, history, consumer.chunks);
  const leases = new FlakyLeases(consumer.leaseAway);
  feed.next();
  for (let life = 0, ended = false; !ended; life++) {
    const death = consumer.deaths[life];
    const log = new PacedLog(storage, {
      pace: consumer.pace,
      batchRecords: (n) => consumer.batches[n % consumer.batches.length] ?? 1,
      stepOutcome: (n) => (n === death?.atStep ? death.how : 'lives'),
    });
    ended = await runInstance(feed, log, world, life, leases, consumer);
  }
  return storage;
}

function settingsOf(
  { idleTimeoutMs, forgetAfterMs, clusters }: World,
  { commitBytes, replayWindowMs }: Consumer,
): DedupSettings {
  const elections = { ...SETTINGS.elections, idleTimeoutMs, forgetAfterMs };
  const spread = clusters.flatMap(({ name: cluster, shards }) =>
    cluster === undefined || shards === undefined ? [] : [{ tenant: TENANT, cluster, shards }],
  );
  const overrides = clusters.flatMap(({ name, allowsOutOfOrder }) =>
    name === undefined || allowsOutOfOrder !== true
      ? []
      : [{ tenant: TENANT, cluster: clusterId(TENANT, name), rule: 'pass' as const }],
  );
  const outOfOrder = { ...SETTINGS.outOfOrder, overrides };
  return { ...SETTINGS, outOfOrder, elections, commitBytes, replayWindowMs, spread };
}

/** Runs one instance. Returns `true` if it finished the history and `false` if it died. */
async function runInstance(
  feed: Feed,
  log: SimulatedLog,
  world: World,
  life: number,
  leases: LeaseStore,
  consumer: Consumer,
): Promise<boolean> {
  const settings = settingsOf(world, consumer);
  const isWrong = consumer.misconfigured[life % consumer.misconfigured.length] === true;
  const configured = isWrong ? outdatedConfig(settings) : { settings };
  const service = createInstance({ log, leases, ...configured, instance: `d${life}` });
  await service.start(new AbortController().signal);
  const done = (): boolean => isSettled(feed.storage, service);
  try {
    for (;;) {
      await until(
        () => log.dead || done(),
        () => JSON.stringify(service.status()),
      );
      if (log.dead) return false;
      if (!feed.next()) return true;
    }
  } finally {
    await service.stop();
    const unexpected = log.dead ? undefined : log.errors[0];
    if (unexpected !== undefined) throw new Error('the service failed', { cause: unexpected });
  }
}

/** Appends the history chunk by chunk. */
class Feed {
  readonly storage: SimulatedStorage;
  readonly #history: readonly InputRecord[];
  readonly #chunks: readonly number[];
  #next = 0;
  #turn = 0;

  constructor(storage: SimulatedStorage, history: readonly InputRecord[], chunks: readonly number[]) {
    this.storage = storage;
    this.#history = history;
    this.#chunks = chunks;
  }

  /** Appends the next chunk and returns whether there was one. */
  next(): boolean {
    const size = this.#chunks[this.#turn++ % this.#chunks.length] ?? Infinity;
    const chunk = this.#history.slice(this.#next, this.#next + size);
    this.#next += chunk.length;
    for (const { topic = TOPICS.samples, partition, record } of chunk) this.storage.append(topic, partition, [record]);
    return chunk.length > 0;
  }
}

class FlakyLeases extends ScriptedLeases {
  readonly #turns: readonly boolean[];
  #asked = 0;

  constructor(turns: readonly boolean[]) {
    super();
    this.#turns = turns;
  }

  override acquire(claim: LeaseClaim, ttlMs: number): Promise<LeaseOutcome> {
    this.#turn();
    return super.acquire(claim, ttlMs);
  }

  override renew(claim: LeaseClaim, ttlMs: number): Promise<LeaseOutcome> {
    this.#turn();
    return super.renew(claim, ttlMs);
  }

  override handOver(claim: LeaseClaim, ttlMs: number): Promise<LeaseOutcome> {
    this.#turn();
    return super.handOver(claim, ttlMs);
  }

  #turn(): void {
    this.unavailable = this.#turns[this.#asked++ % this.#turns.length] ?? false;
  }
}

/** Waits for a condition as long as the status keeps changing, so a slow machine does not fail the run. */
async function until(holds: () => boolean, status: () => string): Promise<void> {
  let known = status();
  let deadline = new CpuDeadline();
  while (!holds()) {
    if (deadline.isOver) {
      const now = status();
      if (now === known) throw new Error(`stuck: the consumer does not come on, ${now}`);
      known = now;
      deadline = new CpuDeadline();
    }
    await new Promise((resolve) => setImmediate(resolve));
  }
}

/** Measures CPU time, because a busy machine may leave the process unscheduled. */
class CpuDeadline {
  readonly #beganMs = performance.now();
  readonly #used = process.cpuUsage();

  get isOver(): boolean {
    // The cheap check comes first, because this runs at every turn of the event loop.
    if (performance.now() < this.#beganMs + STUCK_AFTER_MS) return false;
    const { user, system } = process.cpuUsage(this.#used);
    return (user + system) / 1000 >= STUCK_AFTER_MS;
  }
}

/** Outdated instances read their configuration before the active settings were read, Unix ms. */
const READ_EARLIER_MS = 1;
const READ_MS = 2;

/** Returns outdated settings that would change the whole output if they were applied. */
function outdatedConfig(settings: DedupSettings): {
  readonly settings: DedupSettings;
  readonly now: () => number;
} {
  const elections = { ...settings.elections, failoverTimeoutMs: 77_000, idleTimeoutMs: 80_000 };
  return {
    settings: { ...settings, elections, seamWindowMs: 11_000, replicaLabel: 'job' },
    now: () => READ_EARLIER_MS,
  };
}

/** Stores active settings for every partition. */
function storeInitialSettings(storage: SimulatedStorage, settings: DedupSettings): void {
  const initial = { settings, ...settingsDocument(settings), instance: 'd', readAtMs: READ_MS, fromOffset: 0 };
  for (let partition = 0; partition < storage.partitions; partition++) {
    for (const scope of ['samples', 'heartbeats'] as const) {
      const { key, value, headers = {} } = activeSettingsOutput(TOPICS, [initial], { of: scope, partition });
      storage.append(TOPICS.clusters, partition, [{ key, value, headers, timestampMs: 0 }]);
    }
  }
}

/** The number of event-loop turns that each batch of a read takes. The lists are cycled. */
interface Pace {
  /** The pace of live reads. */
  readonly work: readonly [number, ...number[]];
  /** The pace of takeovers, catch-ups and look-backs. */
  readonly beside: readonly [number, ...number[]];
}

/** Delays reads so that catch-ups join the live position at varying offsets. */
class PacedLog extends SimulatedLog {
  readonly #pace: Pace;

  constructor(storage: SimulatedStorage, options: ClientOptions & { readonly pace: Pace }) {
    super(storage, options);
    this.#pace = options.pace;
  }

  override async *read(request: ReadRequest): AsyncIterable<RecordBatch> {
    const turns = request.until === undefined ? this.#pace.work : this.#pace.beside;
    let n = 0;
    for await (const batch of super.read(request)) {
      for (let left = turns[n++ % turns.length] ?? 0; left > 0; left--) await nextTurn();
      yield batch;
    }
  }
}
