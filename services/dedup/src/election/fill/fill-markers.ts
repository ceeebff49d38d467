import { SEND_SKEW_MS, type Orphan } from '../seam-table.ts';
import { ABSENT, BY_STANDBY, HELD_MS, LAST_MS, STALE, type FillSeries } from './fill-series.ts';
import { type FillTargets } from './fill-targets.ts';

/** How far past a held marker the standby must be until a series counts as one it does not have: shards may be late. */
const PATIENCE_MS = 30_000;

/**
 * How the series of a fill end: the elected replica's stale markers are held until it is known whether the standby goes on,
 * and where only the standby went on, an end is made when nobody does any more (SPEC.md, "Fills").
 */
export class FillMarkers {
  readonly #series: FillSeries;
  readonly #targets: FillTargets;
  #standbyHighMs = -Infinity;
  #leaderHighMs = -Infinity;
  #dueMs = Infinity;
  #held = 0;
  #suppressed = 0;
  /** Held markers of series that the standby has ended, too. */
  #ended: Orphan[] = [];

  constructor(series: FillSeries, targets: FillTargets) {
    this.#series = series;
    this.#targets = targets;
  }

  /** A record of the elected replica, and the newest sample in it, Unix ms. */
  leaderReached(timestampMs: number): void {
    this.#leaderHighMs = Math.max(this.#leaderHighMs, timestampMs);
  }

  /** A record of the standby, and the newest sample in it, Unix ms. */
  standbyReached(timestampMs: number): void {
    this.#standbyHighMs = Math.max(this.#standbyHighMs, timestampMs);
  }

  /** Holds a marker of the elected replica. */
  hold(slot: number, timestampMs: number): void {
    this.#series.setNumber(slot, HELD_MS, timestampMs);
    this.#dueMs = Math.min(this.#dueMs, this.#dueOf(slot, timestampMs));
    this.#held++;
  }

  /** A sample of a series goes on, or its replica has it again: a marker that is held has come to nothing. */
  drop(slot: number): void {
    if (Number.isNaN(this.#series.number(slot, HELD_MS))) return;
    this.#series.setNumber(slot, HELD_MS, NaN);
    this.suppress();
  }

  /** Counts a marker that is not needed. */
  suppress(): void {
    this.#suppressed++;
  }

  /** The standby has ended a series, too, and not later: what is held is its end. */
  release(slot: number): void {
    this.#ended.push(this.#end(slot, this.#series.number(slot, HELD_MS)));
  }

  /** Markers held since it was asked last, and those that came to nothing: the standby continues their series. */
  takeCounts(): { readonly held: number; readonly suppressed: number } {
    const counts = { held: this.#held, suppressed: this.#suppressed };
    this.#held = this.#suppressed = 0;
    return counts;
  }

  /** Held markers of series that the standby has ended, or does not have: it is well past them. */
  takeOrphans(): readonly Orphan[] {
    const ended = this.#takeEnded();
    if (this.#standbyHighMs < this.#dueMs) return ended;
    this.#dueMs = Infinity;
    const passed = this.#endWhere((slot, heldMs) => {
      const dueMs = this.#dueOf(slot, heldMs);
      if (this.#standbyHighMs < dueMs) this.#dueMs = Math.min(this.#dueMs, dueMs);
      return this.#standbyHighMs >= dueMs;
    });
    return [...ended, ...passed];
  }

  /** All markers that are held: the term is over. */
  takeHeld(): readonly Orphan[] {
    return [...this.#takeEnded(), ...this.#endWhere(() => true)];
  }

  /**
   * Ends of the series that only the standby had: nobody fills them any more. One interval behind their last sample, and
   * no later than the skew before the elected replica's newest one: it may have scraped them since.
   *
   * @param kept targets that are filled on
   */
  takeAbandoned(kept: readonly string[] = []): readonly Orphan[] {
    const series = this.#series;
    const orphans: Orphan[] = [];
    const isKept = new Set(kept.map((hash) => this.#targets.indexOfHash(hash)));
    for (let slot = 0; slot < series.slots; slot++) {
      const isAlone = (series.flags(slot) & (BY_STANDBY | ABSENT | STALE)) === (BY_STANDBY | ABSENT);
      if (!isAlone || isKept.has(series.target(slot))) continue;
      const lastMs = series.number(slot, LAST_MS);
      const dueMs = Math.min(lastMs + series.intervalMs(slot), this.#leaderHighMs - SEND_SKEW_MS);
      orphans.push(this.#end(slot, Math.max(lastMs + 1, dueMs)));
    }
    return orphans;
  }

  /** Until when the standby may still go on behind a marker. */
  #dueOf(slot: number, heldMs: number): number {
    return heldMs + this.#series.intervalMs(slot) + PATIENCE_MS;
  }

  #takeEnded(): readonly Orphan[] {
    const ended = this.#ended;
    this.#ended = [];
    return ended;
  }

  #endWhere(isDue: (slot: number, heldMs: number) => boolean): readonly Orphan[] {
    const series = this.#series;
    const orphans: Orphan[] = [];
    for (let slot = 0; slot < series.slots; slot++) {
      const heldMs = series.flags(slot) === 0 ? NaN : series.number(slot, HELD_MS);
      if (!Number.isNaN(heldMs) && isDue(slot, heldMs)) orphans.push(this.#end(slot, heldMs));
    }
    return orphans;
  }

  #end(slot: number, timestampMs: number): Orphan {
    const series = this.#series;
    series.setNumber(slot, HELD_MS, NaN);
    series.setNumber(slot, LAST_MS, timestampMs);
    series.setFlags(slot, (series.flags(slot) & ~BY_STANDBY) | STALE);
    return { high: series.high(slot), low: series.low(slot), timestampMs };
  }
}
