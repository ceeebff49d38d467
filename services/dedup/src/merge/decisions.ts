import { HOLE_INTERVALS } from '@tandem/prometheus/series';
import { inTurn } from '@tandem/runtime/time';

import { NOTHING_HELD } from '../output/watermark.ts';
import { keyText } from '../replica-record.ts';
import { Comparison, type Verdict } from './comparison.ts';
import { Emission } from './emission.ts';
import type { Moment } from './moment.ts';
import {
  type Choice,
  isOrphan,
  mayBeOrphan,
  mayHaveOvertaken,
  type Next,
  nextScrape,
  type Question,
  shownIntervalMs,
} from './next-scrape.ts';
import type { OpenTarget } from './open-target.ts';
import type { OpenTargets } from './open-targets.ts';
import type { Piece } from './piece.ts';
import { type Copies, GRACE_MS, type Target } from './situation.ts';
import { TargetWriter } from './target-writer.ts';

/** The watermark waits for targets up to this interval and delay. Slower ones would stall it for minutes. */
const WAITED_FOR_MS = 66_000;

/** One target while it is being decided. */
interface Case {
  readonly open: OpenTarget;
  readonly writer: TargetWriter;
  readonly copies: Copies;
  readonly refused: Map<string, number>;
  /** The samples of the scrapes that were behind. They are counted once, when the target moves. */
  leftOut: number;
}

/** What is to be done with a target next, and the pieces whose samples that needs. */
interface Step {
  readonly target: Target;
  readonly next: Next;
  readonly isMove: boolean;
  readonly endsOrphan: boolean;
  readonly pieces: readonly Piece[];
}

/** Decides on the open targets of a stream at one moment, and emits the chosen scrapes. */
export class Decisions {
  /** Whether a target waits for time to pass. */
  isWaiting = false;
  /** The oldest last sample among the waiting targets that the watermark waits for, Unix ms. */
  waitingFromMs = Infinity;
  /** What waits although the pace of its series may not announce it. */
  readonly held = { ...NOTHING_HELD };
  /** The number of series that each standby supplies. */
  readonly filled = new Map<string, number>();
  readonly #moment: Moment;
  readonly #targets: OpenTargets;
  readonly #emission: Emission;
  readonly #awaitsOvertaken: boolean;
  readonly #counters = new Map<number, readonly boolean[]>();

  constructor(moment: Moment, targets: OpenTargets) {
    this.#moment = moment;
    this.#targets = targets;
    this.#emission = new Emission(moment);
    this.#awaitsOvertaken = targets.awaitsOvertaken(moment.view.situation);
  }

  async run(): Promise<void> {
    const { view, options, stream } = this.#moment;
    const cases = Array.from(this.#targets.all.values(), (open): Case => {
      const writer = new TargetWriter(this.#moment, this.#emission, open);
      return { open, writer, copies: open.copies(view.situation), refused: new Map(), leftOut: 0 };
    });
    // One pass over the log serves the first step of every target.
    const steps = new Map<Case, Step>();
    for (const one of cases) steps.set(one, await this.#inTurn(() => this.#nextStep(one)));
    await this.#targets.read([...steps.values()].flatMap(({ pieces }) => pieces));
    for (const [one, first] of steps) {
      this.#emission.nextTarget();
      const isWaiting = await this.#decide(one, first);
      await this.#inTurn(() => this.#flush(one, isWaiting));
      if (!this.#remainsOpen(one, isWaiting)) this.#targets.all.delete(one.open.key);
    }
    options.state.watermark.noteHeld(keyText(stream.key), this.held.sampleMs, this.held.markerMs);
    await this.#emission.write();
  }

  /** Yields between steps. A large backlog would otherwise block heartbeats, and cost this process its partitions. */
  #inTurn<Result>(step: () => Result | Promise<Result>): Promise<Result> {
    return inTurn(step, this.#moment.options.clock);
  }

  /** Takes scrape after scrape. Returns whether the target then waits for time to pass. */
  async #decide(one: Case, first: Step): Promise<boolean> {
    for (let step = first; ; step = this.#nextStep(one)) {
      const { target, next, isMove, endsOrphan, pieces } = step;
      await this.#targets.read(pieces);
      if (endsOrphan) this.#endOrphan(one, target);
      if (typeof next !== 'object') return next === 'wait';
      const { refused } = one;
      if (!refused.has(next.replica) && (await this.#differs(one, next, target))) refused.set(next.replica, Infinity);
      else if (
        (await this.#inTurn(() => (isMove ? this.#move(one, next, target) : this.#take(one, next, target)))) === 'wait'
      )
        return true;
      // A scrape of which nothing could be emitted is not offered again.
      refused.set(next.replica, Math.max(next.scrape.timeMs, refused.get(next.replica) ?? -Infinity));
    }
  }

  #nextStep(one: Case): Step {
    const question = this.#ask(one);
    const { target, situation } = question;
    const found = nextScrape(question);
    const waits =
      typeof found === 'object' && mayHaveOvertaken(question, this.#moment.view.describe(one.open.key), found);
    const next = waits ? 'wait' : found;
    const choice = typeof next === 'object' ? next : undefined;
    const isMove = choice !== undefined && choice.replica !== target.source && target.lastMs !== -Infinity;
    const endsOrphan = next === undefined && isOrphan(target, situation) && !this.#awaitsOvertaken;
    const needsAll = isMove || endsOrphan || choice?.reason === 'earlier';
    const mayLeave = ({ sent, fromMs, isSpent }: Piece): boolean =>
      !isSpent && (sent.replica === choice?.replica || (sent.replica === target.source && fromMs <= target.lastMs));
    return { target, next, isMove, endsOrphan, pieces: needsAll ? one.open.pieces : one.open.pieces.filter(mayLeave) };
  }

  #ask({ open, copies, refused }: Case): Question {
    const { view } = this.#moment;
    const known = view.describe(open.key);
    const target = known.intervalMs > 0 ? known : { ...known, intervalMs: shownIntervalMs(copies) };
    return { target, copies, refused, situation: view.situation };
  }

  #take(one: Case, { replica, scrape, reason }: Choice, target: Target): 'wait' | undefined {
    const { open, writer, copies, refused } = one;
    const { intervalMs } = target;
    const isSource = replica === target.source;
    let untilMs = scrape.timeMs;
    // Nothing is preferred to the elected replica's scrapes, so all that fit are taken at once.
    if (replica === this.#moment.elected.replica && scrape.kind === 'data') {
      const { view } = this.#moment;
      const known = view.describe(open.key);
      for (const later of copies.get(replica) ?? []) {
        const { timeMs, kind } = later;
        if (kind !== 'data' || timeMs <= untilMs || !(timeMs <= untilMs + HOLE_INTERVALS * intervalMs)) continue;
        if (mayHaveOvertaken({ copies, situation: view.situation }, known, { replica, scrape: later })) break;
        untilMs = timeMs;
      }
    }
    const afterMs = isSource ? -Infinity : (refused.get(replica) ?? -Infinity);
    const fromMs = isSource ? target.lastMs + 1 : scrape.timeMs;
    const arrivedFromMs = isSource ? restFromMs(copies, target) : Infinity;
    const waits = writer.take({ replica, reason, fromMs, untilMs, afterMs, arrivedFromMs, intervalMs, isHeld: false });
    return waits && this.#moment.view.live(open.key)?.lastMs === target.lastMs ? 'wait' : undefined;
  }

  /** Compares all that a standby and the elected replica have of a target, also after the chosen scrape. */
  async #differs({ open, copies }: Case, first: Choice, target: Target): Promise<boolean> {
    const { view, elected } = this.#moment;
    const theirs = first.replica === elected.replica ? undefined : copies.get(elected.replica);
    if (theirs?.some(({ kind }) => kind === 'data') !== true) return false;
    await this.#targets.read(open.pieces);
    const choice = { ...first, scrape: copies.get(first.replica)?.at(-1) ?? first.scrape };
    const asElected = { ...target, source: elected.replica, lastMs: Infinity };
    const comparison = await this.#inTurn(
      () => new Comparison({ view, target: asElected, choice, rows: [], pieces: open.pieces }),
    );
    return (await this.#verdictOf(comparison)) === 'differs';
  }

  /** Moves a target to another replica, unless the two copies speak against that. */
  async #move(one: Case, choice: Choice, target: Target): Promise<'wait' | undefined> {
    const { view, elected } = this.#moment;
    const { open, writer, copies, refused } = one;
    const { replica, scrape, reason } = choice;
    const emitted = view.targets.open(open.key);
    const isJustEnded = (row: number): boolean => !target.isRunning && view.table.lastMs(row) === target.lastMs;
    const rows = view.targets.rowsOf(emitted).filter((row) => !view.table.hasEnded(row) || isJustEnded(row));
    const comparison = new Comparison({ view, target, choice, rows, pieces: open.pieces });
    const last = copies.get(target.source)?.find(({ timeMs }) => timeMs === target.lastMs);
    const recentMs = view.situation.nowMs - GRACE_MS;
    if ((last?.arrivedMs ?? 0) > recentMs && !comparison.isLastWhole) return 'wait';
    if (scrape.arrivedMs > recentMs && !comparison.isChosenWhole) return 'wait';
    const verdict = await this.#verdictOf(comparison);
    if (verdict === 'differs' && replica !== elected.replica) refused.set(replica, Infinity);
    if (verdict === 'behind') one.leftOut += scrape.samples;
    if (verdict === 'behind' || refused.get(replica) === Infinity) return undefined;
    const { epoch } = emitted;
    const lacking = comparison.lacking();
    const { timeMs } = scrape;
    const only = { fromMs: timeMs, untilMs: timeMs, afterMs: refused.get(replica) ?? -Infinity };
    writer.take({ ...only, replica, reason, arrivedFromMs: Infinity, intervalMs: target.intervalMs, isHeld: false });
    if (emitted.source !== replica && scrape.kind !== 'end') return undefined;
    writer.end(lacking, timeMs, writer.originOf({ replica, arrivedMs: scrape.arrivedMs }), 'lacking');
    const widestSeamMs = target.isRunning && scrape.kind === 'data' ? timeMs - target.lastMs : 0;
    this.#countMove(one, choice, target, epoch, widestSeamMs);
    return undefined;
  }

  /** Emits the rest of scrapes that are partly in the output, such as what a slower remote-write queue sent later. */
  #flush(one: Case, isHeld: boolean): void {
    const { target, copies } = this.#ask(one);
    const { lastMs, source: replica, intervalMs } = target;
    if (!copies.has(replica)) return;
    const [fromMs, untilMs, afterMs, arrivedFromMs] = [lastMs, lastMs, -Infinity, restFromMs(copies, target)];
    one.writer.take({ replica, reason: 'stays', fromMs, untilMs, afterMs, arrivedFromMs, intervalMs, isHeld });
  }

  #endOrphan({ open, writer }: Case, { lastMs, intervalMs }: Target): void {
    const { view, elected } = this.#moment;
    const target = view.targets.open(open.key);
    const series = new Map<number, Piece>();
    for (const piece of open.pieces) {
      for (let at = piece.from; at < piece.to; at++) {
        const row = piece.rowIn(view.table, at);
        if (view.isSeriesRunning(target, row) && view.table.lastMs(row) >= lastMs - GRACE_MS) series.set(row, piece);
      }
    }
    writer.end(series, Math.round(lastMs + intervalMs), { ...elected, seenMs: target.seenMs + intervalMs }, 'orphan');
  }

  /** Notes what the watermark has to know of a target. Returns false if deciding on it again would change nothing. */
  #remainsOpen(one: Case, isTimed: boolean): boolean {
    const { view, elected } = this.#moment;
    const { target, copies, situation } = this.#ask(one);
    const { lastMs, seenMs, intervalMs, isRunning, source } = target;
    const emitted = view.live(one.open.key);
    const isFilled = isRunning && source !== elected.replica;
    if (isFilled && emitted?.epoch === elected.epoch) {
      this.filled.set(source, (this.filled.get(source) ?? 0) + target.series);
    }
    const isWaiting = isTimed || one.writer.waitingFromMs !== Infinity;
    this.isWaiting ||= isWaiting;
    const isWaitedFor = isRunning && intervalMs <= WAITED_FOR_MS && seenMs - lastMs <= WAITED_FOR_MS;
    if (isWaitedFor && (isWaiting || mayBeOrphan(target, situation))) {
      const fromMs = Math.max(lastMs - 2 * WAITED_FOR_MS, Math.min(lastMs, one.writer.waitingFromMs));
      this.waitingFromMs = Math.min(this.waitingFromMs, fromMs);
    }
    const isOverdue = emitted !== undefined && view.isOverdue(emitted);
    let hasOffers = false;
    for (const [replica, scrapes] of copies) {
      const first = scrapes.find(({ timeMs, kind }) => timeMs > lastMs && (isRunning || kind !== 'end'));
      if (first === undefined || (isRunning && !isOverdue && !isWaiting && replica !== source)) continue;
      hasOffers = true;
      // A standby's new target needs a second scrape, and then the grace period.
      const mayStart = scrapes.at(-1)?.kind !== 'end' && situation.nowMs + GRACE_MS <= first.arrivedMs + WAITED_FOR_MS;
      if (!isWaiting && (isRunning || !mayStart)) continue;
      const kind = first.kind === 'end' ? 'markerMs' : 'sampleMs';
      const { timeMs } = first;
      if (!isRunning || timeMs < lastMs + intervalMs / 2) this.held[kind] = Math.min(this.held[kind], timeMs);
    }
    if (isWaiting || isFilled || hasOffers) return true;
    if (emitted !== undefined) emitted.isGivenUp = isOverdue;
    return false;
  }

  async #verdictOf(comparison: Comparison): Promise<Verdict> {
    const { reader, stream } = this.#moment;
    const unknown = comparison.offsets.filter((offset) => !this.#counters.has(offset));
    for await (const entry of reader.fetch(stream, unknown)) {
      if (entry !== undefined)
        this.#counters.set(entry.record.offset, await this.#inTurn(() => reader.countersOf(entry)));
    }
    return comparison.verdict((offset) => this.#counters.get(offset));
  }

  /** @param epoch that of the target's last scrape */
  #countMove(one: Case, { replica, reason, scrape }: Choice, from: Target, epoch: number, widestSeamMs: number): void {
    const { transaction, options, stream, elected } = this.#moment;
    const { tenant, cluster } = stream.name;
    const seam = epoch === elected.epoch ? undefined : elected.epoch;
    const key = { tenant, pair: { cluster, replica }, timestampMs: scrape.arrivedMs, epoch: seam };
    transaction.tally.count(key, { widestSeamMs, held: one.leftOut });
    one.leftOut = 0;
    const passed = one.copies.get(from.source)?.find(({ timeMs }) => timeMs > from.lastMs);
    const suppressed = passed?.kind === 'end' && scrape.kind !== 'end' ? passed.samples : 0;
    transaction.afterCommit(() => {
      options.metrics.moves.inc({ reason });
      if (suppressed > 0) options.metrics.fillMarkers.inc({ verdict: 'suppressed' }, suppressed);
    });
  }
}

/** Returns the log time from which the source's samples may be the rest of scrapes that are in the output. */
function restFromMs(copies: Copies, { source, lastMs, intervalMs }: Target): number {
  const arrivedMs = copies.get(source)?.find(({ timeMs }) => timeMs === lastMs)?.arrivedMs ?? Infinity;
  return arrivedMs - (intervalMs || 0) / 2;
}
