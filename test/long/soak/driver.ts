import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { setImmediate as nextTurn } from 'node:timers/promises';

import { delay } from '@tandem/testing';

import { STEP_MS } from './plan.ts';
import type { Heaps, Order } from './preload.ts';

/** A process that takes this much real time for one step hangs. */
const PATIENCE_MS = 120_000;

/** Moves the clock of the process that has loaded `preload.ts`. */
export class Driver {
  /** In ms since the start. */
  nowMs = 0;
  readonly #server = createServer({ noDelay: true }, (socket) => this.#adopt(socket));
  readonly #startMs: number;
  readonly #events: () => number;
  #socket: Socket | undefined;
  #waiting: { resolve(heaps: Heaps): void; reject(error: Error): void } | undefined;

  /** @param events counts the requests and answers between the process and the outside */
  constructor(startMs: number, events: () => number) {
    this.#startMs = startMs;
    this.#events = events;
  }

  /** The environment of the process. */
  get env(): Readonly<Record<string, string>> {
    return {
      NODE_OPTIONS: `--import=${new URL('preload.js', import.meta.url).href}`,
      SOAK_PORT: String((this.#server.address() as AddressInfo).port),
      SOAK_START_MS: String(this.#startMs),
    };
  }

  async start(): Promise<this> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return this;
  }

  async stop(): Promise<void> {
    this.#socket?.destroy();
    await once(this.#server.close(), 'close');
  }

  /** Moves the clock, and waits until neither the process nor the outside has anything left to do. */
  async step(byMs = STEP_MS): Promise<void> {
    if (this.#socket === undefined) return;
    this.nowMs += byMs;
    for (let before = -1; before !== this.#events();) {
      before = this.#events();
      await nextTurn();
      await this.#order({ toMs: this.nowMs, limitMs: this.nowMs + STEP_MS });
      await nextTurn();
    }
  }

  /** Lets time pass at its real pace until some work is done. */
  async during<T>(work: Promise<T>): Promise<T> {
    const done = work.then(() => true);
    while (!(await Promise.race([done, delay(20)]))) {
      // If the process has ended, the work fails with a better message.
      await this.step(20).catch(() => undefined);
    }
    return work;
  }

  heaps(): Promise<Heaps> {
    return this.#order({ measure: true });
  }

  #adopt(socket: Socket): void {
    this.#socket = socket.setTimeout(PATIENCE_MS, () => socket.destroy());
    createInterface(socket)
      .on('line', (line) => this.#waiting?.resolve(JSON.parse(line) as Heaps))
      .on('error', () => socket.destroy());
    socket.on('close', () => this.#waiting?.reject(this.#gone()));
  }

  #order(order: Order): Promise<Heaps> {
    return new Promise((resolve, reject) => {
      if (this.#socket?.writable !== true) throw this.#gone();
      this.#waiting = { resolve, reject };
      this.#socket.write(`${JSON.stringify(order)}\n`);
    });
  }

  #gone(): Error {
    return new Error(`cannot move the clock after ${this.nowMs} ms: Tandem has ended or hangs`);
  }
}
