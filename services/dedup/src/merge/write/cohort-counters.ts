// When a counter changes its replica, the store must not see a reset or a leap that never happened (SPEC.md, "Counters").
import { upKeyOf } from '@tandem/remote-write';

import type { Moment } from '../moment.ts';
import type { Cohort } from '../sent/cohorts.ts';
import { isOwed, progressOf } from '../situation.ts';
import { BATCHES_MS } from '../waits.ts';
import { OwnReadings } from './own-readings.ts';
import { firstOfEach, heldOf, type Picked, recordsOf, valueOf } from './picked.ts';
import { followsFill, mayFall } from './plain-way.ts';

/** Who has sent some samples, and what is known of their counters. */
export interface Supply {
  readonly replica: string;
  /** The time from which its scrapes are taken whole, Unix ms. */
  readonly fromMs: number;
  /** What a comparison of those scrapes with the output has found, if there was one. */
  readonly compared?: 'same' | 'differs';
}

interface Subject {
  readonly key: number;
  readonly cohort: Cohort;
  /** NaN if the output shows none. */
  readonly intervalMs: number;
  readonly isElectedAway: boolean;
}

/** Leaves out the samples of a cohort that would make one of its counters fall or leap. All lists are oldest first. */
export class CohortCounters {
  readonly #moment: Moment;
  readonly #subject: Subject;

  constructor(moment: Moment, subject: Subject) {
    this.#moment = moment;
    this.#subject = subject;
  }

  /** Returns those of the chosen samples that cannot cause a false step later on, when the elected replica continues. */
  async safeToJoin(picks: readonly Picked[], supply: Supply): Promise<readonly Picked[]> {
    if (picks.length === 0) return picks;
    const { view, elected } = this.#moment;
    if (supply.replica !== elected.replica)
      return (await this.#overshoots(picks)) ? [] : this.#withoutNewCounters(picks, supply.replica);
    if (supply.compared !== 'same') return this.#withoutUnowed(picks);
    // A comparison goes by timestamps, which a wrong clock can have set.
    const unowed = picks.filter(({ sent }) => !isOwed(view.situation, sent));
    return this.#withoutLower(picks, unowed);
  }

  /** Returns those that follow the output without a false step. */
  async withoutSteps(picks: readonly Picked[], supply: Supply, intervalMs: number): Promise<readonly Picked[]> {
    const kept = await this.#withoutFalseSteps(await this.#withoutDips(picks, supply, intervalMs), supply);
    return this.#withoutLeapsFromAhead(kept);
  }

  /** Returns those of the elected replica's samples that may be released. */
  async withoutFalls(due: readonly Picked[]): Promise<readonly Picked[]> {
    const picks = await this.#withoutFalseSteps(due, this.#moment.elected);
    return this.#withoutLeapsFromAhead(await this.#withoutLower(picks, picks));
  }

  /** Leaves out the doubted samples that are below the output, unless the elected replica has seen their counter reset. */
  async #withoutLower(picks: readonly Picked[], doubted: readonly Picked[]): Promise<readonly Picked[]> {
    const { elected } = this.#moment;
    const lower = doubted.filter(({ piece, at }) => mayFall(this.#moment, piece, at));
    if (lower.length === 0) return picks;
    const own = this.#readingsOf(elected.replica, lower);
    const unexplained = lower.filter((picked) => !own.showsReset(picked));
    return this.#withoutCounters(picks, unexplained);
  }

  /**
   * A plain tracker has dropped what the elected replica sent as a standby. Unless a comparison has found the same
   * counters, that starts or takes over a counter only if the first sample that the tracker forwards continues it.
   */
  async #withoutUnowed(picks: readonly Picked[]): Promise<readonly Picked[]> {
    const { view, elected } = this.#moment;
    const joins = (row: number): boolean =>
      !view.isLive(row) || view.sourceOf(row) !== elected.replica || view.isReplaced(row);
    const unowed = picks.filter(({ sent, row, isStale }) => !isStale && !isOwed(view.situation, sent) && joins(row));
    if (unowed.length === 0) return picks;
    const next = firstOfEach(this.#owed());
    const alone = unowed.filter(({ row }) => next.get(row)?.isStale !== false);
    return this.#withoutCounters(picks, alone);
  }

  /**
   * Checks whether a standby's scrape does not belong in a hole, whatever its timestamp says. That is so if most counters
   * rise from the output to a sample of the elected replica that waits, and the standby's values do not lie in between.
   */
  async #overshoots(picks: readonly Picked[]): Promise<boolean> {
    const { view } = this.#moment;
    const untilMs = picks.at(-1)?.timestampMs ?? Infinity;
    const after = firstOfEach(this.#owed().filter(({ timestampMs, isStale }) => !isStale && timestampMs > untilMs));
    if (after.size === 0) return false;
    const boundsOf = (row: number): readonly [number, number] => {
      const next = after.get(row);
      return [view.table.value(row), next === undefined ? NaN : valueOf(next)];
    };
    const rises = ({ row }: Picked): boolean => {
      const [last, next] = boundsOf(row);
      return view.isLive(row) && next > last;
    };
    const isOutside = (picked: Picked): boolean => {
      const [last, next] = boundsOf(picked.row);
      return valueOf(picked) < last || valueOf(picked) > next;
    };
    const newest = firstOfEach(picks.filter(({ isStale }) => !isStale).reverse());
    const rising = [...newest.values()].filter(rises);
    if (!rising.some(isOutside)) return false;
    const counters = rising.filter(await this.#counterTest(rising));
    return counters.filter(isOutside).length > counters.length / 2;
  }

  /**
   * A standby starts a counter only if the elected replica will not come with other values of it. That is so if it has
   * taken over other counters of the scrape, which were compared, or if it may add the whole target.
   */
  async #withoutNewCounters(picks: readonly Picked[], standby: string): Promise<readonly Picked[]> {
    const { view, elected } = this.#moment;
    const { cohort, intervalMs, isElectedAway } = this.#subject;
    const fresh = picks.filter(({ row }) => !view.isLive(row));
    if (fresh.length === 0) return picks;
    const isCounter = await this.#counterTest(picks);
    const { reachedMs = -Infinity } = progressOf(view.situation, elected.replica) ?? {};
    const own = firstOfEach(heldOf(cohort, view, intervalMs).filter(({ isStale }) => !isStale));
    const stepMs = intervalMs || Infinity;
    const isInDoubt = ({ row, timestampMs }: Picked): boolean =>
      timestampMs > reachedMs + stepMs || (own.get(row)?.timestampMs ?? Infinity) < timestampMs + stepMs;
    const inDoubt = new Set(fresh.filter(isInDoubt).map(({ row }) => row));
    const isCompared = picks.some((picked) => view.isLive(picked.row) && isCounter(picked));
    const mayStart = !isElectedAway && (isCompared || this.#mayAddTarget(standby));
    const starting = fresh.filter(({ row }) => !mayStart || inDoubt.has(row));
    return without(picks, starting.filter(isCounter));
  }

  /** A standby may add guests, and with the operator's word a target whose `up` the elected replica still lacks. */
  #mayAddTarget(standby: string): boolean {
    const { view, open, elected } = this.#moment;
    const { key } = this.#subject;
    const { inventory } = open.recent;
    const { nowMs, fillsNewTargets } = view.situation;
    const theirs = inventory.get(standby, key, nowMs);
    if (theirs === undefined || inventory.get(elected.replica, upKeyOf(key), nowMs) !== undefined) return false;
    return theirs.sent.isGuest || (fillsNewTargets && theirs.sent.arrivedMs >= theirs.sinceMs + BATCHES_MS);
  }

  /**
   * A series that has fallen behind its cohort joins with samples that no comparison has judged. Those below its last
   * value are left out if a counter would seem to be reset.
   */
  async #withoutDips(picks: readonly Picked[], supply: Supply, intervalMs: number): Promise<readonly Picked[]> {
    const { view } = this.#moment;
    const { table } = view;
    // No comparison judges a timestamp that is far ahead.
    const isCompared = ({ piece, at, timestampMs }: Picked): boolean =>
      supply.compared !== undefined && piece.timeMs(at) === timestampMs;
    const isJudged = (picked: Picked): boolean => isCompared(picked) && picked.timestampMs >= supply.fromMs;
    const lower = picks.filter((picked) => !isJudged(picked) && mayFall(this.#moment, picked.piece, picked.at));
    if (lower.length === 0) return picks;
    const isCounter = await this.#counterTest(lower);
    const higher = firstOfEach(picks.filter((picked) => valueOf(picked) >= table.value(picked.row)));
    const isDip = (picked: Picked): boolean => {
      const { row, timestampMs } = picked;
      const comesBack = higher.has(row);
      // A fall after a value that continues the output is one that this replica has seen itself.
      if (timestampMs > (higher.get(row)?.timestampMs ?? Infinity)) return false;
      if (isCounter(picked)) return comesBack || !isCompared(picked);
      // Any other series may be a gauge, so it loses only a sample in whose place its last one stands.
      return comesBack && timestampMs - table.lastMs(row) <= intervalMs;
    };
    return without(picks, lower.filter(isDip));
  }

  /**
   * Dedup compares the replicas when it moves a cohort, so it misses counters that resume after a stale marker or arrive
   * later. This drops a resumed value that would look like a reset, and a standby's late value that would leap.
   */
  async #withoutFalseSteps(
    picks: readonly Picked[],
    { replica, compared }: Omit<Supply, 'fromMs'>,
  ): Promise<readonly Picked[]> {
    const { view, elected } = this.#moment;
    const { table } = view;
    const mayLeap = (row: number): boolean =>
      (compared === undefined || table.hasEnded(row)) && replica !== elected.replica && view.sourceOf(row) !== replica;
    const mayResume = (row: number): boolean =>
      table.hasEnded(row) && (view.sourceOf(row) !== replica || view.isReplaced(row));
    const doubted = picks.filter(
      ({ row, isStale }) => !isStale && view.isLive(row) && (mayLeap(row) || mayResume(row)),
    );
    if (doubted.length === 0) return picks;
    const own = this.#readingsOf(replica, doubted);
    const stepping = doubted.filter((picked) => {
      const { row, timestampMs } = picked;
      const reading = { row, timestampMs, value: valueOf(picked) };
      // Nothing is gained by holding back a fall that has to come.
      if (isOwed(view.situation, picked.sent) && own.staysBelow(reading)) return false;
      return (mayResume(row) && own.fallsFalsely(reading)) || (mayLeap(row) && own.leaps(reading));
    });
    return this.#withoutCounters(picks, stepping);
  }

  /** Leaves out the values from before a reset that a fill has shown, if a wrong clock has put them after it. */
  async #withoutLeapsFromAhead(picks: readonly Picked[]): Promise<readonly Picked[]> {
    const doubted = picks.filter(
      ({ piece, at, row, timestampMs }) => piece.timeMs(at) !== timestampMs && followsFill(this.#moment, row),
    );
    if (doubted.length === 0) return picks;
    const own = this.#readingsOf(this.#moment.elected.replica, doubted);
    const leaping = doubted.filter((picked) => own.lacksReset({ row: picked.row, value: valueOf(picked) }));
    return this.#withoutCounters(picks, leaping);
  }

  /** Returns the elected replica's waiting samples that a plain tracker has forwarded. */
  #owed(): readonly Picked[] {
    const { view } = this.#moment;
    const { cohort, intervalMs } = this.#subject;
    return heldOf(cohort, view, intervalMs).filter(({ sent }) => isOwed(view.situation, sent));
  }

  #readingsOf(replica: string, picks: readonly Picked[]): OwnReadings {
    const rows = picks.map(({ row }) => row);
    return new OwnReadings(this.#moment.view.table, this.#subject.cohort.parts, replica, rows);
  }

  /** Leaves out those of the doubted samples that belong to counters. */
  async #withoutCounters(picks: readonly Picked[], doubted: readonly Picked[]): Promise<readonly Picked[]> {
    return without(picks, doubted.filter(await this.#counterTest(doubted)));
  }

  /** Returns a function that tells which of some samples belong to counters. It may have to read their records again. */
  async #counterTest(picks: readonly Picked[]): Promise<(picked: Picked) => boolean> {
    const isCounter = await this.#moment.reader.countersOf(recordsOf(picks));
    return ({ piece, at }) => isCounter(piece.sent, piece.position(at));
  }
}

function without(picks: readonly Picked[], leftOut: readonly Picked[]): readonly Picked[] {
  const all = new Set(leftOut);
  return picks.filter((picked) => !all.has(picked));
}
