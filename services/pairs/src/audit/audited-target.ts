import type { AuditedSeries, Terms } from './audited-series.ts';
import { compareCopies, fallsBetween } from './copies.ts';
import { type Falls, type Fault, patienceMs, type Point, type TargetFacts } from './judge.ts';
import { Scrapes } from './scrapes.ts';

/** A target is reported as differing if the replicas disagree on more than this share of its rising counters. */
const APART_SHARE = 0.2;
/** A target, a series and a scrape take as much memory as so many points. */
export const WEIGHTS = { target: 10, series: 20, scrape: 2 } as const;

/** The followed series of one target, and what only they together can tell. */
export class AuditedTarget implements TargetFacts {
  /** By `seriesId`. */
  readonly series = new Map<number, AuditedSeries>();
  readonly scrapes = new Scrapes();
  /** The share of its counters that were apart when the copies could last be compared. */
  #apart = 0;
  /** Answers that all series ask for during a sweep. */
  readonly #falls = new Map<string, Falls>();
  readonly #lacks = new Map<string, boolean>();

  get differs(): boolean {
    return this.#apart > APART_SHARE;
  }

  get mayDiffer(): boolean {
    return this.#apart > 0;
  }

  /** The memory in use, counted in points. */
  get points(): number {
    let points = WEIGHTS.target + WEIGHTS.scrape * this.scrapes.length;
    for (const series of this.series.values()) points += WEIGHTS.series + series.points;
    return points;
  }

  falls(from: Point, to: Point): Falls {
    const id = `${from.replica} ${from.timeMs} ${to.replica} ${to.timeMs}`;
    const falls = this.#falls.get(id) ?? fallsBetween(this.series.values(), from, to);
    this.#falls.set(id, falls);
    return falls;
  }

  hasMore(replica: number, than: number): boolean {
    const id = `${replica} ${than}`;
    const hasMore = this.#lacks.get(id) ?? [...this.series.values()].some((one) => one.has(replica) && !one.has(than));
    this.#lacks.set(id, hasMore);
    return hasMore;
  }

  /** No series forgets anything before all have been judged, because each is evidence for the others. */
  sweep(terms: Terms, isLast: boolean, report: (fault: Fault, id: number, series: AuditedSeries) => void): void {
    const idleMs = terms.decidedMs - terms.seamWindowMs;
    this.#compare();
    for (const [id, series] of this.series) {
      series.judge(terms, this, isLast || series.isIdle(idleMs), (fault) => report(fault, id, series));
    }
    const dueMs = terms.decidedMs - patienceMs(terms.seamWindowMs, 0);
    for (const [id, series] of this.series) {
      if (series.isIdle(idleMs)) this.series.delete(id);
      else series.forget(dueMs);
    }
    this.scrapes.forgetBefore(dueMs - 60_000);
    this.#falls.clear();
    this.#lacks.clear();
  }

  #compare(): void {
    const count = { apart: 0, same: 0 };
    for (const series of this.series.values()) {
      const verdict = compareCopies(series);
      if (verdict !== undefined) count[verdict]++;
    }
    if (count.apart + count.same > 0) this.#apart = count.apart / (count.apart + count.same);
  }
}
