import {
  LogError,
  type OutgoingRecord,
  type PartitionBounds,
  type Position,
  type ReadRequest,
  type RecordAppender,
  type RecordBatch,
  type RecordReader,
} from '@tandem/log';

import type { VirtualTime } from './virtual-time.ts';

/** The network conditions between an instance and the log. */
export interface NetworkConditions {
  /** Whether the log can be reached now. */
  readonly reachable: () => boolean;
  /** Latency of an append, an end offset request or a batch. */
  readonly latencyMs: () => number;
}

/** Time to detect an outage, and the interval for checking whether it is over. */
const LOOK_MS = 200;

/** Wraps a log with latency and outages. */
export class UnreliableLog
  implements Pick<RecordReader, 'read' | 'bounds' | 'partitions'>, Pick<RecordAppender, 'append'>
{
  readonly #log: Pick<RecordReader, 'read' | 'bounds' | 'partitions'> & Pick<RecordAppender, 'append'>;
  readonly #time: VirtualTime;
  readonly #network: NetworkConditions;

  constructor(
    log: Pick<RecordReader, 'read' | 'bounds' | 'partitions'> & Pick<RecordAppender, 'append'>,
    time: VirtualTime,
    network: NetworkConditions,
  ) {
    this.#log = log;
    this.#time = time;
    this.#network = network;
  }

  partitions(topic: string): Promise<number> {
    return this.#log.partitions(topic);
  }

  async bounds(topic: string, partition: number): Promise<PartitionBounds> {
    await this.#reach();
    return this.#log.bounds(topic, partition);
  }

  async append(records: readonly OutgoingRecord[]): Promise<readonly Position[]> {
    await this.#reach();
    return this.#log.append(records);
  }

  async *read(request: ReadRequest): AsyncIterable<RecordBatch> {
    for await (const batch of this.#log.read(request)) {
      await this.#time.pause(this.#network.latencyMs());
      while (!this.#network.reachable()) await this.#time.pause(LOOK_MS);
      yield batch;
    }
  }

  async #reach(): Promise<void> {
    await this.#time.pause(this.#network.latencyMs());
    if (this.#network.reachable()) return;
    await this.#time.pause(LOOK_MS);
    throw new LogError('unavailable', 'cannot reach the log');
  }
}
