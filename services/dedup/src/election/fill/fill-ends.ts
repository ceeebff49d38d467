import { type FillJudge, type FillSample } from './fill-sample.ts';
import { FillSeries, KNOWN, LAST_MS, STALE } from './fill-series.ts';

/**
 * Series that a fill has ended, or left ended, and that are not filled any more. The elected replica may have had them for
 * longer than the standby: its own end of them, which may reach the log late, would be a second one (SPEC.md, "Fills", D5).
 */
export class FillEnds implements FillJudge {
  readonly #series = new FillSeries();
  #ended = 0;
  #untilMs = Infinity;

  /** Takes note of the end of a series, Unix ms. */
  add(high: number, low: number, timestampMs: number): void {
    const series = this.#series;
    let slot = series.slotOf(high, low);
    if (series.flags(slot) === 0) slot = series.insert(high, low, 0);
    if (timestampMs <= series.number(slot, LAST_MS)) return;
    if ((series.flags(slot) & STALE) === 0) this.#ended++;
    series.setFlags(slot, KNOWN | STALE);
    series.setNumber(slot, LAST_MS, timestampMs);
  }

  /** Nothing is filled any more: takes note of what has ended of a fill, and up to which log time that matters, Unix ms. */
  close(filled: FillSeries, untilMs: number): this {
    this.#untilMs = untilMs;
    for (let slot = 0; slot < filled.slots; slot++) {
      const flags = filled.flags(slot);
      if (flags === 0) continue;
      const [high, low, lastMs] = [filled.high(slot), filled.low(slot), filled.number(slot, LAST_MS)];
      if ((flags & STALE) !== 0) this.add(high, low, lastMs);
      // Its target may have joined the fill after a series had ended in the one before.
      else this.admits(high, low, lastMs, { stale: false });
    }
    return this;
  }

  /** Whether nothing is left to be held back behind a record of this log time, Unix ms. */
  isOver(nowMs: number): boolean {
    return this.#ended === 0 || nowMs >= this.#untilMs;
  }

  /** Whether a sample of the elected replica is no second end; one that is newer than the end begins its series again. */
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
