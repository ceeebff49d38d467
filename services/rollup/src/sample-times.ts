// Where the senders' clocks stand. It is the second opinion on this machine's clock (SPEC.md, "A wrong clock").
import { isFarAhead } from '@tandem/prometheus/series';
import { HEADER, isWatermark, watermarkOf } from '@tandem/records';

import { type LastReader, readAllLast, type TopicSource } from './records/last-records.ts';
import type { LogAccess } from './settings.ts';

/**
 * Returns the newest timestamp in the last record of each partition of `deduped`, Unix ms.
 *
 * @param delayMs by how much a watermark trails the samples
 */
export async function readSampleTimes(log: LastReader, source: TopicSource, delayMs = 0): Promise<readonly number[]> {
  const all = (await readAllLast(log, source)).map((last) => last?.headers ?? {});
  return all
    .map((headers) =>
      isWatermark(headers) ? (watermarkOf(headers) ?? NaN) + delayMs : Number(headers[HEADER.maxTimestampMs]),
    )
    .filter(Number.isFinite);
}

/** Checks whether a time has not come yet, both by the clock and by samples that agree with the clock. */
export async function isStillToCome(
  timeMs: number,
  nowMs: number,
  { log, settings, signal }: LogAccess,
): Promise<boolean> {
  if (!isFarAhead(timeMs, nowMs)) return false;
  const times = await readSampleTimes(log, { topic: settings.topics.deduped, signal }, settings.watermarkDelayMs);
  return times.some((ms) => ms > nowMs - settings.usedIdleAfterMs && !isFarAhead(ms, nowMs) && isFarAhead(timeMs, ms));
}
