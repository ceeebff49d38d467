import { setTimeout as delay } from 'node:timers/promises';

import type { Logger } from '@tandem/runtime/telemetry';
import { sleep } from '@tandem/runtime/time';
import type { Redis } from 'ioredis';

import type { LeaseListener } from '../lease.ts';
import { reconnectDelayMs } from './connection.ts';
import { answerWithin, messageOf, RedisError } from './errors.ts';
import { parseStored, type StoredLease } from './scripts.ts';

interface ChangeFeedOptions {
  readonly channel: string;
  readonly subscriber: (attempt: number) => Redis;
  /** Lists all stored leases. */
  readonly list: () => Promise<readonly StoredLease[]>;
  readonly timeoutMs: number;
  readonly resyncMs: number;
  readonly logger: Logger;
}

/**
 * Reports lease changes through pub/sub. Redis drops messages while a subscriber is disconnected, so the feed also
 * resyncs with the stored leases after each connect and periodically.
 */
export class ChangeFeed {
  readonly #options: ChangeFeedOptions;
  readonly #listeners = new Set<LeaseListener>();
  readonly #known = new Map<string, StoredLease>();
  /** The clusters for which a message arrived during the current resync, if one is running. */
  #seenDuringResync: Set<string> | undefined;
  /** Resolves when the feed is up to date, and rejects if it fails first. */
  #live: PromiseWithResolvers<void> | undefined;
  #controller: AbortController | undefined;

  constructor(options: ChangeFeedOptions) {
    this.#options = options;
  }

  /**
   * Resolves once the watch is active. The signal ends the watch.
   *
   * @throws {RedisError} if the watch cannot start
   */
  async watch(listener: LeaseListener, signal: AbortSignal): Promise<void> {
    if (isAborted(signal)) return;
    const placeholder: LeaseListener = () => undefined;
    this.#listeners.add(placeholder);
    this.#start();
    try {
      await answerWithin(this.#live?.promise ?? Promise.resolve(), this.#options.timeoutMs);
      if (!isAborted(signal)) this.#add(listener, signal);
    } finally {
      this.#remove(placeholder);
    }
  }

  close(): void {
    this.#listeners.clear();
    this.#stop();
  }

  #add(listener: LeaseListener, signal: AbortSignal): void {
    // Wrap the listener, because the same function may be registered twice.
    const wrapper: LeaseListener = (lease) => listener(lease);
    this.#listeners.add(wrapper);
    signal.addEventListener('abort', () => this.#remove(wrapper), { once: true });
  }

  #remove(listener: LeaseListener): void {
    this.#listeners.delete(listener);
    if (this.#listeners.size === 0) this.#stop();
  }

  #start(): void {
    if (this.#controller !== undefined) return;
    this.#controller = new AbortController();
    this.#live = untilLive();
    void this.#run(this.#controller.signal);
  }

  #stop(): void {
    this.#controller?.abort();
    this.#controller = undefined;
    this.#live?.reject(new RedisError('the watch has ended'));
    this.#live = undefined;
    this.#known.clear();
  }

  async #run(signal: AbortSignal): Promise<void> {
    let failures = 0;
    for (let attempt = 0; !signal.aborted; attempt++) {
      const subscriber = this.#options.subscriber(attempt);
      try {
        await this.#follow(subscriber, signal, () => (failures = 0));
      } catch (error) {
        if (isAborted(signal)) break;
        if (failures++ === 0) this.#fail(error);
      } finally {
        subscriber.disconnect();
      }
      await sleep(reconnectDelayMs(failures), signal);
    }
  }

  #fail(error: unknown): void {
    this.#options.logger.warn({ error: messageOf(error) }, 'cannot watch lease changes, retrying');
    this.#live?.reject(new RedisError(messageOf(error)));
    this.#live = untilLive();
  }

  /** Follows one connection until it ends, and then throws. */
  async #follow(subscriber: Redis, signal: AbortSignal, onLive: () => void): Promise<never> {
    const { channel, timeoutMs, resyncMs } = this.#options;
    const ended = rejectOnEnd(subscriber, signal);
    const step = <T>(promise: Promise<T>): Promise<T> => Promise.race([answerWithin(promise, timeoutMs), ended]);
    subscriber.on('message', (_channel, text) => this.#onMessage(text, signal));
    await step(subscriber.connect());
    await step(subscriber.subscribe(channel));
    for (;;) {
      await Promise.race([this.#resync(signal), ended]);
      this.#live?.resolve();
      onLive();
      await Promise.race([delay(resyncMs, undefined, { signal, ref: false }), ended]);
      await step(subscriber.ping());
    }
  }

  async #resync(signal: AbortSignal): Promise<void> {
    const seen = (this.#seenDuringResync = new Set<string>());
    const stored = await this.#options.list();
    this.#seenDuringResync = undefined;
    if (signal.aborted) return;
    const clusters = new Set(stored.map(({ lease }) => lease.cluster));
    for (const entry of stored) {
      if (this.#hasChanged(entry, seen)) this.#notify(entry);
    }
    for (const cluster of this.#known.keys()) {
      if (!clusters.has(cluster) && !seen.has(cluster)) this.#known.delete(cluster);
    }
  }

  /** A message received during the resync may be newer. Otherwise the store wins, even if it has lost changes. */
  #hasChanged({ lease, changedAtUs }: StoredLease, seen: ReadonlySet<string>): boolean {
    const known = this.#known.get(lease.cluster)?.changedAtUs;
    if (known === undefined || !seen.has(lease.cluster)) return known !== changedAtUs;
    return changedAtUs > known;
  }

  #onMessage(text: string, signal: AbortSignal): void {
    const stored = signal.aborted ? undefined : parseStored(text);
    if (stored === undefined) return;
    const { cluster } = stored.lease;
    const known = this.#known.get(cluster);
    if (known !== undefined && known.changedAtUs >= stored.changedAtUs) return;
    this.#seenDuringResync?.add(cluster);
    this.#notify(stored);
  }

  #notify(stored: StoredLease): void {
    this.#known.set(stored.lease.cluster, stored);
    for (const listener of [...this.#listeners]) {
      try {
        listener(stored.lease);
      } catch (error) {
        this.#options.logger.error({ error }, 'a lease change listener failed');
      }
    }
  }
}

/** This is a function so that TypeScript does not narrow `aborted` across an await. */
function isAborted(signal: AbortSignal): boolean {
  return signal.aborted;
}

/** Nobody may be waiting when the feed fails, so its rejection counts as handled. */
function untilLive(): PromiseWithResolvers<void> {
  const live: PromiseWithResolvers<void> = Promise.withResolvers();
  live.promise.catch(() => undefined);
  return live;
}

function rejectOnEnd(subscriber: Redis, signal: AbortSignal): Promise<never> {
  const ended = new Promise<never>((_resolve, reject) => {
    let lastError: unknown = new RedisError('the connection has ended');
    subscriber.on('error', (error: unknown) => (lastError = error));
    subscriber.once('end', () => reject(new RedisError(messageOf(lastError))));
    signal.addEventListener('abort', () => reject(new RedisError('the watch has ended')), { once: true });
  });
  ended.catch(() => undefined);
  return ended;
}
