import { CompactedReader, type LogRecord, readToBarrier, type RecordReader } from '@tandem/log';
import {
  forgottenRecord,
  isSettings,
  reservedClusterId,
  senderRecord,
  type SettingsScope,
  shardRecord,
} from '@tandem/records';
import type { Logger } from '@tandem/runtime/telemetry';
import type { Clock } from '@tandem/runtime/time';

import { retryWhileUnavailable } from '../retry.ts';
import { readCluster } from './cluster-records.ts';

/** The record kinds in `clusters` other than clusters and settings. */
const OTHERS = [shardRecord, senderRecord, forgottenRecord];

export interface CensusOptions {
  readonly reader: RecordReader;
  readonly topic: string;
  readonly intervalMs: number;
  /** Receives each slot reservation in log order. */
  readonly onReservation: (clusterId: string, timestampMs: number) => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Counted {
  next: number;
  /** The elected clusters by id. */
  readonly elected: Map<string, ElectedCluster>;
  /** The number of elected clusters by source topic and tenant. */
  readonly counts: Readonly<Record<SettingsScope, Map<string, number>>>;
}

interface ElectedCluster {
  readonly tenant: string;
  readonly from: SettingsScope;
}

/**
 * Counts each tenant's clusters across all partitions for `max_clusters`. It polls the `clusters` topic, so it learns
 * about other partitions a few seconds late.
 */
export class ClusterCensus {
  readonly #options: CensusOptions;
  readonly #reader: CompactedReader;
  readonly #partitions = new Map<number, Counted>();
  readonly #counts = new Map<string, number>();
  readonly #stopped = new AbortController();
  readonly #reading = new Map<number, Promise<unknown>>();
  #cancel: () => void = () => undefined;
  #counting: Promise<void> = Promise.resolve();

  constructor(options: CensusOptions) {
    this.#options = options;
    this.#reader = new CompactedReader(options.reader);
  }

  /** Counts once, waiting for the log if necessary, then keeps counting in the background. */
  async start(signal: AbortSignal): Promise<void> {
    const stopping = AbortSignal.any([signal, this.#stopped.signal]);
    await retryWhileUnavailable(() => this.#count(stopping), { ...this.#options, signal: stopping });
    stopping.throwIfAborted();
    this.#schedule();
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    this.#cancel();
    await this.#counting;
  }

  /** Returns the number of a tenant's elected clusters. */
  total(tenant: string): number {
    return this.#counts.get(tenant) ?? 0;
  }

  /** Counts a tenant's clusters that are elected from one partition of one topic. */
  within(tenant: string, partition: number, from: SettingsScope): number {
    return this.#partitions.get(partition)?.counts[from].get(tenant) ?? 0;
  }

  has(clusterId: string): boolean {
    return [...this.#partitions.values()].some(({ elected }) => elected.has(clusterId));
  }

  /** Reads one partition to its end, after any reads that are in progress. */
  catchUp(partition: number, signal: AbortSignal): Promise<void> {
    const reading = (this.#reading.get(partition) ?? Promise.resolve()).then(() =>
      this.#countPartition(partition, signal),
    );
    this.#reading.set(
      partition,
      reading.catch(() => undefined),
    );
    return reading;
  }

  /** The number of partitions counted. After `start` that is all of them. */
  get partitions(): number {
    return this.#partitions.size;
  }

  #schedule(): void {
    if (this.#stopped.signal.aborted) return;
    this.#cancel = this.#options.clock.schedule(() => {
      this.#counting = this.#count(this.#stopped.signal)
        .catch((error: unknown) =>
          this.#options.logger.warn({ error }, 'cannot count the clusters of other partitions'),
        )
        .then(() => this.#schedule());
    }, this.#options.intervalMs);
  }

  async #count(signal: AbortSignal): Promise<void> {
    const { reader, topic } = this.#options;
    const partitions = await reader.partitions(topic);
    for (let partition = 0; partition < partitions; partition++) {
      if (signal.aborted) return;
      await this.catchUp(partition, signal);
    }
  }

  async #countPartition(partition: number, signal: AbortSignal): Promise<void> {
    const { reader, topic } = this.#options;
    const { start, end } = await reader.bounds(topic, partition);
    const counted = this.#partitions.get(partition) ?? nothingCounted(start);
    this.#partitions.set(partition, counted);
    if (end <= counted.next) return;
    const source = { topic, partition, signal };
    const next = await readToBarrier(this.#reader, source, Math.max(counted.next, start), (record) => {
      if (isSettings(record.headers) || OTHERS.some((kind) => kind.is(record.headers))) return;
      const key = Buffer.from(record.key ?? []).toString();
      const reserved = reservedClusterId(key);
      if (reserved === undefined) this.#set(counted, key, decodeElected(record));
      else this.#options.onReservation(reserved, record.timestampMs);
    });
    // An aborted read is repeated next time.
    if (!signal.aborted) counted.next = next;
  }

  #set({ elected, counts }: Counted, clusterId: string, after: ElectedCluster | undefined): void {
    const before = elected.get(clusterId);
    if (before !== undefined) {
      add(counts[before.from], before.tenant, -1);
      add(this.#counts, before.tenant, -1);
    }
    if (after === undefined) elected.delete(clusterId);
    else {
      elected.set(clusterId, after);
      add(counts[after.from], after.tenant, 1);
      add(this.#counts, after.tenant, 1);
    }
  }
}

function nothingCounted(next: number): Counted {
  return { next, elected: new Map(), counts: { samples: new Map(), heartbeats: new Map() } };
}

function decodeElected(record: LogRecord): ElectedCluster | undefined {
  const stored = record.value === null ? undefined : readCluster(record);
  if (typeof stored !== 'object' || stored.state.kind !== 'elected') return undefined;
  return { tenant: stored.tenant, from: stored.shards > 1 ? 'heartbeats' : 'samples' };
}

function add(counts: Map<string, number>, tenant: string, difference: number): void {
  const count = (counts.get(tenant) ?? 0) + difference;
  if (count === 0) counts.delete(tenant);
  else counts.set(tenant, count);
}
