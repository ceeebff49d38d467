// The log time of a record of `samples` or `heartbeats`, also where a clock was wrong (SPEC.md, "Wrong clocks").
import type { LogRecord } from '@tandem/log';
import { FAR_AHEAD_MS, isFarAhead } from '@tandem/prometheus/series';
import { HEADER, heartbeatRecord, isBody, readHeader, type SamplesHeaders } from '@tandem/records';

/** Brokers take turns at stamping a partition, and their clocks differ a little. */
export const STEADY_MS = 2000;

/** The times that ingest and the sender have given a record, Unix ms. */
interface OwnTimes {
  readonly receivedAtMs: number;
  readonly newestMs: number;
}

/** Returns the append time, or ingest's if the samples show that the log's clock was behind. */
export function logTimeOf(record: LogRecord): number {
  const { timestampMs } = record;
  const times = ownTimesOf(record);
  if (times === undefined || !isFarAhead(times.receivedAtMs, timestampMs)) return timestampMs;
  const { receivedAtMs, newestMs } = times;
  return newestMs > Math.min(timestampMs + FAR_AHEAD_MS, (timestampMs + receivedAtMs) / 2) ? receivedAtMs : timestampMs;
}

/** Checks whether the log, ingest and the sender all agree that it is much earlier than the partition's clock shows. */
export function setsClockBack(record: LogRecord, clockMs: number): boolean {
  if (!isFarAhead(clockMs, record.timestampMs)) return false;
  const { receivedAtMs = Infinity, newestMs = Infinity } = ownTimesOf(record) ?? {};
  // Samples that are much older still have timestamps of their own, and do not show the sender's clock.
  return isFarAhead(clockMs, receivedAtMs) && Math.abs(newestMs - record.timestampMs) <= FAR_AHEAD_MS;
}

/**
 * Checks whether a record's samples were stamped and received by clocks that were ahead together, and have been set back.
 * Dedup forgets such samples, because the correct ones would all look like repeats until that time.
 */
export function isTakenBack(
  { span, receivedAtMs }: Pick<SamplesHeaders, 'span' | 'receivedAtMs'>,
  clockMs: number,
): boolean {
  if (clockMs === -Infinity || span === undefined || !isFarAhead(receivedAtMs, clockMs)) return false;
  // A timestamp that is nearer to the right time has another cause, and the store may have taken it.
  return span.maxTimestampMs > Math.max(clockMs + FAR_AHEAD_MS, (clockMs + receivedAtMs) / 2);
}

/** Returns when the merge takes a record to have come. Old samples alone cannot correct a log whose clock is behind. */
export function arrivalMs({ timestampMs }: LogRecord, clockMs: number): number {
  return Math.max(timestampMs, clockMs);
}

/** Checks whether a record surely came before a log time. One without samples, or with only old ones, may not tell. */
export function cameBefore(record: LogRecord, timeMs: number): boolean {
  const { timestampMs } = record;
  const times = timestampMs < timeMs ? ownTimesOf(record) : undefined;
  if (times === undefined) return false;
  const { receivedAtMs, newestMs } = times;
  return receivedAtMs < timeMs || !isFarAhead(receivedAtMs, timestampMs) || !isFarAhead(timestampMs, newestMs);
}

function ownTimesOf(record: LogRecord): OwnTimes | undefined {
  const { headers } = record;
  const newestMs = readHeader(headers, 'maxTimestampMs');
  if (newestMs !== undefined) return { receivedAtMs: readHeader(headers, 'receivedAtMs') ?? NaN, newestMs };
  const heartbeat = isBody(headers) && !(HEADER.tenant in headers) ? heartbeatRecord.decode(record) : undefined;
  if (heartbeat?.ok !== true || heartbeat.value.maxTimestampMs === null) return undefined;
  return { receivedAtMs: heartbeat.value.receivedUntilMs, newestMs: heartbeat.value.maxTimestampMs };
}
