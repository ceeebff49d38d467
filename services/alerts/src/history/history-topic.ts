import { setImmediate as nextTurn } from 'node:timers/promises';

import type { LogRecord, RecordAppender, RecordReader } from '@tandem/log';
import { TopicFollower } from '@tandem/log/follow';
import { episodeRecord } from '@tandem/records';
import { type Component, Supervisor } from '@tandem/runtime/lifecycle';
import type { Logger, Metrics } from '@tandem/runtime/telemetry';
import type { Clock } from '@tandem/runtime/time';

import type { HistoryView } from '../api/views.ts';
import { AppendQueue } from '../log/append-queue.ts';
import { ClusterKeys } from '../log/keys.ts';
import { HISTORY_METRICS } from '../metrics/history.ts';
import { withLogTimeout } from '../time/log-timeout.ts';
import { DailyAllowance } from './daily-allowance.ts';
import { EpisodeIndex, type NameHistory, nameKey } from './episode-index.ts';
import type { WriteEpisode } from './episode-recorder.ts';

interface HistoryTopicOptions {
  readonly log: RecordReader & RecordAppender;
  /** Full name of the topic `notifications`. */
  readonly topic: string;
  /** Name of the alerts cluster. Episodes of other clusters on the same log are ignored. */
  readonly cluster: string;
  /** The memory that the process has for all that grows. */
  readonly budgetBytes: number;
  readonly clock: Clock;
  readonly metrics: Metrics;
  /** It should be throttled. */
  readonly logger: Logger;
}

export const HISTORY_MS = 90 * 86_400_000;
const MIB = 1_048_576;
const MAX_INDEX_BYTES = 128 * MIB;
const BUDGET_SHARE = 0.25;
const DAILY_LIMITS = { allBytes: 64 * MIB, bytesOfName: 16 * MIB };
/** A storm begins with one record for each of its alerts. */
const MAX_QUEUED = 50_000;
const MAX_TRIMMED = 10;
const EXPIRY_INTERVAL_MS = 3_600_000;
/** The index is either nearly current or far behind, so a search does not wait long for it. */
const CATCH_UP_MS = 500;
/** Decoding blocks the event loop, so batches are small and other work runs between them. */
const BATCH_BYTES = 262_144;

/** The episodes in the topic `notifications`: it appends this instance's records, and follows those of all. */
export class HistoryTopic implements Component {
  readonly name = 'history';
  readonly #options: HistoryTopicOptions;
  readonly #counts;
  readonly #keys: ClusterKeys;
  readonly #queue: AppendQueue;
  readonly #allowance = new DailyAllowance(DAILY_LIMITS);
  readonly #trimmed = new Set<string>();
  readonly #ended = new AbortController();
  readonly #index: EpisodeIndex;
  /** Serializes the batches of all partitions. */
  #turns: Promise<unknown> = Promise.resolve();
  #follower: TopicFollower | undefined;

  constructor(options: HistoryTopicOptions) {
    const { metrics, logger, budgetBytes } = options;
    this.#options = options;
    this.#counts = metrics.instruments(HISTORY_METRICS);
    this.#keys = new ClusterKeys(options.cluster);
    this.#queue = new AppendQueue({
      ...options,
      counts: this.#counts,
      maxQueued: MAX_QUEUED,
      onFailure: (error) => logger.warn({ error }, 'cannot write the history to the log, retrying'),
    });
    this.#index = new EpisodeIndex({
      maxBytes: Math.min(MAX_INDEX_BYTES, BUDGET_SHARE * budgetBytes),
      onEvicted: (alertname) => {
        this.#counts.evicted.inc();
        this.#noteTrimmed(alertname, 'the history is full, so the largest alert name loses its oldest episodes');
      },
    });
    metrics.beforeRender(() => this.#counts.bytes.set(this.#index.bytes));
  }

  start(): void {
    const { clock, log, topic, logger, metrics } = this.#options;
    const { signal } = this.#ended;
    const supervisor = new Supervisor({ logger, metrics, clock });
    this.#follower = new TopicFollower({
      log,
      topic,
      supervisor,
      task: { name: 'read the history', problem: 'cannot read the history, retrying', signal },
      startOf: (partition) => log.offsetAt(topic, partition, clock.now() - HISTORY_MS),
      maxBatchBytes: BATCH_BYTES,
      take: async ({ records }) => {
        await (this.#turns = this.#turns.then(() => nextTurn()));
        for (const record of records) if (episodeRecord.is(record.headers)) this.#apply(record);
      },
    });
    void this.#follower.start();
    const expiry = { name: 'expire the history', problem: 'cannot expire the history', signal };
    void supervisor.repeat(expiry, { intervalMs: EXPIRY_INTERVAL_MS }, () =>
      this.#index.expire(clock.now() - HISTORY_MS),
    );
  }

  async stop(): Promise<void> {
    this.#ended.abort();
    await this.#queue.stop();
  }

  readonly write: WriteEpisode = (fingerprint, episode) => {
    const name = nameKey(episode.labels);
    if (!this.#allowance.has(name, this.#options.clock.now())) {
      this.#counts.dropped.inc({ reason: 'daily-limit' });
      const problem = 'the history has reached its daily limit, so it lacks episodes';
      this.#noteTrimmed(episode.labels['alertname'] ?? '', problem);
      // Offering it again at every post would cost more than the storm that has caused this.
      return true;
    }
    const record = { key: this.#keys.encode(fingerprint), ...episodeRecord.encode(episode) };
    if (!this.#queue.put(record)) return false;
    this.#allowance.use(name, record.key.length + record.value.length);
    return true;
  };

  /** Returns the history, after a short wait for the latest records. */
  async read(): Promise<HistoryView & { readonly names: readonly NameHistory[] }> {
    const limit = { clock: this.#options.clock, timeoutMs: CATCH_UP_MS, signal: this.#ended.signal };
    const complete = await withLogTimeout(async (signal) => this.#follower?.readAllToEnd(signal), limit);
    return { names: this.#index.names(), complete: complete === true, trimmed: [...this.#trimmed] };
  }

  #apply(record: LogRecord): void {
    const fingerprint = this.#keys.decode(record.key);
    if (fingerprint === undefined) return;
    const decoded = episodeRecord.decode(record);
    if (decoded.ok) this.#index.add(fingerprint, decoded.value, record.timestampMs);
    else this.#counts.unreadable.inc();
  }

  #noteTrimmed(name: string, problem: string): void {
    const alertname = name.slice(0, 200);
    if (this.#trimmed.has(alertname) || this.#trimmed.size >= MAX_TRIMMED) return;
    this.#trimmed.add(alertname);
    this.#options.logger.warn({ alertname }, problem);
  }
}
