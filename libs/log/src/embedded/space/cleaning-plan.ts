import { isPacked } from '../files/folder.ts';
import type { Entry, Segment } from '../files/segment.ts';
import type { Contents } from '../journal/contents.ts';
import { bytesFrom } from '../journal/partition.ts';

/** A neighbour up to this size is always merged. A larger one only with its like, so that few copies are made. */
const SMALL_BYTES = 32_768;
const MAX_RUN_RECORDS = 30_000;
/** Replaced values are removed at least this often, because the tombstones that hide them must stay until then. */
const MAX_COMPACTION_LAG_MS = 7 * 86_400_000;

export interface SegmentUse {
  readonly segment: Segment;
  /** Its records of compacted partitions that are to be kept. */
  readonly keyed: readonly Entry[];
  /** The tombstones that are to go, although no newer record has replaced them. */
  readonly expired: readonly Entry[];
  /** The size of the records that are to be kept. */
  readonly liveBytes: number;
  readonly liveRecords: number;
  /** What a rewrite would free, roughly. */
  readonly deadBytes: number;
  readonly isOverdue: boolean;
}

/** Returns the use of each segment, from the oldest to the newest. */
export function segmentUses(contents: Contents, nowMs: number, isExpired: (entry: Entry) => boolean): SegmentUse[] {
  const newest = contents.newestBySegment();
  /** The partitions with replaced values in the segments so far, which would come back without their tombstones. */
  const haunted = new Set<string>();
  return contents.inOrder().map((segment) => {
    const all = newest.get(segment) ?? [];
    const keyed: Entry[] = [];
    const expired: Entry[] = [];
    for (const entry of all) (haunted.has(entry.partition) || !isExpired(entry) ? keyed : expired).push(entry);
    const replaced = new Map(segment.keyedCounts);
    for (const { partition } of all) replaced.set(partition, (replaced.get(partition) ?? 0) - 1);
    let hasReplaced = false;
    for (const [partition, count] of replaced) {
      if (count > 0) haunted.add(partition);
      hasReplaced ||= count > 0;
    }
    let liveBytes = keyed.reduce((sum, { length }) => sum + length, 0);
    let liveRecords = keyed.length;
    for (const [partition, extent] of segment.extents) {
      const start = contents.start(partition);
      liveBytes += bytesFrom(extent, start);
      liveRecords += Math.max(0, extent.to - Math.max(start, extent.from));
    }
    const deadBytes = (isPacked(segment.name) ? segment.recordBytes : segment.fileBytes) - liveBytes;
    const writtenMs = contents.rows.get('segments', segment.name)?.packedMs ?? all.at(-1)?.timeMs ?? nowMs;
    const isOverdue = (hasReplaced || expired.length > 0) && nowMs - writtenMs > MAX_COMPACTION_LAG_MS;
    return { segment, keyed, expired, liveBytes, liveRecords, deadBytes, isOverdue };
  });
}

/** Whether at least `share` of the segments is dead. */
export function isDirty(uses: readonly SegmentUse[], share: number): boolean {
  const dead = uses.reduce((sum, { deadBytes }) => sum + deadBytes, 0);
  return dead >= share * uses.reduce((sum, { liveBytes }) => sum + liveBytes, dead);
}

/** Returns the neighbours that are to become one segment, beginning with the one that is cheapest to clean. */
export function nextRun(
  uses: readonly SegmentUse[],
  isWanted: (use: SegmentUse) => boolean,
  maxBytes: number,
): SegmentUse[] {
  const first = uses.filter(isWanted).sort((a, b) => a.liveBytes - b.liveBytes)[0];
  if (first === undefined) return [];
  let { liveBytes, liveRecords } = first;
  const take = (use: SegmentUse | undefined): boolean => {
    if (use === undefined || liveBytes + use.liveBytes > maxBytes) return false;
    if (liveRecords + use.liveRecords > MAX_RUN_RECORDS) return false;
    if (!isWanted(use) && use.liveBytes > Math.max(SMALL_BYTES, 2 * liveBytes)) return false;
    liveBytes += use.liveBytes;
    liveRecords += use.liveRecords;
    return true;
  };
  let from = uses.indexOf(first);
  let to = from + 1;
  while (take(uses[to])) to += 1;
  while (take(uses[from - 1])) from -= 1;
  return uses.slice(from, to);
}
