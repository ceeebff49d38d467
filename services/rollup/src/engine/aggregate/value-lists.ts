import { type Value } from '../value.ts';
import { type Part, type PartMaker } from './part.ts';

/** The aggregation that leaves all values of a group as they are, for what no few numbers can tell. */
export const ALL_VALUES = 'values';

/** Values of one part: 64 KiB of a record. */
const MOST_VALUES = 8192;

/** Collects the values of groups. Native histograms are none. */
export class ValueLists implements PartMaker {
  #lists: readonly number[][] = [];

  clear(groups: number): void {
    this.#lists = Array.from({ length: groups }, () => []);
  }

  add(group: number, value: Value): void {
    if (typeof value === 'number') this.#lists[group]?.push(value);
  }

  /** The values of a group, which it then has no more: they are many. */
  partsOf(group: number): readonly Part[] {
    const values = this.#lists[group]?.splice(0) ?? [];
    const parts = Math.ceil(values.length / MOST_VALUES);
    return Array.from({ length: parts }, (_, part) => ({
      numbers: values.slice(part * MOST_VALUES, (part + 1) * MOST_VALUES),
    }));
  }
}
