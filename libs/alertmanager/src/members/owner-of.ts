import { hashOfText } from '../labels/xxh64.ts';

/**
 * Picks a group's owner by rendezvous hashing. When an instance leaves, only its groups move, and they spread evenly.
 * Returns `undefined` if there are no instances.
 *
 * @param names the unique instance names
 */
export function ownerOf(groupId: string, names: readonly string[]): string | undefined {
  let owner: { readonly name: string; readonly rank: bigint } | undefined;
  for (const name of names) {
    const rank = hashOfText(`${name}\u0000${groupId}`);
    if (owner === undefined || rank > owner.rank) owner = { name, rank };
  }
  return owner?.name;
}
