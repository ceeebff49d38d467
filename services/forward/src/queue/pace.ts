import { LogError, type LogRecord, type Position } from '@tandem/log';
import type { Logger } from '@tandem/runtime/telemetry';

import type { Target } from '../config/target.ts';
import { type Head, type HeadReader, Heads, type PacedPosition, timeOf } from './heads.ts';
import { Wakeup } from './wakeup.ts';

type Partition = Pick<Position, 'topic' | 'partition'>;

export interface PaceOptions {
  readonly target: Pick<Target, 'name' | 'maxLeadMs'>;
  readonly log: HeadReader;
  /**
   * Returns the positions of all partitions that have to stay together, whoever forwards them. They are those of the
   * given tenant, or else of the tenants that the target does not hold.
   */
  readonly positions: (tenant?: string) => Promise<readonly PacedPosition[]>;
  /** Returns the oldest record that has yet to be written, if its writer is behind. */
  readonly unwritten?: () => Promise<Head | undefined> | undefined;
  readonly logger: Logger;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
  /** Ends reads of the log. */
  readonly signal: AbortSignal;
}

interface Waiter extends Partition {
  readonly timeMs: number;
  readonly sinceMs: number;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
  isLogged: boolean;
}

/** Other instances are polled at a tenth of the time for which the horizon has stood still, within these bounds. */
const MIN_POLL_MS = 200;
const MAX_POLL_MS = 2000;
const LOG_AFTER_MS = 30_000;

/**
 * Keeps the partitions of a target together in sample time, because a store refuses samples that are much older than
 * its newest one, in whichever series. Records may be sent up to a horizon, which is `max_lead` after the oldest
 * undelivered record. The partition with that record is never held, so some partition can always go on.
 */
export class Pace {
  readonly #options: PaceOptions;
  readonly #heads: Heads;
  readonly #waiters = new Set<Waiter>();
  readonly #news = new Wakeup();
  #horizonMs: number;
  #slowest: Head | undefined;
  #hasNews = false;
  #isPolling = false;

  constructor(options: PaceOptions) {
    this.#options = options;
    this.#heads = new Heads(options.log, options.target.maxLeadMs, options.now, options.signal);
    this.#horizonMs = options.target.maxLeadMs === 0 ? Infinity : -Infinity;
  }

  /** Returns the pace of a parked tenant. A store judges the age of a sample by the newest of the same tenant. */
  ofTenant(tenant: string): Pace {
    return new Pace({ ...this.#options, positions: () => this.#options.positions(tenant) });
  }

  /** Whether a record is beyond the horizon. */
  holds(record: LogRecord): boolean {
    return timeOf(record) > this.#horizonMs;
  }

  /**
   * Waits until the horizon has reached a partition's first record, or the signal aborts. The partition must have
   * committed that record's offset, or it would wait for itself.
   *
   * @throws {LogError} if the log fails in a way that waiting does not cure
   */
  async wait(record: LogRecord, { topic, partition }: Partition, signal: AbortSignal): Promise<void> {
    if (signal.aborted || !this.holds(record)) return;
    let leave = (): void => undefined;
    await new Promise<void>((resolve, reject) => {
      const sinceMs = this.#options.now();
      const waiter = { topic, partition, timeMs: timeOf(record), sinceMs, resolve, reject, isLogged: false };
      leave = () => {
        signal.removeEventListener('abort', leave);
        this.#waiters.delete(waiter);
        if (this.#waiters.size === 0) this.#news.wake();
        resolve();
      };
      signal.addEventListener('abort', leave);
      this.#waiters.add(waiter);
      this.#announce();
      if (!this.#isPolling) void this.#poll();
    }).finally(() => leave());
  }

  /** Reports a commit of this process, so that those who wait for it need not wait for the next poll too. */
  committed({ topic, partition }: Partition): void {
    if (this.#slowest?.topic === topic && this.#slowest.partition === partition) this.#announce();
  }

  #announce(): void {
    this.#hasNews = true;
    this.#news.wake();
  }

  /** Runs while any partition waits. Never rejects. */
  async #poll(): Promise<void> {
    const { now } = this.#options;
    this.#isPolling = true;
    let movedAtMs = now();
    while (this.#waiters.size > 0) {
      const beforeMs = this.#horizonMs;
      await this.#refresh();
      if (this.#horizonMs !== beforeMs) movedAtMs = now();
      for (const waiter of this.#waiters) this.#review(waiter);
      if (this.#hasNews || this.#waiters.size === 0) continue;
      await this.#news.sleep(Math.min(MAX_POLL_MS, Math.max(MIN_POLL_MS, (now() - movedAtMs) / 10)));
    }
    this.#isPolling = false;
  }

  async #refresh(): Promise<void> {
    const { positions, unwritten, target } = this.#options;
    this.#hasNews = false;
    // Without a partition that is behind, the horizon still has to end somewhere, so that it is looked at again.
    const askedMs = Math.max(...Array.from(this.#waiters, ({ timeMs }) => timeMs));
    try {
      // A record that is written between the two looks is found by the second.
      const coming = await unwritten?.();
      const written = await this.#heads.oldest(await positions());
      this.#slowest = (coming?.timeMs ?? Infinity) < (written?.timeMs ?? Infinity) ? coming : written;
      this.#horizonMs = Math.min(this.#slowest?.timeMs ?? Infinity, askedMs) + target.maxLeadMs;
    } catch (error) {
      if (error instanceof LogError && error.retryable) return;
      for (const { reject } of this.#waiters) reject(error);
      this.#waiters.clear();
    }
  }

  #review(waiter: Waiter): void {
    const { target, logger, now } = this.#options;
    const { topic, partition, timeMs, sinceMs } = waiter;
    if (timeMs <= this.#horizonMs) {
      this.#waiters.delete(waiter);
      waiter.resolve();
    } else if (!waiter.isLogged && this.#slowest !== undefined && now() - sinceMs >= LOG_AFTER_MS) {
      waiter.isLogged = true;
      const waitsFor = `${this.#slowest.topic}/${this.#slowest.partition}`;
      logger.info(
        { target: target.name, topic, partition, waitsFor },
        'partition is max_lead ahead of another, and waits for it',
      );
    }
  }
}
