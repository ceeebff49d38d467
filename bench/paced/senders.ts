import { Agent } from 'node:http';

import type { Protocol } from '@tandem/remote-write';
import { delay } from '@tandem/testing';

import type { Sent } from '../path/relays.ts';
import { Overloaded, post } from '../path/send.ts';

export const PAIRS = 8;
export const SAMPLES_PER_REQUEST = 2000;

/** Senders that are this late do not run at their pace any more. */
const MAX_LATE_MS = 20_000;

export const LOADS = ['real', 'steady'] as const;

export interface Load {
  readonly kind: (typeof LOADS)[number];
  /** Series per replica, of all pairs together. */
  readonly series: number;
}

export interface Span extends Pick<Load, 'series'> {
  /** Unix ms. */
  readonly startMs: number;
  readonly durationMs: number;
}

export interface Request {
  /** From the start of the run. */
  readonly dueMs: number;
  readonly cluster?: number;
  readonly replica: number;
  readonly samples: number;
  /** Requests with the same one are sent in order, each after the answer to the last. */
  readonly connection?: object;
  readonly bodyOf: (protocol: Protocol) => Uint8Array;
}

export interface Receiver {
  /** They get the requests in turn, as behind a load balancer. */
  readonly urls: readonly string[];
  readonly protocol: Protocol;
}

/** Sends the same samples to all receivers. */
export class Senders {
  readonly #receivers: readonly (Receiver & { readonly last: WeakMap<object, Promise<void>> })[];
  readonly #agent = new Agent({ keepAlive: true, maxSockets: 64, timeout: 4000 });
  readonly #sent = { requests: 0, samples: 0, samplesOfOne: 0, bytes: { v1: 0, v2: 0 } };

  constructor(receivers: readonly Receiver[]) {
    this.#receivers = receivers.map((receiver) => ({ ...receiver, last: new WeakMap() }));
  }

  /** What each receiver has been sent so far. */
  get sent(): Sent & { readonly bytes: Readonly<Record<Protocol, number>> } {
    return structuredClone(this.#sent);
  }

  /** Rejects with `Overloaded` if the senders cannot keep their pace. */
  async run(requests: Iterable<Request>, startMs: number): Promise<void> {
    const open = new Map<Promise<unknown>, number>();
    try {
      for (const request of requests) {
        const dueMs = startMs + request.dueMs;
        await delay(Math.max(0, dueMs - Date.now()));
        const [oldestMs = dueMs] = open.values();
        if (Date.now() - oldestMs > MAX_LATE_MS) {
          const late = Date.now() - dueMs > MAX_LATE_MS / 2 ? 'the senders' : 'an answer';
          await Promise.all(open.keys());
          throw new Overloaded(`${late} fell ${MAX_LATE_MS / 1000} s behind`);
        }
        const sending = this.#send(request);
        open.set(sending, dueMs);
        // A request that has failed stays open, and so ends the run.
        sending.then(
          () => open.delete(sending),
          () => undefined,
        );
      }
      await Promise.all(open.keys());
    } finally {
      this.#agent.destroy();
    }
  }

  #send({ samples, replica, bodyOf, connection = {} }: Request): Promise<unknown> {
    this.#sent.requests++;
    this.#sent.samples += samples;
    if (replica === 0) this.#sent.samplesOfOne += samples;
    const posts = [...new Set(this.#receivers.map(({ protocol }) => protocol))].flatMap((protocol) => {
      const body = bodyOf(protocol);
      this.#sent.bytes[protocol] += body.length;
      return this.#receivers
        .filter((receiver) => receiver.protocol === protocol)
        .map(({ urls, last }) => {
          const url = urls[this.#sent.requests % urls.length] ?? '';
          const posted = Promise.resolve(last.get(connection)).then(() => post(url, this.#agent, protocol, body));
          last.set(connection, posted);
          return posted;
        });
    });
    return Promise.all(posts);
  }
}
