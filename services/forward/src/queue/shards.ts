import { inTurn } from '@tandem/runtime/time';

import type { QueueSettings } from '../config/queue.ts';
import { shardsOf } from './divide.ts';
import { type Piece, type Size, sizeOf } from './piece.ts';

/** Series do not spread evenly, so each shard is planned with room to spare. */
const FILL = 0.7;
const GROWTH = 4;
const MAX_ROUND_BYTES = 64 * 1_048_576;
/** Sharding costs CPU, and gains nothing if rounds are faster than this. */
const SLOW_ROUND_MS = 50;
/** Time in which this process was busy does not make a round slow, up to this much. A slower target still gets shards. */
const MAX_BUSY_MS = 1000;

/**
 * Decides how many requests a partition sends at once. The number is a power of two, so every shard is a union of
 * {@link max} finest shards. Those separate what arrived before a crash from what did not.
 */
export class Shards {
  readonly max: number;
  readonly #min: number;
  #allowed: number;
  #used: number;

  constructor({ minShards, maxShards }: QueueSettings) {
    this.max = 2 ** Math.floor(Math.log2(maxShards));
    this.#min = Math.min(this.max, 2 ** Math.ceil(Math.log2(minShards)));
    this.#allowed = this.#min;
    this.#used = this.#min;
  }

  /** Returns how much the next round may hold. */
  capacity(request: Size, shards = this.#allowed): Size {
    const requests = requestsIn(shards);
    return { samples: request.samples * requests, bytes: Math.min(MAX_ROUND_BYTES, request.bytes * requests) };
  }

  /** Returns how much the next round may hold if shards are added first. */
  grownCapacity(request: Size): Size {
    return this.capacity(request, Math.min(this.max, this.#allowed * GROWTH));
  }

  /** Divides each group of a round into as few shards as hold it. Groups never share a shard. */
  async assign(groups: readonly (readonly Piece[])[], request: Size): Promise<readonly (readonly Piece[])[]> {
    this.#used = this.#countFor(groups.flat(), request);
    const shards: (readonly Piece[])[] = [];
    for (const pieces of groups) {
      const count = this.#countFor(pieces, request);
      shards.push(...(count === 1 ? [pieces] : await this.#divide(pieces, count)));
    }
    return shards;
  }

  #countFor(pieces: readonly Piece[], request: Size): number {
    const { samples, bytes } = sizeOf(pieces);
    const needed = Math.max(samples / request.samples, bytes / request.bytes);
    let count = this.#min;
    while (count < this.#allowed && requestsIn(count) < needed) count *= 2;
    return count;
  }

  async #divide(pieces: readonly Piece[], count: number): Promise<readonly (readonly Piece[])[]> {
    const shards = Array.from({ length: count }, (): Piece[] => []);
    for (const piece of pieces) {
      const parts = await inTurn(() => shardsOf(piece, count));
      if (parts.length === 0) shards[0]?.push(piece);
      // Even a single part replaces the piece, because only the part tells progress its shard.
      for (const part of parts) shards[part.index]?.push(part);
    }
    return shards;
  }

  /** `isBehind` says that a full round of late records waits, and `busyMs` for how long the event loop had work. */
  adapt(
    { isBehind, hadRetries }: Record<'isBehind' | 'hadRetries', boolean>,
    durationMs: number,
    busyMs: number,
  ): void {
    const waitedMs = durationMs - Math.min(busyMs, MAX_BUSY_MS);
    if (hadRetries || waitedMs < SLOW_ROUND_MS) this.#allowed = Math.max(this.#min, this.#allowed / 2);
    else this.#allowed = isBehind ? Math.min(this.max, this.#allowed * GROWTH) : this.#used;
  }
}

function requestsIn(shards: number): number {
  return Math.max(1, shards * FILL);
}
