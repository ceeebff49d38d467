import { Deadline } from '@tandem/runtime/time';

import type { RecordReader } from '../../log.ts';
import { firstRecordFrom, lastRecordBefore, type PartitionSource } from '../../read.ts';
import type { LogRecord } from '../../record.ts';

/** Append times that are further apart than this may come from different settings of the clock. */
const LEAP_MS = 30_000;
/** A read stalls at a transaction that a dead writer has left open. An early answer is better than none. */
const PATIENCE_MS = 2000;

type Timed = Pick<LogRecord, 'offset' | 'timestampMs'>;

interface Answer {
  /** The first record whose append time is at or after `timeMs`. */
  readonly found: Timed;
  readonly timeMs: number;
  readonly end: number;
}

/**
 * Corrects a look-up by time whose answer lies well after that time. Either the partition has paused there, or the
 * clock was ahead. Then later records return to the time in between, and it finds the first of them from the time on.
 * It reads a few dozen records, and errs on the early side.
 */
export async function offsetPastLeap(
  reader: Pick<RecordReader, 'read' | 'bounds'>,
  partition: Omit<PartitionSource, 'signal'>,
  answer: Answer,
): Promise<number> {
  const { found, timeMs } = answer;
  if (found.timestampMs <= timeMs + LEAP_MS) return found.offset;
  const deadline = new Deadline(PATIENCE_MS);
  try {
    return await search(reader, { ...partition, signal: deadline.signal }, answer);
  } catch (error) {
    if (deadline.expired) return found.offset;
    throw error;
  } finally {
    deadline.clear();
  }
}

async function search(
  reader: Pick<RecordReader, 'read' | 'bounds'>,
  source: PartitionSource,
  { found, timeMs, end }: Answer,
): Promise<number> {
  const recordAt = (from: number, until = end): Promise<Timed | undefined> =>
    firstRecordFrom(reader, source, { from, until });
  const isLeapt = ({ timestampMs }: Timed): boolean => timestampMs >= found.timestampMs - LEAP_MS;
  let returned: Timed | undefined = await lastRecordBefore(reader, source, end);
  for (let step = 1; returned !== undefined && isLeapt(returned) && found.offset + step < end; step *= 2)
    returned = await recordAt(found.offset + step);
  if (returned === undefined || isLeapt(returned)) return found.offset;
  // A record from before the last one that precedes the leap comes from a clock that was behind.
  const before = await lastRecordBefore(reader, source, found.offset);
  if (returned.timestampMs < (before?.timestampMs ?? -Infinity) - LEAP_MS) return found.offset;
  const isPast = returned.timestampMs < timeMs;
  let answer = isPast ? returned.offset + 1 : found.offset;
  let from = answer;
  let until = isPast ? end : returned.offset;
  while (from < until) {
    const middle = Math.floor((from + until) / 2);
    const record = await recordAt(middle, until);
    const isEarlier = record !== undefined && record.timestampMs < timeMs;
    if (isEarlier) from = answer = record.offset + 1;
    else if (record !== undefined && record.offset < returned.offset && isLeapt(record)) from = record.offset + 1;
    else until = middle;
  }
  return answer;
}
