import type { PartitionResponse } from '../wire/fetch.ts';

/** A follower that has lost its leader goes on answering with nothing, so the leader is asked again this often. */
const LEASE_MS = 2500;
/** The leader goes on naming a follower that only this client cannot reach. */
const AVOID_MS = 30_000;

/** The leader is asked this often for a damaged batch, after the followers have been. */
const LEADER_ATTEMPTS = 3;

/**
 * Chooses the broker for each fetch of one read (KIP-392). A follower returns only committed records, so it can delay
 * a reader but not mislead it. Whenever it fails or lags, the leader serves the read.
 */
export class ReplicaChoice {
  readonly #rack: string;
  readonly #now: () => number;
  #follower: { readonly nodeId: number; readonly until: number; readonly offset: number } | undefined;
  #isAtFollower = false;
  #leaderOnlyUntil = -Infinity;
  /** The brokers that have yet to be asked for a batch that came damaged. */
  #search: number[] | undefined;

  /** @param rack is empty to read from the leader alone */
  constructor(rack: string, now = (): number => performance.now()) {
    this.#rack = rack;
    this.#now = now;
  }

  next(leader: number): { readonly nodeId: number; readonly rack: string } {
    const other = this.#search?.shift();
    if (other !== undefined) {
      this.#isAtFollower = other !== leader;
      return { nodeId: other, rack: '' };
    }
    const now = this.#now();
    const follower = this.#follower !== undefined && now < this.#follower.until ? this.#follower.nodeId : leader;
    this.#isAtFollower = follower !== leader;
    return { nodeId: follower, rack: now < this.#leaderOnlyUntil ? '' : this.#rack };
  }

  answered(offset: number, response: Pick<PartitionResponse, 'preferredReplica' | 'lastStableOffset'>): void {
    if (this.#isAtFollower) return;
    const { preferredReplica: nodeId, lastStableOffset } = response;
    const isStuck = this.#follower?.offset === offset && offset < lastStableOffset;
    this.#follower = nodeId < 0 || isStuck ? undefined : { nodeId, until: this.#now() + LEASE_MS, offset };
    if (nodeId >= 0 && isStuck) this.#leaderOnlyUntil = this.#now() + LEASE_MS;
  }

  /** Takes note of a damaged batch. Returns whether it is worth another fetch, since each replica has its own copy. */
  damaged({ leader, inSync }: { readonly leader: number; readonly inSync: readonly number[] }): boolean {
    const followers = inSync.filter((nodeId) => nodeId !== leader);
    this.#search ??= [...followers, ...Array<number>(LEADER_ATTEMPTS).fill(leader)];
    return this.#search.length > 0;
  }

  /** Ends the search for a whole copy of a batch. */
  passed(): void {
    this.#search = undefined;
  }

  /** Returns whether the failure was a follower's, which says nothing about the partition. */
  failed(): boolean {
    if (!this.#isAtFollower) return false;
    this.#isAtFollower = false;
    this.#follower = undefined;
    this.#leaderOnlyUntil = this.#now() + AVOID_MS;
    return true;
  }
}
