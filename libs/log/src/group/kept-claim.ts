import { randomInt } from 'node:crypto';

import { LogError } from '../log-error.ts';
import type { Claim } from '../log.ts';
import type { OutgoingRecord } from '../record.ts';

const STAMP_BITS = 40;

/** A driver's claim that stores a random number with a commit, by which its author can know it again. */
export interface StampedClaim extends Claim {
  /** The stamp of the commit that `position` is from, if it had one and the log has kept it. */
  readonly stamp: number | undefined;
  commit(next: number, outputs?: readonly OutgoingRecord[], progress?: string, stamp?: number): Promise<void>;
}

type Mark = Pick<StampedClaim, 'position' | 'stamp'>;

/**
 * A claim that outlasts the driver's. A commit that is interrupted waits for the driver's next claim, whose stamp shows
 * whether the commit has happened. If not, it is sent again.
 */
export class KeptClaim implements Claim {
  readonly topic: string;
  readonly partition: number;
  readonly position: number;
  readonly progress: string | undefined;
  readonly reset: Claim['reset'];
  readonly signal: AbortSignal;
  readonly #ending = new AbortController();
  #held: StampedClaim;
  #committed: Mark;
  #inDoubt: Mark | undefined;
  #wake: (() => void) | undefined;

  constructor(first: StampedClaim) {
    this.topic = first.topic;
    this.partition = first.partition;
    this.position = first.position;
    this.progress = first.progress;
    this.reset = first.reset;
    this.signal = this.#ending.signal;
    this.#held = first;
    this.#committed = first;
  }

  /** Goes on under the driver's next claim. Returns false if the last commit is not known to be this claim's own. */
  continueWith(next: StampedClaim): boolean {
    const isOwn = isAt(next, this.#committed) || isAt(next, this.#inDoubt);
    if (!isOwn || this.signal.aborted) return false;
    this.#held = next;
    this.#wake?.();
    return true;
  }

  end(): void {
    this.#ending.abort();
    this.#wake?.();
  }

  async commit(next: number, outputs?: readonly OutgoingRecord[], progress?: string): Promise<void> {
    if (this.#inDoubt !== undefined) throw new Error(`cannot commit ${this.#name}: another commit is in flight`);
    const mark = { position: next, stamp: randomInt(2 ** STAMP_BITS) };
    this.#inDoubt = mark;
    try {
      for (let held = await this.#validClaim(); !isAt(held, mark); held = await this.#validClaim()) {
        if (await succeeds(held.commit(next, outputs, progress, mark.stamp))) break;
      }
      this.#committed = mark;
    } catch (error) {
      this.end();
      throw error;
    } finally {
      this.#inDoubt = undefined;
    }
  }

  async #validClaim(): Promise<StampedClaim> {
    while (!this.signal.aborted) {
      if (!this.#held.signal.aborted) return this.#held;
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
    throw new LogError('fenced', `cannot commit ${this.#name}: the claim has ended`);
  }

  get #name(): string {
    return `"${this.topic}" partition ${this.partition}`;
  }
}

function isAt({ position, stamp }: Mark, mark: Mark | undefined): boolean {
  return stamp !== undefined && stamp === mark?.stamp && position === mark.position;
}

/** Resolves to false if the same commit may succeed under another claim, and rejects if it cannot. */
async function succeeds(commit: Promise<void>): Promise<boolean> {
  try {
    await commit;
    return true;
  } catch (error) {
    if (error instanceof LogError && (error.reason === 'unavailable' || error.reason === 'fenced')) return false;
    throw error;
  }
}
