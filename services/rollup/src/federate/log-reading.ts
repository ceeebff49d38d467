import type { LogRecord, RecordBatch, RecordReader } from '@tandem/log';
import { TopicFollower } from '@tandem/log/follow';
import type { Supervisor } from '@tandem/runtime/lifecycle';

import { readRetainedFromMs } from '../records/log-start.ts';
import { CLOCK_SKEW_MS } from '../records/read-body.ts';
import type { FederationSettings } from '../settings.ts';

export type FederatedTopic = keyof FederationSettings['topics'];

export interface LogReadingOptions {
  readonly log: RecordReader;
  readonly settings: Pick<FederationSettings, 'topics' | 'lookbackMs'>;
  readonly supervisor: Supervisor;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
  readonly take: (record: LogRecord, topic: FederatedTopic, partition: number) => Promise<void>;
  /** Learns that the log has removed records from before a time (Unix ms), which this reading has not taken. */
  readonly onLost: (untilMs: number, isAtStart: boolean) => void;
}

const TASK = { name: 'federation', problem: 'federation cannot read the log, retrying' };

/** Reads all partitions of `deduped` and `rollups` from the start of the lookback, and then follows them. */
export class LogReading {
  readonly #options: LogReadingOptions;
  readonly #stopping = new AbortController();
  readonly #followers: readonly TopicFollower[];

  constructor(options: LogReadingOptions) {
    this.#options = options;
    this.#followers = [this.#followerOf('deduped'), this.#followerOf('rollups')];
  }

  /** Resolves once it has read to the end for the first time, or is stopped. Never rejects. */
  async load(): Promise<void> {
    const { signal } = this.#stopping;
    await Promise.all(this.#followers.map((follower) => follower.start()));
    await this.#options.supervisor.run({ ...TASK, signal }, () => this.readToEnd(signal));
  }

  /** Waits for all records that the log has now. Returns false on an abort or a stop. @throws {LogError} */
  async readToEnd(signal: AbortSignal): Promise<boolean> {
    const either = AbortSignal.any([signal, this.#stopping.signal]);
    return (await Promise.all(this.#followers.map((follower) => follower.readAllToEnd(either)))).every(Boolean);
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await Promise.all(this.#followers.map((follower) => follower.ended()));
  }

  #followerOf(id: FederatedTopic): TopicFollower {
    const { log, settings, supervisor, now, take, onLost } = this.#options;
    const { signal } = this.#stopping;
    const topic = settings.topics[id];
    const startOf = async (partition: number): Promise<number> => {
      const start = await log.offsetAt(topic, partition, now() - settings.lookbackMs - CLOCK_SKEW_MS);
      const retainedFromMs = await readRetainedFromMs(log, { topic, partition, signal });
      if (Number.isFinite(retainedFromMs)) onLost(retainedFromMs, true);
      return start;
    };
    const takeBatch = async ({ records, partition, lostFrom }: RecordBatch): Promise<void> => {
      if (lostFrom !== undefined) onLost(records[0]?.timestampMs ?? now(), false);
      for (const record of records) if (!signal.aborted) await take(record, id, partition);
    };
    return new TopicFollower({ log, topic, supervisor, task: { ...TASK, signal }, startOf, take: takeBatch });
  }
}
