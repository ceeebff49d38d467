import type { Orphan } from '../catch-up/orphans.ts';
import { SEND_SKEW_MS } from '../failover/seam-table.ts';
import {
  ABSENT,
  BY_STANDBY,
  type FillJudge,
  type FillSample,
  FillSeries,
  HELD_MS,
  KNOWN,
  LAST_MS,
  STALE,
} from './fill-series.ts';
import type { FillTargets } from './fill-targets.ts';

/** The standby must be this far past a held marker before it counts as lacking the series. Its queues may lag. */
const GRACE_MS = 30_000;

/**
 * Decides how filled series end. The elected replica's stale markers are held until it is clear whether the standby
 * continues the series. Series that only the standby had get a marker when the fill stops (SPEC.md, "Fills").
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

  /** Notes the newest sample in a record of the elected replica, Unix ms. */
  leaderReached(timestampMs: number): void {
    this.#leaderHighMs = Math.max(this.#leaderHighMs, timestampMs);
  }

  /** Notes the newest sample in a record of the standby, Unix ms. */
  standbyReached(timestampMs: number): void {
    this.#standbyHighMs = Math.max(this.#standbyHighMs, timestampMs);
  }

  /** Holds a marker of the elected replica. */
  hold(slot: number, timestampMs: number): void {
    this.#series.setNumber(slot, HELD_MS, timestampMs);
    this.#dueMs = Math.min(this.#dueMs, this.#dueAtMs(slot, timestampMs));
    this.#held++;
  }

  /** Discards a held marker because the series continues. */
  drop(slot: number): void {
    if (Number.isNaN(this.#series.number(slot, HELD_MS))) return;
    this.#series.setNumber(slot, HELD_MS, NaN);
    this.suppress();
  }

  /** Counts a marker that is not needed. */
  suppress(): void {
    this.#suppressed++;
  }

  /** Releases a held marker because the standby ended the series no later. */
  release(slot: number): void {
    this.#ended.push(this.#endSeries(slot, this.#series.number(slot, HELD_MS)));
  }

  /** Returns the number of markers held and suppressed since the last call. */
  takeCounts(): { readonly held: number; readonly suppressed: number } {
    const counts = { held: this.#held, suppressed: this.#suppressed };
    this.#held = this.#suppressed = 0;
    return counts;
  }

  /** Returns the held markers of series that the standby has ended or evidently lacks. */
  takeOrphans(): readonly Orphan[] {
    const ended = this.#drainEnded();
    if (this.#standbyHighMs < this.#dueMs) return ended;
    this.#dueMs = Infinity;
    const passed = this.#endWhere((slot, heldMs) => {
      const dueMs = this.#dueAtMs(slot, heldMs);
      if (this.#standbyHighMs < dueMs) this.#dueMs = Math.min(this.#dueMs, dueMs);
      return this.#standbyHighMs >= dueMs;
    });
    return [...ended, ...passed];
  }

  /** Returns all held markers at the end of a term. */
  takeHeld(): readonly Orphan[] {
    return [...this.#drainEnded(), ...this.#endWhere(() => true)];
  }

  /**
   * Ends the series that only the standby had. Each marker lies one interval after the last sample, but at least the
   * send skew before the elected replica's newest sample, because that replica may have scraped the series since.
   *
   * @param retainedTargets the targets that are still filled
   */
  takeAbandoned(retainedTargets: readonly string[] = []): readonly Orphan[] {
    const series = this.#series;
    const orphans: Orphan[] = [];
    const isRetained = new Set(retainedTargets.map((hash) => this.#targets.indexOfHash(hash)));
    for (let slot = 0; slot < series.slots; slot++) {
      const isAlone = (series.flags(slot) & (BY_STANDBY | ABSENT | STALE)) === (BY_STANDBY | ABSENT);
      if (!isAlone || isRetained.has(series.target(slot))) continue;
      const lastMs = series.number(slot, LAST_MS);
      const dueMs = Math.min(lastMs + series.intervalMs(slot), this.#leaderHighMs - SEND_SKEW_MS);
      orphans.push(this.#endSeries(slot, Math.max(lastMs + 1, dueMs)));
    }
    return orphans;
  }

  /** Returns the sample time until which the standby may still continue the series. */
  #dueAtMs(slot: number, heldMs: number): number {
    return heldMs + this.#series.intervalMs(slot) + GRACE_MS;
  }

  #drainEnded(): readonly Orphan[] {
    const ended = this.#ended;
    this.#ended = [];
    return ended;
  }

  #endWhere(isDue: (slot: number, heldMs: number) => boolean): readonly Orphan[] {
    const series = this.#series;
    const orphans: Orphan[] = [];
    for (let slot = 0; slot < series.slots; slot++) {
      const heldMs = series.flags(slot) === 0 ? NaN : series.number(slot, HELD_MS);
      if (!Number.isNaN(heldMs) && isDue(slot, heldMs)) orphans.push(this.#endSeries(slot, heldMs));
    }
    return orphans;
  }

  #endSeries(slot: number, timestampMs: number): Orphan {
    const series = this.#series;
    series.setNumber(slot, HELD_MS, NaN);
    series.setNumber(slot, LAST_MS, timestampMs);
    series.setFlags(slot, (series.flags(slot) & ~BY_STANDBY) | STALE);
    return { high: series.high(slot), low: series.low(slot), timestampMs };
  }
}

/**
 * Tracks series that a fill has ended and no longer fills. The elected replica may have had them for longer than the
 * standby, and its late stale marker must not end them a second time (SPEC.md, "Fills").
 */
export class FillEnds implements FillJudge {
  readonly #series = new FillSeries();
  #ended = 0;
  #untilMs = Infinity;

  /** Records that a series ended at this time, Unix ms. */
  add(high: number, low: number, timestampMs: number): void {
    const series = this.#series;
    let slot = series.slotOf(high, low);
    if (series.flags(slot) === 0) slot = series.insert(high, low, 0);
    if (timestampMs <= series.number(slot, LAST_MS)) return;
    if ((series.flags(slot) & STALE) === 0) this.#ended++;
    series.setFlags(slot, KNOWN | STALE);
    series.setNumber(slot, LAST_MS, timestampMs);
  }

  /** Takes over the ended series of a closing fill and guards them until the given log time, Unix ms. */
  close(filled: FillSeries, untilMs: number): this {
    this.#untilMs = untilMs;
    for (let slot = 0; slot < filled.slots; slot++) {
      const flags = filled.flags(slot);
      if (flags === 0) continue;
      const [high, low, lastMs] = [filled.high(slot), filled.low(slot), filled.number(slot, LAST_MS)];
      if ((flags & STALE) !== 0) this.add(high, low, lastMs);
      // The series may have ended in an earlier fill, before its target joined this one.
      else this.admits(high, low, lastMs, { stale: false });
    }
    return this;
  }

  /** Checks whether nothing needs guarding after this log time, Unix ms. */
  isOver(nowMs: number): boolean {
    return this.#ended === 0 || nowMs >= this.#untilMs;
  }

  /** Rejects a second stale marker from the elected replica. A newer regular sample restarts the series. */
  admits(high: number, low: number, timestampMs: number, { stale }: Pick<FillSample, 'stale'>): boolean {
    if (this.#ended === 0) return true;
    const series = this.#series;
    const slot = series.slotOf(high, low);
    if ((series.flags(slot) & STALE) === 0) return true;
    if (stale) return false;
    if (timestampMs > series.number(slot, LAST_MS)) {
      series.setFlags(slot, KNOWN);
      this.#ended--;
    }
    return true;
  }
}
