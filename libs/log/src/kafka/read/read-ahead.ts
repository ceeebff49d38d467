import { borrowBytes, returnBytes } from './fetch-budget.ts';

/**
 * A fetch of this size needs no budget, because a broker may send as much in one stored batch whatever was asked.
 * Readers that have stalled with the whole budget therefore stop nobody.
 */
const FREE_BYTES = 1_048_576;
const MAX_BYTES = 8 * 1_048_576;
const GROWTH = 4;
/** A near broker answers sooner, and larger fetches from it would only cost memory. */
const LONG_WAIT_MS = 10;
/** Records differ in size, and a fetch that ends just short of a range's end costs another round trip. */
const SPARE = 1.25;

/**
 * Sizes the fetches of one read, which holds two responses: the one that is being consumed, and the next. Only a
 * response tells where the next begins, so a distant broker needs large fetches instead of several at once. They grow
 * while the consumer waits for records that the broker already has, and shrink when it does not.
 */
export class ReadAhead {
  readonly #batchBytes: number;
  #wantedBytes: number;
  /** An estimate of what the broker has for this read beyond the last response. */
  #backlogBytes = 0;
  #nextLoan = 0;
  #consumedLoan = 0;
  #isClosed = false;

  constructor(batchBytes: number) {
    this.#batchBytes = Math.min(batchBytes, MAX_BYTES);
    this.#wantedBytes = this.#batchBytes;
  }

  /** Returns the size of the next fetch. It takes the place of any earlier one that was not handed over. */
  reserve(): number {
    const bytes = Math.ceil(Math.min(this.#wantedBytes, Math.max(FREE_BYTES, this.#backlogBytes)));
    const free = Math.min(bytes, FREE_BYTES);
    returnBytes(this.#nextLoan);
    this.#nextLoan = this.#isClosed ? 0 : borrowBytes(bytes - free);
    return free + this.#nextLoan;
  }

  /** Notes a response that has covered `offsets`, after which `offsetsLeft` could be fetched at once. */
  answered(bytes: number, offsets: number, offsetsLeft: number): void {
    this.#backlogBytes = offsets > 0 && offsetsLeft > 0 ? SPARE * offsetsLeft * (bytes / offsets) : 0;
  }

  /** The fetch may have been too large to arrive in time, so the next is small. */
  failed(): void {
    this.#wantedBytes = this.#batchBytes;
    this.#backlogBytes = 0;
  }

  /** The consumer gets the next response, after it has waited so long. */
  handOver(waitedMs: number): void {
    this.#consumedLoan += this.#nextLoan;
    this.#nextLoan = 0;
    if (waitedMs < LONG_WAIT_MS) this.#wantedBytes = Math.max(this.#batchBytes, this.#wantedBytes / 2);
    else if (this.#backlogBytes > 0) this.#wantedBytes = Math.min(MAX_BYTES, this.#wantedBytes * GROWTH);
  }

  /** The consumer has taken all of its response. */
  consumed(): void {
    returnBytes(this.#consumedLoan);
    this.#consumedLoan = 0;
  }

  close(): void {
    this.#isClosed = true;
    this.consumed();
    returnBytes(this.#nextLoan);
    this.#nextLoan = 0;
  }
}
