import { compareText, isFarAhead } from '@tandem/prometheus/series';

import { xxh64 } from '../labels/alert-hash.ts';

/** An instance of an alerts cluster, as described by its heartbeat. */
export interface Member {
  /** The stable name that determines the member's position. */
  readonly name: string;
  /** An ID that changes with every restart. */
  readonly life: string;
  /** The advertised `host:port`. */
  readonly address: string;
  /** The configuration hash, which should be equal across the cluster. */
  readonly configHash: string;
  readonly version: string;
}

/** A member with the log time of its last heartbeat, in Unix ms. */
export interface SeenMember {
  readonly member: Member;
  readonly seenAtMs: number;
}

/**
 * Tracks cluster membership from heartbeats. Members are keyed by name, so a restarted instance gets its position
 * back.
 */
export class MemberTable {
  readonly #byName = new Map<string, SeenMember>();
  readonly #timeoutMs: number;
  #lastSeenMs: number | undefined;

  /** @param timeoutMs the time without a heartbeat after which a member counts as gone */
  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  /** Records a heartbeat at its log time. */
  recordHeartbeat(member: Member, seenAtMs: number): void {
    this.#byName.set(member.name, { member, seenAtMs });
    this.#updateLastSeen(seenAtMs);
  }

  /** Notes the time of a record that was just written, which shows whether the log's clock has been set back. */
  followClock(nowMs: number): void {
    if (isFarAhead(this.#lastSeenMs, nowMs)) this.#lastSeenMs = nowMs;
  }

  /** Removes a member that announced its departure. */
  left(name: string, leftAtMs: number): void {
    this.#byName.delete(name);
    this.#updateLastSeen(leftAtMs);
  }

  get(name: string): SeenMember | undefined {
    return this.#byName.get(name);
  }

  /** Returns the names of the members that have timed out. */
  gone(logTimeMs: number): readonly string[] {
    return [...this.#byName].filter(([, { seenAtMs }]) => !this.#isLive(seenAtMs, logTimeMs)).map(([name]) => name);
  }

  /** Returns the members whose last heartbeat lies at least `retentionMs` before `logTimeMs`, or that far after it. */
  pastRetention(logTimeMs: number, retentionMs: number): readonly string[] {
    return [...this.#byName]
      .filter(([, { seenAtMs }]) => Math.abs(logTimeMs - seenAtMs) >= retentionMs)
      .map(([name]) => name);
  }

  /** Returns the members seen within the timeout, sorted by name. */
  live(logTimeMs: number): readonly Member[] {
    return [...this.#byName.values()]
      .filter(({ seenAtMs }) => this.#isLive(seenAtMs, logTimeMs))
      .map(({ member }) => member)
      .toSorted((a, b) => compareText(a.name, b.name));
  }

  /** Counts the live members with a lower name. The position determines how long an instance waits before sending. */
  positionOf(name: string, logTimeMs: number): number {
    return this.live(logTimeMs).filter((member) => compareText(member.name, name) < 0).length;
  }

  /** Returns the time of the latest heartbeat or departure of any member, if there was one. */
  lastSeenMs(): number | undefined {
    return this.#lastSeenMs;
  }

  #isLive(seenAtMs: number, logTimeMs: number): boolean {
    return logTimeMs - seenAtMs < this.#timeoutMs && !isFarAhead(seenAtMs, logTimeMs);
  }

  #updateLastSeen(timeMs: number): void {
    this.#lastSeenMs = Math.max(this.#lastSeenMs ?? timeMs, timeMs);
  }
}

/**
 * Picks a group's owner by rendezvous hashing. When an instance leaves, only its groups move, and they spread evenly.
 * Returns `undefined` if there are no instances.
 *
 * @param names the unique instance names
 */
export function ownerOf(groupId: string, names: readonly string[]): string | undefined {
  let owner: { readonly name: string; readonly rank: bigint } | undefined;
  for (const name of names) {
    const rank = xxh64(`${name}\u0000${groupId}`);
    if (owner === undefined || rank > owner.rank) owner = { name, rank };
  }
  return owner?.name;
}
