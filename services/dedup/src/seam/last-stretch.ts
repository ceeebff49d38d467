import { type ReadRecord, type ReplicaSlice } from './seam-reader.ts';

/** Within this many offsets of the live position, the rest is read in one step so that the catch-up can join. */
export const LAST_STRETCH = 2000;
/** The byte limit of that step, during which the partition waits. */
const LAST_BYTES = 4_194_304;

/**
 * Judges the last records before the live offset `until`, or as many as one step allows.
 *
 * @returns the first offset that was not judged
 */
export async function judgeLastStretch(
  slices: AsyncIterable<ReplicaSlice>,
  until: number,
  judge: (records: readonly ReadRecord[]) => Promise<void>,
): Promise<number> {
  let readBytes = 0;
  for await (const { records, next, bytes } of slices) {
    await judge(records);
    readBytes += bytes;
    if (readBytes >= LAST_BYTES) return Math.min(next, until);
  }
  return until;
}
