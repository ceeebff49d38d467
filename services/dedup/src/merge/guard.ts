// Says when the merge's assumptions do not hold, so that the stream has to go plain (SPEC.md, "The guard"). It is pure.
import type { LogRecord } from '@tandem/log';

import { setsClockBack, STEADY_MS } from '../log-time.ts';

/** A stream stays plain for this long after an assumption has failed. */
export const PLAIN_MS = 300_000;

/**
 * The merge measures all waits in log time, which never runs backwards.
 *
 * - `clock-stalled`: the log's clock shows an earlier time than before, so no wait would end until it is back there.
 * - `clock-set-back`: ingest and the sender agree with that clock, so the times that dedup remembers are wrong.
 */
export type FailedAssumption = 'clock-stalled' | 'clock-set-back';

/** @param clockMs the partition's clock before the record, Unix ms */
export function failedAssumption(record: LogRecord, clockMs: number): FailedAssumption | undefined {
  if (record.timestampMs >= clockMs - STEADY_MS) return undefined;
  return setsClockBack(record, clockMs) ? 'clock-set-back' : 'clock-stalled';
}
