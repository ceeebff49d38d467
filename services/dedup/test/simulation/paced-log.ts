import { setImmediate as nextTurn } from 'node:timers/promises';

import { type ReadRequest, type RecordBatch } from '@tandem/log';

import { SimulatedLog, type ClientOptions, type SimulatedStorage } from '../simulated-log.ts';

/** The number of event-loop turns that each batch of a read takes. The lists are cycled. */
export interface Pace {
  /** The pace of live reads. */
  readonly work: readonly [number, ...number[]];
  /** The pace of takeovers, catch-ups and look-backs. */
  readonly beside: readonly [number, ...number[]];
}

/** Delays reads so that catch-ups join the live position at varying offsets. */
export class PacedLog extends SimulatedLog {
  readonly #pace: Pace;

  constructor(storage: SimulatedStorage, options: ClientOptions & { readonly pace: Pace }) {
    super(storage, options);
    this.#pace = options.pace;
  }

  override async *read(request: ReadRequest): AsyncIterable<RecordBatch> {
    const turns = request.until === undefined ? this.#pace.work : this.#pace.beside;
    let n = 0;
    for await (const batch of super.read(request)) {
      for (let left = turns[n++ % turns.length] ?? 0; left > 0; left--) await nextTurn();
      yield batch;
    }
  }
}
