import { readTopic } from '@tandem/admin/read-topic';
import { type LogRecord, partitionOf } from '@tandem/log';
import { clusterKey, electionRecord, shardCountLookup, shardKey } from '@tandem/records';
import { type Component, Supervisor } from '@tandem/runtime/lifecycle';
import type { Metrics } from '@tandem/runtime/telemetry';

import type { PairsConfig } from '../config.ts';
import { haTopics } from '../topics.ts';
import { Budget } from './budget.ts';
import { FAULT_KINDS } from './evidence.ts';
import { AUDIT_METRICS } from './metrics.ts';
import { PartitionWatch, REACH_MS, type Span, type WatchContext } from './partition-watch.ts';
import { REMEMBERED_MS } from './results.ts';
import { auditSettings } from './settings.ts';

interface AuditorOptions extends Pick<WatchContext, 'log' | 'logger' | 'now' | 'random'> {
  readonly config: PairsConfig;
  /** What dedup holds in this process. It only tells the audit when to look. */
  readonly status: () => {
    readonly partitions: readonly { readonly partition: number; readonly position: number }[];
    readonly clusters: readonly { readonly epoch: number }[];
    readonly shards: readonly { readonly epoch: number }[];
  };
  /** The number of series that dedup holds in this process. */
  readonly series: () => number;
  readonly metrics: Metrics;
  /** Returns the CPU time of the process so far, or of the thread if others work beside it. */
  readonly cpuMs: () => number;
}

const ROUND_MS = 60_000;
/** Rounds follow the wall clock, which jumps when a machine wakes up. */
const POLL_MS = 10_000;
const AROUND_ELECTION_MS = 120_000;
/** The samples in memory for all partitions together, and at least for each. A series at 15 s counts as 80. */
const POINTS = 120_000;
const MIN_POINTS = 20_000;
/** A process with so few series is audited whole, in this memory and CPU time a round, unless its budget is 0. */
const SMALL = { series: 5000, points: 1_000_000, cpuMs: 2000 } as const;

/** Audits the partitions that dedup holds in this process. Its failures affect nothing else. */
export class Auditor implements Component {
  readonly name = 'audit';
  readonly #options: AuditorOptions;
  readonly #context: WatchContext;
  readonly #stopping = new AbortController();
  readonly #watches = new Map<number, { readonly watch: PartitionWatch; position: number }>();
  readonly #elections = new Map<number, Span>();
  readonly #electionOffsets = new Map<number, number>();
  /**
   * The epochs at the last two readings of the elections, which cost too much on Kafka for every round. Dedup shows an
   * epoch before it has committed the election, so one reading could come too early.
   */
  #epochs: readonly [string | undefined, string | undefined] = [undefined, undefined];
  #config: PairsConfig;

  constructor(options: AuditorOptions) {
    const { config, cpuMs } = options;
    this.#options = options;
    this.#config = config;
    this.#context = {
      ...options,
      topics: haTopics(config.stream.kafka.topic_prefix),
      group: auditSettings(config).group,
      signal: this.#stopping.signal,
      metrics: options.metrics.instruments(AUDIT_METRICS),
      budget: new Budget(cpuMs, () => this.#config.dedup.audit_budget),
    };
    for (const kind of FAULT_KINDS) this.#context.metrics.faults.inc({ kind }, 0);
    options.metrics.beforeRender(() => this.#collect());
  }

  start(): void {
    void this.#run();
  }

  /** A round that waits for the log is not waited for. */
  stop(): void {
    this.#stopping.abort();
  }

  reload({ dedup }: PairsConfig): void {
    this.#config = { ...this.#config, dedup };
  }

  #run(): Promise<void> {
    const { signal, now } = this.#context;
    const task = { name: 'audit', problem: 'cannot audit the output of dedup', signal };
    let lastMs = now();
    return new Supervisor(this.#options).repeat(task, { intervalMs: POLL_MS }, async () => {
      if (Math.abs(now() - lastMs) < ROUND_MS) return;
      lastMs = now();
      await this.round();
    });
  }

  /** Gives each partition that has new input a turn. Never rejects. */
  async round(): Promise<void> {
    const { budget, metrics } = this.#context;
    const { partitions, clusters, shards } = this.#options.status();
    const held = this.#config.dedup.audit ? partitions : [];
    const epochs = [...clusters, ...shards].map(({ epoch }) => epoch).join();
    for (const partition of this.#watches.keys()) {
      if (!held.some((one) => one.partition === partition)) this.#watches.delete(partition);
    }
    const moved = held.flatMap(({ partition, position }) => {
      const entry = this.#watches.get(partition) ?? {
        watch: new PartitionWatch(this.#context, partition),
        position: 0,
      };
      this.#watches.set(partition, { ...entry, position });
      return entry.position === position ? [] : [{ partition, watch: entry.watch }];
    });
    if (moved.length === 0) return;
    const isSmall = this.#config.dedup.audit_budget > 0 && this.#options.series() <= SMALL.series;
    if (isSmall) budget.allow(SMALL.cpuMs);
    const costMs = await budget.spend(async () => {
      if (this.#epochs.some((known) => known !== epochs))
        await this.#readElections(epochs).catch((error: unknown) => this.#failed(error));
      const maxPoints = isSmall ? SMALL.points : Math.max(MIN_POINTS, POINTS / moved.length);
      const common = { ...auditSettings(this.#config), maxPoints };
      const isContested = moved.some(({ watch }) => watch.isWaiting);
      for (const { partition, watch } of moved.toSorted((a, b) => a.watch.rank - b.watch.rank)) {
        const mayBegin = !moved.some((other) => other.watch.isPaused);
        await watch
          .turn({ ...common, isContested, mayBegin, elections: this.#elections.get(partition) })
          .catch((error: unknown) => {
            watch.reset();
            this.#failed(error);
          });
      }
    });
    metrics.cpu.inc(costMs / 1000);
  }

  #failed(error: unknown): void {
    if (this.#stopping.signal.aborted) return;
    this.#context.metrics.failures.inc();
    this.#context.logger.warn({ error }, 'cannot audit the output of dedup');
  }

  /** All partitions are read, because a spread cluster is elected in another one than its shards are in. */
  async #readElections(epochs: string): Promise<void> {
    const { log, topics, signal, now } = this.#context;
    const partitions = await log.partitions(topics.samples);
    const shardsOf = shardCountLookup(this.#config.stream.spread);
    const apply = (record: LogRecord): void => {
      const decoded = electionRecord.decode(record);
      if (!decoded.ok || decoded.value.previousReplica === null) return;
      const { tenant, cluster, electedAtMs } = decoded.value;
      const shards = shardsOf(tenant, cluster);
      for (let shard = 0; shard < shards; shard++) {
        const streamKey = shards === 1 ? clusterKey(tenant, cluster) : shardKey(tenant, cluster, shard);
        this.#addElection(partitionOf(streamKey, partitions), electedAtMs);
      }
    };
    const range = { fromMs: now() - REACH_MS, positions: this.#electionOffsets };
    await readTopic(log, { topic: topics.elections, ...range, signal, apply });
    this.#epochs = [this.#epochs[1], epochs];
  }

  #addElection(partition: number, atMs: number): void {
    const known = this.#elections.get(partition);
    const isPending =
      known !== undefined && known.toMs > (this.#watches.get(partition)?.watch.untilMs ?? atMs - REACH_MS);
    this.#elections.set(partition, {
      fromMs: Math.min(atMs - AROUND_ELECTION_MS, isPending ? known.fromMs : Infinity),
      toMs: Math.max(atMs + AROUND_ELECTION_MS, known?.toMs ?? 0),
    });
  }

  #collect(): void {
    const { metrics, now } = this.#context;
    const watches = Array.from(this.#watches.values(), ({ watch }) => watch);
    const oldestMs = now() - REMEMBERED_MS;
    for (const { latest } of watches)
      for (const [id, { checkedMs }] of latest) if (checkedMs < oldestMs) latest.delete(id);
    const all = watches.flatMap(({ latest }) => [...latest.values()]);
    metrics.series.set(watches.reduce((sum, { series }) => sum + series, 0));
    for (const [gauge, field] of [
      [metrics.checkedUntil, 'checkedMs'],
      [metrics.lastFault, 'faultMs'],
    ] as const) {
      gauge.reset();
      // Of a cluster's shards the newest is set last.
      for (const one of all.toSorted((a, b) => (a[field] ?? 0) - (b[field] ?? 0))) {
        const timeMs = one[field] ?? 0;
        if (timeMs >= oldestMs) gauge.set(one.labels, timeMs / 1000);
      }
    }
  }
}
