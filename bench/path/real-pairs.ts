import { realRequests, type RealShape } from '../paced/real-load.ts';
import type { Recording } from '../paced/recording.ts';
import type { Request } from '../paced/senders.ts';
import type { PairsLoad, Shard } from './pairs.ts';

/** No replica gets further ahead of its peer than this, in the samples' time. */
const STEP_MS = 5000;

export interface RealSize extends RealShape {
  /** Per replica. Half of them are scraped every 15 s and half every 30 s. */
  readonly series: number;
  readonly tenants?: number;
}

/** Cuts the real load of `paced` into steps that can be sent at full speed. */
export class RealPairs {
  readonly #requests: Iterator<Request, void>;
  #next: IteratorResult<Request, void>;
  readonly #tenants: number | undefined;
  #untilMs = 0;

  constructor(recordings: readonly Recording[], { tenants, ...size }: RealSize, startMs: number) {
    this.#tenants = tenants;
    this.#requests = realRequests(recordings, { ...size, startMs, durationMs: Infinity });
    this.#next = this.#requests.next();
  }

  /** Returns the requests of the next stretch of time. */
  next(durationMs: number): readonly PairsLoad[] {
    return Array.from({ length: Math.ceil(durationMs / STEP_MS) }, () => this.#step());
  }

  #step(): PairsLoad {
    const shards = new Map<unknown, Shard & { readonly bodies: Uint8Array[] }>();
    const totals = { requests: 0, samples: 0, bytes: 0, samplesOfOne: 0 };
    this.#untilMs += STEP_MS;
    for (; this.#next.done !== true && this.#next.value.dueMs < this.#untilMs; this.#next = this.#requests.next()) {
      const { connection, cluster = 0, replica, samples, bodyOf } = this.#next.value;
      const tenant = this.#tenants === undefined ? undefined : `team-${cluster % this.#tenants}`;
      const shard = shards.get(connection) ?? { tenant, replica, bodies: [] };
      const body = bodyOf('v1');
      shards.set(connection, shard);
      shard.bodies.push(body);
      totals.requests++;
      totals.samples += samples;
      totals.bytes += body.length;
      if (replica === 0) totals.samplesOfOne += samples;
    }
    return { protocol: 'v1', shards: [...shards.values()], ...totals };
  }
}
