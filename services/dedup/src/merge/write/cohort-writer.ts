import { HOLE_INTERVALS, QUEUES_APART_MS } from '@tandem/prometheus/series';
import type { MergeReason } from '@tandem/records';

import type { Origin } from '../../output/emitted-targets.ts';
import { hasWaited } from '../deadline.ts';
import type { Evidence } from '../evidence/evidence.ts';
import { hasOwnTimestamps, shortestStepMs } from '../evidence/pace.ts';
import { hasRepeats, wasRepeated } from '../evidence/repeated.ts';
import { type Moment, originOf } from '../moment.ts';
import type { Candidate, Emitted } from '../output-view.ts';
import { type Cohort, settledMs } from '../sent/cohorts.ts';
import type { Listed } from '../sent/listed.ts';
import type { Piece } from '../sent/piece.ts';
import {
  type Arrival,
  isBacklog,
  isOwed,
  mayReorder,
  electedHeldFromMs,
  isOfScrape,
  isOvertaking,
  progressOf,
} from '../situation.ts';
import { BATCHES_MS, BEAT_MS } from '../waits.ts';
import { CohortCounters, type Supply } from './cohort-counters.ts';
import type { Cause, Emission } from './emission.ts';
import { firstOfEach, heldOf, type Picked } from './picked.ts';
import { followsOutput } from './plain-way.ts';

/** What the decisions of one moment share. */
export interface Session {
  readonly moment: Moment;
  readonly evidence: Evidence;
  readonly emission: Emission;
}

/** Which samples of one replica are taken. Times are those of scrapes, Unix ms. */
export interface Take extends Supply {
  readonly reason: MergeReason;
  /** The last of the scrapes that are taken whole. */
  readonly untilMs: number;
  /** Series that are running also continue with earlier samples after this time, so that they get no gap. */
  readonly afterMs: number;
  /** Other series also start with earlier samples that arrived from this log time on. */
  readonly arrivedFromMs: number;
  /** Whether the cohort still waits for a decision. */
  readonly isHeld: boolean;
}

export interface Released {
  readonly hasEmitted: boolean;
  /** Whether some samples of the elected replica have yet to fall due. */
  readonly isHolding: boolean;
}

/** Carries out the decisions on one cohort: it records the samples in the series table, and has them emitted. */
export class CohortWriter {
  /** The oldest last sample among the series whose samples wait although their scrape has passed, Unix ms. */
  waitingFromMs = Infinity;
  /** The elected replica's scrapes up to this time stay out, because they would make counters fall. */
  unfitMs = -Infinity;
  readonly #moment: Moment;
  readonly #emission: Emission;
  readonly #key: number;
  readonly #cohort: Cohort;
  readonly #isFromEarlierEpoch: boolean;
  /** The cohort as the output showed it before these decisions. */
  readonly #before: Emitted;
  readonly #counters: CohortCounters;
  #hasOwnTimestamps: boolean | undefined;
  /** The markers of a scrape all ask about the same time. */
  #continued: { readonly afterMs: number; readonly rows: ReadonlySet<number> } | undefined;

  constructor({ moment, emission, evidence }: Session, key: number, cohort: Cohort, emitted: Emitted) {
    const { epoch, lastMs, intervalMs } = emitted;
    this.#before = emitted;
    this.#counters = new CohortCounters(moment, { key, cohort, intervalMs, isElectedAway: evidence.isAway });
    this.#moment = moment;
    this.#emission = emission;
    this.#key = key;
    this.#cohort = cohort;
    this.#isFromEarlierEpoch = lastMs === -Infinity ? moment.isElection : epoch !== moment.elected.epoch;
  }

  /** Returns whether any sample has to wait. */
  async take(take: Take, emitted: Emitted): Promise<boolean> {
    const offered = await this.#counters.safeToJoin(this.#pick(take, emitted), take);
    // The standby's scrape was chosen and compared without those, so it has to be offered again.
    if ((await this.#releaseBefore(offered, take, emitted)) > 0) return true;
    const picks = await this.#counters.withoutSteps(offered, take, emitted.intervalMs);
    if (picks.length === 0) return false;
    const { view } = this.#moment;
    const { table, situation } = view;
    this.#endForgotten(picks);
    const untilSettledMs = settledMs(this.#cohort.copies.get(take.replica) ?? [], situation);
    const mayOvertake = mayReorder(situation, take.replica);
    const isSkipping = wasRepeated(this.#cohort, emitted, picks[0]?.sent.arrivedMs ?? Infinity);
    // vmagent stamps a marker with the time of the scrape. Dedup therefore looks for a hole before it by the scrape
    // interval, because an exporter can set timestamps that are closer together.
    const scrapeIntervalMs = view.scrapeIntervalMs(this.#key);
    const pace = { shownMs: emitted.intervalMs, electedStepMs: this.#ownStepMs() };
    const waiting = new Set<number>();
    this.#emit(picks, take.reason, (picked) => {
      const { piece, at, row, timestampMs, isStale } = picked;
      if (timestampMs <= table.lastMs(row) || waiting.has(row)) return false;
      if (isStale && take.replica !== situation.elected && this.#isContinued(row, timestampMs)) return false;
      const timeMs = piece.timeMs(at);
      // A series that is behind the rest of its scrape may have a request that was overtaken.
      const mayBeOvertaken = mayOvertake && emitted.isSteady && !isSkipping && timeMs > untilSettledMs;
      const isNextScrape = isStale && view.distanceMs(picked) <= HOLE_INTERVALS * scrapeIntervalMs;
      const followsAgent = mayBeOvertaken && timeMs - view.unpairedMsOf(row) <= HOLE_INTERVALS * emitted.intervalMs;
      const mayWait = take.isHeld || (mayBeOvertaken && !isNextScrape && !followsAgent);
      // A backlog can leave a series so far behind its cohort that it counts as new, and shows no hole any more.
      const isLeftBehind =
        timeMs < emitted.lastMs && timeMs > untilSettledMs && !view.isLive(row) && isOvertaking(piece.sent, situation);
      const verdict = isLeftBehind || this.#wouldBlock(picked) ? 'wait' : view.admit(picked, mayWait, pace);
      if (verdict === 'wait') {
        waiting.add(row);
        this.waitingFromMs = Math.min(this.waitingFromMs, table.lastMs(row));
      }
      return verdict === 'emit';
    });
    return waiting.size > 0;
  }

  /**
   * Emits the elected replica's samples that have waited as long as they may, and the earlier ones of their series,
   * whatever the table has made of them. This holds the floor.
   */
  async release(emitted: Emitted): Promise<Released> {
    const { situation } = this.#moment.view;
    const held = this.#owed();
    const dueUntilMs = new Map<number, number>();
    let isHolding = false;
    for (const { sent, row, timestampMs, isStale } of held) {
      if (hasWaited(sent.arrivedMs, isStale, emitted, situation)) dueUntilMs.set(row, timestampMs);
      else isHolding = true;
    }
    return { hasEmitted: (await this.#releaseUntil(held, dueUntilMs, emitted)) > 0, isHolding };
  }

  /** Emits the elected replica's waiting values that a standby's samples would shut out without standing in their place. */
  async #releaseBefore(picks: readonly Picked[], { replica, fromMs }: Take, emitted: Emitted): Promise<number> {
    const held = picks.length === 0 || replica === this.#moment.elected.replica ? [] : this.#owed();
    if (held.length === 0) return 0;
    const first = firstOfEach(picks.filter(({ timestampMs }) => timestampMs >= fromMs));
    const stepMs = this.#stepMs(emitted);
    const isShutOut = ({ row, timestampMs, isStale }: Picked): boolean =>
      !isStale && timestampMs < (first.get(row)?.timestampMs ?? -Infinity) - stepMs;
    const untilMs = new Map(held.filter(isShutOut).map(({ row, timestampMs }) => [row, timestampMs]));
    return this.#releaseUntil(held, untilMs, emitted);
  }

  /** Emits waiting samples up to a timestamp for each series. Returns their number. */
  async #releaseUntil(
    held: readonly Picked[],
    untilMs: ReadonlyMap<number, number>,
    emitted: Emitted,
  ): Promise<number> {
    const { view } = this.#moment;
    const waited = held.filter(({ row, timestampMs }) => timestampMs <= (untilMs.get(row) ?? -Infinity));
    const due = await this.#counters.withoutFalls(waited);
    if (due.length === 0) return 0;
    const known = { replacedMs: view.replacedMs(this.#key), intervalMs: this.#stepMs(emitted) };
    return this.#emit(due, 'hole', ({ piece, at }) => followsOutput(this.#moment, piece, at, known));
  }

  /** In a long backlog, a series can come to count as new while its stale marker waits. That goes before its new start. */
  #endForgotten(picks: readonly Picked[]): void {
    const { view } = this.#moment;
    const isForgotten = ({ row }: Picked): boolean =>
      !view.isLive(row) && !view.table.hasEnded(row) && view.sourceOf(row) === view.situation.elected;
    const starts = picks.filter(isForgotten);
    if (starts.length === 0) return;
    const first = firstOfEach(starts);
    const earlier = this.#held(-Infinity).filter(
      ({ row, timestampMs }) => timestampMs < (first.get(row)?.timestampMs ?? 0),
    );
    this.#emit(earlier, 'ended', ({ row, timestampMs }) => timestampMs > view.table.lastMs(row));
  }

  /** Returns the elected replica's samples after a time that are newer than the last of their series, oldest first. */
  #held(afterMs: number): readonly Picked[] {
    return heldOf(this.#cohort, this.#moment.view, this.#before.intervalMs).filter(
      ({ timestampMs }) => timestampMs > afterMs,
    );
  }

  /** Returns those of them that a plain tracker has forwarded, and that may still come out. */
  #owed(): readonly Picked[] {
    return this.#held(this.unfitMs).filter(({ sent }) => isOwed(this.#moment.view.situation, sent));
  }

  /** Checks whether a standby's sample follows a hole that the elected replica, which is late or silent, may yet fill itself. */
  #wouldBlock({ sent, row, timestampMs }: Picked): boolean {
    const { view } = this.#moment;
    const { table, situation } = view;
    if (sent.replica === situation.elected || view.sourceOf(row) !== situation.elected) return false;
    const own = progressOf(situation, situation.elected);
    if (own === undefined || !view.isLive(row)) return false;
    const isSilent = own.silentMs > BATCHES_MS;
    // A series that comes and goes, or keeps no interval, must not stand still for a replica that may be dead.
    if (isSilent && (table.hasEnded(row) || table.steadySteps(row) === 0)) return false;
    const isLate = isSilent || own.heardAtMs - own.reachedMs > BATCHES_MS;
    const lags = isLate && own.reachedMs < timestampMs + QUEUES_APART_MS;
    const intervalMs = table.intervalMs(row) || this.#before.intervalMs;
    const isHole = timestampMs - table.lastMs(row) > HOLE_INTERVALS * intervalMs;
    return isHole && (lags || own.mayOvertake);
  }

  /** Checks whether the elected replica's next scrape after a time has a value for a series, which no standby may end. */
  #isContinued(row: number, timestampMs: number): boolean {
    if (this.#continued?.afterMs !== timestampMs) {
      const stepMs = this.#ownStepMs();
      const values = stepMs === Infinity ? [] : this.#held(timestampMs).filter(({ isStale }) => !isStale);
      const rows = new Set(values.flatMap((next) => (next.timestampMs < timestampMs + stepMs ? next.row : [])));
      this.#continued = { afterMs: timestampMs, rows };
    }
    return this.#continued.rows.has(row);
  }

  /**
   * Checks whether some stale markers may be used. If an exporter stamps a series, a marker has another clock than the
   * samples, and may stand before some that have yet to come. So only those count that a plain tracker forwards.
   */
  takesMarkersOf(sent: Arrival): boolean {
    const { view } = this.#moment;
    if (isOwed(view.situation, sent)) return true;
    const isOld = (row: number): boolean => isBacklog(view.table.lastMs(row), view.table.seenMs(row));
    this.#hasOwnTimestamps ??=
      hasOwnTimestamps(this.#before, view.scrapeIntervalMs(this.#key)) ||
      // The cohort's newest time may be that of such a marker, which hides how old its samples are.
      view.kindsOf(this.#key, this.#cohort).rows.some((row) => view.isRunning(row) && isOld(row)) ||
      hasRepeats(this.#cohort);
    return !this.#hasOwnTimestamps;
  }

  /** Returns the cohort's interval, or ∞. The output of one that has had holes shows too long an interval. */
  #stepMs({ intervalMs }: Emitted): number {
    return Math.min(this.#ownStepMs(), intervalMs || Infinity);
  }

  #ownStepMs(): number {
    return shortestStepMs(this.#cohort.copies.get(this.#moment.elected.replica) ?? []);
  }

  /** Emits those of one replica's samples that pass a test when their turn comes. Returns their number. */
  #emit(picks: readonly Picked[], reason: MergeReason, passes: (picked: Picked) => boolean): number {
    const { view, elected, transaction, options } = this.#moment;
    const { table, targets, sources } = view;
    const target = targets.open(this.#key);
    let cause: Cause | undefined;
    let causedBy: Candidate['sent'] | undefined;
    let samples = 0;
    let markers = 0;
    for (const picked of picks) {
      if (picked.isStale && !this.takesMarkersOf(picked.sent)) continue;
      if (!passes(picked)) continue;
      const { piece, at, row, sent, timestampMs, isStale } = picked;
      if (cause === undefined || sent !== causedBy) {
        const isCaughtUp = sent.replica === elected.replica && this.#isFromEarlierEpoch;
        cause = { reason, origin: originOf(this.#moment, sent), isCaughtUp };
        causedBy = sent;
        table.setSource(sources.idOf(elected.epoch, sent.replica), cause.origin.seenMs);
      }
      table.record(row, timestampMs, piece.value(at), isStale);
      target.note(piece.timeMs(at), !isStale, cause.origin);
      this.#emission.addSample(row, piece.sent, piece.position(at), cause);
      samples++;
      markers += Number(isStale);
    }
    if (markers > 0) transaction.afterCommit(() => options.metrics.fillMarkers.inc({ verdict: 'released' }, markers));
    return samples;
  }

  /** Ends the series that are still running, each with the labels that a piece has. */
  end(series: Iterable<readonly [number, Piece]>, timestampMs: number, origin: Origin, reason: MergeReason): void {
    const { view, elected } = this.#moment;
    const { table, targets, sources } = view;
    const cause = { reason, origin, isCaughtUp: false };
    table.setSource(sources.idOf(origin.epoch, origin.replica), origin.seenMs);
    for (const [row, { sent }] of series) {
      if (table.hasEnded(row) || table.lastMs(row) >= timestampMs) continue;
      if (origin.replica !== elected.replica && this.#isContinued(row, timestampMs)) continue;
      table.record(row, timestampMs, NaN, true);
      targets.open(this.#key).note(timestampMs, false, origin);
      this.#emission.addMarker(row, sent, timestampMs, cause);
    }
  }

  /** Returns the samples that may be emitted, oldest first. Of two with one timestamp, the first to arrive is first. */
  #pick({ replica, fromMs, untilMs, afterMs, arrivedFromMs }: Take, emitted: Emitted): readonly Picked[] {
    const { intervalMs } = emitted;
    const { view } = this.#moment;
    const { table, situation } = view;
    const { copies } = this.#cohort;
    const parts = this.#cohort.parts.filter(
      (part) => part.piece.sent.replica === replica && part.firstNew(table) < part.length,
    );
    if (parts.every((part) => part.fromMs >= untilMs + BEAT_MS)) return [];
    // A replica that sends a future timestamp and then an earlier one has corrected its clock in between.
    const isTakenBack = ({ arrivedMs, receivedAtMs }: Listed, timestampMs: number): boolean =>
      timestampMs > receivedAtMs &&
      copies
        .get(replica)
        ?.some((one) => one.kind !== 'poor' && one.arrivedMs > arrivedMs && one.timeMs < timestampMs) === true;
    // The floor is owed all of the elected replica's samples, and those before a series' first could not follow it.
    const isElected = replica === situation.elected;
    const owedFromMs = Math.max(electedHeldFromMs(situation), situation.electedAtMs);
    const startsFromMs = isElected ? Math.min(arrivedFromMs, owedFromMs) : arrivedFromMs;
    const isFilledAt = (row: number, timeMs: number): boolean =>
      view.sourceOf(row) !== replica && !(timeMs > table.lastMs(row) + intervalMs);
    const picks: Picked[] = [];
    const unpicked = new Set<number>();
    let replacedMs: number | undefined;
    for (const part of parts) {
      const { piece } = part;
      const { sent } = piece;
      for (let n = part.firstNew(table); n < part.length; n++) {
        const at = part.index(n);
        const row = piece.row(at);
        const timestampMs = piece.timestampMs(at);
        const timeMs = piece.timeMs(at);
        if (timestampMs <= table.lastMs(row) || (!isOwed(situation, sent) && isTakenBack(sent, timestampMs))) continue;
        const isStale = piece.isStale(at);
        const isLater = timeMs > untilMs && !(isStale && isOfScrape(timeMs, untilMs));
        if (isLater) unpicked.add(row);
        // A timestamp that is far ahead counts as early, but must not overtake the samples before it.
        if (isLater || (timeMs !== timestampMs && unpicked.has(row))) continue;
        // Before a move, a series that only the new source has would stand beside those of the old one.
        const isWaiting = isElected && sent.arrivedMs >= owedFromMs && timeMs > this.unfitMs;
        const isTaken =
          timeMs >= fromMs ||
          (view.isRunning(row)
            ? (timeMs > afterMs || isWaiting) &&
              (!isStale || view.sourceOf(row) === replica || (isWaiting && !isFilledAt(row, timeMs)))
            : sent.arrivedMs >= startsFromMs && timeMs >= (replacedMs ??= view.replacedMs(this.#key)));
        if (isTaken) picks.push({ sent, row, timestampMs, isStale, piece, at });
      }
    }
    picks.sort((a, b) => a.timestampMs - b.timestampMs);
    if (picks[0] === undefined || picks[0].timestampMs >= fromMs) return picks;
    // A series joins a replica only if that still has it. One that both have dropped may be the old version of another.
    const continued = new Set(picks.filter(({ timestampMs }) => timestampMs >= fromMs).map(({ row }) => row));
    const isAbandoned = (row: number): boolean =>
      !continued.has(row) && !unpicked.has(row) && view.isRunning(row) && view.sourceOf(row) !== replica;
    return picks.filter(({ row }) => !isAbandoned(row));
  }
}
