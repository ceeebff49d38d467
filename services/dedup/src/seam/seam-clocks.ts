import { isFarAhead, ON_TIME_MS } from '../election/clock-ahead.ts';
import { type SeamTable } from '../election/seam-table.ts';
import { type SampleJudge } from '../out-of-order.ts';
import { type ReplicaSlice } from './seam-reader.ts';

/**
 * How far a replica's clock is ahead, if it is in every one of these records, or else 0. The oldest stamp of a record
 * counts, because single targets may bring stamps of their own. It usually ends at the first record.
 */
export async function steadyLeadMs(slices: AsyncIterable<ReplicaSlice>): Promise<number> {
  let mostMs = 0;
  for await (const { records } of slices) {
    for (const { headers } of records) {
      if (headers.span === undefined) continue;
      const leadMs = headers.span.minTimestampMs - headers.receivedAtMs;
      if (leadMs <= ON_TIME_MS) return 0;
      mostMs = Math.max(mostMs, leadMs);
    }
  }
  return mostMs;
}

/** How the clocks stand at one record of the successor. */
export interface SeamClocks {
  /** How far the successor's clock was ahead all the time. The seam is made among stamps that are as far ahead. */
  readonly leadMs: number;
  readonly receivedAtMs: number;
  /** The replica before was still sending when the record came. */
  readonly isCovered: boolean;
}

/**
 * Keeps stamps of a clock that has jumped away from the seam, where they would hold back all that follows. They go on,
 * unless the replica before has covered that time.
 */
export function judgeOf(table: SeamTable, { leadMs, receivedAtMs, isCovered }: SeamClocks): SampleJudge {
  return {
    admits: (high, low, timestampMs, item) => {
      const isSetBack = timestampMs <= receivedAtMs && isFarAhead(table.successorHighMs, receivedAtMs);
      const hasJumped = (leadMs > 0 && isSetBack) || isFarAhead(timestampMs, receivedAtMs + leadMs);
      return hasJumped ? !isCovered : table.admits(high, low, timestampMs, item);
    },
    takeFindings: () => table.takeFindings(),
  };
}
