// What was written for the future while a clock was ahead would hide all correct samples until then (SPEC.md, "A wrong
// clock").
import type { LogRecord } from '@tandem/log';
import { isFarAhead } from '@tandem/prometheus/series';
import { isWatermark, readHeader, watermarkOf } from '@tandem/records';

import { isStillToCome } from '../sample-times.ts';
import type { LogAccess } from '../settings.ts';

/** Returns the records of a batch that count. */
export type WithoutTakenBack = (records: readonly LogRecord[]) => readonly LogRecord[] | Promise<readonly LogRecord[]>;

/**
 * Passes over the watermarks and samples for the future that a partition has before the offset `end`, if the clock and
 * a fresh sample agree on the present.
 */
export function withoutTakenBack(access: LogAccess, end: number, nowMs: number): WithoutTakenBack {
  let isCertain: Promise<boolean> | undefined;
  const isAhead = ({ offset, headers }: LogRecord): boolean => {
    if (offset >= end) return false;
    if (isWatermark(headers)) return isFarAhead(watermarkOf(headers), nowMs);
    // A sender whose clock alone is ahead is not taken back, and harms no other.
    return (
      isFarAhead(readHeader(headers, 'receivedAtMs'), nowMs) && isFarAhead(readHeader(headers, 'maxTimestampMs'), nowMs)
    );
  };
  return (records) => {
    if (!records.some(isAhead)) return records;
    isCertain ??= isStillToCome(Infinity, nowMs, access);
    return isCertain.then((isSo) => (isSo ? records.filter((record) => !isAhead(record)) : records));
  };
}
