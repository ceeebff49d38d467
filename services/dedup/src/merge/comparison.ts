// Compares two replicas' copies of a cohort before it moves from one to the other (SPEC.md, "Moves").
import { HOLE_INTERVALS } from '@tandem/prometheus/series';

import type { Choice } from './next-scrape.ts';
import type { Emitted, OutputView } from './output-view.ts';
import type { Part } from './part.ts';
import type { Piece } from './piece.ts';
import { GRACE_MS } from './situation.ts';

/** The clocks of two replicas may differ by this much. */
const CLOCKS_APART_MS = 60_000;
/** A request may take this long even where its timestamps do not show it. */
const LATENCY_MS = 5000;
/** The replicas count different things if this share of their counters are further apart than clocks explain. */
const APART_SHARE = 0.1;
/** A series of unknown type counts as a counter if it never falls, and rises this often in each copy. */
const RISES = 2;
/** A series is a gauge, whatever its name, if it falls this often in a row. */
const FALLS = 2;

export type Verdict = 'same' | 'behind' | 'differs';

export interface Move {
  readonly view: OutputView;
  readonly emitted: Emitted;
  readonly choice: Choice;
  /** The rows of the cohort's series that have not ended, or that ended with it. */
  readonly rows: readonly number[];
  readonly parts: readonly Part[];
}

/** One replica's recent values of one series. */
class Values {
  fromMs = Infinity;
  untilMs = -Infinity;
  last = NaN;
  least = Infinity;
  most = -Infinity;
  rises = 0;
  isGauge = false;
  #falls = 0;
  #gain = 0;
  #gainMs = 0;
  #newest = NaN;
  #newestMs = -Infinity;
  /** The value before its last fall, the time of that value, and the time of the fall. */
  fellFrom = NaN;
  fellFromMs = NaN;
  fellAtMs = NaN;
  /** Its newest value that was surely read before the other replica's last one, and the time of that. */
  earlier = NaN;
  earlierMs = NaN;

  /** A value after `limitMs` only tells the pace. */
  add(timeMs: number, value: number, limitMs: number, earlierMs: number): void {
    if (timeMs <= this.#newestMs) return;
    if (value >= this.#newest) {
      this.#gain += value - this.#newest;
      this.#gainMs += timeMs - this.#newestMs;
    }
    this.#newest = value;
    this.#newestMs = timeMs;
    if (timeMs > limitMs) return;
    if (timeMs <= earlierMs) [this.earlier, this.earlierMs] = [value, timeMs];
    if (value > this.last) this.rises++;
    this.#falls = value < this.last ? this.#falls + 1 : 0;
    this.isGauge ||= this.#falls >= FALLS;
    if (value < this.last) {
      this.fellFrom = this.last;
      this.fellFromMs = this.untilMs;
      this.fellAtMs = timeMs;
    }
    this.fromMs = Math.min(this.fromMs, timeMs);
    this.untilMs = timeMs;
    this.last = value;
    this.least = Math.min(this.least, value);
    this.most = Math.max(this.most, value);
  }

  get hasFallen(): boolean {
    return !Number.isNaN(this.fellFrom);
  }

  /** Per millisecond. */
  get pace(): number {
    return this.#gain / this.#gainMs || 0;
  }
}

/** What the two replicas have of one series. */
class Trace {
  /** The source's values up to the last scrape, and the new replica's up to the chosen one. */
  readonly old = new Values();
  readonly fresh = new Values();
  /** Whether the new replica has the series at the chosen scrape, and whether it has sent it from there on. */
  isHad = false;
  isContinued = false;
  /** Whether it has sent any sample of it, and the time of its last stale marker. */
  isSent = false;
  endedMs = NaN;
  /** The new replica's newest sample up to the chosen scrape. */
  piece: Piece | undefined;
  position = 0;
  /** A piece that has its labels. */
  labels: Piece | undefined;
}

/** Reads both copies of a cohort, series by series. */
export class Comparison {
  readonly #move: Move;
  /** By row. */
  readonly #traces = new Map<number, Trace>();
  /** The clocks are no further apart than their timestamps are from the arrivals. */
  readonly #skewMs: number;
  /** The time of the source's last scrape with data. */
  readonly #dataMs: number = -Infinity;

  constructor(move: Move) {
    this.#move = move;
    const { parts, emitted, choice } = move;
    const lagsMs = { old: 0, fresh: 0 };
    for (const { piece, stretches } of parts) {
      const { sent } = piece;
      const copy = sent.replica === emitted.source ? 'old' : sent.replica === choice.replica ? 'fresh' : undefined;
      for (const { timeMs, isStale } of stretches) {
        if (copy !== undefined) lagsMs[copy] = Math.max(lagsMs[copy], Math.abs(sent.receivedAtMs - timeMs));
        if (copy === 'old' && timeMs <= emitted.lastMs && !isStale) this.#dataMs = Math.max(this.#dataMs, timeMs);
      }
    }
    this.#skewMs = lagsMs.old + lagsMs.fresh + LATENCY_MS;
    for (const part of parts) this.#read(part);
  }

  /** Whether the source's last scrape has every series, apart from those that only the new replica has: for long, or since then. */
  get isLastWhole(): boolean {
    const { view, emitted, rows } = this.#move;
    const sinceMs = emitted.lastMs - (emitted.intervalMs || 0) / 2;
    const isOnlyTheirs = ({ old, fresh }: Trace): boolean =>
      old.untilMs === -Infinity &&
      (fresh.fromMs > emitted.lastMs || fresh.fromMs < emitted.lastMs - emitted.intervalMs);
    const theirs = [...this.#traces].flatMap(([row, trace]) =>
      emitted.isRunning && trace.isHad && !isOnlyTheirs(trace) ? [row] : [],
    );
    return [...rows, ...theirs].every((row) => view.table.lastMs(row) >= sinceMs);
  }

  /** Whether the new replica continues or ends every series, apart from those that it has long been without. */
  get isChosenWhole(): boolean {
    const { view, emitted, rows, parts, choice } = this.#move;
    const settledMs = view.situation.nowMs - GRACE_MS;
    const hasEarlier = parts.some(
      ({ piece: { sent } }) => sent.replica === choice.replica && sent.arrivedMs <= settledMs,
    );
    const stretches = parts.flatMap((part) => (part.piece.sent.replica === choice.replica ? part.stretches : []));
    const answeredMs = [...new Set(stretches.filter(({ isStale }) => !isStale).map(({ timeMs }) => timeMs))];
    return rows.every((row) => {
      const trace = this.#traces.get(row);
      const isOld = (trace?.old.fromMs ?? Infinity) < emitted.lastMs - emitted.intervalMs / 2;
      // The markers of a failed scrape say nothing about the next one.
      const hasEnded =
        trace?.isHad === false && answeredMs.some((timeMs) => view.isOfScrape(trace.endedMs, timeMs, choice.replica));
      return trace?.isContinued === true || hasEnded || (hasEarlier && isOld && trace?.isSent === false);
    });
  }

  /** The records that have to tell which series are counters. */
  get offsets(): readonly number[] {
    const shared = [...this.#traces.values()].filter(({ old }) => old.untilMs > -Infinity);
    return [...new Set(shared.flatMap(({ piece }) => piece?.sent.offset ?? []))].sort((a, b) => a - b);
  }

  /**
   * Judges the move by the cohort's counters. The chosen scrape is `behind` if it was taken before the last one,
   * whatever its timestamp says. The cohort `differs` if each replica scrapes another thing under the same labels.
   *
   * @param countersAt tells for each sample of the record at an offset whether it is declared a counter
   */
  verdict(countersAt: (offset: number) => readonly boolean[] | undefined): Verdict {
    const { view, emitted, choice } = this.#move;
    // The elected replica gets the cohort in any case, so a near counter of its own is better waited for.
    const isFill = choice.replica !== view.situation.elected;
    const count = { compared: 0, apart: 0 };
    const declared = { moved: 0, behind: 0 };
    const guessed = { moved: 0, behind: 0 };
    for (const { old, fresh, piece, position } of this.#traces.values()) {
      if (piece === undefined || old.untilMs === -Infinity || old.isGauge || fresh.isGauge) continue;
      const onlyRises = !old.hasFallen && !fresh.hasFallen;
      const looksLikeOne = onlyRises && old.rises >= RISES && fresh.rises >= RISES;
      const isDeclared = countersAt(piece.sent.offset)?.[position] === true;
      if (!looksLikeOne && !isDeclared) continue;
      if (old.pace + fresh.pace > 0) {
        count.compared++;
        const crosses = isFill && isDeclared && onlyRises && (this.#isAhead(old, fresh) || this.#isAhead(fresh, old));
        count.apart += Number(crosses || isFarBelow(old, fresh) || isFarBelow(fresh, old));
      }
      if (fresh.untilMs <= old.untilMs) continue;
      const votes = isDeclared ? declared : guessed;
      votes.moved += Number(fresh.last !== old.last);
      votes.behind += Number(isBehind(old, fresh));
    }
    if (count.apart > APART_SHARE * count.compared || (isFill && this.#isSpelledOtherwise)) return 'differs';
    // A scrape that is later than the clocks can be apart was not taken earlier, whatever its values say.
    const apartMs = Math.min(CLOCKS_APART_MS, this.#skewMs);
    const isNear = choice.scrape.kind !== 'end' && choice.scrape.timeMs - emitted.lastMs <= apartMs;
    // A gauge can rise twice by chance, so guessed counters count only where no declared one has changed.
    const { moved, behind } = declared.moved > 0 ? declared : guessed;
    return isNear && behind > moved / 2 ? 'behind' : 'same';
  }

  /** Returns the series of the last scrape that the new replica lacks, each with a piece that has its labels. */
  lacking(): readonly (readonly [row: number, labels: Piece])[] {
    const { view, emitted, rows } = this.#move;
    const { table } = view;
    const holeMs = HOLE_INTERVALS * emitted.intervalMs;
    return rows.flatMap((row) => {
      const trace = this.#traces.get(row);
      const behindMs = emitted.lastMs - table.lastMs(row);
      // A series may be behind because a dying source has lost a queue, so only the new replica can show that it pauses.
      const pauses = behindMs > holeMs && trace?.fresh.untilMs !== -Infinity;
      const isOfScrape = behindMs === 0 || !(pauses || table.intervalMs(row) > holeMs);
      return isOfScrape && trace?.labels !== undefined && !trace.isHad ? [[row, trace.labels] as const] : [];
    });
  }

  /**
   * Whether each replica has long had a rising series that the other lacks, as Prometheus 2 and 3 do for one bucket. A
   * range across a move would have both, and give wrong quantiles.
   */
  get #isSpelledOtherwise(): boolean {
    const traces = [...this.#traces.values()];
    const isOnlyOf = (own: Values, other: Values): boolean =>
      other.untilMs === -Infinity && own.rises >= RISES && !own.hasFallen;
    return (
      traces.some(({ old, fresh }) => isOnlyOf(old, fresh)) && traces.some(({ old, fresh }) => isOnlyOf(fresh, old))
    );
  }

  /** One counter cannot have been higher at an earlier time, unless it was reset where neither replica looked. */
  #isAhead(high: Values, low: Values): boolean {
    const overlaps = low.fromMs + this.#skewMs <= high.untilMs;
    return overlaps && high.earlierMs + this.#skewMs <= low.untilMs && high.earlier > low.last;
  }

  #read({ piece, indexes, rows }: Part): void {
    const { emitted, choice } = this.#move;
    const isFresh = piece.sent.replica === choice.replica;
    const isOld = piece.sent.replica === emitted.source;
    const chosenMs = choice.scrape.timeMs;
    const holeMs = HOLE_INTERVALS * emitted.intervalMs;
    const { samples } = piece;
    for (let n = 0; n < indexes.length; n++) {
      const at = indexes[n] ?? 0;
      const row = rows[n] ?? -1;
      let trace = this.#traces.get(row);
      if (trace === undefined) this.#traces.set(row, (trace = new Trace()));
      trace.labels = piece;
      trace.isSent ||= isFresh;
      const { fresh } = trace;
      const timeMs = piece.timeMs(at);
      const isReal = !samples.isStale(at);
      const isFarAhead = timeMs !== samples.timestampMs(at);
      if (isFarAhead) trace.isHad ||= isFresh;
      else if (isOld && isReal) trace.old.add(timeMs, samples.value(at), emitted.lastMs, chosenMs - this.#skewMs);
      if (!isFresh || isFarAhead) continue;
      if (!isReal) trace.endedMs = timeMs;
      trace.isContinued ||=
        timeMs >= chosenMs && !(piece.sent.isUnordered && timeMs > chosenMs + emitted.intervalMs / 2);
      // A series that is about to begin on the new replica is not lacking.
      if (timeMs > chosenMs) trace.isHad ||= isReal && timeMs < chosenMs + emitted.intervalMs / 2;
      else if (timeMs > fresh.untilMs || timeMs === chosenMs) trace.isHad = isReal && !(chosenMs - timeMs > holeMs);
      // A series that the chosen scrape lacks is judged by its next sample, which would follow unchecked.
      const limitMs = chosenMs + (fresh.untilMs > emitted.lastMs ? 0 : holeMs || 0);
      if (isReal) fresh.add(timeMs, samples.value(at), limitMs, this.#dataMs - this.#skewMs);
      if (timeMs !== fresh.untilMs) continue;
      trace.piece = piece;
      trace.position = piece.positions[at] ?? 0;
    }
  }
}

/** Checks whether one copy of a counter is further below the other than their times, or a reset between them, explain. */
function isFarBelow(low: Values, high: Values): boolean {
  const betweenMs = Math.max(0, low.fromMs - high.untilMs, high.fromMs - low.untilMs);
  const slack = (CLOCKS_APART_MS + betweenMs) * Math.max(low.pace, high.pace);
  const mayBeReset = low.fromMs > high.untilMs && low.least <= slack;
  return !mayBeReset && high.least > low.most + slack;
}

/** A counter is behind if it would fall without a reset, or would go back to before a reset that the source has shown. */
function isBehind(old: Values, fresh: Values): boolean {
  const pace = Math.max(old.pace, fresh.pace);
  const explained = pace * (fresh.untilMs - old.untilMs + CLOCKS_APART_MS);
  if (fresh.last >= old.last) {
    const hasSeenIt = fresh.fellAtMs > old.fellAtMs - CLOCKS_APART_MS;
    return old.hasFallen && !hasSeenIt && fresh.last > Math.max(old.last + explained, old.fellFrom / 2);
  }
  // The source has shown the new replica's reset if it fell at about that time, or is nearer to the values after it.
  const fromAfter = old.last - fresh.last + pace * (fresh.untilMs - old.untilMs);
  const fromBefore = Math.abs(fresh.fellFrom - old.last + pace * (old.untilMs - fresh.fellAtMs));
  // A replica that was away when the source fell shows that reset only once it is back.
  const wasAway = fresh.fellFromMs < old.fellAtMs && old.last - fresh.last <= explained;
  const isShown = old.hasFallen
    ? wasAway || fresh.fellAtMs - old.fellAtMs <= CLOCKS_APART_MS
    : fromAfter < fromBefore || fresh.fellFrom > old.last + explained;
  return !fresh.hasFallen || isShown;
}
