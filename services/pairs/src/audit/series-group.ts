import type { AuditedSeries } from './audited-series.ts';
import { compareCopies, type Falls, fallsBetween, showsTwoProcesses } from './copies.ts';
import { type Fault, type GroupFacts, patienceMs, type Terms } from './evidence.ts';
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
  /** Those of them that are named `up`. */
  readonly ups = new Map<number, AuditedSeries>();
  /** Whether it has a series whose name is not that of a rule's result. No label of a target helps those. */
  isScraped = false;
  /** The series that shows when the scraped process started, if it has one. */
  startTime: AuditedSeries | undefined;
  #hasTwoProcesses = false;
  /** The share of its counters that were apart when the copies could last be compared. */
  #apart = 0;
  /** Answers that all series ask for during a sweep. */
  readonly #falls = new Map<string, Falls>();
  readonly #moves = new Map<string, boolean>();
  readonly #lacks = new Map<string, boolean>();

  constructor(job: string, instance: string) {
    this.job = job;
    this.instance = instance;
  }

  get differs(): boolean {
    return this.#apart > APART_SHARE;
  }

  get mayDiffer(): boolean {
    return this.#apart > 0 || this.#hasTwoProcesses;
  }

  /** The memory in use, counted in points. */
  get points(): number {
    let points = WEIGHTS.group;
    for (const series of this.series.values()) points += WEIGHTS.series + series.points;
    return points;
  }

  add(id: number, series: AuditedSeries): void {
    this.series.set(id, series);
    if (series.isUp) this.ups.set(id, series);
  }

  delete(id: number): void {
    if (this.series.get(id) === this.startTime) this.startTime = undefined;
    this.series.delete(id);
    this.ups.delete(id);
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

  hasMoved(sample: Point, elected: number): boolean {
    const id = `${sample.replica} ${sample.timeMs} ${elected}`;
    const hasMoved = this.#moves.get(id) ?? [...this.series.values()].some((one) => one.tookOver(sample, elected));
    this.#moves.set(id, hasMoved);
    return hasMoved;
  }

  judge(terms: Terms, isLast: boolean, report: (fault: Fault, id: number, series: AuditedSeries) => void): void {
    const idleMs = terms.decidedMs - terms.seamWindowMs;
    this.#compare();
    for (const [id, series] of this.series) {
      series.judge(terms, this, isLast || series.isIdle(idleMs), (fault) => report(fault, id, series));
    }
    this.#falls.clear();
    this.#moves.clear();
    this.#lacks.clear();
  }

  forget({ decidedMs, seamWindowMs }: Terms): void {
    const dueMs = decidedMs - patienceMs(seamWindowMs, 0);
    for (const [id, series] of this.series) {
      if (series.isIdle(decidedMs - seamWindowMs)) this.delete(id);
      else series.forget(dueMs);
    }
  }

  #compare(): void {
    this.#hasTwoProcesses = this.startTime !== undefined && showsTwoProcesses(this.startTime);
    const count = { apart: 0, same: 0 };
    for (const series of this.series.values()) {
      const verdict = compareCopies(series);
      if (verdict !== undefined) count[verdict]++;
    }
    if (count.apart + count.same > 0) this.#apart = count.apart / (count.apart + count.same);
  }
}
