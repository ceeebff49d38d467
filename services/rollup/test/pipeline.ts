import { groupsOf } from '@tandem/aggregates/test/stream/run-aggregation';
import type { Claim, JoinRequest, Membership, ReadRequest } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { labelsKey } from '@tandem/promql';
import { encodeLoss, encodeWatermark, isBody } from '@tandem/records';
import { decode, decompress, type SeriesInput } from '@tandem/remote-write';
import { namesAfter, type RollupRules, type StoredNames, withStoredName } from '@tandem/rule-sources';
import { NOTHING_EXTERNAL } from '@tandem/rules/alerts';
import { readRuleFile } from '@tandem/rules/files';
import { lastTick, type PlannedGroup } from '@tandem/rules/groups';
import { levelAt, slowestOf } from '@tandem/rules/lanes';
import { planGroups } from '@tandem/rules/planning';
import { entryOf } from '@tandem/runtime/maps';
import type { MemoryBudget } from '@tandem/runtime/memory';
import { createMetrics, type Logger, NO_LOGGER } from '@tandem/runtime/telemetry';
import { until } from '@tandem/testing';

import { readCheckpoints, readCommonPositions } from '../src/checkpoint/read.ts';
import type { Store, StoreFill } from '../src/past/store.ts';
import { createRollup, type RollupOptions, type RollupService } from '../src/rollup.ts';
import type { RollupSettings } from '../src/settings.ts';
import { ActiveRules } from '../src/versions/active-rules.ts';
import { bodyRecord } from './body-record.ts';

export const MINUTE = 60_000;
export const START_MS = 1_700_000_040_000;
export const PARTITIONS = 3;
const TOPICS = {
  samples: 'samples',
  deduped: 'deduped',
  partials: 'partials',
  rollups: 'rollups',
  windows: 'windows',
  windowIndex: 'window-index',
  layout: 'layout',
};

const NEVER_ABORTED = new AbortController().signal;

export const SETTINGS: RollupSettings = {
  topics: TOPICS,
  dedupGroup: 'dedup',
  watermarkDelayMs: 30_000,
  silentTenants: { forMs: 0 },
  idleAfterMs: Infinity,
  tickMs: 5,
  pending: { timeoutMs: 60 * MINUTE, maxPending: 60 },
  usedIdleAfterMs: Infinity,
  maxDecodedBytes: 1 << 24,
};

/** An instance of the service with its own connection to the log. */
interface Instance {
  readonly service: RollupService;
  readonly log: MemoryLog;
  readonly rules: ActiveRules;
}

/** All recorded values by time and series, including duplicates. */
export type RecordedValues = ReadonlyMap<string, readonly (number | 'stale')[]>;

/**
 * Runs rollup on an in-memory log. Tests write to `deduped` and start and stop instances. Groups begin after the first
 * watermark that they see, so write one at `START_MS` before any that you wait for.
 */
export class Pipeline {
  readonly storage: MemoryLogStorage;
  groups: readonly PlannedGroup[];
  readonly #settings: RollupSettings;
  readonly #watermarksMs = new Map<number, number>();
  readonly #writer: MemoryLog;
  readonly #instances: Instance[] = [];
  /** The connections of the instances that have had a source. */
  readonly #owners = new Set<MemoryLog>();
  /** All instances share this registry. */
  readonly metrics = createMetrics({ version: 'test', processMetrics: false });
  nowMs = START_MS;
  budget: MemoryBudget | undefined;
  logger: Logger = NO_LOGGER;
  external = NOTHING_EXTERNAL;
  /** The number of idle partition checks so far. */
  idleChecks = 0;
  /** The merge partitions that make no progress. */
  readonly stalled = new Set<number>();
  /** Without one, no store is set. */
  storeFill: StoreFill | undefined;
  /** By default the store has nothing for the windows in memory. */
  openRecent: Store['openRecent'] = () =>
    Promise.resolve({ fill: () => Promise.resolve(), close: () => Promise.resolve() });
  areWindowsOverfull = (): boolean => false;
  /** Replace this to pace what the instances read. */
  read = (log: MemoryLog, request: ReadRequest): ReturnType<MemoryLog['read']> => log.read(request);

  /** @param aggregations a file of stream aggregations */
  constructor(rules: unknown, settings: Partial<RollupSettings> = {}, aggregations = '') {
    this.#settings = { ...SETTINGS, ...settings };
    this.storage = new MemoryLogStorage(() => this.nowMs);
    for (const name of Object.values(TOPICS)) {
      const policy = name.startsWith('window') ? 'compact' : 'delete';
      this.storage.create({ name, partitions: PARTITIONS, policy, maxRecordBytes: 1 << 20 });
    }
    this.groups = [...planOf(rules), ...groupsOf(aggregations)];
    this.#writer = new MemoryLog(this.storage);
  }

  /** Sets the rules for subsequent starts and reloads. */
  change(rules: unknown, maxWindowMs?: number): void {
    const names = namesAfter(this, { groups: planOf(rules, maxWindowMs) });
    this.groups = planOf(rules, maxWindowMs, undefined, names);
  }

  /** Reloads the rules on the chosen instances. */
  reload(isChosen: () => boolean = () => true): void {
    for (const { rules } of this.#instances.filter(isChosen)) rules.replace(this.#rules);
  }

  /** What each instance says about its rules. */
  get reports(): readonly ReturnType<RollupService['report']>[] {
    return this.#instances.map(({ service }) => service.report());
  }

  get instances(): number {
    return this.#instances.length;
  }

  /** Whether all instances have rebuilt their windows. */
  get isReady(): boolean {
    return this.#instances.every(({ service }) => service.readiness() === undefined);
  }

  /** Whether each instance has taken a source. */
  get isShared(): boolean {
    return this.#instances.every(({ log }) => this.#owners.has(log));
  }

  /** Whether any instance still runs an old version of a group. */
  get isChanging(): boolean {
    return this.#instances.some(({ rules }) => rules.isChanging);
  }

  async startInstance(settings: Partial<RollupSettings> = {}, rules = new ActiveRules(this.#rules)): Promise<void> {
    const log = new MemoryLog(this.storage);
    const service = createRollup({
      log: this.#stalling(log),
      groupPrefix: '',
      settings: { ...this.#settings, ...settings },
      rules,
      layout: () => ({ version: 0, spread: [] }),
      logger: this.logger,
      metrics: this.metrics,
      budget: this.budget,
      now: () => this.nowMs,
      isReceiving: async () => !(await log.isSealed(TOPICS.samples)),
      store: () =>
        Promise.resolve(
          this.storeFill && { address: 'http://store', fillSpans: this.storeFill, openRecent: this.openRecent },
        ),
      areWindowsOverfull: () => Promise.resolve(this.areWindowsOverfull()),
    });
    await service.loadParts(NEVER_ABORTED);
    await service.start();
    this.#instances.push({ service, log, rules });
  }

  /** Stops the oldest instance, either gracefully or as if it were killed. */
  async endInstance(how: 'handed-over' | 'stopped' | 'killed'): Promise<void> {
    const instance = this.#instances.shift();
    if (how === 'handed-over') await instance?.log.handOver();
    if (how !== 'killed') await instance?.service.stop();
    await instance?.log.close();
    // Only its timers are left to stop.
    if (how === 'killed') await instance?.service.stop();
  }

  async endAll(): Promise<void> {
    while (this.#instances.length > 0) await this.endInstance('stopped');
    await this.#writer.close();
  }

  /** Writes samples of one partition of `deduped`. */
  async write(
    partition: number,
    series: readonly SeriesInput[],
    tenant = 'anonymous',
    cluster?: string,
  ): Promise<void> {
    const place = { topic: TOPICS.deduped, partition, tenant, cluster, receivedAtMs: this.nowMs };
    await this.#writer.append([bodyRecord(series, { ...place, watermarkMs: this.#watermarksMs.get(partition) })]);
  }

  async watermark(partition: number, watermarkMs: number): Promise<void> {
    const headers = encodeWatermark(watermarkMs);
    this.#watermarksMs.set(partition, watermarkMs);
    await this.#writer.append([{ topic: TOPICS.deduped, partition, key: null, value: null, headers }]);
  }

  /** Says as dedup does that the samples between a watermark and now are gone. */
  async lose(partition: number, watermarkMs: number): Promise<void> {
    const headers = encodeLoss(watermarkMs, this.nowMs);
    await this.#writer.append([{ topic: TOPICS.deduped, partition, key: null, value: null, headers }]);
  }

  /** Returns each merge partition's last ticks by group id. */
  async progress(): Promise<readonly ReadonlyMap<string, number>[]> {
    const all = await readCheckpoints(this.#writer, { topic: TOPICS.rollups, signal: NEVER_ABORTED });
    return all.map(({ positions }) => new Map(Array.from(positions, ([id, position]) => [id, slowestOf(position)])));
  }

  /** Waits until all merge partitions have recorded every group up to a watermark. */
  async untilRecorded(watermarkMs: number): Promise<void> {
    const source = { topic: TOPICS.rollups, signal: NEVER_ABORTED };
    const isRecorded = async (): Promise<boolean> => {
      const progress = await readCommonPositions(this.#writer, source);
      return this.groups.every(
        (planned) =>
          slowestOf(progress.get(planned.id) ?? levelAt(NaN)) ===
          lastTick(planned, watermarkMs - planned.group.queryOffsetMs),
      );
    };
    await this.untilInRollups(`the evaluations up to ${watermarkMs}`, isRecorded);
  }

  /** Waits until the sources have committed all of `deduped`. */
  async untilRead(): Promise<void> {
    for (let partition = 0; partition < PARTITIONS; partition++) {
      const { end } = this.storage.partition(TOPICS.deduped, partition);
      const isRead = async (): Promise<boolean> =>
        (await this.#writer.committed('rollup', TOPICS.deduped, partition)) === end;
      await until(isRead, { what: 'the sources to read', intervalMs: 2 });
    }
  }

  /** Waits for a condition that depends only on `rollups`. It is checked again only when that topic has grown. */
  async untilInRollups(what: string, holds: () => Promise<boolean>): Promise<void> {
    let checked = -1;
    const hasComeTrue = async (): Promise<boolean> => {
      let written = 0;
      for (let at = 0; at < PARTITIONS; at++) written += this.storage.partition(TOPICS.rollups, at).end;
      if (written === checked) return false;
      const isTrue = await holds();
      checked = written;
      return isTrue;
    };
    await until(hasComeTrue, { what, intervalMs: 2 });
  }

  recorded(isWanted = isBody): RecordedValues {
    const values = new Map<string, (number | 'stale')[]>();
    for (let partition = 0; partition < PARTITIONS; partition++) {
      for (const { value, headers } of this.storage.partition(TOPICS.rollups, partition).records) {
        if (value === null || !isWanted(headers)) continue;
        for (const result of resultsIn(value)) entryOf(values, result.key, () => []).push(result.value);
      }
    }
    return values;
  }

  #stalling(log: MemoryLog): RollupOptions['log'] {
    const isStalled = ({ topic, partition }: Claim): boolean =>
      topic === TOPICS.partials && this.stalled.has(partition);
    const join = (request: JoinRequest): Promise<Membership> =>
      log.join({
        ...request,
        onClaim: (claim) => {
          if (claim.topic === TOPICS.deduped) this.#owners.add(log);
          return isStalled(claim) ? aborted(claim.signal) : request.onClaim(claim);
        },
      });
    return {
      join,
      append: (records) => log.append(records),
      committed: (...of) => log.committed(...of),
      committedProgress: (...of) => log.committedProgress(...of),
      read: (request) => this.read(log, request),
      bounds: (topic, partition) => {
        if (topic === TOPICS.samples) this.idleChecks++;
        return log.bounds(topic, partition);
      },
      offsetAt: (...of) => log.offsetAt(...of),
      partitions: (topic) => log.partitions(topic),
    };
  }

  get #rules(): RollupRules {
    return { groups: this.groups, external: this.external };
  }
}

/** @param perCluster the name of a group that runs for each cluster */
export function planOf(
  rules: unknown,
  maxWindowMs = 60 * MINUTE,
  perCluster?: string,
  storedNames?: StoredNames,
): readonly PlannedGroup[] {
  const file = readRuleFile(JSON.stringify(rules), 'rules.yml', {
    intervalMs: MINUTE,
    queryOffsetMs: 0,
    withAlerting: true,
  });
  if (!file.ok) throw new Error(JSON.stringify(file.problems));
  const names = { general: 'cluster', ofTenants: [] };
  const groups = file.groups.map((group) => (group.name === perCluster ? { ...group, perCluster: names } : group));
  const plan = planGroups(
    groups.map((group) => withStoredName(group, storedNames)),
    { maxWindowMs },
  );
  for (const { refusal } of plan.refused) throw new Error(refusal.reason);
  return plan.groups;
}

function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    signal.addEventListener('abort', () => resolve(), { once: true });
  });
}

interface RecordedResult {
  /** The minute and the labels. */
  readonly key: string;
  readonly value: number | 'stale';
}

/** Tests poll all results, so each record is decoded only once. */
const decoded = new WeakMap<Uint8Array, readonly RecordedResult[]>();

function resultsIn(block: Uint8Array): readonly RecordedResult[] {
  const known = decoded.get(block);
  if (known !== undefined) return known;
  const inflated = decompress(block, 1 << 24);
  const body = inflated.ok ? decode('v1', inflated.data) : inflated;
  if (!body.ok) throw new Error(body.problem.message);
  const results = body.series.flatMap(({ labels, samples }) =>
    samples.map(({ timestampMs, value, stale }): RecordedResult => ({
      key: `${(timestampMs - START_MS) / MINUTE} ${labelsKey(labels).replaceAll('\xff', ' ')}`,
      value: stale ? 'stale' : value,
    })),
  );
  decoded.set(block, results);
  return results;
}
