// Old records may no longer be in the page cache. Reading them on the main thread would block it until the disk answers.
import { type Entry, MAX_GAP_BYTES } from '../files/segment.ts';
import type { Slab } from '../files/slab.ts';

/** Syncs share Node's thread pool with these reads, and must not queue behind more than this. */
const MAX_PENDING_BYTES = 32 * 1_048_576;
/** One read takes at most 1,024 buffers (`IOV_MAX`), and each record may need another for the gap before it. */
const MAX_NEIGHBOURS = 512;

let pendingBytes = 0;

/**
 * Reads the records of a batch on the thread pool. The caller verifies their checksums, and reads what is missing.
 *
 * @returns their bytes by offset
 */
export async function readAhead(
  entries: readonly Entry[],
  slab: Slab | undefined,
): Promise<ReadonlyMap<number, Buffer | undefined>> {
  const fetched = new Map<number, Buffer | undefined>();
  if (pendingBytes >= MAX_PENDING_BYTES) return fetched;
  const fetch = async (neighbours: readonly Entry[]): Promise<void> => {
    const records = await neighbours[0]?.segment.fetch(neighbours, slab);
    for (const [at, { offset }] of neighbours.entries()) fetched.set(offset, records?.[at]);
  };
  const bytes = entries.reduce((sum, { length }) => sum + length, 0);
  pendingBytes += bytes;
  await Promise.all(byNeighbours(entries).map(fetch));
  pendingBytes -= bytes;
  return fetched;
}

function byNeighbours(entries: readonly Entry[]): readonly (readonly Entry[])[] {
  const groups: Entry[][] = [];
  for (const entry of entries) {
    const group = groups.at(-1) ?? [];
    if (group.length < MAX_NEIGHBOURS && follows(entry, group.at(-1))) group.push(entry);
    else groups.push([entry]);
  }
  return groups;
}

function follows({ segment, position }: Entry, before: Entry | undefined): boolean {
  if (before?.segment !== segment) return false;
  const gapBytes = position - before.position - before.length;
  return gapBytes >= 0 && gapBytes <= MAX_GAP_BYTES;
}
