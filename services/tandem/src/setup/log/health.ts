import { OUT_OF_SPACE, type WriteObserver } from '@tandem/log';
import type { EmbeddedLog } from '@tandem/log/embedded';
import { describeError } from '@tandem/runtime/errors';
import type { ReadinessCheck } from '@tandem/runtime/server';
import { counter, gauge, type Instruments, type LogFields, type Metrics } from '@tandem/runtime/telemetry';

import { awaitedConsumers, SpaceMeter } from './space.ts';
import { WriteTimes } from './write-times.ts';

export const LOG_METRICS = {
  writtenRecords: counter({
    name: 'tandem_log_written_records_total',
    help: 'Records that the services of this process have written to the log.',
  }),
  transactions: counter({
    name: 'tandem_log_transactions_total',
    help: 'Commits of an offset with its outputs, by the topic that was read.',
    labels: ['topic'],
  }),
  brokerRequests: counter({
    name: 'tandem_log_broker_requests_total',
    help: 'Requests that the services of this process have sent to Kafka, by their name in its protocol.',
    labels: ['request'],
  }),
  brokerWrite: gauge({
    name: 'tandem_log_broker_write_seconds',
    overThreads: 'min',
    help: 'Duration of the quickest of the latest writes to a Kafka broker. It is absent with fewer than ten writes in a minute.',
    labels: ['broker'],
  }),
  lastingErrors: counter({
    name: 'tandem_log_lasting_errors_total',
    help: 'Kafka requests that failed with a persistent error such as a missing ACL, by operation (append, read, group or describe).',
    labels: ['operation'],
  }),
  throttled: counter({
    name: 'tandem_log_throttled_seconds_total',
    help: 'Time for which Kafka’s quotas have held this process back, by the kind of requests (produce, fetch or other).',
    labels: ['requests'],
  }),
  damagedBatches: counter({
    name: 'tandem_log_damaged_batches_total',
    help: 'Batches that a reader has skipped, because no replica in Kafka had a copy that could be read.',
  }),
  expiredPositions: counter({
    name: 'tandem_log_expired_positions_total',
    help: 'Partitions that were resumed from the copy of their position, because Kafka had deleted the group’s offset.',
    labels: ['group'],
  }),
  replacedTopics: counter({
    name: 'tandem_log_replaced_topics_total',
    help: 'Topics in Kafka that were deleted and created again while this process used them. What they held is lost, and cannot be counted.',
  }),
  harmfulSettings: gauge({
    name: 'tandem_log_harmful_topic_settings',
    help: 'Settings of Kafka’s topics that Tandem cannot run with, or that keep less than configured. They are checked every five minutes.',
  }),
  untrimmed: gauge({
    name: 'tandem_log_trim_refused',
    help: '1 for each topic on Kafka from which this process may not delete delivered samples, so that they pile up.',
    labels: ['topic'],
  }),
  overdue: gauge({
    name: 'tandem_log_backlog_overdue',
    help: '1 for each store or service whose backlog on Kafka is older than the retention time, so that the topics grow.',
    labels: ['consumer'],
  }),
  diskFull: gauge({
    name: 'tandem_log_disk_full',
    help: '1 while the embedded log refuses samples for lack of space, by storage.path. It is absent until that first happens.',
    labels: ['path'],
  }),
};

/** What makes Kafka's topics grow beyond the retention time. */
export interface TopicGrowth {
  /** The consumers whose backlog is older than that, as in `forward to mimir`. */
  readonly overdue: readonly string[];
  /** The topics from which delivered samples may not be deleted. */
  readonly untrimmed: readonly string[];
}

/** Every service fails again and again on a full disk, which would bury the one line that has the remedy. */
export function echoesFullDisk({ error, cause, remedy }: LogFields): boolean {
  return remedy === undefined && describeError(error ?? cause).includes(OUT_OF_SPACE);
}

/** Reads and claims retry within half of this time, so an error that has not recurred by then is resolved. */
const ERROR_TTL_MS = 10_000;

/** Publishes the metrics of the log, and keeps the process unready while errors persist that need an operator. */
export class LogHealth {
  readonly #metrics: Instruments<typeof LOG_METRICS>;
  readonly #registry: Metrics;
  readonly #writeTimes = new WriteTimes();
  #awaited = (): string => '';
  #lastError: { readonly message: string; readonly atMs: number } | undefined;
  #fullPath: string | undefined;

  constructor(metrics: Metrics) {
    this.#registry = metrics;
    this.#metrics = metrics.instruments(LOG_METRICS);
    for (const operation of ['append', 'read', 'group', 'describe']) this.#metrics.lastingErrors.inc({ operation }, 0);
    for (const requests of ['produce', 'fetch', 'other']) this.#metrics.throttled.inc({ requests }, 0);
    this.#metrics.damagedBatches.inc(0);
    this.#metrics.replacedTopics.inc(0);
    this.#metrics.harmfulSettings.set(0);
    metrics.beforeRead(() => {
      const { brokerWrite } = this.#metrics;
      brokerWrite.reset();
      for (const [broker, ms] of this.#writeTimes.quickestMs(performance.now())) brokerWrite.set({ broker }, ms / 1000);
    });
  }

  readonly report = (operation: string, { message }: Error): void => {
    this.#metrics.lastingErrors.inc({ operation });
    this.#lastError = { message, atMs: performance.now() };
  };

  readonly writes: WriteObserver = {
    appended: (records) => this.#metrics.writtenRecords.inc(records),
    committed: (topic, records) => {
      this.#metrics.transactions.inc({ topic });
      this.#metrics.writtenRecords.inc(records);
    },
  };

  readonly reportRequest = (request: string): void => {
    this.#metrics.brokerRequests.inc({ request });
  };

  readonly reportWrite = (broker: string, durationMs: number): void => {
    this.#writeTimes.note(broker, { atMs: performance.now(), durationMs });
  };

  readonly reportThrottling = (requests: string, waitMs: number): void => {
    this.#metrics.throttled.inc({ requests }, waitMs / 1000);
  };

  readonly reportDamagedBatch = (): void => {
    this.#metrics.damagedBatches.inc();
  };

  readonly reportExpiredPosition = (group: string): void => {
    this.#metrics.expiredPositions.inc({ group });
  };

  readonly reportReplacedTopic = (): void => {
    this.#metrics.replacedTopics.inc();
  };

  reportHarmfulSettings(count: number): void {
    this.#metrics.harmfulSettings.set(count);
  }

  reportGrowth({ overdue, untrimmed }: TopicGrowth): void {
    const metrics = this.#metrics;
    metrics.overdue.reset();
    metrics.untrimmed.reset();
    for (const consumer of overdue) metrics.overdue.set({ consumer }, 1);
    for (const topic of untrimmed) metrics.untrimmed.set({ topic }, 1);
  }

  /** Publishes the size and the damage of the embedded log from now on. */
  watch(log: EmbeddedLog, prefix: string): void {
    const meter = new SpaceMeter(log, prefix, this.#registry, () => performance.now());
    this.#registry.beforeRead(() => meter.publish());
    this.#awaited = () => awaitedConsumers(log.usage(), prefix);
  }

  reportDisk(path: string, isFull: boolean): void {
    this.#fullPath = isFull ? path : undefined;
    this.#metrics.diskFull.set({ path }, Number(isFull));
  }

  readonly isFull = (): boolean => this.#fullPath !== undefined;

  readonly diskReadiness: ReadinessCheck = () => {
    if (this.#fullPath === undefined) return undefined;
    const consumers = this.#awaited();
    return consumers === ''
      ? `the disk of "${this.#fullPath}" is full: free space on it`
      : `the log in "${this.#fullPath}" is full and waits for ${consumers}`;
  };

  readonly readiness: ReadinessCheck = () =>
    this.#lastError !== undefined && performance.now() - this.#lastError.atMs < ERROR_TTL_MS
      ? this.#lastError.message
      : undefined;
}
