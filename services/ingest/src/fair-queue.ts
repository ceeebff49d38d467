import type { Clock } from '@tandem/runtime/time';

/** Requests get about this much of each turn of the event loop. The other services of the process need theirs. */
const SLICE_MS = 2;
/** A tenant may hold this share of the bytes that the others leave free. */
const SHARE = 0.75;

type Waiter = () => void;

/**
 * Shares ingest among tenants, and a tenant's share among its senders. They take turns however many connections each
 * has, so a flood slows down its own sender.
 */
export class FairQueue {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #maxBytes: number;
  /** By tenant and sender. Whoever is first in a map is next. */
  readonly #waiting = new Map<string, Map<string, Waiter[]>>();
  readonly #bytes = new Map<string, number>();
  #allBytes = 0;
  /** The start of this turn's slice on the monotonic clock. It is absent while no request has come in this turn. */
  #sliceAtMs: number | undefined;

  /** @param maxBytes the limit on the bodies of all requests in flight */
  constructor(clock: Pick<Clock, 'now'>, maxBytes: number) {
    this.#clock = clock;
    this.#maxBytes = maxBytes;
  }

  /** Counts a body until `release`. Returns false, and counts nothing, if its tenant has had its share. */
  reserve(tenant: string, bytes: number): boolean {
    const held = this.#bytes.get(tenant) ?? 0;
    if (held > 0 && held + bytes > SHARE * (this.#maxBytes - this.#allBytes + held)) return false;
    this.#count(tenant, bytes);
    return true;
  }

  release(tenant: string, bytes: number): void {
    this.#count(tenant, -bytes);
  }

  /** Returns a promise if the request has to wait. The caller must do its work as soon as that resolves. */
  turn(tenant: string, sender: string): Promise<void> | undefined {
    if (this.#sliceAtMs === undefined) this.#openSlice();
    if (this.#waiting.size === 0 && this.#hasTime) return undefined;
    const senders = this.#waiting.get(tenant) ?? new Map<string, Waiter[]>();
    const waiters = senders.get(sender) ?? [];
    this.#waiting.set(tenant, senders.set(sender, waiters));
    return new Promise((resolve) => waiters.push(resolve));
  }

  get #hasTime(): boolean {
    return this.#clock.now() - (this.#sliceAtMs ?? -Infinity) < SLICE_MS;
  }

  #openSlice(): void {
    this.#sliceAtMs = this.#clock.now();
    setImmediate(() => void this.#serve());
  }

  async #serve(): Promise<void> {
    this.#sliceAtMs = undefined;
    if (this.#waiting.size === 0) return;
    this.#openSlice();
    do {
      this.#next()?.();
      // The request does its work before this continues.
      await Promise.resolve();
    } while (this.#waiting.size > 0 && this.#hasTime);
  }

  #next(): Waiter | undefined {
    return rotate(this.#waiting, (senders) => [
      rotate(senders, (waiters) => [waiters.shift(), waiters.length]),
      senders.size,
    ]);
  }

  #count(tenant: string, bytes: number): void {
    const held = (this.#bytes.get(tenant) ?? 0) + bytes;
    if (held === 0) this.#bytes.delete(tenant);
    else this.#bytes.set(tenant, held);
    this.#allBytes += bytes;
  }
}

/** Takes a waiter from the first queue of a map, and puts that queue last unless nothing is left in it. */
function rotate<Queue>(
  queues: Map<string, Queue>,
  take: (queue: Queue) => readonly [waiter: Waiter | undefined, left: number],
): Waiter | undefined {
  const [first] = queues;
  if (first === undefined) return undefined;
  const [name, queue] = first;
  const [waiter, left] = take(queue);
  queues.delete(name);
  if (left > 0) queues.set(name, queue);
  return waiter;
}
