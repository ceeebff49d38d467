import type { MergeReason } from '@tandem/records';

import type { EmittedTarget, Origin } from '../output/emitted-targets.ts';
import type { Cause, Emission } from './emission.ts';
import type { Moment } from './moment.ts';
import { settledMs } from './next-scrape.ts';
import type { OpenTarget } from './open-target.ts';
import type { Candidate } from './output-view.ts';
import type { Piece, Sent } from './piece.ts';

/** Which samples of one replica are taken. Times are those of scrapes, Unix ms. */
export interface Take {
  readonly replica: string;
  readonly reason: MergeReason;
  /** The scrapes that are taken whole. */
  readonly fromMs: number;
  readonly untilMs: number;
  /** Series that are running also continue with earlier samples after this time, so that they get no gap. */
  readonly afterMs: number;
  /** Other series also start with earlier samples that arrived from this log time on. */
  readonly arrivedFromMs: number;
  /** Whether the target still waits for a decision. */
  readonly isHeld: boolean;
  readonly intervalMs: number;
}

interface Picked extends Candidate {
  readonly piece: Piece;
  readonly at: number;
  /** This is negative until the table has the series. */
  row: number;
}

/** Carries out the decisions on one target: it records the samples in the series table, and has them emitted. */
export class TargetWriter {
  /** The oldest last sample among the series whose samples wait although their scrape has passed, Unix ms. */
  waitingFromMs = Infinity;
  readonly #moment: Moment;
  readonly #emission: Emission;
  readonly #open: OpenTarget;
  readonly #wasCurrent: boolean;

  constructor(moment: Moment, emission: Emission, open: OpenTarget) {
    this.#moment = moment;
    this.#emission = emission;
    this.#open = open;
    this.#wasCurrent = moment.view.live(open.key)?.epoch === moment.elected.epoch;
  }

  /** Returns whether any sample has to wait, apart from those that are far ahead. */
  take(take: Take): boolean {
    const { view, elected, transaction, options } = this.#moment;
    const { table, targets } = view;
    const { key } = this.#open;
    const sourceId = view.sources.idOf(elected.epoch, take.replica);
    const isCaughtUp = take.replica === elected.replica && !this.#wasCurrent;
    const waiting = new Set<number>();
    let cause: Cause | undefined;
    let markers = 0;
    let target: EmittedTarget | undefined;
    const reachedMs = this.#reachedMs(take.replica);
    for (const picked of this.#pick(take)) {
      const { piece, at, sent, timestampMs, isStale } = picked;
      if (picked.row < 0) picked.row = table.rowOf(piece.samples.high(at), piece.samples.low(at));
      const { row } = picked;
      target ??= targets.open(key);
      targets.link(target, row);
      if (timestampMs <= table.lastMs(row)) continue;
      const live = view.live(key, target);
      const isSkipped = waiting.has(row) || (isStale && !view.isSeriesRunning(live, row));
      const verdict = isSkipped ? 'drop' : view.admit(live, picked, take.isHeld, take.intervalMs);
      piece.isSpent &&= verdict === 'emit';
      if (verdict === 'wait') {
        if (piece.timeMs(at) === timestampMs) waiting.add(row);
        this.waitingFromMs = Math.min(this.waitingFromMs, table.lastMs(row));
      }
      if (verdict !== 'emit') continue;
      const seenMs = Math.min(reachedMs, sent.arrivedMs);
      if (cause?.origin.seenMs !== seenMs) cause = { reason: take.reason, origin: this.originOf(sent), isCaughtUp };
      table.setSource(sourceId, seenMs);
      table.record(row, timestampMs, piece.samples.value(at), isStale);
      target.note(piece.timeMs(at), !isStale && piece.timeMs(at) === timestampMs, cause.origin);
      this.#emission.addSample(row, sent.offset, piece.positions?.[at] ?? 0, cause);
      markers += Number(isStale);
    }
    if (markers > 0) transaction.afterCommit(() => options.metrics.fillMarkers.inc({ verdict: 'released' }, markers));
    return waiting.size > 0;
  }

  /** Ends the series that are still running, each with the labels that a piece has. */
  end(series: Iterable<readonly [number, Piece]>, timestampMs: number, origin: Origin, reason: MergeReason): void {
    const { table, targets, sources } = this.#moment.view;
    const cause = { reason, origin, isCaughtUp: false };
    table.setSource(sources.idOf(origin.epoch, origin.replica), origin.seenMs);
    for (const [row, { sent }] of series) {
      if (table.hasEnded(row) || table.lastMs(row) >= timestampMs) continue;
      table.record(row, timestampMs, NaN, true);
      targets.open(this.#open.key).note(timestampMs, false, origin);
      this.#emission.addMarker(row, sent.offset, timestampMs, cause);
    }
  }

  originOf({ replica, arrivedMs }: Pick<Sent, 'replica' | 'arrivedMs'>): Origin {
    return { replica, epoch: this.#moment.elected.epoch, seenMs: Math.min(this.#reachedMs(replica), arrivedMs) };
  }

  #reachedMs(replica: string): number {
    return this.#moment.view.situation.replicas.find((other) => other.replica === replica)?.reachedMs ?? Infinity;
  }

  /** Returns the samples that may be emitted, oldest first. Of two with one timestamp, the first to arrive is first. */
  #pick({ replica, fromMs, untilMs, afterMs, arrivedFromMs }: Take): readonly Picked[] {
    const { view } = this.#moment;
    const target = view.live(this.#open.key);
    const picks: Picked[] = [];
    const unpicked = new Set<number>();
    const pieces = this.#open.pieces.filter(({ sent }) => sent.replica === replica);
    // Timestamps that are far ahead were an episode if the replica has sent correct ones since.
    const correctMs = pieces.findLast(({ hasData }) => hasData)?.sent.arrivedMs ?? -Infinity;
    const untilSettledMs = settledMs(this.#open.copies(view.situation).get(replica) ?? [], view.situation);
    for (const piece of pieces) {
      if (piece.isSpent || piece.fromMs > untilMs) continue;
      piece.isSpent = true;
      for (let at = piece.from; at < piece.to; at++) {
        const row = piece.rowIn(view.table, at);
        const timestampMs = piece.samples.timestampMs(at);
        if (row >= 0 && timestampMs <= view.table.lastMs(row)) continue;
        const timeMs = piece.timeMs(at);
        if (timeMs !== timestampMs && piece.sent.arrivedMs <= correctMs) continue;
        if (timeMs > untilMs) unpicked.add(row);
        // A timestamp that is far ahead counts as early, but must not overtake the samples before it.
        const isDue = timeMs <= untilMs && (timeMs === timestampMs || !unpicked.has(row));
        const isStale = piece.samples.isStale(at);
        const isTaken =
          timeMs >= fromMs ||
          (view.isSeriesRunning(target, row)
            ? timeMs > afterMs && (!isStale || target?.source === replica)
            : piece.sent.arrivedMs >= arrivedFromMs);
        if (isDue && isTaken)
          picks.push({ sent: piece.sent, row, timestampMs, isStale, isSettled: timeMs <= untilSettledMs, piece, at });
        else piece.isSpent = false;
      }
    }
    return picks.sort((a, b) => a.timestampMs - b.timestampMs);
  }
}
