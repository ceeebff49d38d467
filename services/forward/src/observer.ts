import { type Instruments, type Logger } from '@tandem/runtime/telemetry';
import { type LogRecord } from '@tandem/log';

import { type Body } from './body.ts';
import { type FailedAttempt } from './delivery.ts';
import { type FORWARD_METRICS } from './metrics.ts';
import { type RejectReason } from './reject.ts';
import { type TargetOutage } from './target-outage.ts';

/** Tells metrics and the log what happens to a partition on its way to a target. */
export class PartitionObserver {
  readonly #metrics: Instruments<typeof FORWARD_METRICS>;
  readonly #logger: Logger;
  readonly #target: string;
  readonly #topic: string;
  readonly #partition: string;
  readonly #source: { readonly partition: number };
  readonly #outage: TargetOutage;
  readonly #now: () => number;
  /** The oldest record the target does not have, as far as was read. */
  #waiting: { readonly record: LogRecord; readonly end: number } | undefined;

  constructor(
    where: {
      readonly target: string;
      readonly topic: string;
      readonly partition: number;
      readonly outage: TargetOutage;
    },
    metrics: Instruments<typeof FORWARD_METRICS>,
    logger: Logger,
    now: () => number,
  ) {
    this.#metrics = metrics;
    this.#logger = logger;
    this.#target = where.target;
    this.#topic = where.topic;
    this.#partition = String(where.partition);
    this.#source = where;
    this.#outage = where.outage;
    this.#now = now;
  }

  /** The target has a body. */
  delivered(body: Body): void {
    const target = this.#target;
    this.#metrics.requests.inc({ target, outcome: 'delivered' });
    this.#outage.delivered(this.#source);
    this.#metrics.samples.inc({ target }, body.samples);
    this.#metrics.bytes.inc({ target }, body.body.length);
    if (body.droppedHistograms > 0) {
      this.#metrics.dropped.inc({ target, reason: 'custom-buckets-on-1.0' }, body.droppedHistograms);
    }
  }

  /** A record went to `rejects`. */
  rejected(record: LogRecord, reason: RejectReason, samples: number): void {
    const target = this.#target;
    this.#metrics.requests.inc({ target, outcome: 'refused' });
    this.#metrics.dropped.inc({ target, reason: reason.code }, samples);
    this.#logger.warn(
      {
        target,
        partition: this.#partition,
        offset: record.offset,
        reason: reason.code,
        detail: reason.detail,
        samples,
      },
      'record rejected',
    );
  }

  /** An attempt failed and will be made again. */
  readonly retry = (attempt: FailedAttempt, failures: number): void => {
    const target = this.#target;
    this.#metrics.requests.inc({ target, outcome: 'retry' });
    this.#metrics.retries.inc({ target, reason: attempt.reason });
    this.#outage.failed(this.#source, attempt, failures);
  };

  /** A record is on its way; the end of the partition as of its reading. */
  begun(record: LogRecord, end: number): void {
    this.#waiting = { record, end };
  }

  /** The end of the partition as of now. */
  ended(end: number): void {
    if (this.#waiting !== undefined) this.#waiting = { ...this.#waiting, end };
  }

  /** Everything that was read is delivered or rejected. */
  caughtUp(): void {
    this.#waiting = undefined;
  }

  /** Sets the gauges of lag: they grow while a target takes nothing. */
  collect(): void {
    const labels = { target: this.#target, topic: this.#topic, partition: this.#partition };
    const { record, end } = this.#waiting ?? {};
    this.#metrics.lagRecords.set(labels, record === undefined || end === undefined ? 0 : end - record.offset);
    const sinceMs = record?.timestampMs ?? this.#now();
    this.#metrics.lagSeconds.set(labels, Math.max(0, this.#now() - sinceMs) / 1000);
  }

  /** The partition is forwarded elsewhere from now on. */
  released(): void {
    this.#outage.forget(this.#source);
    const labels = { target: this.#target, topic: this.#topic, partition: this.#partition };
    this.#metrics.lagRecords.remove(labels);
    this.#metrics.lagSeconds.remove(labels);
  }
}
