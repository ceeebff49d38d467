import { Int32List, type Label, sharedLabel } from '@tandem/prometheus/series';
import { seriesKey } from '@tandem/promql';

import type { Leaf } from '../plan/program.ts';

/** Estimates of the heap, in bytes. A group has a list of labels, and a key if it is aggregated. */
const BYTES = { series: 12, group: 64, key: 96, label: 8, ownLabel: 160, ownCharacter: 3 };
/** A result is a partial in both stages, and then stays in the merge stage for its stale marker. */
export const RESULT_BYTES = 800;

/** This is a prime, so that the examples do not fall in step with the buckets of a histogram. */
const SERIES_PER_EXAMPLE = 61;
const MAX_EXAMPLES = 64;

/** The series that a leaf selects of one cluster, and their groups. */
export class LeafMembers {
  /** Parallel lists of series ids and their group indexes. */
  readonly series = new Int32List();
  readonly groupOf = new Int32List();
  readonly groups: (readonly Label[])[] = [];
  /** All labels of some of the newest series. They show which label grows. */
  readonly examples: (readonly Label[])[];
  /** The number of partials at the last evaluation, and at the one before. */
  results: number;
  earlierResults: number;
  readonly #groupByKey: Map<string, number> | undefined;
  #heldBytes = 0;
  /** The series of one group often follow each other, with the very same list of labels. */
  #lastLabels: readonly Label[] | undefined;
  #lastGroup = 0;

  /** @param before the members of which these will be a part */
  constructor({ aggregation }: Leaf, before?: LeafMembers) {
    this.#groupByKey = aggregation && new Map();
    this.examples = before?.examples ?? [];
    this.results = before?.results ?? 0;
    this.earlierResults = before?.earlierResults ?? 0;
  }

  /** The memory of the groups and their results, without the samples. */
  get bytes(): number {
    return this.#heldBytes + this.results * RESULT_BYTES;
  }

  add(series: number, labels: readonly Label[]): void {
    if (labels !== this.#lastLabels || this.#groupByKey === undefined) {
      const key = this.#groupByKey === undefined ? '' : seriesKey(labels);
      this.#lastLabels = labels;
      this.#lastGroup = this.#groupByKey?.get(key) ?? this.#addGroup(labels);
      this.#groupByKey?.set(key, this.#lastGroup);
    }
    this.series.push(series);
    this.groupOf.push(this.#lastGroup);
    this.#heldBytes += BYTES.series;
  }

  /** Takes all labels of the series that has just been added. */
  offerExample(labels: readonly Label[]): void {
    if (this.series.length % SERIES_PER_EXAMPLE !== 0) return;
    if (this.examples.push(labels) > MAX_EXAMPLES) this.examples.shift();
  }

  labelsAt(index: number): readonly Label[] {
    return this.groups[this.groupOf.at(index)] ?? [];
  }

  #addGroup(labels: readonly Label[]): number {
    // Unlike a list that has grown, the mapped one has no spare room.
    const shared = labels.map(sharedLabel);
    // Most labels are shared. The longest one that the group before lacks is taken to be this group's own.
    const previous = this.groups.at(-1);
    const ownLength = shared.reduce(
      (longest, label, at) => (label === previous?.[at] ? longest : Math.max(longest, label.value.length)),
      0,
    );
    this.#heldBytes += BYTES.group + shared.length * BYTES.label + BYTES.ownLabel + ownLength * BYTES.ownCharacter;
    if (this.#groupByKey !== undefined) this.#heldBytes += BYTES.key;
    return this.groups.push(shared) - 1;
  }
}
