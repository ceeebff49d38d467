import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';

import { createDedup, dedupTopics } from '@tandem/dedup';
import { MemoryLeaseStore } from '@tandem/leases/memory';
import {
  lastRecordBefore,
  type Log,
  type LogRecord,
  type OutgoingRecord,
  type ReadRequest,
  type RecordBatch,
  restoreRecord,
  topicName,
  topicSettings,
} from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { clusterKey, COMMAND_KIND, commandRecord, HEADER, isBody } from '@tandem/records';
import { decode, decompress } from '@tandem/remote-write';
import { ActiveRules, createRollup, readRecordedIds, type RollupSettings, stillRunning } from '@tandem/rollup';
import { rollupSettings } from '@tandem/rollup/setup';
import { decodeCheckpoint } from '@tandem/rollup/stored';
import { namesAfter, readRules, type RollupRules } from '@tandem/rule-sources';
import { createMetrics, NO_LOGGER } from '@tandem/runtime/telemetry';
import { type Clock, SYSTEM_CLOCK } from '@tandem/runtime/time';
import { delay, tempDir, until } from '@tandem/testing';
import { topicOptions } from '@tandem/topics/setup';

import { configFromText } from '../../../../src/setup/config/load.ts';
import type { TandemConfig } from '../../../../src/setup/config/schema.ts';
import { dedupSettings } from '../../../../src/setup/config/service-settings.ts';
import { openDriver } from '../../../../src/setup/log/drivers.ts';
import type { Pager } from './pager.ts';
import { recordOf, type Request, START_MS } from './senders.ts';
import { replacing, TestClock } from './test-clock.ts';

export interface StageOptions {
  /** Each rule has a group of its own, with its name. A capital letter begins the name of an alert. */
  readonly rules: Readonly<Record<string, string>>;
  /** Further groups, as in a rule file. Those whose names begin with `own` run for each cluster. */
  readonly groups?: readonly { readonly name: string }[];
  /** Whether the notifier runs. Every step then lasts until it has sent what follows from it. */
  readonly pager?: Pager;
  readonly interval: string;
  readonly requests: readonly Request[];
  /** Returns further records of `samples` that have arrived by a second. */
  readonly arrivals?: (seconds: number) => Promise<readonly OutgoingRecord[]>;
  /** The section `stream` of a real log. The default is a log in memory. */
  readonly stream?: object;
  readonly dedup?: object;
  /** The clock of dedup's timers. The default is the machine's. */
  readonly dedupClock?: Clock;
  readonly alerting?: object;
  /** The limit on pending evaluations. */
  readonly maxPending?: number;
  /** Replaces the day for which the rules of a silent tenant run at least. */
  readonly silentTenantMs?: number;
}

/** The samples of a series by time in seconds. A stale marker is NaN. */
export type Points = Map<number, number>;

const PARTITIONS = 3;

/** Runs dedup and rollup with their default settings, by the clock of a test. Times are seconds since it began. */
export class Stage {
  readonly metrics = createMetrics({ version: 'test', processMetrics: false });
  /** Dedup reads nothing from these partitions. */
  readonly stalled = new Set<number>();
  /** Whether rollup sees every step of the clock. A source that waits for slower ones sees none. */
  isInStep = true;
  /** Whether senders can reach Tandem. */
  isReceiving = true;
  /** The seconds by which the clock of Tandem and of a log in memory is off. */
  clockOff = 0;
  /** Whether the senders have the same clock, as on one machine. */
  isClockShared = false;
  /** Whether rollup starts beside the earlier versions of its rules that have yet to hand over, as the log has them. */
  joinsSwitches = false;
  /** The time until changed groups begin. It is shorter for changes that come through the log. */
  headStartMs = 60_000;
  /** All rules that have been read, oldest first. */
  readonly #versions: RollupRules[] = [];
  /** How often rollup has asked for the end of each partition of `samples`. */
  readonly #looks = Array.from({ length: PARTITIONS }, () => 0);
  readonly #clock = new TestClock();
  readonly #folder = tempDir('rule-time');
  readonly #options: StageOptions;
  #config: TandemConfig;
  #rules: ActiveRules | undefined;
  readonly #settings: RollupSettings;
  readonly #requests: Request[];
  readonly #arrivals: StageOptions['arrivals'];
  readonly #isReal: boolean;
  readonly #pager: Pager | undefined;
  readonly #storage = new MemoryLogStorage(() => this.#wallMs);
  #log: Log;
  #stop: () => Promise<unknown> = () => Promise.resolve();

  constructor(options: StageOptions) {
    const { rules, groups: further = [], interval, requests, stream, maxPending = 5000 } = options;
    this.#options = options;
    this.#pager = options.pager;
    this.#arrivals = options.arrivals;
    const groups = Object.entries(rules).map(([name, expr]) => {
      return { name, interval, rules: [{ [/^[A-Z]/u.test(name) ? 'alert' : 'record']: name, expr }] };
    });
    this.#config = this.#configWith([...groups, ...further], 'rules.yml');
    this.#isReal = stream !== undefined;
    // The clock of a test may race ahead of a busy machine.
    const pending = { timeoutMs: 864_000_000, maxPending };
    const settings = rollupSettings(this.#config);
    const silentTenants = { ...settings.silentTenants, forMs: options.silentTenantMs ?? settings.silentTenants.forMs };
    this.#settings = { ...settings, silentTenants, tickMs: this.#isReal ? 20 : 2, pending };
    this.#requests = [...requests];
    this.#log = new MemoryLog(this.#storage);
  }

  #configWith(groups: readonly { readonly name: string }[], fileName: string): TandemConfig {
    const { stream, dedup, alerting } = this.#options;
    const { path } = this.#folder;
    const per_cluster = { groups: groups.map(({ name }) => name).filter((name) => name.startsWith('own')) };
    writeFileSync(join(path, fileName), JSON.stringify({ groups }));
    return configFromText(
      JSON.stringify({
        storage: { path },
        stream: { ...stream, partitions: PARTITIONS },
        dedup: { commit_interval: '1ms', ...dedup },
        rollup: { rule_files: [join(path, fileName)], per_cluster, alerting: { own_service: true, ...alerting } },
      }),
    );
  }

  /** Writes a rule file. Rollup goes on with its old rules until the test restarts or reloads it. */
  writeRules(groups: readonly { readonly name: string }[], fileName: string): void {
    this.#config = this.#configWith(groups, fileName);
  }

  reload(): void {
    this.#rules?.replace(this.#readRules());
  }

  #readRules(): RollupRules {
    const before = { groups: this.#rules?.configured ?? [] };
    const storedNames = namesAfter(before, readRules(this.#config, NO_LOGGER));
    const read = readRules({ ...this.#config, storedNames }, NO_LOGGER);
    const { headStartMs } = this;
    const rules = { ...read, groups: read.groups.map((group) => ({ ...group, headStartMs })) };
    this.#versions.push(rules);
    return rules;
  }

  async #startingRules(): Promise<ActiveRules> {
    const rules = new ActiveRules(this.#readRules());
    if (!this.joinsSwitches) return rules;
    const recorded = await readRecordedIds(this.#log, this.#settings.topics.rollups, new AbortController().signal);
    const [first, ...later] = stillRunning(this.#versions, (version) => version, recorded);
    if (first !== undefined) rules.reset(first);
    for (const version of later) rules.replace(version);
    return rules;
  }

  get log(): Log {
    return this.#log;
  }

  get now(): number {
    return (this.#clock.nowMs - START_MS) / 1000;
  }

  get #wallMs(): number {
    return this.#clock.nowMs + this.clockOff * 1000;
  }

  /** Opens the log, starts the services, runs a test and cleans up. */
  async run(play: () => Promise<void>): Promise<void> {
    if (this.#isReal) this.#log = this.#clock.translate(await openDriver(this.#config, NO_LOGGER));
    try {
      await this.#log.createTopics(topicSettings(topicOptions(this.#config)));
      await this.start();
      await play();
    } finally {
      await this.stop();
      await this.#log.close();
      await this.#folder.remove();
    }
  }

  async start(): Promise<void> {
    const log = this.#pager?.watch(this.#log) ?? this.#log;
    const config = this.#config;
    const settings = this.#settings;
    const prefix = config.stream.kafka.topic_prefix;
    const common = { logger: NO_LOGGER, metrics: this.metrics, now: () => this.#wallMs };
    const dedup = createDedup({
      ...common,
      instance: 'test',
      clock: this.#options.dedupClock ?? SYSTEM_CLOCK,
      topics: dedupTopics(prefix),
      log: replacing(log, { read: (request) => this.#readUnlessStalled(request) }),
      leases: new MemoryLeaseStore(),
      settings: dedupSettings(config),
      isReceiving: () => Promise.resolve(this.isReceiving),
    });
    const rules = (this.#rules = await this.#startingRules());
    const notifier = this.#pager?.start({ log, config, rules, ...common });
    let claims = 0;
    const rollup = createRollup({
      ...common,
      settings,
      groupPrefix: prefix,
      log: replacing(log, {
        join: (request) => {
          const onClaim: typeof request.onClaim = (claim) => {
            claims++;
            return request.onClaim(claim);
          };
          return log.join({ ...request, onClaim });
        },
        bounds: (topic, partition) => {
          if (topic === settings.topics.samples) this.#looks[partition] = (this.#looks[partition] ?? 0) + 1;
          return log.bounds(topic, partition);
        },
      }),
      rules,
      layout: () => ({ version: 0, spread: [] }),
      isReceiving: () => Promise.resolve(this.isReceiving),
    });
    this.#stop = () => Promise.all([dedup.stop(), rollup.stop(), notifier?.stop()]);
    await Promise.all([dedup.start(new AbortController().signal), rollup.start()]);
    await this.#untilAll('rollup to begin', async (partition) => {
      const source = await log.committed(`${prefix}rollup`, settings.topics.deduped, partition);
      const merge = await log.committed(`${prefix}rollup-merge`, settings.topics.partials, partition);
      return claims >= 2 * PARTITIONS && source !== undefined && merge !== undefined;
    });
  }

  async stop(): Promise<void> {
    await this.#stop();
    this.#stop = () => Promise.resolve();
  }

  /** Stops the services, and starts them again at a later time. */
  async restartAt(seconds: number): Promise<void> {
    await this.stop();
    await this.jumpTo(seconds);
    await this.start();
  }

  /** Stops the services, and starts them at a later time as on a backup that was made now. */
  async restoreAt(seconds: number): Promise<void> {
    await this.stop();
    await this.jumpTo(seconds);
    await this.#log.append([restoreRecord(topicName(this.#config.stream.kafka.topic_prefix, 'layout'), undefined)]);
    await this.start();
  }

  /** Stops the services until a later time. Retention removes all that has come by then from a log in memory. */
  async expireUntil(seconds: number, id: 'samples' | 'deduped'): Promise<void> {
    await this.stop();
    await this.jumpTo(seconds);
    const topic = this.#settings.topics[id];
    const due = this.#requests.splice(0, this.#requests.findLastIndex(({ at }) => at <= this.now) + 1);
    for (const { partition, offset } of await this.#log.append(due.map((each) => recordOf(each, topic, this.#wallMs))))
      this.#storage.trim(topic, partition, offset + 1);
    await this.start();
  }

  /** Appends the command of `tandem ha retire`. */
  async retire(cluster: string, partition: number, tenant = 'anonymous'): Promise<void> {
    const pending = { outcome: null, epoch: null, sourcePartition: null, sourceOffset: null };
    const asked = {
      id: cluster,
      tenant,
      cluster,
      command: 'retire',
      replica: null,
      by: 'test',
      why: 'test',
    };
    const { value, headers } = commandRecord.encode({ ...asked, atMs: this.#wallMs, ...pending });
    const where = { topic: this.#settings.topics.samples, partition, key: clusterKey(asked.tenant, cluster) };
    await this.#log.append([{ ...where, value, headers: { ...headers, [HEADER.kind]: COMMAND_KIND } }]);
  }

  /** Sets the clock without delivering anything. */
  jumpTo(seconds: number): Promise<void> {
    return this.#clock.set(START_MS + seconds * 1000);
  }

  /** Lets time pass in steps. At each it delivers what is due, waits for dedup to read it, and calls `each`. */
  async passTo(seconds: number, step: number, each?: () => Promise<void>): Promise<void> {
    const { topics, dedupGroup } = this.#settings;
    while (this.now < seconds) {
      await this.jumpTo(this.now + step);
      const due = this.#requests.splice(0, this.#requests.findLastIndex(({ at }) => at <= this.now) + 1);
      const off = this.isClockShared ? this.clockOff : 0;
      const records = due.map((request) => recordOf(request, topics.samples, this.#wallMs, off));
      const ends = await this.#log.append([...records, ...((await this.#arrivals?.(this.now)) ?? [])]);
      await this.#untilAll('dedup to read', async (partition) => {
        const last = ends.findLast((position) => position.partition === partition);
        if (last === undefined || this.stalled.has(partition)) return true;
        return ((await this.#log.committed(dedupGroup, topics.samples, partition)) ?? 0) > last.offset;
      });
      await this.#untilSettled();
      await this.#pager?.untilSent(this.#log, topics);
      await each?.();
    }
  }

  /** Returns the time of a rule's last evaluation that all partitions have recorded. */
  async progressOf(rule: string): Promise<number> {
    const { rollups: topic } = this.#settings.topics;
    let leastMs = Infinity;
    for (let partition = 0; partition < PARTITIONS; partition++) {
      const { end } = await this.#log.bounds(topic, partition);
      const last = await lastRecordBefore(this.#log, { topic, partition, signal: new AbortController().signal }, end);
      const [, position] = [...decodeCheckpoint(last).positions].find(([id]) => id.includes(`;${rule};`)) ?? [];
      leastMs = Math.min(leastMs, position?.atMs ?? -Infinity, ...(position?.behind.values() ?? []));
    }
    return (leastMs - START_MS) / 1000;
  }

  /** Waits for an evaluation while the clock stands still. */
  async untilRecorded(rule: string, seconds: number): Promise<void> {
    const what = `${rule} at ${seconds} s, when the clock shows ${this.now} s`;
    await until(async () => (await this.progressOf(rule)) >= seconds, { what, intervalMs: 1 });
  }

  /** Returns the series of a topic by their label values, which are joined by spaces. */
  async read(id: 'deduped' | 'rollups'): Promise<ReadonlyMap<string, Points>> {
    const all = new Map<string, Points>();
    for await (const { headers, value } of this.#records(id)) {
      // A late sample is only for the stores. Like a Prometheus without an out-of-order window, rules never see it.
      if (value !== null && isBody(headers) && !(HEADER.outOfOrder in headers)) addBody(all, value);
    }
    return all;
  }

  /** Returns the times of the snapshots that the notifier will not take for a catch-up. */
  async promptEvaluations(): Promise<readonly number[]> {
    const times: number[] = [];
    for await (const { headers } of this.#records('rollups')) {
      if (HEADER.dueAtMs in headers) times.push((Number(headers[HEADER.maxTimestampMs]) - START_MS) / 1000);
    }
    return times;
  }

  async *#records(id: 'deduped' | 'rollups'): AsyncGenerator<LogRecord> {
    const topic = this.#settings.topics[id];
    for (let partition = 0; partition < PARTITIONS; partition++) {
      const { start, end } = await this.#log.bounds(topic, partition);
      for await (const { records } of this.#log.read({ topic, partition, from: start, until: end })) yield* records;
    }
  }

  /**
   * Dedup appends empty records to an idle partition on a real timer. Rollup evaluates no rule until dedup has read them
   * back, so the test waits for that before it moves its clock.
   */
  async #untilSettled(): Promise<void> {
    const { topics, dedupGroup } = this.#settings;
    const endsOfSamples = (): Promise<readonly number[]> =>
      Promise.all(this.#looks.map(async (_, partition) => (await this.#log.bounds(topics.samples, partition)).end));
    if (this.#isReal) return this.#untilLooked();
    let ends: readonly number[];
    do {
      const wanted = (ends = await endsOfSamples());
      await this.#untilAll('dedup to read its own records', async (partition) => {
        const committed = (await this.#log.committed(dedupGroup, topics.samples, partition)) ?? 0;
        return this.stalled.has(partition) || committed >= (wanted[partition] ?? 0);
      });
      await this.#untilLooked();
    } while (!isDeepStrictEqual(ends, await endsOfSamples()));
  }

  /** A source that has begun two looks at the log has finished one at the present time. */
  async #untilLooked(): Promise<void> {
    if (!this.isInStep) return;
    const before = [...this.#looks];
    await this.#untilAll('rollup to look', (at) => Promise.resolve((this.#looks[at] ?? 0) >= (before[at] ?? 0) + 2));
  }

  async *#readUnlessStalled(request: ReadRequest): AsyncGenerator<RecordBatch> {
    const isTail = request.topic === this.#settings.topics.samples && request.until === undefined;
    for await (const batch of this.#log.read(request)) {
      while (isTail && this.stalled.has(request.partition) && request.signal?.aborted !== true) await delay(2);
      yield batch;
    }
  }

  async #untilAll(what: string, holds: (partition: number) => Promise<boolean>): Promise<void> {
    for (let partition = 0; partition < PARTITIONS; partition++)
      await until(() => holds(partition), { what, intervalMs: 1 });
  }
}

function addBody(all: Map<string, Points>, value: Uint8Array): void {
  const inflated = decompress(value, 1 << 24);
  const body = inflated.ok ? decode('v1', inflated.data) : inflated;
  if (!body.ok) throw new Error(body.problem.message);
  for (const { labels, samples } of body.series) {
    const name = labels.map((label) => label.value).join(' ');
    const points = all.get(name) ?? new Map<number, number>();
    all.set(name, points);
    for (const sample of samples) points.set((sample.timestampMs - START_MS) / 1000, sample.stale ? NaN : sample.value);
  }
}
