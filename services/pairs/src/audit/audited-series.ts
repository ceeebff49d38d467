import { FAR_AHEAD_MS, SLOWEST_SCRAPE_MS } from '@tandem/prometheus/series';

import { compareCopies, type Copies } from './copies.ts';
import {
  BREAK_MS,
  type Evidence,
  type Fault,
  type GroupFacts,
  isInRange,
  patienceMs,
  STEPS,
  type Stretch,
  type Terms,
} from './evidence.ts';
import { judgeEnd } from './judge-end.ts';
import { judgeSource, judgeSplice } from './judge-source.ts';
import { judgeAbsence, judgeOrigin, judgeStretch } from './judge.ts';
import { type Point, PointList } from './point-list.ts';
import type { Up } from './scrapes.ts';

/** An `up` is kept for this much longer than other series, because their holes are judged by it. */
const UP_KEPT_MS = 180_000;
/** After so much time, a series that only the elected replica has must have come out. */
const FIRST_MINUTES_MS = 300_000;
const IDLE_MS = 3 * SLOWEST_SCRAPE_MS;

/** The recent input and output of one series. It keeps only what has not been judged, and a few steps before that. */
export class AuditedSeries implements Copies, Up {
  /** The low half of its fingerprint. */
  readonly low: number;
  readonly job: string;
  readonly isUp: boolean;
  isCounter = false;
  firstAtMs = Infinity;
  /** The offset of a record in `samples` that has the series' labels. */
  offset = -1;
  /** By the number of the replica. */
  readonly sent: PointList[] = [];
  readonly #output = new PointList();
  #lastAtMs = -Infinity;
  #highMs = -Infinity;
  #isNew = true;
  /** The index of the newest sample up to which the output has been judged. */
  #judged = -1;
  /** The timestamps of the newest sample whose source has been judged, and of the last one before a late end. */
  #sourcedMs = -Infinity;
  #lingeredMs = -Infinity;
  /** The replica of that sample, since when it has supplied the series, and whether that was reported as a fault. */
  #source = { replica: -1, sinceMs: -Infinity, isReported: false };
  /** The fault that lasts from the last output until now, if it has been reported. */
  #open: { -readonly [Key in keyof Fault]: Fault[Key] } | undefined;

  constructor(low: number, job: string, isUp: boolean) {
    this.low = low;
    this.job = job;
    this.isUp = isUp;
  }

  get points(): number {
    return this.sent.reduce((sum, { length }) => sum + length, this.#output.length);
  }

  /** Whether it has had no output since a fault that was reported. */
  get isLost(): boolean {
    return this.#open !== undefined;
  }

  isIdle(decidedMs: number): boolean {
    return decidedMs - this.#lastAtMs > IDLE_MS;
  }

  has(replica: number): boolean {
    return (this.sent[replica]?.length ?? 0) > 0;
  }

  /** Whether the output has a standby's scrape, although the elected replica has the series too. */
  tookOver({ timeMs, replica }: Point, elected: number): boolean {
    const own = this.sent[elected];
    if (own?.point(own.indexUpTo(timeMs))?.isStale !== false) return false;
    const output = this.#output.point(this.#output.indexUpTo(timeMs));
    return output?.timeMs === timeMs && output.replica === replica;
  }

  addSent(point: Point): void {
    while (this.sent.length <= point.replica) this.sent.push(new PointList());
    this.sent[point.replica]?.add(point);
    this.firstAtMs = Math.min(this.firstAtMs, point.atMs);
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
    const settledMs = isLast ? Infinity : terms.decidedMs - terms.seamWindowMs - FAR_AHEAD_MS;
    const shortestMs = this.sent.reduce((least, own) => Math.min(least, own.shortestStepMs()), Infinity);
    let known: Evidence | undefined;
    const evidence = (): Evidence => (known ??= this.#evidence(terms, group));
    let last = -1;
    let next = 0;
    for (; next < output.length; next++) {
      if (output.isStale(next)) continue;
      if (last >= 0 && Math.max(output.atMs(next), output.timeMs(next)) > settledMs) break;
      if (this.#open !== undefined) this.#close(this.#open, output.timeMs(next));
      else if (last >= 0 && !this.#isPlain(last, next, shortestMs)) {
        const fault =
          this.#judge(last, next, shortestMs, evidence()) ?? this.#judgeEnd(last, next, shortestMs, evidence());
        if (fault !== undefined) report(fault);
      }
      if (output.timeMs(next) - output.timeMs(last) > BREAK_MS) this.#isNew = true;
      else if (last >= 0 && next === last + 1 && output.replica(next) === output.replica(last)) this.#isNew = false;
      last = next;
    }
    if (next === output.length && this.#open === undefined && !this.#isRecent(last, terms)) {
      this.#open = this.#judge(last, next, shortestMs, evidence());
      if (this.#open !== undefined) report(this.#open);
    }
    if (next === output.length && this.#open === undefined && this.#mayHaveEnded(last, shortestMs, terms)) {
      const fault = this.#judgeEnd(last, next, shortestMs, evidence());
      if (fault !== undefined) report(fault);
    }
    this.#judgeSources(settledMs, terms, evidence, report);
    this.#judged = last;
  }

  /** Drops what has been judged. Samples that arrived before `dueMs` have had their chance to prove a fault. */
  forget(dueMs: number): void {
    const output = this.#output;
    const fromMs = this.#judged < 0 ? -Infinity : output.timeMs(this.#judged);
    let isResumed = false;
    for (let index = this.#judged + 1; index < output.length; index++) isResumed ||= !output.isStale(index);
    output.dropFirst(this.#judged);
    for (const own of this.sent) {
      let last = own.indexUpTo(this.isLost ? Infinity : fromMs);
      // A series that only a standby has may never come out.
      if (!isResumed) while (own.atMs(last + 1) < dueMs) last++;
      while (this.isUp && own.atMs(last - STEPS) > dueMs - UP_KEPT_MS) last--;
      // A replica that is gone says nothing about today's interval.
      const isGone = this.#lastAtMs - own.atMs(own.length - 1) > IDLE_MS;
      own.dropFirst(isGone ? own.length : last - STEPS);
    }
  }

  #evidence(terms: Terms, group: GroupFacts): Evidence {
    return {
      ...terms,
      group,
      sent: this.sent.map((own) => own.all()),
      isCounter: this.isCounter,
      upsOf: (sample) => (this.isUp ? [this] : terms.scrapes.upsOf(this.sent, sample)),
    };
  }

  /** A standby's part in the series is reported once for as long as it lasts. */
  #judgeSources(settledMs: number, terms: Terms, evidence: () => Evidence, report: (fault: Fault) => void): void {
    const output = this.#output;
    for (let index = output.indexUpTo(this.#sourcedMs) + 1; output.atMs(index) <= settledMs; index++) {
      this.#sourcedMs = output.timeMs(index);
      const replica = output.isStale(index) ? -1 : output.replica(index);
      if (replica !== this.#source.replica) this.#source = { replica, sinceMs: this.#sourcedMs, isReported: false };
      if (replica < 0 || this.#source.isReported || replica === terms.replicas.termAt(output.atMs(index))?.replica)
        continue;
      const sample = output.point(index);
      const fault = sample && judgeSource(sample, this.#source.sinceMs, evidence());
      if (fault === undefined) continue;
      this.#source.isReported = true;
      report(fault);
    }
  }

  /** Whether the series' next sample is overdue, or a replica has ended it. */
  #mayHaveEnded(last: number, shortestMs: number, { decidedMs }: Terms): boolean {
    const lastMs = this.#output.timeMs(last);
    const isOverdue = decidedMs - this.#output.atMs(last) > 2 * shortestMs;
    return isOverdue || this.sent.some((own) => own.isStale(own.indexUpTo(lastMs) + 1));
  }

  /** The usual case needs no judge: two neighbouring samples of one replica, an interval apart. */
  #isPlain(last: number, next: number, shortestMs: number): boolean {
    const output = this.#output;
    const fromMs = output.timeMs(last);
    const toMs = output.timeMs(next);
    const replica = output.replica(next);
    if (next > last + 1 || replica < 0 || replica !== output.replica(last) || toMs - fromMs > 1.5 * shortestMs)
      return false;
    const own = this.sent[replica];
    const index = own?.indexUpTo(toMs) ?? -1;
    return own?.timeMs(index) === toMs && !(own.timeMs(index - 1) > fromMs);
  }

  /** Whether no replica has a sample after the last output that is due yet. */
  #isRecent(last: number, { decidedMs, seamWindowMs }: Terms): boolean {
    const lastMs = last < 0 ? -Infinity : this.#output.timeMs(last);
    const dueMs = decidedMs - patienceMs(seamWindowMs, 0);
    return !this.sent.some((own) => own.atMs(own.indexUpTo(lastMs) + 1) <= dueMs);
  }

  #judge(last: number, next: number, shortestMs: number, evidence: Evidence): Fault | undefined {
    const stretch = this.#stretch(last, next);
    if (stretch === undefined)
      return judgeAbsence(this.#lastAtMs - this.firstAtMs >= FIRST_MINUTES_MS, shortestMs, evidence);
    return (
      (stretch.after && judgeOrigin(stretch.after, evidence)) ??
      judgeSplice(stretch, () => compareCopies(this) === 'apart', evidence) ??
      judgeStretch(stretch, shortestMs, evidence)
    );
  }

  #judgeEnd(last: number, next: number, shortestMs: number, evidence: Evidence): Fault | undefined {
    const stretch = this.#stretch(last, next);
    if (stretch === undefined || stretch.before.timeMs === this.#lingeredMs) return undefined;
    const fault = judgeEnd(stretch, shortestMs, evidence);
    if (fault !== undefined) this.#lingeredMs = stretch.before.timeMs;
    return fault;
  }

  #stretch(last: number, next: number): Stretch | undefined {
    const before = this.#output.point(last);
    const marker = next > last + 1 ? this.#output.point(last + 1) : undefined;
    return before && { before, marker, after: this.#output.point(next), isNew: this.#isNew };
  }

  #close(open: { kind: Fault['kind']; fromMs: number | null; toMs: number | null }, timeMs: number): void {
    if (timeMs <= (open.fromMs ?? -Infinity)) return;
    open.toMs = timeMs;
    if (open.kind === 'stopped') open.kind = 'gap';
    this.#open = undefined;
  }
}
