// Forward on a log in memory and a fake clock, with the raw samples in a second store as the oracle.
import { afterEach, beforeEach, jest } from '@jest/globals';
import { type LogRecord, topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { quietSupervisor } from '@tandem/runtime/lifecycle';
import { MemoryBudget, type OverBudget } from '@tandem/runtime/memory';
import { createMetrics, NO_LOGGER } from '@tandem/runtime/telemetry';

import { forwardSection } from '../../src/config/index.ts';
import { targetSettings } from '../../src/config/target.ts';
import { FORWARD_METRICS } from '../../src/metrics.ts';
import type { WriteClient } from '../../src/observer.ts';
import { TargetForwarder, type TargetForwarderOptions } from '../../src/target-forwarder.ts';
import { pass, useFakeClock } from '../queue/rig.ts';
import { FAILED } from '../queue/store.ts';
import { PARTITIONS, Sender } from './pods.ts';
import { type Labels, QueryStore } from './store.ts';
import { sleep } from '@tandem/runtime/time';
import { aggregatorGroup } from '@tandem/admin/log/target-registry';

export const START_MS = Date.UTC(2026, 0, 1);
/** The entry of the manual. */
export const WEB = { aggregate: [{ match: ['{job="web"}'], without: ['pod'] }] };

type Metrics = TargetForwarderOptions['metrics'];

interface Instance {
  readonly log: MemoryLog;
  readonly forwarder: TargetForwarder;
  /** It ends with the instance, as the gauge of a process that is killed does. */
  readonly rawMetrics: Metrics['rawMetrics'];
  isDead: boolean;
}

/** Returns the time of a second of the run. */
export function ms(second: number): number {
  return START_MS + second * 1000;
}

/** Whether a series is a raw one. */
function isOfPod({ pod }: Labels): boolean {
  return pod?.startsWith('tandem-late-') === false;
}

function newMetrics(): Metrics {
  return createMetrics({ version: 'test', processMetrics: false }).instruments(FORWARD_METRICS);
}

const open = new Set<Site>();

export function useSites(): void {
  afterEach(() => {
    for (const site of open) site.kill();
    open.clear();
  });
  useFakeClock();
  beforeEach(() => jest.setSystemTime(START_MS));
}

export class Site {
  readonly storage = new MemoryLogStorage(() => Date.now());
  readonly sender = new Sender(START_MS);
  readonly raw = new QueryStore();
  readonly reduced = new QueryStore();
  readonly warnings: string[] = [];
  isStoreDown = false;
  /** The time that an aggregator of the next instance needs to join its group. */
  aggregatorJoinMs = 0;
  /** That of the next instance. */
  budget = new MemoryBudget();
  readonly overBudget = new Set<OverBudget>();
  clusterLabel = 'cluster';
  readonly #metrics = newMetrics();
  readonly #instances: Instance[] = [];

  constructor() {
    for (const topic of topicSettings({ prefix: '', partitions: PARTITIONS })) this.storage.create(topic);
    open.add(this);
  }

  get second(): number {
    return Math.round((Date.now() - START_MS) / 1000);
  }

  /** Starts one more instance. `keys` are those of the target. */
  async start(keys: object = WEB): Promise<this> {
    const instance = this.#instanceOf(keys, this.reduced);
    this.#instances.push(instance);
    await Promise.all([instance.forwarder.start(), pass(0)]);
    return this;
  }

  /** Ends the instance that has run longest. */
  kill(): void {
    const instance = this.#instances.shift();
    if (instance === undefined) return;
    instance.isDead = true;
    instance.log.crash();
    void instance.forwarder.stop().catch(() => undefined);
  }

  async reload(keys: object): Promise<void> {
    const stopped = this.#instances.shift()?.forwarder.stop();
    await this.runTo(this.second + 1);
    await stopped;
    await this.start(keys);
  }

  /** @param each is called at the end of every second */
  async runTo(second: number, each?: (nowMs: number) => void): Promise<void> {
    while (this.second < second) {
      const records = this.sender.recordsOf(this.second);
      this.storage.append(records);
      for (const { value } of records) if (value !== null) this.raw.write('v1', value);
      await pass(1000);
      each?.(Date.now());
    }
  }

  /** Sends the whole log again, to an empty store. */
  async replay(keys: object = WEB): Promise<QueryStore> {
    const store = new QueryStore();
    const { forwarder } = this.#instanceOf(keys, store);
    for (const topic of ['deduped', 'aggregates']) {
      for (let partition = 0; partition < PARTITIONS; partition++) {
        const claim = {
          topic,
          partition,
          position: 0,
          signal: new AbortController().signal,
          commit: () => Promise.resolve(),
        };
        await Promise.all([
          forwarder.forwardClaim(claim, { until: this.storage.partition(topic, partition).end }),
          pass(1000),
        ]);
      }
    }
    return store;
  }

  /** Sends a record of `aggregates` to an empty store, as `rejects retry` does. */
  async retry(record: LogRecord): Promise<QueryStore> {
    const store = new QueryStore();
    const { forwarder } = this.#instanceOf(WEB, store);
    await Promise.all([forwarder.deliverRecord(record, { topic: 'aggregates', partition: 0 }), pass(1000)]);
    return store;
  }

  /** The number that `TandemRecordsLostToRetention` goes by. */
  async lostRecords(): Promise<number | undefined> {
    return (await this.#metrics.lostToRetention.get()).values[0]?.value;
  }

  async dropped(reason: string): Promise<number | undefined> {
    return (await this.#metrics.dropped.get()).values.find(
      ({ labels }) => 'reason' in labels && labels.reason === reason,
    )?.value;
  }

  /** Returns why metrics are sent raw, by their names, as `doctor` learns it. */
  async misfits(): Promise<Record<string, unknown>> {
    for (const { forwarder } of this.#instances) forwarder.collect();
    const gauges = await Promise.all(this.#instances.map(({ rawMetrics }) => rawMetrics.get()));
    const values: { labels: Record<string, unknown> }[] = gauges.flatMap((gauge) => gauge.values);
    return Object.fromEntries(values.map(({ labels }) => [String(labels['metric']), labels['reason']]));
  }

  /** Lists the forms that a query has found a metric in, in their order. */
  formsOf(name: string): readonly string[] {
    const forms: string[] = [];
    for (let second = 0; second <= this.second; second += 5) {
      const own = new Set(
        this.reduced.at(name, ms(second)).map(({ labels }) => (isOfPod(labels) ? 'raw' : 'aggregated')),
      );
      const [form] = own;
      if (own.size === 1 && form !== undefined && form !== forms.at(-1)) forms.push(form);
    }
    return forms;
  }

  #instanceOf(keys: object, store: QueryStore): Instance {
    const { targets } = forwardSection.parse({ targets: [{ name: 'store', url: 'http://127.0.0.1/', ...keys }] });
    const [target] = targets.map(targetSettings);
    if (target === undefined) throw new Error('the site has no target');
    const log = Object.assign(new MemoryLog(this.storage), { layoutStarts: () => Promise.resolve([0]) });
    const send: WriteClient['send'] = ({ protocol, body }) => {
      if (this.isStoreDown || instance.isDead) return Promise.resolve(FAILED);
      const written = { samples: store.write(protocol, body), histograms: 0, exemplars: 0 };
      return Promise.resolve({ outcome: 'delivered', status: 204, written });
    };
    const join: MemoryLog['join'] = async (request) => {
      if (request.group === aggregatorGroup('', target.name) && this.aggregatorJoinMs > 0)
        await sleep(this.aggregatorJoinMs);
      return log.join(request);
    };
    const show = (metric: OverBudget): (() => void) => {
      this.overBudget.add(metric);
      return () => void this.overBudget.delete(metric);
    };
    const topics = { deduped: 'deduped', aggregates: 'aggregates', forms: 'aggregate-forms', layout: 'layout' };
    const { rawMetrics } = newMetrics();
    const forwarder = new TargetForwarder({
      target,
      id: target.name,
      log,
      groups: { join },
      sender: { send },
      memory: { budget: this.budget, report: { show } },
      supervisor: quietSupervisor(),
      groupPrefix: '',
      settings: {
        targets: [],
        topics: { sources: ['deduped', 'rollups'], rollups: 'rollups', rejects: 'rejects' },
        aggregation: { topics, clusters: { general: this.clusterLabel, ofTenants: [] } },
        commitIntervalMs: 5000,
        retention: { timeMs: 86_400_000, bytes: undefined },
        maxRecordBytes: 1 << 20,
        maxDecodedBytes: 1 << 24,
      },
      metrics: { ...this.#metrics, rawMetrics },
      logger: { ...NO_LOGGER, warn: (_fields: object, message: string) => void this.warnings.push(message) },
      now: () => Date.now(),
      busyMs: () => 0,
    });
    const instance: Instance = { log, forwarder, rawMetrics, isDead: false };
    return instance;
  }
}

/** Returns the largest share by which the reduced store's answer differs, over the seconds of a span. */
export function worstError(
  site: Site,
  from: number,
  to: number,
  ask: (store: QueryStore, timeMs: number) => number | undefined,
): number {
  let worst = 0;
  for (let second = from; second <= to; second++) {
    const [raw, reduced] = [ask(site.raw, ms(second)), ask(site.reduced, ms(second))];
    if (raw !== reduced) worst = Math.max(worst, Math.abs((reduced ?? Infinity) / (raw ?? 0) - 1));
  }
  return worst;
}
