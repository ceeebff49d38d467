import type { MergeReason } from '@tandem/records';

import type { Origin } from '../output/emitted-targets.ts';
import type { Cause, Emission } from './emission.ts';
import type { Moment } from './moment.ts';
import type { OpenTarget } from './open-target.ts';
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

interface Picked {
  readonly piece: Piece;
  readonly at: number;
  readonly timestampMs: number;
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

  take(take: Take): void {
    const { view, elected, transaction, options } = this.#moment;
    const { table, targets } = view;
    const { key } = this.#open;
    const sourceId = view.sources.idOf(elected.epoch, take.replica);
    const isCaughtUp = take.replica === elected.replica && !this.#wasCurrent;
    const waiting = new Set<number>();
    let cause: Cause | undefined;
    let markers = 0;
    for (const { piece, at, timestampMs } of this.#pick(take)) {
      const { sent } = piece;
      const row = table.rowOf(piece.high(at), piece.low(at));
      const target = targets.open(key);
      targets.link(target, row);
      const isStale = piece.isStale(at);
      const live = view.live(key);
      if (timestampMs <= table.lastMs(row) || waiting.has(row)) continue;
      if (isStale && !view.isSeriesRunning(live, row)) continue;
      const verdict = view.admit(live, { sent, row, timestampMs, isStale }, take.isHeld, take.intervalMs);
      if (verdict === 'wait') {
        if (!piece.isFarAhead(at)) waiting.add(row);
        this.waitingFromMs = Math.min(this.waitingFromMs, table.lastMs(row));
      }
      if (verdict !== 'emit') continue;
      const seenMs = this.#seenMs(sent);
      if (cause?.origin.seenMs !== seenMs) cause = { reason: take.reason, origin: this.originOf(sent), isCaughtUp };
      table.setSource(sourceId, seenMs);
      table.record(row, timestampMs, piece.value(at), isStale);
      target.note(piece.timeMs(at), !isStale && !piece.isFarAhead(at), cause.origin);
      this.#emission.addSample(row, sent.offset, piece.position(at), cause);
      markers += Number(isStale);
    }
    if (markers > 0) transaction.afterCommit(() => options.metrics.fillMarkers.inc({ verdict: 'released' }, markers));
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

  originOf(sent: Pick<Sent, 'replica' | 'arrivedMs'>): Origin {
    return { replica: sent.replica, epoch: this.#moment.elected.epoch, seenMs: this.#seenMs(sent) };
  }

  #seenMs({ replica, arrivedMs }: Pick<Sent, 'replica' | 'arrivedMs'>): number {
    const progress = this.#moment.view.situation.replicas.find((other) => other.replica === replica);
    return Math.min(progress?.reachedMs ?? arrivedMs, arrivedMs);
  }

  /** Returns the samples that may be emitted, oldest first. Of two with one timestamp, the first to arrive is first. */
  #pick({ replica, fromMs, untilMs, afterMs, arrivedFromMs }: Take): readonly Picked[] {
    const { view } = this.#moment;
    const target = view.live(this.#open.key);
    const picks: Picked[] = [];
    const unpicked = new Set<number>();
    for (const piece of this.#open.pieces) {
      if (piece.isSpent || piece.sent.replica !== replica || piece.fromMs > untilMs) continue;
      piece.isSpent = true;
      for (let at = 0; at < piece.length; at++) {
        const row = view.table.find(piece.high(at), piece.low(at));
        const timestampMs = piece.timestampMs(at);
        if (row >= 0 && timestampMs <= view.table.lastMs(row)) continue;
        piece.isSpent = false;
        const timeMs = piece.timeMs(at);
        if (timeMs > untilMs) unpicked.add(row);
        // A timestamp that is far ahead counts as early, but must not overtake the samples before it.
        if (timeMs > untilMs || (timeMs !== timestampMs && unpicked.has(row))) continue;
        const continues = (): boolean =>
          view.isSeriesRunning(target, row)
            ? timeMs > afterMs && (!piece.isStale(at) || target?.source === replica)
            : piece.sent.arrivedMs >= arrivedFromMs;
        if (timeMs >= fromMs || continues()) picks.push({ piece, at, timestampMs });
      }
    }
    return picks.sort((a, b) => a.timestampMs - b.timestampMs);
  }
}
