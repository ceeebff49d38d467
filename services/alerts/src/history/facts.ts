import type { EpisodeFact } from '@tandem/api/history';

/** An episode keeps its first facts, up to this many. */
export const MAX_FACTS = 32;

export function factKey({ kind, who, comment }: EpisodeFact): string {
  return `${kind}\0${who}\0${comment}`;
}

/** The facts of some episodes. */
export interface SharedFacts {
  readonly key: string;
  readonly list: readonly EpisodeFact[];
  users: number;
}

const LIST_BYTES = 200;
const FACT_BYTES = 100;

/** Stores each list of facts once, because most episodes have the same few. */
export class FactTable {
  readonly #lists = new Map<string, SharedFacts>();
  #bytes = 0;

  /** Estimated memory. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Gives up a list for one that has further facts too. */
  extend(old: SharedFacts | undefined, facts: readonly EpisodeFact[]): SharedFacts {
    if (old !== undefined && facts.length === 0) return old;
    const all = new Map([...(old?.list ?? []), ...facts].map((fact) => [factKey(fact), fact]));
    const list = [...all.values()].slice(0, MAX_FACTS);
    const key = list.map(factKey).join('\0');
    const shared = this.#lists.get(key) ?? { key, list, users: 0 };
    if (shared.users++ === 0) {
      this.#lists.set(key, shared);
      this.#bytes += bytesOf(shared);
    }
    if (old !== undefined) this.release(old);
    return shared;
  }

  release(shared: SharedFacts): void {
    if (--shared.users > 0) return;
    this.#lists.delete(shared.key);
    this.#bytes -= bytesOf(shared);
  }
}

function bytesOf({ key, list }: SharedFacts): number {
  return LIST_BYTES + list.length * FACT_BYTES + 2 * Buffer.byteLength(key);
}
