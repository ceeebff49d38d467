/** Keeps the order of the items, and of the keys' first appearance. */
export function groupBy<T>(items: readonly T[], key: (item: T) => string): ReadonlyMap<string, readonly T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    const existing = groups.get(key(item));
    if (existing === undefined) groups.set(key(item), [item]);
    else existing.push(item);
  }
  return groups;
}
