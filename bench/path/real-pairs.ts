import { realRequests } from '../paced/real-load.ts';
import type { Recording } from '../paced/recording.ts';
import type { Request } from '../paced/senders.ts';
import type { PairsLoad } from './pairs.ts';

/** No replica gets further ahead of its peer than this, in the samples' time. */
const STEP_MS = 5000;

/** Cuts the real load of `paced` into steps that can be sent at full speed. */
export class RealPairs {
  readonly #requests: Iterator<Request, void>;
  #next: IteratorResult<Request, void>;
  #untilMs = 0;

  constructor(recordings: readonly Recording[], series: number, startMs: number) {
    this.#requests = realRequests(recordings, { series, startMs, durationMs: Infinity });
    this.#next = this.#requests.next();
  }

  /** Returns the requests of the next stretch of time. */
  next(durationMs: number): readonly PairsLoad[] {
    return Array.from({ length: Math.ceil(durationMs / STEP_MS) }, () => this.#step());
  }

  #step(): PairsLoad {
    const shards = new Map<unknown, { readonly replica: number; readonly bodies: Uint8Array[] }>();
    const totals = { requests: 0, samples: 0, bytes: 0, samplesOfOne: 0 };
    this.#untilMs += STEP_MS;
    for (; this.#next.done !== true && this.#next.value.dueMs < this.#untilMs; this.#next = this.#requests.next()) {
      const { connection, replica, samples, bodyOf } = this.#next.value;
      const shard = shards.get(connection) ?? { replica, bodies: [] };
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
