import {
  BATCHES_MS,
  type CatchUp,
  catchUpAfter,
  IN_TIME,
  isCatchingUp,
  mayOvertake,
  OVERTAKEN_MS,
  type RequestTimes,
} from '../election/catch-up.ts';
import { type ReplicaRecord, tableKeyOf } from '../replica-record.ts';

/** Beyond this many senders in a partition, the one that was heard longest ago is forgotten. */
const MAX_SENDERS = 4096;

const PUNCTUAL: CatchUp = { reachedMs: 0, delayMs: 0, pauseMs: Infinity, resumedMs: 0, ...IN_TIME };

export function senderOf({ record, headers }: ReplicaRecord): string {
  return `${tableKeyOf(record.key)} ${headers.agent ?? ''}`;
}

/** Knows which senders without a replica are catching up. Those of a tenant that have no cluster label count as one. */
export class CatchingSenders {
  /** In the order in which they were last heard. */
  readonly #byName = new Map<string, CatchUp>();

  /**
   * Notes a sender's request. Returns whether it may have overtaken others. Its first one may be late because of a pause
   * that is out of sight, as after a takeover.
   */
  hear(name: string, request: RequestTimes): boolean {
    const sender = catchUpAfter(this.#byName.get(name) ?? PUNCTUAL, request);
    this.#byName.delete(name);
    this.#byName.set(name, sender);
    const [oldest] = this.#byName.size > MAX_SENDERS ? this.#byName.keys() : [];
    if (oldest !== undefined) this.#byName.delete(oldest);
    return mayOvertake(sender, request.nowMs);
  }

  /** Checks whether a sender's last two requests are known and close, so that its next pause can be judged. */
  knowsPace(sender: string): boolean {
    return (this.#byName.get(sender)?.pauseMs ?? Infinity) <= OVERTAKEN_MS;
  }

  /** Returns a sender's newest sample (Unix ms), or ∞ if it is unknown. */
  reachedMs(sender: string): number {
    return this.#byName.get(sender)?.reachedMs ?? Infinity;
  }

  /** Returns how long a sender's samples wait at a hole. */
  waitMs(sender: string, nowMs: number): number {
    return isCatchingUp(this.#byName.get(sender), nowMs) ? OVERTAKEN_MS : BATCHES_MS;
  }
}
