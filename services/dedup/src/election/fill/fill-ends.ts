import { type FillJudge, type FillSample } from './fill-sample.ts';
import { FillSeries, KNOWN, LAST_MS, STALE } from './fill-series.ts';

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
