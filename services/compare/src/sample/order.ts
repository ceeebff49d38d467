import { hash } from 'node:crypto';

/** Gives a key its place in a random order that depends only on the seed. */
export function rankOf(seed: number, key: string): number {
  return Number.parseInt(hash('sha1', `${seed} ${key}`).slice(0, 12), 16);
}

export function shuffled<Item>(items: Iterable<Item>, seed: number, keyOf: (item: Item) => string): Item[] {
  return Array.from(items, (item) => ({ item, rank: rankOf(seed, keyOf(item)) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ item }) => item);
}

/** Takes the first item of each group, then the second of each, and so on. */
export function inTurns<Item>(groups: Iterable<readonly Item[]>): Item[] {
  return [...groups]
    .flatMap((group) => group.map((item, turn) => ({ item, turn })))
    .sort((a, b) => a.turn - b.turn)
    .map(({ item }) => item);
}
