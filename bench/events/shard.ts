import { compress } from '@tandem/remote-write';

import { SAMPLES_PER_REQUEST } from '../paced/senders.ts';

const MAX_SERIES_BYTES = 512;

/** Takes the requests of one shard, which must arrive in order. */
export interface Outlet {
  send(body: Uint8Array, samples: number): void;
  /** Forgets the requests that still wait. */
  clear(): void;
}

/** A shard of Prometheus' remote-write queue. It sends a request when that is full, or at its deadline. */
export class Shard {
  readonly #outlet: Outlet;
  readonly #bytes = Buffer.allocUnsafeSlow(SAMPLES_PER_REQUEST * MAX_SERIES_BYTES);
  #length = 0;
  #samples = 0;
  #sentAtMs = 0;

  constructor(outlet: Outlet) {
    this.#outlet = outlet;
  }

  add(series: Uint8Array, nowMs: number): void {
    this.#bytes.set(series, this.#length);
    this.#length += series.length;
    if (++this.#samples === SAMPLES_PER_REQUEST) this.flush(nowMs);
  }

  flush(nowMs: number, deadlineMs = 0): void {
    if (nowMs - this.#sentAtMs < deadlineMs) return;
    if (this.#samples > 0) this.#outlet.send(compress(this.#bytes.subarray(0, this.#length)), this.#samples);
    this.#sentAtMs = nowMs;
    this.#empty();
  }

  /** Loses all that has not been sent. */
  drop(): void {
    this.#empty();
    this.#outlet.clear();
  }

  #empty(): void {
    this.#length = 0;
    this.#samples = 0;
  }
}
