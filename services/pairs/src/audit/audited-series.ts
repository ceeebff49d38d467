import { FAR_AHEAD_MS, SLOWEST_SCRAPE_MS } from '@tandem/prometheus/series';

import { compareCopies, type Copies } from './copies.ts';
import {
  type Evidence,
  type Fault,
  type GroupFacts,
  HELD_MS,
  isInRange,
  patienceMs,
  STEPS,
  type Terms,
} from './evidence.ts';
import { judgeAdded } from './judge-added.ts';
import { judgeAbsence, judgeLost } from './judge-lost.ts';
import { type Point, PointList } from './point-list.ts';

/** After so much time, a series that only the elected replica has must have come out. */
const FIRST_MINUTES_MS = 300_000;
const IDLE_MS = 3 * SLOWEST_SCRAPE_MS;

/** The recent input and output of one series. It keeps only what has not been judged, and a few steps before that. */
export class AuditedSeries implements Copies {
  /** The low half of its fingerprint. */
  readonly low: number;
  isCounter = false;
  /** The offset of a record in `samples` that has the series' labels. */
  offset = -1;
  /** By the number of the replica. */
  readonly sent: PointList[] = [];
  readonly #output = new PointList();
  #firstAtMs = Infinity;
  #lastAtMs = -Infinity;
  #highMs = -Infinity;
  /** The index of the newest sample up to which the output has been judged. */
  #judged = -1;
  /** The fault that lasts from the last output until now, if it has been reported. */
  #open: { -readonly [Key in keyof Fault]: Fault[Key] } | undefined;

  constructor(low: number) {
    this.low = low;
  }

  get points(): number {
    return this.sent.reduce((sum, { length }) => sum + length, this.#output.length);
  }

  /** Whether it has had no output since a lost sample that was reported. */
  get isLost(): boolean {
    return this.#open !== undefined && this.#open.kind !== 'late-end';
  }

  isIdle(decidedMs: number): boolean {
    return decidedMs - this.#lastAtMs > IDLE_MS;
  }

  addSent(point: Point): void {
    while (this.sent.length <= point.replica) this.sent.push(new PointList());
    this.sent[point.replica]?.add(point);
    this.#firstAtMs = Math.min(this.#firstAtMs, point.atMs);
    this.#lastAtMs = point.atMs;
  }

  /** Returns a fault if the timestamps do not ascend, although the record does not say so. */
  addOutput(point: Point, isOutOfOrder: boolean, terms: Pick<Terms, 'fromMs' | 'toMs'>): Fault | undefined {
    const { timeMs, atMs } = point;
    const highMs = this.#highMs;
    this.#lastAtMs = Math.max(this.#lastAtMs, atMs);
    if (timeMs <= highMs && !isOutOfOrder) {
      return isInRange(point, terms) ? { kind: 'double', fromMs: highMs, toMs: timeMs, proof: point } : undefined;
    }
    if (timeMs <= atMs + FAR_AHEAD_MS) this.#highMs = Math.max(highMs, timeMs);
    // A sample from before what is kept would seem to be followed by a gap.
    if (this.#output.length === 0 || timeMs > this.#output.timeMs(0)) this.#output.add(point);
    return undefined;
  }

  /**
   * Judges the output that no sample can still be in time for. The last sweep also judges the rest by
   * the samples that have arrived. A fault of the kind `stopped` turns into a `gap` when the series goes on.
   */
  judge(terms: Terms, group: GroupFacts, isLast: boolean, report: (fault: Fault) => void): void {
    const output = this.#output;
    const settledMs = isLast ? Infinity : terms.decidedMs - HELD_MS - FAR_AHEAD_MS;
    const shortestMs = this.sent.reduce((least, own) => Math.min(least, own.shortestStepMs()), Infinity);
    let known: Evidence | undefined;
    const evidence = (): Evidence => (known ??= this.#evidence(terms, group, shortestMs));
    let next = 0;
    for (; next < output.length; next++) {
      if (next > 0 && Math.max(output.atMs(next), output.timeMs(next)) > settledMs) break;
      if (this.#open !== undefined) this.#close(this.#open, output.timeMs(next));
      else if (next > 0 && !this.#isPlain(next, shortestMs)) {
        const fault = this.#judge(next, evidence());
        if (fault !== undefined) report(fault);
      }
    }
    if (next === output.length && this.#open === undefined && !this.#isRecent(next - 1, terms)) {
      this.#open = this.#judge(next, evidence());
      if (this.#open !== undefined) report(this.#open);
    }
    this.#judged = next - 1;
  }

  /** Drops what has been judged. Samples that arrived before `dueMs` have had their chance to prove a fault. */
  forget(dueMs: number): void {
    const output = this.#output;
    const fromMs = this.#judged < 0 ? -Infinity : output.timeMs(this.#judged);
    const isResumed = this.#judged + 1 < output.length;
    output.dropFirst(this.#judged);
    for (const own of this.sent) {
      let last = own.indexUpTo(this.#open === undefined ? fromMs : Infinity);
      // A series that only a standby has may never come out.
      if (!isResumed) while (own.atMs(last + 1) < dueMs) last++;
      // A replica that is gone says nothing about today's interval.
      const isGone = this.#lastAtMs - own.atMs(own.length - 1) > IDLE_MS;
      own.dropFirst(isGone ? own.length : last - STEPS);
    }
  }

  #evidence(terms: Terms, group: GroupFacts, shortestMs: number): Evidence {
    const stepsMs = this.sent.map((own) => own.usualStepMs()).filter(Number.isFinite);
    const intervalMs = stepsMs.length === 0 ? Infinity : Math.max(...stepsMs);
    const sent = this.sent.map((own) => own.all());
    return { ...terms, group, sent, isCounter: this.isCounter, intervalMs, shortestMs };
  }

  /** The usual case needs no judge: two neighbouring values of one replica, an interval apart. */
  #isPlain(next: number, shortestMs: number): boolean {
    const output = this.#output;
    const fromMs = output.timeMs(next - 1);
    const toMs = output.timeMs(next);
    const replica = output.replica(next);
    if (replica < 0 || replica !== output.replica(next - 1) || toMs - fromMs > 1.5 * shortestMs) return false;
    const own = this.sent[replica];
    const index = own?.indexUpTo(toMs) ?? -1;
    return own?.timeMs(index) === toMs && own.value(index) === output.value(next) && !(own.timeMs(index - 1) > fromMs);
  }

  /** Whether no replica has a sample after the last output that is due yet. */
  #isRecent(last: number, { decidedMs }: Terms): boolean {
    const lastMs = last < 0 ? -Infinity : this.#output.timeMs(last);
    const dueMs = decidedMs - patienceMs(0);
    return !this.sent.some((own) => own.atMs(own.indexUpTo(lastMs) + 1) <= dueMs);
  }

  /** Judges the output between an index and the one before it. */
  #judge(next: number, evidence: Evidence): Fault | undefined {
    const before = this.#output.point(next - 1);
    if (before === undefined) return judgeAbsence(this.#lastAtMs - this.#firstAtMs >= FIRST_MINUTES_MS, evidence);
    const stretch = { before, after: this.#output.point(next) };
    return judgeAdded(stretch, () => compareCopies(this) === 'apart', evidence) ?? judgeLost(stretch, evidence);
  }

  #close(open: { kind: Fault['kind']; fromMs: number | null; toMs: number | null }, timeMs: number): void {
    if (timeMs <= (open.fromMs ?? -Infinity)) return;
    open.toMs = timeMs;
    if (open.kind === 'stopped') open.kind = 'gap';
    this.#open = undefined;
  }
}
