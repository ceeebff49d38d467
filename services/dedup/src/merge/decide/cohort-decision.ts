import { HOLE_INTERVALS, isFarAhead, QUEUES_APART_MS, START_TIME } from '@tandem/prometheus/series';
import { describesScrapes } from '@tandem/remote-write';
import { inTurn } from '@tandem/runtime/time';

import type { Neighbours } from '../evidence/neighbours.ts';
import { withShownPace } from '../evidence/pace.ts';
import { originOf } from '../moment.ts';
import type { Emitted } from '../output-view.ts';
import type { Cohort, Scrape } from '../sent/cohorts.ts';
import type { Listed } from '../sent/listed.ts';
import type { Piece } from '../sent/piece.ts';
import { heldFromMs, isOwed, isPastRemoval, mayReorder, progressOf } from '../situation.ts';
import { RECENT_MS, REMOVAL_INTERVALS } from '../waits.ts';
import { CohortWriter, type Session } from '../write/cohort-writer.ts';
import { reportMove } from '../write/move-report.ts';
import { Comparison, type Verdict } from './comparison.ts';
import { leftBehind } from './left-behind.ts';
import { type Choice, mayHaveOvertaken, type Next, nextScrape } from './next-scrape.ts';
import { isElectedDue, lastContestedMs } from './offers.ts';

/** How a cohort is left. */
export interface Outcome {
  readonly emitted: Emitted;
  /** Whether it waits for time to pass. */
  readonly isWaiting: boolean;
  /** The oldest last sample among its series that wait although their scrape has passed, Unix ms. */
  readonly waitingFromMs: number;
  /** Whether the elected replica still sends other targets, but neither samples nor stale markers of this cohort. */
  readonly isDropped?: boolean;
}

/** Applies the table to one cohort, scrape after scrape. */
export class CohortDecision {
  readonly #session: Session;
  readonly #key: number;
  readonly #cohort: Cohort;
  readonly #neighbours: Neighbours;
  readonly #writer: CohortWriter;
  readonly #refused = new Map<string, number>();
  /** The cohort as the output shows it, and with the replicas' interval where the output shows none. */
  #known: Emitted;
  #emitted: Emitted;
  /**
   * How many samples dedup has skipped because they would make a counter fall. It adds them to the ledger when it
   * switches the cohort to the other replica.
   */
  #leftOut = 0;
  /** The source's scrapes up to this time are from its time as a standby, and stay left out. */
  #passedOverMs = -Infinity;
  /** The chosen replica's scrapes up to this time are contested, and must not come out together with the chosen one. */
  #contestedMs = -Infinity;
  /** Whether the elected replica's next scrape has waited as long as it may. */
  #isDue = false;

  constructor(session: Session, key: number, cohort: Cohort, neighbours: Neighbours) {
    const { moment } = session;
    this.#session = session;
    this.#key = key;
    this.#cohort = cohort;
    this.#neighbours = neighbours;
    this.#known = moment.view.describe(key, cohort);
    this.#emitted = withShownPace(this.#known, cohort.copies, moment.view.scrapeIntervalMs(key));
    this.#writer = new CohortWriter(session, key, cohort, this.#known);
  }

  async run(): Promise<Outcome> {
    this.#session.emission.nextCohort();
    const isWaiting = !this.#session.moment.view.situation.isPlain && (await this.#applyTable());
    const { hasEmitted, isHolding } = await this.#writer.release(this.#emitted);
    if (hasEmitted) this.#describe();
    const { waitingFromMs } = this.#writer;
    return {
      emitted: this.#emitted,
      isWaiting: isWaiting || isHolding || waitingFromMs !== Infinity,
      waitingFromMs,
      isDropped: this.#isDropped,
    };
  }

  get #isDropped(): boolean {
    const { situation } = this.#session.moment.view;
    const { source, lastMs, seenMs, intervalMs } = this.#emitted;
    if (source !== situation.elected || mayReorder(situation, source)) return false;
    const isContinued = (this.#cohort.copies.get(source)?.at(-1)?.timeMs ?? -Infinity) > lastMs;
    return !isContinued && isPastRemoval(situation, seenMs, intervalMs);
  }

  /** Returns whether the cohort then waits for time to pass. */
  async #applyTable(): Promise<boolean> {
    if (this.#session.evidence.isAway) await this.#mendTornScrape();
    this.#refuseWhatWasReplaced();
    this.#refuseWhatWasLeftOut();
    this.#refuseWhatIsBlocked();
    const isWaiting = await this.#takeScrapes();
    await this.#flush(isWaiting);
    return isWaiting;
  }

  /** A replica that dies loses its queues one by one. The series that its last scrape lacks go on first. */
  async #mendTornScrape(): Promise<void> {
    const { view, elected } = this.#session.moment;
    const { lastMs, intervalMs, source, isRunning, series } = this.#emitted;
    const isOneBehind = (row: number): boolean =>
      Math.abs(lastMs - intervalMs - view.table.lastMs(row)) < intervalMs / 2 && view.sourceOf(row) === source;
    const isTorn = (row: number): boolean => isOneBehind(row) && view.isRunning(row);
    if (!isRunning || source !== elected.replica || !this.#kinds.some(isTorn)) return;
    const torn = { rows: this.#cohort.rows.filter(isTorn) };
    this.#emitted = { ...view.describe(this.#key, torn), intervalMs, series };
    this.#refused.set(source, Infinity);
    const next = await this.#next();
    const isReady = typeof next === 'object' && next.reason === 'missed' && !this.#isArriving(next);
    if (isReady && !(await this.#differs(next))) await this.#move(next);
    this.#refused.clear();
    this.#describe();
  }

  /** Being elected does not let a replica add its old scrapes of a version that the one before it had replaced. */
  #refuseWhatWasReplaced(): void {
    const { elected, electedFromMs } = this.#session.moment.view.situation;
    const others = [...this.#cohort.copies.keys()].filter((replica) => replica !== elected);
    const isReplaced = (scrape: Scrape): boolean =>
      scrape.kind === 'data' &&
      scrape.timeMs > this.#emitted.lastMs &&
      scrape.arrivedMs < electedFromMs &&
      others.some((before) => this.#neighbours.wasReplaced(this.#cohort, elected, scrape, before));
    const last = this.#cohort.copies.get(elected)?.findLast(isReplaced);
    if (last !== undefined) this.#refuseUpTo(elected, last);
  }

  /**
   * If the replica that was elected before had gone on without a cohort, and the standby was not allowed to fill it, the
   * output may have another version of that time. Being elected does not change that, even if the standby has filled
   * the one scrape before the other version began.
   */
  #refuseWhatWasLeftOut(): void {
    const { moment } = this.#session;
    const { view, open } = moment;
    const { elected, electedFromMs, fills, nowMs } = view.situation;
    const { source, epoch, seenMs, intervalMs } = this.#emitted;
    const isOwn = source === elected;
    const removedMs = seenMs + REMOVAL_INTERVALS * intervalMs;
    if (!fills || (isOwn && !this.#wasFillStopped) || !(removedMs + QUEUES_APART_MS < electedFromMs)) return;
    // The queues of a backlog come one by one, so they get their grace period in log time.
    const hasGoneOn = ({ replica, newestMs, arrivedMs }: Listed): boolean =>
      (isOwn ? replica !== elected : replica === source) &&
      newestMs > removedMs &&
      arrivedMs + QUEUES_APART_MS < electedFromMs;
    if (!open.recent.since(Math.min(seenMs, nowMs - RECENT_MS)).some(hasGoneOn)) return;
    this.#refuseBefore(elected, electedFromMs);
    // The source has been elected and replaced since, so it still offers what its own election has left out.
    if (!isOwn && epoch < moment.elected.epoch - 1) this.#refuseBefore(source, heldFromMs(view.situation));
  }

  /** Nothing shows when a value with a timestamp from far ahead was read, so only the elected replica may follow it. */
  #refuseWhatIsBlocked(): void {
    const { table, situation } = this.#session.moment.view;
    if (!this.#kinds.every((row) => isFarAhead(table.lastMs(row), table.seenMs(row)))) return;
    for (const replica of this.#cohort.copies.keys()) {
      if (replica !== situation.elected) this.#refused.set(replica, Infinity);
    }
  }

  /** Whether the source sent the next scrape in time, well before its election, and was not allowed to add it. */
  get #wasFillStopped(): boolean {
    const { view, elected } = this.#session.moment;
    const { source, epoch, lastMs, intervalMs } = this.#emitted;
    if (epoch === elected.epoch) return false;
    const next = this.#cohort.copies.get(source)?.find(({ timeMs }) => timeMs > lastMs);
    if (next?.kind !== 'data' || next.timeMs > lastMs + HOLE_INTERVALS * intervalMs) return false;
    return next.arrivedMs + QUEUES_APART_MS < view.situation.electedFromMs;
  }

  /** Refuses the scrapes of a replica that arrived before a log time. */
  #refuseBefore(replica: string, untilMs: number): void {
    const last = this.#cohort.copies.get(replica)?.findLast(({ arrivedMs }) => arrivedMs < untilMs);
    if (last !== undefined) this.#refuseUpTo(replica, last);
  }

  #refuseUpTo(replica: string, last: Scrape): void {
    this.#refused.set(replica, last.timeMs);
    if (replica === this.#emitted.source) this.#passedOverMs = last.timeMs;
  }

  /** Returns whether the cohort then waits for time to pass. */
  async #takeScrapes(): Promise<boolean> {
    const refused = this.#refused;
    for (;;) {
      const next = await this.#next();
      if (next === 'orphan') this.#endOrphan();
      if (typeof next !== 'object') return next === 'wait';
      const { lastMs, source } = this.#emitted;
      const isMove = next.replica !== source && lastMs !== -Infinity;
      // Once the elected replica is due, the cohort goes on without a scrape that is not ready.
      if ((await this.#apply(next, isMove)) === 'wait' && !this.#isDue) return true;
      // A scrape of which nothing could be emitted is not offered again.
      refused.set(next.replica, Math.max(next.scrape.timeMs, refused.get(next.replica) ?? -Infinity));
    }
  }

  async #apply(choice: Choice, isMove: boolean): Promise<'wait' | undefined> {
    const { replica, scrape } = choice;
    if (scrape.kind === 'end' && !this.#writer.takesMarkersOf({ replica, arrivedMs: scrape.arrivedMs }))
      return undefined;
    if (isMove && !this.#isForced(choice) && this.#isArriving(choice)) return 'wait';
    if (this.#refused.has(choice.replica) || !(await this.#differs(choice)))
      return this.#inTurn(() => (isMove ? this.#move(choice) : this.#take(choice)));
    this.#refused.set(choice.replica, Infinity);
    return undefined;
  }

  /** Checks whether a scrape has to go out now, even if it is not whole. */
  #isForced({ replica }: Choice): boolean {
    return this.#isDue && replica === this.#session.moment.elected.replica;
  }

  async #next(): Promise<Next> {
    const { moment, evidence } = this.#session;
    const { situation } = moment.view;
    const cohort = this.#cohort;
    const emitted = this.#emitted;
    const isOffered = [...cohort.copies.values()].some((scrapes) => (scrapes.at(-1)?.timeMs ?? 0) > emitted.lastMs);
    // Without an offer, only a cohort that another replica supplies can need anything.
    if (!isOffered && (!emitted.isRunning || emitted.source === situation.elected)) return undefined;
    const signs = await evidence.signsOf({ key: this.#key, cohort, emitted, neighbours: this.#neighbours });
    const question = { emitted, copies: cohort.copies, situation, signs, refused: this.#refused };
    const next = nextScrape(question);
    if (next === 'orphan' && !this.#isOutlived) return undefined;
    if (next === 'orphan') return moment.open.recent.awaitsOvertaken(situation) ? 'wait' : next;
    if (typeof next !== 'object') return next;
    this.#isDue = isElectedDue(question);
    if (!this.#isDue && mayHaveOvertaken(question, this.#paced, next)) return 'wait';
    this.#contestedMs = lastContestedMs(question, next);
    return next;
  }

  /**
   * Whether the elected replica has sent anything since the cohort's next scrape was due. Another pair can send guests
   * under the same replica name, so those count only if the cohort consists of guests too.
   */
  get #isOutlived(): boolean {
    const { open, view } = this.#session.moment;
    const { elected, nowMs } = view.situation;
    const heardAtMs = open.recent.inventory.heardAtMs(elected, nowMs) ?? -Infinity;
    const { seenMs, intervalMs } = this.#emitted;
    return heardAtMs > seenMs + intervalMs || this.#cohort.parts.every(({ piece }) => piece.sent.isGuest);
  }

  /** Yields between steps. A large backlog would otherwise block heartbeats, and cost this process its partitions. */
  #inTurn<Result>(step: () => Result | Promise<Result>): Promise<Result> {
    return inTurn(step, this.#session.moment.options.clock);
  }

  /** One row for each kind of the cohort's series. */
  get #kinds(): readonly number[] {
    return this.#session.moment.view.kindsOf(this.#key, this.#cohort).rows;
  }

  /**
   * The cohort as far as it shows a missing request. Only the output's interval counts, but timestamps of its own can be
   * steady there by chance. A scrape that dedup has left out leaves no hole.
   */
  get #paced(): Emitted {
    const lastMs = Math.max(this.#known.lastMs, this.#writer.unfitMs);
    return { ...this.#known, lastMs, isSteady: this.#emitted.isSteady };
  }

  #describe(): void {
    const { view } = this.#session.moment;
    this.#known = view.describe(this.#key, this.#cohort);
    this.#emitted = withShownPace(this.#known, this.#cohort.copies, view.scrapeIntervalMs(this.#key));
  }

  async #take({ replica, scrape, reason }: Choice): Promise<'wait' | undefined> {
    const { elected, view } = this.#session.moment;
    const { copies } = this.#cohort;
    const before = this.#emitted;
    const isSource = replica === before.source;
    let untilMs = scrape.timeMs;
    // Nothing is preferred to the elected replica's scrapes, so all that fit are taken at once.
    for (const later of replica === elected.replica && scrape.kind === 'data' ? (copies.get(replica) ?? []) : []) {
      const { timeMs, kind } = later;
      if (kind !== 'data' || timeMs <= untilMs || !(timeMs <= untilMs + HOLE_INTERVALS * before.intervalMs)) continue;
      const known = { ...this.#paced, lastMs: untilMs };
      if (mayHaveOvertaken({ copies, situation: view.situation }, known, { replica, scrape: later })) break;
      untilMs = timeMs;
    }
    const refusedMs = isSource ? this.#passedOverMs : (this.#refused.get(replica) ?? -Infinity);
    const afterMs = Math.max(refusedMs, this.#contestedMs);
    const fromMs = isSource && before.isRunning ? Math.max(before.lastMs, afterMs) + 1 : scrape.timeMs;
    const arrivedFromMs = isSource ? this.#restFromMs() : Infinity;
    const waits = await this.#writer.take(
      { replica, reason, fromMs, untilMs, afterMs, arrivedFromMs, isHeld: false },
      before,
    );
    this.#describe();
    return waits && this.#emitted.lastMs === before.lastMs ? 'wait' : undefined;
  }

  /** Checks whether the number of its samples alone shows that a scrape is not whole yet, which spares a comparison. */
  #isArriving({ replica, scrape }: Choice): boolean {
    const before = this.#cohort.copies.get(replica)?.findLast(({ timeMs }) => timeMs < scrape.timeMs);
    const isRecent = scrape.arrivedMs > this.#session.moment.view.situation.nowMs - QUEUES_APART_MS;
    if (!isRecent || before?.kind !== 'data') return false;
    return scrape.samples < Math.min(this.#emitted.series, before.samples - before.markers);
  }

  /**
   * Compares all that a standby and the elected replica have of the cohort, also after the chosen scrape. A cohort that
   * only standbys have is compared among those before it starts.
   */
  async #differs(first: Choice): Promise<boolean> {
    const { view, elected } = this.#session.moment;
    const { copies, parts } = this.#cohort;
    if (first.replica === elected.replica || describesScrapes(this.#key)) return false;
    const newestOf = (replica: string): Scrape | undefined =>
      copies.get(replica)?.findLast(({ kind }) => kind === 'data');
    const others = [elected.replica, ...(this.#emitted.lastMs === -Infinity ? copies.keys() : [])];
    const source = others.find((replica) => replica !== first.replica && newestOf(replica) !== undefined);
    const newest = source === undefined ? undefined : newestOf(source);
    if (source === undefined || newest === undefined) return false;
    // A move compares everything up to the last scrape, and a replica that is away adds nothing to that.
    if (this.#session.evidence.isAway && newest.timeMs <= this.#emitted.lastMs && this.#emitted.isRunning) return false;
    const choice = { ...first, scrape: copies.get(first.replica)?.at(-1) ?? first.scrape };
    const emitted = { ...this.#emitted, source, lastMs: Infinity };
    const comparison = await this.#inTurn(() => new Comparison({ view, emitted, choice, parts }));
    return (await this.#verdictOf(comparison)) === 'differs';
  }

  /** Moves the cohort to another replica, unless the two copies speak against that. */
  async #move(choice: Choice): Promise<'wait' | undefined> {
    const { moment, evidence } = this.#session;
    const { view, elected } = moment;
    const { copies, parts } = this.#cohort;
    const { replica, scrape, reason } = choice;
    const emitted = this.#emitted;
    const comparison = new Comparison({ view, emitted, choice, parts });
    const last = copies.get(emitted.source)?.find(({ timeMs }) => timeMs === emitted.lastMs);
    const recentMs = view.situation.nowMs - QUEUES_APART_MS;
    const isSourceAway = emitted.source === elected.replica && evidence.isAway;
    const isLastArriving = !isSourceAway && (last?.arrivedMs ?? 0) > recentMs && !comparison.isLastWhole;
    const isChosenArriving = scrape.arrivedMs > recentMs && !comparison.isChosenWhole;
    if ((isLastArriving || isChosenArriving) && !this.#isForced(choice)) return 'wait';
    const isFill = replica !== elected.replica;
    // Those series would stand beside the standby's, but a marker might end what a late elected replica continues.
    if (comparison.lacksUnended && !this.#hasElectedPassed(scrape)) return 'wait';
    // Without the source's copy, as after the clock was set back, nothing shows that the standby has the same counters.
    const isUncompared = isFill && !copies.has(emitted.source) && !describesScrapes(this.#key);
    const verdict = isUncompared ? 'differs' : await this.#verdictOf(comparison);
    // Counters that differ by replica leap at an election in any case, once the new replica sends them.
    const mustMove =
      !isFill && (scrape.kind === 'end' || parts.some(({ piece }) => isOwed(view.situation, piece.sent)));
    // What it has sent as a standby ends no series, because the replica before it may be elected again and continue them.
    const mayEndSeries = !isFill && comparison.lacking.length > 0;
    const isRefused = (verdict === 'differs' || mayEndSeries) && !mustMove;
    if (isRefused && isFill) this.#refused.set(replica, Infinity);
    if (verdict === 'behind') this.#leftOut += scrape.samples;
    if (verdict === 'behind' || isRefused) {
      if (isFill) return undefined;
      if (verdict === 'behind') this.#writer.unfitMs = scrape.timeMs;
      // If the source went on, an elected replica whose clock is ahead would be behind it for good.
      this.#refused.set(emitted.source, Infinity);
      return undefined;
    }
    // The rest of the elected replica's scrape may still come, so `leftBehind` usually ends the series that it lacks.
    // If the elected replica sends new series in their place, dedup writes stale markers for the old ones at once, so
    // that no query counts both.
    const lacking = isFill || (comparison.isChosenWhole && comparison.hasOthers) ? comparison.lacking : [];
    const { timeMs } = scrape;
    const afterMs = Math.max(this.#refused.get(replica) ?? -Infinity, this.#contestedMs);
    const only = { fromMs: timeMs, untilMs: timeMs, afterMs };
    await this.#writer.take(
      { ...only, replica, reason, arrivedFromMs: Infinity, isHeld: false, compared: verdict },
      emitted,
    );
    this.#describe();
    if (this.#emitted.source !== replica && scrape.kind !== 'end') return undefined;
    this.#writer.end(lacking, timeMs, originOf(moment, { replica, arrivedMs: scrape.arrivedMs }), 'lacking');
    this.#describe();
    this.#countMove(choice, emitted);
    return undefined;
  }

  /** Checks whether the elected replica has sent samples that are newer than a standby's scrape. */
  #hasElectedPassed({ timeMs }: Scrape): boolean {
    const { situation } = this.#session.moment.view;
    const { lastMs, seenMs } = this.#emitted;
    const hasLater = this.#cohort.copies.get(situation.elected)?.some((own) => own.timeMs > lastMs) === true;
    const reachedMs = progressOf(situation, situation.elected)?.reachedMs ?? -Infinity;
    return hasLater || reachedMs > timeMs + (seenMs - lastMs) + QUEUES_APART_MS;
  }

  /** Emits the rest of scrapes that are partly in the output, such as what a slower remote-write queue sent later. */
  async #flush(isHeld: boolean): Promise<void> {
    const { view, elected } = this.#session.moment;
    const emitted = this.#emitted;
    const { lastMs, source: replica } = emitted;
    // The replica that has been elected since may continue what the one before it was ending.
    const isEndOfReplaced = !emitted.isRunning && replica !== elected.replica && emitted.epoch !== elected.epoch;
    if (isEndOfReplaced || !this.#cohort.copies.has(replica)) return;
    const rest = { fromMs: lastMs, untilMs: lastMs, afterMs: -Infinity, arrivedFromMs: this.#restFromMs() };
    await this.#writer.take({ ...rest, replica, reason: 'stays', isHeld }, emitted);
    for (const [timeMs, series] of leftBehind(this.#key, this.#cohort, emitted, view))
      this.#writer.end(
        series,
        timeMs,
        originOf(this.#session.moment, { replica, arrivedMs: emitted.seenMs }),
        'lacking',
      );
  }

  /** Returns the log time from which the source's samples may be the rest of scrapes that are in the output. */
  #restFromMs(): number {
    const { source, lastMs, intervalMs } = this.#emitted;
    const arrivedMs = this.#cohort.copies.get(source)?.find(({ timeMs }) => timeMs === lastMs)?.arrivedMs ?? Infinity;
    return arrivedMs - (intervalMs || 0) / 2;
  }

  #endOrphan(): void {
    const { view, elected } = this.#session.moment;
    const { lastMs, seenMs, intervalMs } = this.#emitted;
    const series = new Map<number, Piece>();
    for (const part of this.#cohort.parts) {
      for (const row of part.rows())
        if (view.isRunning(row) && view.table.lastMs(row) >= lastMs - QUEUES_APART_MS) series.set(row, part.piece);
    }
    const afterMs = Math.max(intervalMs, this.#sourceWentOnForMs);
    this.#writer.end(series, Math.round(lastMs + afterMs), { ...elected, seenMs: seenMs + afterMs }, 'orphan');
    this.#describe();
  }

  /**
   * For how long the source went on sending after the cohort's last scrape, until another replica took its place. A
   * plain tracker's store still returns the cohort's series in that time, and the source may not yet have scraped the
   * target under its new labels.
   */
  get #sourceWentOnForMs(): number {
    const { situation } = this.#session.moment.view;
    const { source, lastMs, seenMs } = this.#emitted;
    const reachedMs = progressOf(situation, source)?.reachedMs ?? -Infinity;
    return Math.min(situation.electedFromMs - seenMs, reachedMs - lastMs);
  }

  async #verdictOf(comparison: Comparison): Promise<Verdict> {
    const { reader } = this.#session.moment;
    if (await reader.hasSeries(START_TIME, comparison.rivalStarts)) return 'differs';
    return comparison.verdict(await reader.countersOf(comparison.records));
  }

  #countMove({ replica, reason, scrape }: Choice, from: Emitted): void {
    const seamMs = from.isRunning && scrape.kind === 'data' ? scrape.timeMs - from.lastMs : 0;
    const passed = this.#cohort.copies.get(from.source)?.find(({ timeMs }) => timeMs > from.lastMs);
    const suppressed = passed?.kind === 'end' && scrape.kind !== 'end' ? passed.samples : 0;
    const { arrivedMs } = scrape;
    reportMove(this.#session.moment, from, { replica, arrivedMs, reason, seamMs, leftOut: this.#leftOut, suppressed });
    this.#leftOut = 0;
  }
}
