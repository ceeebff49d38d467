import { type Cohort, cohortsOf } from './cohorts.ts';
import type { OutputView } from './output-view.ts';
import type { Piece } from './piece.ts';
import { heldFromMs, isBacklog, progressOf } from './situation.ts';

/** A target on which a decision may be due, with what all replicas have sent of it. */
export class OpenTarget {
  readonly key: number;
  /** The pieces are complete from this log time on, Unix ms. */
  fromMs: number;
  /** Whether it has to be decided at the next tick, whatever the standbys send. */
  isUnsettled = false;
  #pieces: Piece[] = [];
  /** The cohorts of the pieces, for one numbering of the rows and one set of replicas. */
  #grouped: { readonly numbering: symbol; readonly replicas: string; readonly cohorts: readonly Cohort[] } | undefined;

  constructor(key: number, fromMs: number) {
    this.key = key;
    this.fromMs = fromMs;
  }

  /** In the order of the log. */
  get pieces(): readonly Piece[] {
    return this.#pieces;
  }

  add(piece: Piece): Piece {
    this.#pieces.push(piece);
    this.#grouped = undefined;
    return piece;
  }

  /** Forgets what arrived before a log time. No decision then depends on how long the target has been open. */
  trim(fromMs: number): void {
    if (fromMs <= this.fromMs) return;
    this.fromMs = fromMs;
    if (this.#pieces.every(({ sent }) => sent.arrivedMs >= fromMs)) return;
    this.#pieces = this.#pieces.filter(({ sent }) => sent.arrivedMs >= fromMs);
    this.#grouped = undefined;
  }

  /** Groups the samples of the replicas that may be used. */
  cohorts(view: OutputView): readonly Cohort[] {
    const { situation, targets } = view;
    const { numbering } = targets;
    const replicas = JSON.stringify(situation.replicas.map(({ replica }) => replica));
    if (this.#grouped?.numbering === numbering && this.#grouped.replicas === replicas) return this.#grouped.cohorts;
    const usable = this.#pieces.filter(({ sent }) => progressOf(situation, sent.replica) !== undefined);
    const cohorts = cohortsOf(usable, {
      isZeroPoor: view.isZeroPoor(this.key),
      isOvertaking: ({ sent }) => sent.isUnordered && isBacklog(sent.newestMs, sent.arrivedMs),
      rowOf: this.#rowFinder(view),
    });
    this.#grouped = { numbering, replicas, cohorts };
    return cohorts;
  }

  /** Returns the rows for which the elected replica has recently sent a sample that is newer than their output. */
  heldRows(view: OutputView): ReadonlySet<number> {
    const { table, situation } = view;
    const rowOf = this.#rowFinder(view);
    const rows = new Set<number>();
    const fromMs = Math.max(heldFromMs(situation), situation.electedFromMs);
    for (const piece of this.#pieces) {
      const { sent, samples, from, to } = piece;
      if (sent.replica !== situation.elected || sent.arrivedMs < fromMs) continue;
      for (let at = from; at < to; at++) {
        const row = rowOf(piece, at);
        if (samples.timestampMs(at) > table.lastMs(row)) rows.add(row);
      }
    }
    return rows;
  }

  /** A series that the output lacks gets an empty row. */
  #rowFinder({ targets, table }: OutputView): (piece: Piece, at: number) => number {
    const target = targets.open(this.key);
    return ({ samples }, at) => {
      const row = table.rowOf(samples.high(at), samples.low(at));
      targets.link(target, row);
      return row;
    };
  }
}
