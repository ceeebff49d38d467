import { ActiveTime } from '@tandem/prometheus/series';

import { type ObservedRecord, ReplicaLife } from './replica-life.ts';

/** A replica is gone after this much silence, or when its write-ahead log can no longer hold its backlog. */
const GONE_SILENT_MS = 1_800_000;
const GONE_MS = 3 * 3_600_000;
/** Beyond this many replicas without a slot, the least recently heard is forgotten. */
const MAX_WITHOUT_SLOT = 16;
/** A target counts as down for two slow scrapes after a report. */
const DOWN_MS = 130_000;
/** The limit on down reports, across all replicas. Further reports are ignored. */
const MAX_REPORTS = 512;

/** The lives of the replicas of a cluster, or of one shard. It outlasts elections and vacancies. */
export class Replicas {
  /** Sorted by name, so that no choice depends on the order of their arrival. */
  all: readonly ReplicaLife[];
  /** Counts the times that a replica was heard which was unknown or gone. */
  #arrivals = 0;

  constructor(lives: readonly ReplicaLife[] = []) {
    this.all = byName(lives);
  }

  /** The replicas that the election chooses from. */
  get slotted(): readonly ReplicaLife[] {
    return this.all.filter(({ hasSlot }) => hasSlot);
  }

  /** The replicas that the merge waits for. */
  get present(): readonly ReplicaLife[] {
    return this.all.filter(({ isGone }) => !isGone);
  }

  /** Log time of the newest record with samples, Unix ms. */
  get heardAtMs(): number {
    return this.all.reduce((newestMs, { heardAtMs }) => Math.max(newestMs, heardAtMs), -Infinity);
  }

  get arrivals(): number {
    return this.#arrivals;
  }

  get(replica: string): ReplicaLife | undefined {
    return this.all.find((life) => life.replica === replica);
  }

  inSlot(replica: string): ReplicaLife | undefined {
    return this.all.find((life) => life.replica === replica && life.hasSlot);
  }

  /** Returns a replica's life, and starts one for an unknown replica. */
  open(replica: string): ReplicaLife {
    let life = this.get(replica);
    if (life === undefined) {
      const others = this.all.filter(({ hasSlot }) => !hasSlot).sort((a, b) => a.heardAtMs - b.heardAtMs);
      life = new ReplicaLife(replica);
      this.all = byName([...this.slotted, ...others.slice(1 - MAX_WITHOUT_SLOT), life]);
    }
    return life;
  }

  /** Forgets all replicas, which then begin anew with their next records. */
  clear(): void {
    this.all = [];
  }

  /** Takes the slots of some replicas. All that stays of them is how far they have come, for their backlog. */
  release(leaving: readonly ReplicaLife[]): void {
    this.all = this.all.flatMap((life) => {
      if (!leaving.includes(life)) return life;
      const { replica, heardAtMs, silentMs, highMs, down, isGone } = life;
      return isGone ? [] : Object.assign(new ReplicaLife(replica), { heardAtMs, silentMs, highMs, down });
    });
  }

  /**
   * Notes how far a record's replica has come, and that the others are silent.
   *
   * @param elected is never gone, even if it sends nothing, as to a shard with series that only a standby has
   */
  hear({ replica, timestampMs, maxTimestampMs }: ObservedRecord, elected: string | undefined): void {
    if (maxTimestampMs === undefined) return;
    const beforeMs = this.heardAtMs;
    const nowMs = Math.max(beforeMs, timestampMs);
    const sender = this.open(replica);
    if (sender.isGone) this.#arrivals++;
    sender.heardAtMs = nowMs;
    sender.silentMs = 0;
    sender.highMs = Math.max(sender.highMs, maxTimestampMs);
    for (const life of this.all) {
      if (life === sender || life.isGone) continue;
      life.silentMs += ActiveTime.counted(nowMs - beforeMs);
      const isGone = life.silentMs >= GONE_SILENT_MS || nowMs - life.heardAtMs >= GONE_MS;
      if (isGone && life.replica !== elected) this.#giveUp(life);
    }
    if (elected !== undefined) this.expect(elected);
  }

  /** Waits for a replica that is elected before it has sent anything, which makes the others its standbys. */
  expect(replica: string): void {
    const { heardAtMs } = this;
    if (heardAtMs !== -Infinity && this.get(replica)?.isGone !== false) this.open(replica).heardAtMs = heardAtMs;
  }

  /** Notes the targets that the replica which was just heard reports down. Returns how many exceeded the limit. */
  report(replica: string, targets: readonly string[]): number {
    const { down, heardAtMs } = this.open(replica);
    for (const [target, atMs] of down) {
      if (atMs >= heardAtMs - DOWN_MS) break;
      down.delete(target);
    }
    let room = MAX_REPORTS - this.all.reduce((sum, life) => sum + life.down.size, 0);
    let overlooked = 0;
    for (const target of targets) {
      if (down.delete(target) || room-- > 0) down.set(target, heardAtMs);
      else overlooked++;
    }
    return overlooked;
  }

  /** Returns the targets that are down for one replica but not for the other. */
  downOnlyFor(replica: string, other: string): readonly string[] {
    const down = this.get(other)?.down;
    return [...(this.get(replica)?.down.keys() ?? [])].filter((target) => down?.has(target) !== true);
  }

  /** A replica that is gone stays known only for as long as it has a slot. */
  #giveUp(life: ReplicaLife): void {
    Object.assign(life, { heardAtMs: -Infinity, silentMs: 0, down: new Map() });
    if (!life.hasSlot) this.release([life]);
  }
}

function byName(lives: readonly ReplicaLife[]): readonly ReplicaLife[] {
  return lives.toSorted((a, b) => (a.replica < b.replica ? -1 : 1));
}
