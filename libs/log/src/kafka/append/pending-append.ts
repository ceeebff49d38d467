import type { LogError } from '../../log-error.ts';
import type { OutgoingRecord, Position } from '../../record.ts';

/** An `append` call in flight. It settles once each of its records is acknowledged or rejected. */
export class PendingAppend {
  /** Monotonic ms. */
  readonly deadline: number;
  readonly settled: Promise<readonly Position[]>;
  readonly #positions: Position[];
  #remaining: number;
  #failure: LogError | undefined;
  #settle: (failure: LogError | undefined) => void = () => undefined;

  constructor(records: readonly OutgoingRecord[], deadline: number) {
    this.deadline = deadline;
    this.#positions = records.map(({ topic, partition }) => ({ topic, partition, offset: -1 }));
    this.#remaining = records.length;
    this.settled = new Promise((resolve, reject) => {
      this.#settle = (failure) => (failure === undefined ? resolve(this.#positions) : reject(failure));
    });
  }

  acknowledge(index: number, offset: number): void {
    const position = this.#positions[index];
    if (position !== undefined)
      this.#positions[index] = { offset, topic: position.topic, partition: position.partition };
    this.#settleRecord();
  }

  /** Fails one record. The broker may still have written it. */
  reject(error: LogError): void {
    this.#failure ??= error;
    this.#settleRecord();
  }

  #settleRecord(): void {
    this.#remaining -= 1;
    if (this.#remaining === 0) this.#settle(this.#failure);
  }
}
