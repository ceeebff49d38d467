import { Int32List } from '@tandem/prometheus/series';
import { entryOf } from '@tandem/runtime/maps';

import type { Leaf } from '../plan/program.ts';
import type { LeafState } from './leaf-state.ts';

type LeafList = readonly LeafState[];

const NO_LEAVES: LeafList = [];
/** The index of the list of a closed series. */
const CLOSED = 0;

/**
 * Knows the leaves that select each series, and those of them that hold it. The two differ only where a leaf has given
 * way. Series with the same leaves share one list.
 */
export class LeafLists {
  #lists = [NO_LEAVES];
  /** The number of series that each list holds. */
  readonly #sizes: number[] = [];
  readonly #indexByKey = new Map<string, number>();
  #leafNumbers = new Map<LeafState, number>();
  /** For each series, the indexes of its two lists, and the round in which it was last offered to its leaves. */
  readonly #selecting = new Int32List();
  readonly #holding = new Int32List();
  readonly #rounds = new Int32List();
  #round = 0;

  /** The number of series ids that have ever been used. */
  get length(): number {
    return this.#holding.length;
  }

  get all(): readonly LeafList[] {
    return this.#lists;
  }

  /** Returns the index in {@link all} of the leaves that hold a series. */
  indexOf(series: number): number {
    return this.#holding.at(series);
  }

  holding(series: number): LeafList {
    return series < 0 ? NO_LEAVES : (this.#lists[this.#holding.at(series)] ?? NO_LEAVES);
  }

  selecting(series: number): LeafList {
    return series < 0 ? NO_LEAVES : (this.#lists[this.#selecting.at(series)] ?? NO_LEAVES);
  }

  /** Returns each list that holds series, with their number. */
  sizes(): readonly { readonly leaves: readonly Leaf[]; readonly series: number }[] {
    return this.#lists.flatMap((list, index) => {
      const series = this.#sizes[index] ?? 0;
      return series === 0 || list.length === 0 ? [] : [{ leaves: list.map(({ leaf }) => leaf), series }];
    });
  }

  assign(series: number, selecting: LeafList, holding: LeafList): void {
    if (series === this.length) for (const column of [this.#selecting, this.#holding, this.#rounds]) column.push(0);
    const index = this.#intern(selecting);
    this.#selecting.set(series, index);
    this.#rounds.set(series, this.#round);
    this.#hold(series, holding.length === selecting.length ? index : this.#intern(holding));
  }

  /** Notes that a leaf no longer holds a series. */
  remove(series: number, leaf: LeafState): void {
    this.#rounds.set(series, this.#round);
    this.#hold(series, this.#intern(this.holding(series).filter((other) => other !== leaf)));
  }

  close(series: number): void {
    this.#hold(series, CLOSED);
  }

  /** Begins a round in which each series is offered once more to the leaves that lack it. */
  offerAgain(): void {
    this.#round++;
  }

  isOffered(series: number): boolean {
    if (this.#round === 0) return false;
    return this.#holding.at(series) !== this.#selecting.at(series) && this.#rounds.at(series) !== this.#round;
  }

  /** Sets the leaves, and removes all others from the lists. */
  retain(leaves: LeafList): void {
    this.#leafNumbers = new Map(leaves.map((leaf, number) => [leaf, number]));
    this.#indexByKey.clear();
    this.#lists = this.#lists.map((list) => list.filter((leaf) => this.#leafNumbers.has(leaf)));
  }

  #hold(series: number, index: number): void {
    const before = this.#holding.at(series);
    this.#sizes[before] = (this.#sizes[before] ?? 0) - 1;
    this.#sizes[index] = (this.#sizes[index] ?? 0) + 1;
    this.#holding.set(series, index);
  }

  #intern(list: LeafList): number {
    const key = list.map((leaf) => this.#leafNumbers.get(leaf)).join();
    return entryOf(this.#indexByKey, key, () => this.#lists.push(list) - 1);
  }
}
