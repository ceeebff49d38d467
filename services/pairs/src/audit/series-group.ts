import type { AuditedSeries } from './audited-series.ts';
import { compareCopies, goesOn } from './copies.ts';
import { type Fault, type GroupFacts, HELD_MS, patienceMs, type Terms } from './evidence.ts';
import type { Point } from './point-list.ts';

/** A group is reported as differing if the replicas disagree on more than this share of its rising counters. */
const APART_SHARE = 0.2;
/** A group and a series take as much memory as so many points. */
export const WEIGHTS = { group: 10, series: 20 } as const;

/**
 * The followed series with one `job` and `instance`, or with neither. They are sampled together, so that their counters
 * can show that the replicas read different things at one address. Nothing says that they are scraped together.
 */
export class SeriesGroup implements GroupFacts {
  readonly job: string;
  readonly instance: string;
  /** By `seriesId`. */
  readonly series = new Map<number, AuditedSeries>();
  /** Whether it has a series whose name is not that of a rule's result. No label of a target helps those. */
  isScraped = false;
  /** The share of its counters that were apart when the copies could last be compared. */
  #apart = 0;
  /** Answers that all series ask for during a sweep. */
  readonly #continues = new Map<string, boolean>();

  constructor(job: string, instance: string) {
    this.job = job;
    this.instance = instance;
  }

  get differs(): boolean {
    return this.#apart > APART_SHARE;
  }

  /** The memory in use, counted in points. */
  get points(): number {
    let points = WEIGHTS.group;
    for (const series of this.series.values()) points += WEIGHTS.series + series.points;
    return points;
  }

  continues(from: Point, to: Point, intervalMs: number): boolean {
    return this.#continues.getOrInsertComputed(`${from.replica} ${from.timeMs} ${to.replica} ${to.timeMs}`, () =>
      this.series.values().every((series) => goesOn(series, from, to, intervalMs)),
    );
  }

  judge(terms: Terms, isLast: boolean, report: (fault: Fault, id: number, series: AuditedSeries) => void): void {
    const idleMs = terms.decidedMs - HELD_MS;
    this.#compare();
    for (const [id, series] of this.series) {
      series.judge(terms, this, isLast || series.isIdle(idleMs), (fault) => report(fault, id, series));
    }
    this.#continues.clear();
  }

  forget({ decidedMs }: Terms): void {
    const dueMs = decidedMs - patienceMs(0);
    for (const [id, series] of this.series) {
      if (series.isIdle(decidedMs - HELD_MS)) this.series.delete(id);
      else series.forget(dueMs);
    }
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
