import type { RecordReader } from '@tandem/log';
import type { Supervisor } from '@tandem/runtime/lifecycle';

import type { Reporting } from './metrics.ts';
import type { RetentionLoss, Unread } from './retention-loss.ts';

/** What a target still has to receive from one partition. */
export interface PartitionLag extends Unread {
  /** The offset of the oldest undelivered record. */
  readonly from: number;
  readonly ageMs: number;
}

/** The retention of the topics that are forwarded. */
export interface Retention {
  readonly timeMs: number;
  /** The age at which undelivered samples can be removed, if that is not `timeMs`. */
  readonly backlogMs?: number;
  /** The size limit of each partition, if there is one. */
  readonly bytes: number | undefined;
  /** Whether undelivered samples outlast `timeMs` until space is short. */
  readonly keepsBacklog?: boolean;
  /** Whether even younger ones are removed when space is short. */
  readonly dropsOldest?: boolean;
}

interface LagWatchOptions extends Reporting {
  readonly backlogs: () => readonly PartitionLag[];
  readonly retention: Retention;
  /** Returns the share of the log's room that the target's backlog takes. */
  readonly roomUsed?: () => number;
  readonly loss: Pick<RetentionLoss, 'check'>;
  readonly log: Pick<RecordReader, 'read'>;
}

const CHECK_EVERY_MS = 5000;
/** The gap between the two thresholds keeps a lag that hovers around one of them from flooding the log. */
const BEHIND_MS = 60_000;
const CAUGHT_UP_MS = 30_000;
/** From here on a backlog is read a second time, so that its samples can be counted if retention removes them. */
const COUNT_FROM_RATIO = 0.5;
const WARN_FROM_RATIO = 0.75;
const WARN_EVERY_MS = 300_000;
/** The size of a backlog is extrapolated from this many of its newest offsets. */
const SAMPLED_OFFSETS = 32;

/** Reports when a target falls behind or catches up, how close its backlog is to being deleted, and when that begins. */
export class LagWatch {
  readonly #options: LagWatchOptions;
  #isBehind = false;
  #isLosing = false;
  #warnedAtMs = -Infinity;

  constructor(options: LagWatchOptions) {
    this.#options = options;
  }

  /** Checks periodically until the signal aborts. */
  run(supervisor: Supervisor, signal: AbortSignal): Promise<void> {
    const task = { name: `lag of ${this.#options.target}`, problem: 'cannot measure the lag of a store', signal };
    return supervisor.repeat(task, { firstMs: 0, intervalMs: CHECK_EVERY_MS }, () => this.check(signal));
  }

  /** Never rejects. The signal ends the reads that estimate the backlog's size. */
  async check(signal: AbortSignal): Promise<void> {
    const { target, retention, metrics, logger, now } = this.#options;
    const backlogs = this.#options.backlogs();
    const ageMs = Math.max(0, ...backlogs.map((backlog) => backlog.ageMs));
    // The lanes of a partition overlap, so only its oldest counts.
    const oldestLast = backlogs.toSorted((a, b) => b.from - a.from);
    const oldest = [...new Map(oldestLast.map((lag) => [`${lag.topic}/${lag.partition}`, lag])).values()];
    const records = oldest.reduce((sum, { from, until }) => sum + until - from, 0);
    const fields = { target, lag_seconds: Math.round(ageMs / 1000), lag_records: records };
    const wasBehind = this.#isBehind;
    this.#isBehind = ageMs >= (wasBehind ? CAUGHT_UP_MS : BEHIND_MS);
    if (this.#isBehind && !wasBehind) logger.warn(fields, 'store is falling behind');
    if (wasBehind && !this.#isBehind) logger.info(fields, 'store has caught up');

    const bySize = Math.max(0, ...(await Promise.all(oldest.map((backlog) => this.#sizeRatio(backlog, signal)))));
    const byRoom = records > 0 ? (this.#options.roomUsed?.() ?? 0) : 0;
    const byTime = ageMs / (retention.backlogMs ?? retention.timeMs);
    const { ratio, limit } = nearestLimit(retention, { byTime, bySize, byRoom });
    const lost = await this.#options.loss.check(backlogs, ratio >= COUNT_FROM_RATIO, signal);
    if (signal.aborted) return;
    metrics.retentionUsed.set({ target }, ratio);
    const wasLosing = this.#isLosing;
    // A target that stays at the edge of retention loses records on and off, which is one loss.
    this.#isLosing = lost !== undefined || (wasLosing && ratio >= WARN_FROM_RATIO);
    if (lost !== undefined && (!wasLosing || now() - this.#warnedAtMs >= WARN_EVERY_MS)) {
      this.#warnedAtMs = now();
      const verb = wasLosing ? 'continues' : 'has begun';
      logger.error({ ...fields, ...lost }, `retention ${verb} to remove samples that the store has not received`);
    }
    if (this.#isLosing || ratio < WARN_FROM_RATIO || now() - this.#warnedAtMs < WARN_EVERY_MS) return;
    this.#warnedAtMs = now();
    logger.warn(
      { ...fields, limit, seconds_left: Math.max(0, Math.round((ageMs / ratio - ageMs) / 1000)) },
      'retention is about to remove samples that the store has not received',
    );
  }

  async #sizeRatio({ topic, partition, from, until }: PartitionLag, signal: AbortSignal): Promise<number> {
    const { log, retention } = this.#options;
    const sampled = Math.min(SAMPLED_OFFSETS, until - from);
    if (retention.bytes === undefined || sampled <= 0) return 0;
    let bytes = 0;
    try {
      for await (const { records } of log.read({ topic, partition, from: until - sampled, until, signal })) {
        for (const { value, headers } of records) bytes += (value?.length ?? 0) + JSON.stringify(headers).length;
      }
    } catch {
      // The forwarder reports an unavailable log, and the backlog's age still counts.
    }
    return ((bytes / sampled) * (until - from)) / retention.bytes;
  }
}

/** Takes the shares of each limit that a backlog has used, and returns the limit at which it will first lose samples. */
export function nearestLimit(
  { keepsBacklog = false, dropsOldest = false }: Pick<Retention, 'keepsBacklog' | 'dropsOldest'>,
  { byTime, bySize, byRoom }: Readonly<Record<'byTime' | 'bySize' | 'byRoom', number>>,
): { readonly ratio: number; readonly limit: string } {
  const time = { ratio: byTime, limit: 'stream.samples_retention_time' };
  const size = { ratio: bySize, limit: 'stream.samples_retention_size' };
  const room = { ratio: byRoom, limit: 'the disk or storage.max_size' };
  const limits = [keepsBacklog && byRoom < byTime ? room : time, size, ...(dropsOldest ? [room] : [])];
  return limits.reduce((nearest, next) => (next.ratio > nearest.ratio ? next : nearest));
}
