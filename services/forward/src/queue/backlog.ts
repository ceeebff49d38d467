import type { LogRecord } from '@tandem/log';
import { HEADER } from '@tandem/records';
import { declaredLength } from '@tandem/remote-write';

import type { Size } from './piece.ts';

/** Reading pauses at these sizes, whatever the settings allow. */
const MAX_HELD_BYTES = 8 * 1_048_576;
export const MAX_RECORDS = 10_000;

export interface Waiting extends Size {
  readonly record: LogRecord;
  readonly readAtMs: number;
}

/** The records that have been read but not yet taken into a round. */
export class Backlog {
  readonly #waiting: Waiting[] = [];
  #samples = 0;
  #bytes = 0;
  #heldBytes = 0;

  get length(): number {
    return this.#waiting.length;
  }

  get records(): LogRecord[] {
    return this.#waiting.map(({ record }) => record);
  }

  get first(): Waiting | undefined {
    return this.#waiting[0];
  }

  /** Whether there is no point in waiting for more records. */
  fills({ samples, bytes }: Size): boolean {
    const isAtBound = this.#heldBytes >= MAX_HELD_BYTES || this.#waiting.length >= MAX_RECORDS;
    return isAtBound || this.#samples >= samples || this.#bytes >= bytes;
  }

  push(record: LogRecord, readAtMs: number): void {
    // A damaged record is rejected when it is prepared.
    const declared = Number(record.headers[HEADER.samples]);
    const samples = Number.isSafeInteger(declared) ? declared : 0;
    const bytes = record.value === null ? 0 : (declaredLength(record.value) ?? 0);
    const waiting = { record, readAtMs, samples, bytes };
    this.#waiting.push(waiting);
    this.#count(waiting, 1);
  }

  shift(): void {
    const waiting = this.#waiting.shift();
    if (waiting !== undefined) this.#count(waiting, -1);
  }

  #count({ record, samples, bytes }: Waiting, sign: number): void {
    this.#samples += sign * samples;
    this.#bytes += sign * bytes;
    this.#heldBytes += sign * (record.value?.length ?? 0);
  }
}
