import { isFarAhead, ON_TIME_MS } from '../election/clock-ahead.ts';
import { type SeamTable } from '../election/seam-table.ts';
import { type SampleJudge } from '../out-of-order.ts';
import { type ReplicaSlice } from './seam-reader.ts';

/**
 * Returns the lead of a replica's clock if it is ahead in all these records, or else 0. It uses each record's oldest
 * timestamp, because single targets may set their own. It usually returns at the first record.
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
 * Keeps timestamps from a clock jump out of the seam table, where they would block all later samples. They are emitted
 * unless the previous replica covered that time.
 *
 * @param leadMs the steady lead of the successor's clock, which does not count as a jump
 * @param isCovered whether the previous replica was still sending when the record arrived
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
