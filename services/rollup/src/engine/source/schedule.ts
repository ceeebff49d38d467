import { type PlannedGroup } from '../plan/plan-groups.ts';

/** A group of rules at a time. */
export interface Evaluation {
  readonly group: PlannedGroup;
  /** Unix ms. */
  readonly timeMs: number;
}

/** What a source has given before, as far as the log tells. */
export interface GivenBefore {
  /** Its newest watermark: everything that was due by then. */
  readonly watermarkMs?: number | undefined;
  /** By group: the newest evaluation that all places have recorded, for which every source must have given its part. */
  readonly recordedMs: ReadonlyMap<string, number>;
  /** A group of which nothing is recorded begins behind this time, Unix ms: the watermark of a silent source may be of long ago. */
  readonly beginsAfterMs?: number | undefined;
  /** By group: the last evaluation that was due, where other rules go on in a running source. */
  readonly givenMs?: ReadonlyMap<string, number>;
}

/**
 * How much later groups begin that are new to a running source, ms: by then whoever read the rules at about the same time knows
 * them, and takes their parts.
 */
const HEAD_START_MS = 60_000;

/** Which evaluations are due, by the watermark of a source. */
export class Schedule {
  readonly #groups: readonly PlannedGroup[];
  /** The last evaluation of each group that was due; `undefined`: the next watermark tells where it begins. */
  readonly #lastMs: (number | undefined)[];
  /** The newest evaluation of any group that was due, Unix ms. Asked for each sample. */
  newestMs = -Infinity;
  #watermarkMs: number | undefined;
  readonly #beginsAfterMs: number;

  constructor(groups: readonly PlannedGroup[], { watermarkMs, recordedMs, givenMs, beginsAfterMs }: GivenBefore) {
    this.#groups = groups;
    this.#beginsAfterMs = beginsAfterMs ?? -Infinity;
    this.#watermarkMs = watermarkMs;
    const beginMs = watermarkMs === undefined || givenMs === undefined ? watermarkMs : watermarkMs + HEAD_START_MS;
    this.#lastMs = groups.map(({ id, group }) => {
      const given = givenMs?.get(id);
      if (given !== undefined) return given;
      const due = beginMs === undefined ? undefined : lastDue(group, beginMs);
      const recorded = recordedMs.get(id);
      if (due === undefined) return recorded;
      return Math.max(due, recorded ?? lastDue(group, this.#beginsAfterMs));
    });
    this.#noteNewest();
  }

  /** What has become due, in the order of time, and of the groups. */
  advance(watermarkMs: number): readonly Evaluation[] {
    const due: Evaluation[] = [];
    this.#watermarkMs = Math.max(this.#watermarkMs ?? -Infinity, watermarkMs);
    for (const [index, planned] of this.#groups.entries()) {
      const { intervalMs } = planned.group;
      const untilMs = lastDue(planned.group, watermarkMs);
      const lastMs = this.#lastMs[index] ?? untilMs;
      for (let timeMs = lastMs + intervalMs; timeMs <= untilMs; timeMs += intervalMs) {
        due.push({ group: planned, timeMs });
      }
      this.#lastMs[index] = Math.max(lastMs, untilMs);
    }
    this.#noteNewest();
    return due.sort((a, b) => a.timeMs - b.timeMs);
  }

  /** What other rules go on from, so that none of the same groups is left out: those that are new begin a little later. */
  get given(): GivenBefore {
    const last = this.#groups.map(({ id }, index) => [id, this.#lastMs[index]] as const);
    return {
      watermarkMs: this.#watermarkMs,
      beginsAfterMs: this.#beginsAfterMs,
      recordedMs: new Map(),
      givenMs: new Map(last.filter((one): one is readonly [string, number] => one[1] !== undefined)),
    };
  }

  /** By how much the next evaluation of a group may be behind the watermark, ms. */
  get lagMs(): number {
    return Math.max(0, ...this.#groups.map(({ group }) => group.queryOffsetMs + group.intervalMs));
  }

  /** The evaluation that the group furthest behind has next, Unix ms: none that comes is older. */
  get oldestMs(): number {
    const next = this.#groups.map(({ group }, index) => (this.#lastMs[index] ?? Infinity) + group.intervalMs);
    return Math.min(Infinity, ...next);
  }

  /** The groups of which an evaluation at or after a time was due. */
  givenSince(timeMs: number): readonly PlannedGroup[] {
    return this.#groups.filter((_, index) => (this.#lastMs[index] ?? -Infinity) >= timeMs);
  }

  #noteNewest(): void {
    this.newestMs = Math.max(-Infinity, ...this.#lastMs.map((lastMs) => lastMs ?? -Infinity));
  }
}

function lastDue(
  { intervalMs, evaluationOffsetMs, queryOffsetMs }: PlannedGroup['group'],
  watermarkMs: number,
): number {
  const intervals = Math.floor((watermarkMs - queryOffsetMs - evaluationOffsetMs) / intervalMs);
  return intervals * intervalMs + evaluationOffsetMs;
}
