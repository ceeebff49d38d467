import { groupNameOf, lastTick, nextTick, type PlannedGroup } from '../plan/planned-group.ts';
import { type Convoy, convoysOf, type Member } from './convoys.ts';

export interface Evaluation {
  readonly group: PlannedGroup;
  /** Unix ms. */
  readonly timeMs: number;
}

/**
 * Returns the time up to which a group has all of its samples, Unix ms. It may be ahead of the watermark.
 *
 * @param isUrgent whether alerts wait for the group
 */
export type Completeness = (group: PlannedGroup, isUrgent: boolean) => number;

/** The progress of a source partition, from which its schedule resumes. */
export interface SourceProgress {
  /** The newest watermark. Every evaluation due by then has been emitted. */
  readonly watermarkMs?: number | undefined;
  /**
   * The newest evaluation of each group that all merge partitions have recorded. Every source must have emitted it.
   */
  readonly recordedMs: ReadonlyMap<string, number>;
  /**
   * A group with no output yet starts after this time (Unix ms), because an idle source's watermark may be very old.
   */
  readonly beginsAfterMs?: number | undefined;
  /** Where groups begin that have taken the place of another version without a reload. */
  readonly replacedMs?: ReadonlyMap<string, number>;
  /** When the groups without any result were added, by name. They have no evaluation that was due before. */
  readonly addedMs?: ReadonlyMap<string, number>;
  /** The last evaluation that was due for each group. It is set when the rules are reloaded. */
  readonly emittedMs?: ReadonlyMap<string, number>;
  /** The groups among those that an earlier reload added, and that have not run yet. */
  readonly waiting?: ReadonlySet<string>;
}

/**
 * Delays the start of a group that a reload added, so that instances that reload at about the same time know the group
 * before its partials arrive.
 */
const HEAD_START_MS = 60_000;

/** Derives the due evaluations from a source partition's watermark. */
export class Schedule {
  readonly #groups: readonly PlannedGroup[];
  /** The last due evaluation of each group, or `undefined` to start at the next watermark. */
  readonly #lastMs: (number | undefined)[];
  /** The newest due evaluation of any group, Unix ms. It is cached because every sample reads it. */
  newestMs = -Infinity;
  /** The newest watermark of any group. */
  #watermarkMs: number | undefined;
  #knownConvoys: readonly Convoy[] | undefined;
  readonly #beginsAfterMs: number;
  /** The ids of groups that were added and that have not run yet. No sample is late for them. */
  readonly #waiting: Set<string>;

  constructor(groups: readonly PlannedGroup[], from: SourceProgress) {
    const { watermarkMs, recordedMs, replacedMs, emittedMs, beginsAfterMs } = from;
    this.#groups = groups;
    this.#beginsAfterMs = beginsAfterMs ?? -Infinity;
    this.#watermarkMs = watermarkMs;
    const addedAtMs = (id: string): number => from.addedMs?.get(groupNameOf(id)) ?? 0;
    const isWaiting = (id: string): boolean =>
      addedAtMs(id) > 0 || emittedMs?.has(id) === false || from.waiting?.has(id) === true;
    this.#waiting = new Set(groups.map(({ id }) => id).filter(isWaiting));
    const startMs = watermarkMs === undefined || emittedMs === undefined ? watermarkMs : watermarkMs + HEAD_START_MS;
    const stoppedMs = recordedMs.size === 0 ? undefined : Math.max(...recordedMs.values());
    this.#lastMs = groups.map((group) => {
      const { id } = group;
      const progress = emittedMs?.get(id) ?? replacedMs?.get(id);
      if (progress !== undefined) return progress;
      const due = startMs === undefined ? undefined : lastDue(group, startMs);
      if (addedAtMs(id) > 0) return Math.max(due ?? -Infinity, lastDue(group, addedAtMs(id)));
      const recorded = recordedMs.get(id);
      // A group whose first evaluation fell into an outage must not begin at the present.
      if (due === undefined) return recorded ?? (stoppedMs === undefined ? undefined : lastDue(group, stoppedMs));
      return Math.max(due, recorded ?? lastDue(group, this.#beginsAfterMs));
    });
    this.#updateNewest();
  }

  get #convoys(): readonly Convoy[] {
    return (this.#knownConvoys ??= convoysOf(this.#groups));
  }

  /** Returns the newly due evaluations, ordered by time and then by group. */
  advance(watermarkMs: number, completeMs?: Completeness): readonly Evaluation[] {
    const due: Evaluation[] = [];
    const marks = this.#marksOf(watermarkMs, completeMs);
    for (const [index, planned] of this.#groups.entries()) {
      const markMs = marks[index] ?? -Infinity;
      if (markMs === -Infinity) continue;
      this.#watermarkMs = Math.max(this.#watermarkMs ?? -Infinity, markMs);
      const untilMs = lastDue(planned, markMs);
      const lastMs = this.#lastMs[index] ?? untilMs;
      for (let timeMs = nextTick(planned, lastMs); timeMs <= untilMs; timeMs = nextTick(planned, timeMs)) {
        due.push({ group: planned, timeMs });
        this.#waiting.delete(planned.id);
      }
      this.#lastMs[index] = Math.max(lastMs, untilMs);
    }
    if (watermarkMs !== -Infinity) this.#watermarkMs = Math.max(this.#watermarkMs ?? -Infinity, watermarkMs);
    this.#updateNewest();
    return due.sort((a, b) => a.timeMs - b.timeMs);
  }

  /** Whether {@link advance} would start a group or return an evaluation. */
  hasDue(watermarkMs: number, completeMs?: Completeness): boolean {
    const isDue = ([index, planned]: Member, markMs: number): boolean =>
      markMs !== -Infinity && lastDue(planned, markMs) > (this.#lastMs[index] ?? -Infinity);
    return this.#convoys.some(({ members, isUrgent }) => {
      let markMs = Infinity;
      // Rollup runs this twice a second. The first group that lacks samples usually holds back its whole convoy.
      for (const member of members) {
        markMs = Math.min(markMs, this.#markOf(member, isUrgent, watermarkMs, completeMs));
        if (!members.some((each) => isDue(each, markMs))) return false;
      }
      return true;
    });
  }

  /** Returns each group's watermark, which is the earliest in its convoy. */
  #marksOf(watermarkMs: number, completeMs: Completeness | undefined): readonly number[] {
    const marks = this.#groups.map(() => watermarkMs);
    for (const { members, isUrgent } of this.#convoys) {
      const markMs = Math.min(...members.map((member) => this.#markOf(member, isUrgent, watermarkMs, completeMs)));
      for (const [index] of members) marks[index] = markMs;
    }
    return marks;
  }

  /** A group begins at the partition's watermark, so that an early start skips nothing. */
  #markOf([index, group]: Member, isUrgent: boolean, watermarkMs: number, completeMs?: Completeness): number {
    return completeMs === undefined || this.#lastMs[index] === undefined
      ? watermarkMs
      : Math.max(watermarkMs, completeMs(group, isUrgent));
  }

  /** The progress to hand over on a reload, so that unchanged groups skip no evaluation. */
  get progress(): SourceProgress {
    const last = this.#groups.map(({ id }, index) => [id, this.#lastMs[index]] as const);
    return {
      watermarkMs: this.#watermarkMs,
      beginsAfterMs: this.#beginsAfterMs,
      recordedMs: new Map(),
      waiting: this.#waiting,
      emittedMs: new Map(last.filter((entry): entry is readonly [string, number] => entry[1] !== undefined)),
    };
  }

  /** The most that a group's next evaluation can lag the watermark. */
  get lagMs(): number {
    return Math.max(0, ...this.#groups.map(({ group }) => group.queryOffsetMs + group.intervalMs));
  }

  /** The time of the oldest evaluation still to come, Unix ms. */
  get oldestMs(): number {
    const next = this.#groups.map((group, index) => nextTick(group, this.#lastMs[index] ?? Infinity));
    return Math.min(Infinity, ...next);
  }

  /** Returns the last evaluation of each group that has already been evaluated at or after a time. */
  emittedSince(timeMs: number): readonly Evaluation[] {
    return this.#groups.flatMap((group, index) => {
      const lastMs = this.#lastMs[index] ?? -Infinity;
      return lastMs >= timeMs && !this.#waiting.has(group.id) ? [{ group, timeMs: lastMs }] : [];
    });
  }

  #updateNewest(): void {
    this.newestMs = Math.max(-Infinity, ...this.#lastMs.map((lastMs) => lastMs ?? -Infinity));
  }
}

function lastDue(planned: PlannedGroup, watermarkMs: number): number {
  return lastTick(planned, watermarkMs - planned.group.queryOffsetMs);
}
