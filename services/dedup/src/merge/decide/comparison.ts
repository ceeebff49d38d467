// Compares two replicas' copies of a cohort before it moves from one to the other (SPEC.md, "Moves").
import { CLOCKS_APART_MS, HOLE_INTERVALS, QUEUES_APART_MS, ranSideBySide } from '@tandem/prometheus/series';

import type { Emitted, OutputView } from '../output-view.ts';
import { forEachSeries } from '../sent/by-series.ts';
import type { CounterFlags, Listed, SamplePlace } from '../sent/listed.ts';
import type { Part } from '../sent/part.ts';
import type { Piece } from '../sent/piece.ts';
import { isBacklog, isOfScrape, mayReorder } from '../situation.ts';
import type { Choice } from './next-scrape.ts';
import { isBehind, isFarBelow, isResetAlone, Values } from './values.ts';

/** A request may take this long even where its timestamps do not show it. */
const LATENCY_MS = 5000;
/** If over this share of counters differ by more than clock skew explains, each replica scrapes another process. */
const APART_SHARE = 0.1;
/** A series of unknown type counts as a counter if it never falls, and rises this often in each copy. */
const RISES = 2;

export type Verdict = 'same' | 'behind' | 'differs';

export interface Move {
  readonly view: OutputView;
  readonly emitted: Emitted;
  readonly choice: Choice;
  readonly parts: readonly Part[];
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
  /** What the source sent first after the last scrape. It sends in order, so no earlier sample will follow. */
  resumesWith: 'value' | 'marker' | undefined;
  endedMs = NaN;
  /** Whether the source has ended it before its last scrape. */
  hasPaused = false;
  /** The new replica's newest sample up to the chosen scrape. */
  piece: Piece | undefined;
  position = 0;
  /** A piece that has its labels. */
  labels: Piece | undefined;

  clear(): void {
    this.old.clear();
    this.fresh.clear();
    this.isHad = this.isContinued = this.isSent = this.hasPaused = false;
    this.endedMs = NaN;
    this.piece = this.labels = this.resumesWith = undefined;
  }
}

/** What a series that has changed says about the move, if its sample turns out to be a counter's. */
interface Witness extends SamplePlace {
  readonly looksLikeCounter: boolean;
  /** How its copies stand, if either has risen. One that `crosses` the other was higher at an earlier time, or was reset alone. */
  readonly distance: 'near' | 'crosses' | 'far' | undefined;
  readonly hasMoved: boolean;
  readonly isBehind: boolean;
}

/** Reads both copies of a cohort, one series after the other, and keeps only what each says about the move. */
export class Comparison {
  /** Whether the source's last scrape has every series, apart from those that only the new replica has: for long, or since then. */
  isLastWhole = true;
  /** Whether the new replica continues or ends every series, apart from those that it has long been without. */
  isChosenWhole = true;
  /** The series of the last scrape that the new replica lacks, each with a piece that has its labels. */
  readonly lacking: (readonly [row: number, labels: Piece])[] = [];
  /** Whether it lacks further ones, which the source may yet turn out to continue. */
  lacksUnended = false;
  /** Whether it has a series that the output lacks, which may be another version of one that it lacks itself. */
  hasOthers = false;
  /** Samples that may be a `process_start_time_seconds` of two different processes. The caller checks their names. */
  readonly rivalStarts: SamplePlace[] = [];
  readonly #move: Move;
  readonly #trace = new Trace();
  readonly #witnesses: Witness[] = [];
  /** Which copy each part belongs to. */
  readonly #copies: readonly ('old' | 'fresh' | undefined)[];
  /** The clocks are no further apart than their timestamps are from the arrivals. */
  readonly #skewMs: number;
  /** By how much the source's clock is ahead of the new replica's, as far as their quickest requests show. */
  readonly #leadMs: number;
  /** The time of the source's last scrape with data, and those of all the new replica's. */
  readonly #dataMs: number = -Infinity;
  readonly #answeredMs = new Set<number>();
  /**
   * The second newest timestamp in the new replica's requests that arrived at least a grace period ago, or −∞. The newest
   * may have lost a queue at a restart.
   */
  readonly #settledMs: number;
  readonly #mayOvertake: boolean;
  /** Whether the new replica has just sent a backlog, of which another queue may still have a part. */
  readonly #hasResumed: boolean;
  /** Whether a copy has long had a rising series that the other lacks. */
  readonly #hasOwnSeries = { old: false, fresh: false };
  /** Whether the new replica has never sent a series that the source goes on with. A fill would have to end that. */
  #lacksContinued = false;

  constructor(move: Move) {
    this.#move = move;
    const { view, parts, emitted, choice } = move;
    this.#mayOvertake = mayReorder(view.situation, choice.replica);
    this.#copies = parts.map(({ piece: { sent } }) =>
      sent.replica === emitted.source ? 'old' : sent.replica === choice.replica ? 'fresh' : undefined,
    );
    const lagsMs = { old: 0, fresh: 0 };
    const leastLagsMs = { old: Infinity, fresh: Infinity };
    for (const [index, part] of parts.entries()) {
      const copy = this.#copies[index];
      for (const { timeMs, isStale } of part.stretches()) {
        if (copy === undefined) continue;
        const lagMs = part.piece.sent.receivedAtMs - timeMs;
        lagsMs[copy] = Math.max(lagsMs[copy], Math.abs(lagMs));
        leastLagsMs[copy] = Math.min(leastLagsMs[copy], lagMs);
        if (copy === 'old' && timeMs <= emitted.lastMs && !isStale) this.#dataMs = Math.max(this.#dataMs, timeMs);
        if (copy === 'fresh' && !isStale) this.#answeredMs.add(timeMs);
      }
    }
    this.#skewMs = lagsMs.old + lagsMs.fresh + LATENCY_MS;
    this.#leadMs = leastLagsMs.fresh - leastLagsMs.old;
    const earlyMs = view.situation.nowMs - QUEUES_APART_MS;
    const settled = parts.filter(({ piece: { sent } }) => sent.replica === choice.replica && sent.arrivedMs <= earlyMs);
    const [, secondMs = -Infinity] = [...new Set(settled.map(({ untilMs }) => untilMs))].sort((a, b) => b - a);
    this.#settledMs = secondMs;
    this.#hasResumed = parts.some(
      ({ piece: { sent }, fromMs }) =>
        sent.replica === choice.replica && sent.arrivedMs > earlyMs && isBacklog(fromMs, sent.arrivedMs),
    );
    forEachSeries(parts, { sample: (part, piece, at) => this.#read(part, piece, at), end: (row) => this.#judge(row) });
  }

  /** The records that have to tell which series are counters. There are none if no series speaks against the move. */
  get records(): readonly Listed[] {
    const isAgainst = (one: Witness): boolean => one.isBehind || one.distance !== 'near';
    if (!this.#witnesses.some(isAgainst)) return [];
    return [...new Set(this.#witnesses.map(({ sent }) => sent))].sort((a, b) => a.offset - b.offset);
  }

  /**
   * Judges the move by the cohort's counters. The chosen scrape is `behind` if it was taken before the last one,
   * whatever its timestamp says. The cohort `differs` if each replica scrapes another thing under the same labels.
   */
  verdict(isCounter: CounterFlags): Verdict {
    const { view, emitted, choice } = this.#move;
    // The elected replica gets the cohort in any case, so a near counter of its own is better waited for.
    const isFill = choice.replica !== view.situation.elected;
    const count = { compared: 0, apart: 0 };
    const declared = { moved: 0, behind: 0 };
    const guessed = { moved: 0, behind: 0 };
    for (const witness of this.#witnesses) {
      const { sent, position, looksLikeCounter, distance } = witness;
      const isDeclared = isCounter(sent, position);
      if (!looksLikeCounter && !isDeclared) continue;
      if (distance !== undefined) count.compared++;
      if (distance === 'far' || (distance === 'crosses' && isFill && isDeclared)) count.apart++;
      const votes = isDeclared ? declared : guessed;
      if (witness.hasMoved) votes.moved++;
      if (witness.isBehind) votes.behind++;
    }
    // Prometheus 2 and 3 spell one bucket differently. A range across a move would have both, and give wrong quantiles.
    const isSpelledOtherwise = this.#hasOwnSeries.old && this.#hasOwnSeries.fresh;
    if (count.apart > APART_SHARE * count.compared || (isFill && (isSpelledOtherwise || this.#lacksContinued)))
      return 'differs';
    // A scrape that is later than the clocks can be apart was not taken earlier, whatever its values say.
    const { timeMs } = choice.scrape;
    // A clock that is ahead and a request that is late can hide each other, so a declared counter gets the full distance.
    const apartMs = declared.moved > 0 ? CLOCKS_APART_MS : Math.min(CLOCKS_APART_MS, this.#skewMs);
    const isNear = choice.scrape.kind !== 'end' && timeMs - emitted.lastMs <= apartMs;
    // One value in each copy shows no pace, so nothing tells that both are of the same counter.
    if (count.compared === 0 && declared.moved > (isNear ? declared.behind : 0)) return 'differs';
    // A gauge can rise twice by chance, so guessed counters count only where no declared one has changed.
    const { moved, behind } = declared.moved > 0 ? declared : guessed;
    return isNear && behind > moved / 2 ? 'behind' : 'same';
  }

  /** Adds a sample of the part at an index to the trace of its series. */
  #read(part: number, piece: Piece, at: number): void {
    const { emitted, choice } = this.#move;
    const trace = this.#trace;
    const copy = this.#copies[part];
    const chosenMs = choice.scrape.timeMs;
    const timeMs = piece.timeMs(at);
    const isReal = !piece.isStale(at);
    trace.labels = piece;
    trace.isSent ||= copy === 'fresh';
    if (copy === 'old' && timeMs > emitted.lastMs) trace.resumesWith ??= isReal ? 'value' : 'marker';
    trace.hasPaused ||= copy === 'old' && !isReal && timeMs < emitted.lastMs;
    if (timeMs !== piece.timestampMs(at)) {
      trace.isHad ||= copy === 'fresh';
      return;
    }
    if (copy === 'old' && isReal)
      trace.old.add(timeMs, piece.value(at), this.#shownUntilMs(piece.row(at)), chosenMs - this.#skewMs);
    if (copy !== 'fresh') return;
    const { fresh } = trace;
    const holeMs = HOLE_INTERVALS * emitted.intervalMs;
    if (!isReal) trace.endedMs = timeMs;
    trace.isContinued ||= timeMs >= chosenMs && !(this.#mayOvertake && timeMs > chosenMs + emitted.intervalMs / 2);
    // A series that is about to begin on the new replica is not lacking.
    if (timeMs > chosenMs) trace.isHad ||= isReal && timeMs < chosenMs + emitted.intervalMs / 2;
    else if (timeMs > fresh.untilMs || timeMs === chosenMs) trace.isHad = isReal && !(chosenMs - timeMs > holeMs);
    // A series that the chosen scrape lacks is judged by its next sample, which would follow unchecked.
    const limitMs = chosenMs + (fresh.untilMs > emitted.lastMs ? 0 : holeMs || 0);
    if (isReal) fresh.add(timeMs, piece.value(at), limitMs, this.#dataMs - this.#skewMs);
    if (timeMs !== fresh.untilMs) return;
    trace.piece = piece;
    trace.position = piece.position(at);
  }

  /** Returns the time up to which the source's values count. The elected replica answers only to those in the output. */
  #shownUntilMs(row: number): number {
    const { view, emitted, choice } = this.#move;
    const isTakenOver = choice.replica === view.situation.elected;
    return Math.min(emitted.lastMs, isTakenOver ? view.table.lastMs(row) : Infinity);
  }

  /** Notes what the trace of a series shows, and clears it for the next. */
  #judge(row: number): void {
    const { view, emitted, choice } = this.#move;
    const trace = this.#trace;
    const { old, fresh, labels, isHad } = trace;
    const lastMs = view.table.lastMs(row);
    const isInOutput = view.isRunning(row) || (!emitted.isRunning && lastMs === emitted.lastMs);
    const isOnlyTheirs =
      old.untilMs === -Infinity &&
      (fresh.fromMs > emitted.lastMs || fresh.fromMs < emitted.lastMs - emitted.intervalMs);
    if (isInOutput || (emitted.isRunning && isHad && !isOnlyTheirs)) {
      this.isLastWhole &&= lastMs >= emitted.lastMs - (emitted.intervalMs || 0) / 2;
    }
    if (isInOutput) this.isChosenWhole &&= trace.isContinued || this.#isAbsentForGood;
    if (isInOutput && !isHad && labels !== undefined && this.#isOfLastScrape(row)) {
      // A standby that has merely never sent a series does not show that the source has left it out.
      const isEnded =
        choice.replica === view.situation.elected || !Number.isNaN(trace.endedMs) || trace.resumesWith !== undefined;
      if (isEnded) this.lacking.push([row, labels]);
      else this.lacksUnended = true;
    }
    this.hasOthers ||= isHad && !isInOutput;
    this.#lacksContinued ||= isInOutput && trace.resumesWith === 'value' && !trace.isSent;
    this.#hasOwnSeries.old ||= risesAlone(old, fresh);
    this.#hasOwnSeries.fresh ||= risesAlone(fresh, old);
    this.#addWitness();
    trace.clear();
  }

  /** Whether the new replica has ended the series in a scrape with data, or has long been without it. */
  get #isAbsentForGood(): boolean {
    const { emitted, choice } = this.#move;
    const { old, isHad, isSent, endedMs, hasPaused } = this.#trace;
    // A series that has come back on the source will do so on the new replica too, perhaps through a slower queue.
    if (hasPaused && choice.scrape.samples < emitted.series) return false;
    // What it sent before a pause says nothing about a series that has begun since.
    const hasLeftItOut = this.#settledMs > old.fromMs - (emitted.intervalMs || Infinity);
    if (!isSent) return !this.#hasResumed && hasLeftItOut && old.fromMs < emitted.lastMs - emitted.intervalMs / 2;
    // The markers of a failed scrape say nothing about the next one.
    return !isHad && [...this.#answeredMs].some((timeMs) => isOfScrape(endedMs, timeMs));
  }

  #isOfLastScrape(row: number): boolean {
    const { view, emitted } = this.#move;
    const holeMs = HOLE_INTERVALS * emitted.intervalMs;
    const behindMs = emitted.lastMs - view.table.lastMs(row);
    // A series may be behind because a dying source has lost a queue, so only the new replica can show that it pauses.
    const pauses = behindMs > holeMs && this.#trace.fresh.untilMs !== -Infinity;
    return behindMs === 0 || !(pauses || view.table.intervalMs(row) > holeMs);
  }

  #addWitness(): void {
    const { old, fresh, piece, position, isHad } = this.#trace;
    if (piece === undefined || old.untilMs === -Infinity) return;
    if (ranSideBySide({ value: old.last, timeMs: old.untilMs }, { value: fresh.last, timeMs: fresh.untilMs }))
      this.rivalStarts.push({ sent: piece.sent, position });
    // A counter that is reset twice in a row looks like a gauge, but must not leap either.
    if ((old.isGauge || fresh.isGauge) && this.#distance() !== 'far') return;
    const onlyRises = !old.hasFallen && !fresh.hasFallen;
    // A lone value that is above the other copy's later ones would make the counter fall, whatever its pace.
    const unpaced =
      fresh.fromMs === fresh.untilMs && fresh.untilMs < old.fromMs && fresh.last > old.last ? 'crosses' : undefined;
    const distance = old.pace + fresh.pace > 0 ? this.#distance() : unpaced;
    // Dedup ignores a counter that the new replica has ended, or its last value would block all later scrapes.
    const isOver = !isHad && fresh.untilMs < this.#move.choice.scrape.timeMs;
    // A counter that the last scrape lacked has had more time to rise, and must not outvote those that fall.
    const hasHadLonger = old.untilMs < this.#dataMs - (this.#move.emitted.intervalMs || 0) / 2 && fresh.last > old.last;
    const hasMoved = !isOver && !hasHadLonger && fresh.untilMs > old.untilMs && fresh.last !== old.last;
    if (distance === undefined && !hasMoved) return;
    const looksLikeCounter = onlyRises && old.rises >= RISES && fresh.rises >= RISES;
    this.#witnesses.push({
      sent: piece.sent,
      position,
      looksLikeCounter,
      distance,
      hasMoved,
      isBehind: hasMoved && isBehind(old, fresh, this.#skewMs),
    });
  }

  #distance(): Witness['distance'] {
    const { old, fresh } = this.#trace;
    // Nothing depends on a fill, so it needs more than a guess to make a counter fall.
    const isElected = this.#move.choice.replica === this.#move.view.situation.elected;
    if (isFarBelow(old, fresh) || isFarBelow(fresh, old, isElected)) return 'far';
    const { intervalMs } = this.#move.emitted;
    if (isResetAlone(fresh, old, intervalMs, this.#leadMs) || isResetAlone(old, fresh, intervalMs, -this.#leadMs))
      return 'crosses';
    return this.#isAhead(old, fresh) || this.#isAhead(fresh, old) ? 'crosses' : 'near';
  }

  /** One counter cannot have been higher at an earlier time, unless it was reset where neither replica looked. */
  #isAhead(high: Values, low: Values): boolean {
    // If the lower copy shows a reset, the higher one has gone on long enough to show it too.
    const overlaps = (low.hasFallen ? low.fellAtMs : low.fromMs) + this.#skewMs <= high.untilMs;
    return overlaps && !high.hasFallen && high.earlierMs + this.#skewMs <= low.untilMs && high.earlier > low.last;
  }
}

function risesAlone(own: Values, other: Values): boolean {
  return other.untilMs === -Infinity && own.rises >= RISES && !own.hasFallen;
}
