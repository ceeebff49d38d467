// Old records may no longer be in the page cache. Reading them on the main thread would block it until the disk answers.
import type { Entry } from '../files/segment.ts';
import type { Slab } from '../files/slab.ts';

/** Handing a smaller record to another thread costs more than reading it. */
const LEAST_RECORD_BYTES = 16_384;
/** Syncs share Node's thread pool with these reads, and must not queue behind more than this. */
const MAX_PENDING_BYTES = 32 * 1_048_576;

let pendingBytes = 0;

/**
 * Reads the large records of a batch on the thread pool. The caller verifies their checksums, and reads the rest.
 *
 * @returns their bytes by offset
 */
export async function readAhead(
  entries: readonly Entry[],
  slab: Slab | undefined,
): Promise<ReadonlyMap<number, Buffer | undefined>> {
  const large = pendingBytes < MAX_PENDING_BYTES ? entries.filter(({ length }) => length >= LEAST_RECORD_BYTES) : [];
  const bytes = large.reduce((sum, { length }) => sum + length, 0);
  pendingBytes += bytes;
  const fetched = await Promise.all(large.map((entry) => entry.segment.fetch(entry, slab)));
  pendingBytes -= bytes;
  return new Map(large.map(({ offset }, at) => [offset, fetched[at]]));
}
