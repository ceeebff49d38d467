import type { OutputView } from '../output-view.ts';
import { isWithin, type Reach, widestOf } from '../reach.ts';
import { electedHeldFromMs, progressOf } from '../situation.ts';
import { type Cohort, cohortsOf } from './cohorts.ts';
import type { Listed } from './listed.ts';
import { Part } from './part.ts';
import type { Piece } from './piece.ts';

/**
 * Where the samples of an open target are.
 *
 * - `relayed`: the relay looks after it. A number of samples wait in the log, and are held if they are the elected replica's.
 * - `loaded`: its samples are in memory, and the table is applied to it.
 * - `queued`: its samples stay in the log until its turn. It has waited since a log time, Unix ms.
 * - `plain`: it gets no turn. The elected replica's samples are being emitted, and have been up to an offset.
 */
export type Standing =
  | { readonly kind: 'relayed'; readonly samples: number; readonly isHeld: boolean }
  | { readonly kind: 'loaded' }
  | { readonly kind: 'queued'; readonly sinceMs: number }
  | { readonly kind: 'plain'; readonly until: number };

/** A target on which a decision may be due, with what all replicas have sent of it. */
export class OpenTarget {
  readonly key: number;
  /** While it is loaded, it has the pieces of all records within this. */
  reach = widestOf([]);
  standing: Standing = { kind: 'relayed', samples: 0, isHeld: false };
  /** Whether it has to be decided at the next tick, whatever the standbys send. */
  isUnsettled = false;
  /** Samples may wait in the records that a replica has sent from a log time on (Unix ms), even beyond the reach. */
  held: { readonly replica: string; readonly fromMs: number } | undefined;
  /** The memory of its pieces. */
  bytes = 0;
  /** One for each piece, in the order of the log. */
  #parts: Part[] = [];
  /** The cohorts of the pieces of some replicas. */
  #grouped: { readonly replicas: string; readonly cohorts: readonly Cohort[] } | undefined;

  constructor(key: number) {
    this.key = key;
  }

  get isLoaded(): boolean {
    return this.standing.kind === 'loaded';
  }

  /** In the order of the log. */
  get pieces(): readonly Piece[] {
    return this.#parts.map(({ piece }) => piece);
  }

  get samples(): number {
    return this.#parts.reduce((sum, { length }) => sum + length, 0);
  }

  add(piece: Piece): void {
    this.#parts.push(new Part(piece));
    this.bytes += piece.bytes;
    this.#grouped = undefined;
  }

  /** Takes the reach that the output gives it now. */
  follow(reach: Reach, { situation }: OutputView): void {
    this.reach = reach;
    if (this.held === undefined) return;
    this.held = { ...this.held, fromMs: Math.max(this.held.fromMs, electedHeldFromMs(situation)) };
  }

  /** Checks whether a record is within its reach, or may have samples of it that wait. */
  needs(sent: Listed): boolean {
    if (isWithin(this.reach, sent)) return true;
    return sent.replica === this.held?.replica && !sent.hasPassed && sent.arrivedMs >= this.held.fromMs;
  }

  /**
   * Forgets what is beyond its reach, so that no decision depends on how long the target has been open. It keeps the
   * samples that wait. In a backlog, the target's other series can get an hour ahead of those within a minute.
   */
  trim(view: OutputView): void {
    const isKept = (part: Part): boolean =>
      isWithin(this.reach, part.piece.sent) || this.#countHeld([part], view, -Infinity, undefined) > 0;
    if (!this.#parts.every(isKept)) this.#keep(this.#parts.filter(isKept));
  }

  /** Forgets its pieces. */
  unload(standing: Standing): void {
    this.standing = standing;
    this.#keep([]);
  }

  /** Checks whether samples of the elected replica may wait. Of a target that waits for room, nobody knows. */
  mayHoldSamples(view: OutputView): boolean {
    const { standing } = this;
    if (standing.kind === 'relayed') return standing.isHeld && standing.samples > 0;
    return standing.kind === 'loaded' ? this.heldSamples(view) > 0 : this.isUnsettled;
  }

  /** Groups the samples of the replicas that may be used. */
  cohorts(view: OutputView): readonly Cohort[] {
    const { situation } = view;
    const replicas = JSON.stringify(situation.replicas.map(({ replica }) => replica));
    if (this.#grouped?.replicas !== replicas) {
      const usable = this.#parts.filter(({ piece }) => progressOf(situation, piece.sent.replica) !== undefined);
      this.#grouped = { replicas, cohorts: cohortsOf(usable, view.isZeroPoor(this.key)) };
    }
    return this.#grouped.cohorts;
  }

  /** Returns the rows for which the elected replica has recently sent a sample that is newer than their output. */
  heldRows(view: OutputView): ReadonlySet<number> {
    const held = new Set<number>();
    this.#countHeld(this.#parts, view, -Infinity, held);
    return held;
  }

  /** Counts the samples of those rows, or only those that are stamped after a time (Unix ms). */
  heldSamples(view: OutputView, afterMs = -Infinity): number {
    return this.#countHeld(this.#parts, view, afterMs, undefined);
  }

  #countHeld(parts: readonly Part[], view: OutputView, afterMs: number, rows: Set<number> | undefined): number {
    const { table, situation } = view;
    const fromMs = electedHeldFromMs(situation);
    let replacedMs: number | undefined;
    let samples = 0;
    for (const part of parts) {
      const { piece } = part;
      const { replica, arrivedMs } = piece.sent;
      if (replica !== situation.elected || arrivedMs < situation.electedFromMs) continue;
      for (let at = part.firstNew(table); at < piece.length; at++) {
        const row = piece.row(at);
        const timestampMs = piece.timestampMs(at);
        if (timestampMs <= table.lastMs(row) || timestampMs <= afterMs) continue;
        // A stale marker can wait for one interval more.
        const longerMs = piece.isStale(at) && view.isRunning(row) ? table.intervalMs(row) || 0 : 0;
        if (arrivedMs < fromMs - longerMs) continue;
        // No series starts with a sample from before a move, so such a one is not waiting.
        if (!view.isRunning(row) && timestampMs < (replacedMs ??= view.replacedMs(this.key))) continue;
        rows?.add(row);
        samples++;
      }
    }
    return samples;
  }

  #keep(parts: Part[]): void {
    this.#parts = parts;
    this.bytes = parts.reduce((sum, { piece }) => sum + piece.bytes, 0);
    this.#grouped = undefined;
  }
}
