import { afterEach, expect, it, jest } from '@jest/globals';
import { layoutRecord, LogError, type RecordHeaders, RepartitionedLog, REPARTITIONED_TOPICS } from '@tandem/log';
import type { RepartitionedLogOptions } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { encodeDedupedHeaders, encodeWatermark } from '@tandem/records';
import { compress, encode } from '@tandem/remote-write';
import { quietSupervisor } from '@tandem/runtime/lifecycle';
import { createMetrics, NO_LOGGER } from '@tandem/runtime/telemetry';

import { forwardSection } from '../../src/config/index.ts';
import { targetSettings } from '../../src/config/target.ts';
import { FORWARD_METRICS } from '../../src/metrics.ts';
import { TargetForwarder } from '../../src/target-forwarder.ts';
import { THROTTLED } from '../lanes/tenant-rig.ts';
import { pass, useFakeClock } from './rig.ts';
import { Store } from './store.ts';

const MINUTE = 60_000;
const LEAD = 10 * MINUTE;
const RESET = { outcome: 'retry', reason: 'network', message: 'reset' } as const;
const SMALL_ROUNDS = { queue_config: { max_samples_per_send: 20, max_shards: 1 } };
const INHERITED = Object.fromEntries(
  REPARTITIONED_TOPICS.map((id) => [id, 'first']),
) as RepartitionedLogOptions['past'];

const running: TargetForwarder[] = [];
afterEach(async () => {
  await Promise.all([...running.splice(0).map((forwarder) => forwarder.stop()), pass(5000)]);
});
useFakeClock();

interface Scrape {
  readonly topic?: string;
  readonly partition: number;
  readonly name: string;
  readonly tenant?: string;
  readonly series?: number;
  /** How much older than the record its samples are. */
  readonly delayMs?: number;
}

const LARGE = { partition: 0, name: 'large', series: 20 };
const SMALL = { partition: 1, name: 'small' };

/** A log with three partitions for each topic, and the store of a target that has never run. */
class Scene {
  readonly storage = new MemoryLogStorage(() => Date.now());
  readonly store = new Store();
  readonly logged: object[] = [];
  readonly logs: MemoryLog[] = [];
  readonly #highs = new Map<number, number>();
  #suffix = '';
  #written = 0;

  constructor() {
    this.#createTopics();
    this.storage.create({ name: 'layout', partitions: 1, policy: 'compact', maxRecordBytes: 1 << 20 });
    this.storage.append([
      layoutRecord('layout', { version: 0, partitions: 3, past: [], spread: [], fixedPartitions: {} }),
    ]);
    this.store.delayMs = () => 20;
  }

  /** Writes the scrapes once a minute. */
  write(minutes: number, ...scrapes: readonly Scrape[]): this {
    for (let minute = 0; minute < minutes; minute++) {
      for (const scrape of scrapes) this.append(scrape);
      jest.setSystemTime(Date.now() + MINUTE);
    }
    return this;
  }

  append({ topic = 'deduped', partition, name, tenant = 't', series = 1, delayMs = 0 }: Scrape): void {
    const timestampMs = Date.now() - delayMs;
    const highTimestampMs = topic === 'deduped' ? this.#highs.get(partition) : undefined;
    if (topic === 'deduped') this.#highs.set(partition, Math.max(highTimestampMs ?? 0, timestampMs));
    const headers = encodeDedupedHeaders({
      tenant,
      protocol: '1.0',
      samples: series,
      span: { minTimestampMs: timestampMs, maxTimestampMs: timestampMs },
      receivedAtMs: Date.now(),
      sourcePartition: partition,
      sourceOffset: 0,
      ...(highTimestampMs === undefined ? {} : { highTimestampMs }),
    });
    const all = Array.from({ length: series }, (_, index) => ({
      labels: [{ name: '__name__', value: `${name}${index}` }],
      samples: [{ value: 1, timestampMs }],
    }));
    this.put(topic, partition, headers, compress(encode('v1', all)));
    this.#written += series;
  }

  put(topic: string, partition: number, headers: RecordHeaders, value: Uint8Array | null = null): void {
    this.storage.append([{ topic: topic + this.#suffix, partition, key: null, value, headers }]);
  }

  /** Begins a second layout, while the group has committed the start of the first. */
  repartition(): this {
    const ends = [0, 1, 2].map((partition) => this.storage.partition('deduped', partition).end);
    for (const partition of ends.keys()) this.storage.group('forward.vm').positions.set(`deduped/${partition}`, 0);
    const past = [{ version: 0, partitions: 3, ends: { deduped: ends } }];
    this.storage.append([layoutRecord('layout', { version: 1, partitions: 3, past, spread: [], fixedPartitions: {} })]);
    this.#suffix = '.v1';
    this.#createTopics();
    return this;
  }

  async start(config: object = SMALL_ROUNDS): Promise<TargetForwarder> {
    const { targets } = forwardSection.parse({ targets: [{ name: 'vm', url: 'http://127.0.0.1/', ...config }] });
    const [target] = targets.map(targetSettings);
    if (target === undefined) throw new Error('the scene has no target');
    const log = new MemoryLog(this.storage);
    const info = (fields: object): void => {
      if ('waitsFor' in fields) this.logged.push(fields);
    };
    const forwarder = new TargetForwarder({
      target,
      id: target.name,
      sender: this.store,
      supervisor: quietSupervisor(),
      log: new RepartitionedLog({ log, prefix: '', past: INHERITED }),
      groupPrefix: '',
      settings: {
        targets: [],
        topics: { sources: ['deduped', 'rollups'], rejects: 'rejects' },
        commitIntervalMs: 1000,
        retention: { timeMs: 1000 * MINUTE, bytes: undefined },
        maxRecordBytes: 1 << 20,
        maxDecodedBytes: 1 << 20,
      },
      metrics: createMetrics({ version: 'test', processMetrics: false }).instruments(FORWARD_METRICS),
      logger: { ...NO_LOGGER, info },
      now: () => Date.now(),
      busyMs: () => 0,
    });
    this.logs.push(log);
    running.push(forwarder);
    await Promise.all([forwarder.start(), pass(1)]);
    return forwarder;
  }

  /** Cuts off every request that has a series of this name. With an answer, those series would be set aside. */
  fail(name: string): this {
    this.store.answer = ({ samples }) => (samples.some(([each]) => each.startsWith(name)) ? RESET : undefined);
    return this;
  }

  get missing(): number {
    return this.#written - this.store.samples.length;
  }

  count(name: string): number {
    return this.store.samples.filter(([each]) => each.startsWith(name)).length;
  }

  /** Returns the most by which a sample was older than the store's newest when it arrived. */
  spreadMs(names = /./): number {
    let newestMs = 0;
    let spreadMs = 0;
    for (const [, timeMs] of this.store.samples.filter(([name]) => names.test(name))) {
      newestMs = Math.max(newestMs, timeMs);
      spreadMs = Math.max(spreadMs, newestMs - timeMs);
    }
    return spreadMs;
  }

  #createTopics(): void {
    for (const name of ['deduped', 'rollups'])
      this.storage.create({ name: name + this.#suffix, partitions: 3, policy: 'delete', maxRecordBytes: 1 << 20 });
  }
}

async function expectTogether(scene: Scene, names?: RegExp): Promise<void> {
  await pass(20_000);
  expect(scene.missing).toBe(0);
  expect(scene.spreadMs(names)).toBeLessThanOrEqual(LEAD);
}

it('keeps the partitions and roll-ups of a new target together, beside a silent partition', async () => {
  const scene = new Scene().write(180, LARGE, SMALL, { topic: 'rollups', partition: 0, name: 'rollup' });
  await scene.start();
  await expectTogether(scene);
  expect(scene.logged).toEqual([]);
});

it('keeps partitions together if hours of samples were written a moment ago', async () => {
  const scene = new Scene();
  for (let minute = 180; minute > 0; minute--) {
    for (const scrape of [LARGE, SMALL]) scene.append({ ...scrape, delayMs: minute * MINUTE });
  }
  scene.put('deduped', 0, encodeWatermark(0));
  await scene.start();
  await expectTogether(scene);
});

it('lets partitions run apart with max_lead: 0s', async () => {
  const scene = new Scene().write(180, LARGE, SMALL);
  await scene.start({ ...SMALL_ROUNDS, max_lead: '0s' });
  await pass(20_000);
  expect(scene.missing).toBe(0);
  expect(scene.spreadMs()).toBeGreaterThan(120 * MINUTE);
});

it('keeps the shards of one partition together', async () => {
  const scene = new Scene().write(180, LARGE);
  scene.store.delayMs = ({ samples }) => (samples.some(([name]) => name === 'large0') ? 200 : 1);
  await scene.start({ queue_config: { min_shards: 16, max_samples_per_send: 100 } });
  await expectTogether(scene);
  expect(scene.store.maxInFlight).toBeGreaterThan(1);
});

it('keeps two instances together', async () => {
  const scene = new Scene();
  await scene.start();
  await scene.start();
  const { owners } = scene.storage.group('forward.vm');
  expect(owners.get('rollups/2')).not.toBe(owners.get('deduped/0'));
  await expectTogether(scene.write(180, LARGE, { topic: 'rollups', partition: 2, name: 'rollup' }));
});

it('holds a partition that begins hours later, even if watermarks precede the oldest samples', async () => {
  const scene = new Scene();
  scene.put('deduped', 0, encodeWatermark(0));
  // Dedup was three hours behind, so that log time says nothing.
  for (let minute = 180; minute > 0; minute--) scene.append({ ...LARGE, delayMs: minute * MINUTE });
  await scene.write(1, SMALL).start();
  await expectTogether(scene);
});

it.each([120, -120])('takes no notice of a series that is %i minutes late', async (minutes) => {
  const odd = { name: 'odd', delayMs: minutes * MINUTE };
  const scene = new Scene().write(180, LARGE, SMALL, { ...odd, partition: 1 });
  await scene.start();
  await expectTogether(scene, /large|small/);
});

it('is not held by a delayed series at the head of a stuck partition', async () => {
  const scene = new Scene().write(1, LARGE);
  await scene.start();
  await pass(1000);
  scene.fail('odd').write(1, { partition: 0, name: 'odd', delayMs: 120 * MINUTE });
  scene.write(30, SMALL);
  await pass(5000);
  // The head counts as minute 0, and these samples begin just after minute 2.
  expect(scene.count('small')).toBe(8);
});

it('is not held by a partition that is up to date, however old its samples are', async () => {
  const scene = new Scene().fail('odd');
  scene.append({ partition: 0, name: 'odd', delayMs: 120 * MINUTE });
  scene.put('deduped', 0, encodeWatermark(0));
  scene.append(SMALL);
  await scene.start();
  await pass(1000);
  expect(scene.count('small')).toBe(1);
});

it('says once what a partition waits for, and goes on when that has moved', async () => {
  const scene = new Scene().write(60, LARGE, SMALL).fail('large');
  await scene.start();
  await pass(120_000);
  expect(scene.count('small')).toBe(11);
  expect(scene.logged).toEqual([{ target: 'vm', topic: 'deduped', partition: 1, waitsFor: 'deduped/0' }]);
  await expectTogether(scene.fail('nothing'));
});

it('stops at once while a partition is held, with its position committed', async () => {
  const scene = new Scene().write(60, LARGE, SMALL).fail('large');
  scene.store.delayMs = () => 0;
  const forwarder = await scene.start();
  await pass(5000);
  // The clock stands still, so a stop that waits for anything never ends.
  await forwarder.stop();
  expect(scene.storage.group('forward.vm').positions.get('deduped/1')).toBe(11);
});

it('looks at the other partitions once per max_lead while the target keeps up', async () => {
  const scene = new Scene();
  await scene.start();
  const lookups = scene.logs.map((log) => jest.spyOn(log, 'offsetAt'));
  for (let minute = 0; minute < 30; minute++) {
    scene.append(SMALL);
    await pass(MINUTE);
  }
  expect(scene.missing).toBe(0);
  expect(lookups[0]?.mock.calls.filter(([topic, partition]) => topic === 'rollups' && partition === 0)).toHaveLength(3);
});

it('waits out an outage of the log', async () => {
  const scene = new Scene();
  await scene.start();
  for (const log of scene.logs) jest.spyOn(log, 'offsetAt').mockRejectedValueOnce(new LogError('unavailable', 'down'));
  await expectTogether(scene.write(60, LARGE, SMALL));
});

it('keeps partitions together in an earlier layout, whose offsets cannot be committed', async () => {
  const scene = new Scene().write(90, LARGE, SMALL).repartition().write(90, LARGE, SMALL);
  await scene.start();
  await expectTogether(scene);
});

it('does not let two instances wait for each other in an earlier layout', async () => {
  const all = [LARGE, SMALL, { partition: 2, name: 'third' }];
  const scene = new Scene()
    .write(90, ...all)
    .repartition()
    .write(90, ...all);
  await scene.start();
  await scene.start();
  await pass(60_000);
  expect(scene.missing).toBe(0);
});

it.each([1, 2])('lets others pass a parked tenant, and keeps that together too, with %i instances', async (count) => {
  const scene = new Scene();
  for (let i = 0; i < count; i++) await scene.start({ ...SMALL_ROUNDS, tenant_header: 'X-Scope-OrgID' });
  expect(new Set(scene.storage.group('forward.vm').owners.values()).size).toBe(count);
  const rollup = { topic: 'rollups', partition: 0, name: 'rollup' };
  const parked = [LARGE, rollup].map((scrape) => ({ ...scrape, name: `parked-${scrape.name}`, tenant: 'parked' }));
  scene.store.answer = ({ tenant }) => (tenant === 'parked' ? THROTTLED : undefined);
  scene.write(180, LARGE, SMALL, rollup, ...parked);
  await pass(20_000);
  expect(scene.missing).toBe(180 * 21);
  expect(scene.spreadMs()).toBeLessThanOrEqual(LEAD);
  await expectTogether(scene.fail('nothing'), /parked/);
});

/** A tenant has nearly all records of a partition, and the same tenant and another have a few elsewhere. */
async function flooded(instances: number): Promise<Scene> {
  const scene = new Scene();
  for (let i = 0; i < instances; i++) await scene.start({ ...SMALL_ROUNDS, tenant_header: 'X-Scope-OrgID' });
  const flood = Array.from({ length: 9 }, (_, index) => ({ ...LARGE, name: `large${index}-` }));
  const neighbour = { partition: 0, name: 'neighbour', tenant: 'other' };
  scene.write(40, ...flood, neighbour, { topic: 'rollups', partition: 2, name: 'rollup' });
  await pass(500);
  expect(scene.count('neighbour')).toBeGreaterThan(scene.count('large0-') / LARGE.series + 5);
  return scene;
}

it.each([1, 2])('lets others pass a tenant that floods by max_lead and no more, with %i instances', async (count) => {
  await expectTogether(await flooded(count));
});

it('lets nobody wait for a tenant that floods once the target throttles it', async () => {
  const scene = await flooded(1);
  scene.store.answer = ({ tenant }) => (tenant === 't' ? THROTTLED : undefined);
  await pass(20_000);
  expect(scene.count('neighbour')).toBe(40);
  await expectTogether(scene.fail('nothing'), /large|rollup/);
});
