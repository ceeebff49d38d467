import { type Value } from '../value.ts';
import { type Part, type PartMaker } from './part.ts';

/** A pseudo-aggregation that keeps every value, for outputs that have no fixed-size state. */
export const ALL_VALUES = 'values';

/** Limits one partial to 64 KiB. */
const MOST_VALUES = 8192;

/** Collects the float values of each group and ignores native histograms. */
export class ValueLists implements PartMaker {
  #lists: readonly number[][] = [];

  clear(groups: number): void {
    this.#lists = Array.from({ length: groups }, () => []);
  }

  add(group: number, value: Value): void {
    if (typeof value === 'number') this.#lists[group]?.push(value);
  }

  /** Drains the group's values, because they can take a lot of memory. */
  partsOf(group: number): readonly Part[] {
    const values = this.#lists[group]?.splice(0) ?? [];
    const parts = Math.ceil(values.length / MOST_VALUES);
    return Array.from({ length: parts }, (_, part) => ({
      numbers: values.slice(part * MOST_VALUES, (part + 1) * MOST_VALUES),
    }));
  }
}
