// Where the senders' clocks stand. It is the second opinion on this machine's clock (SPEC.md, "A wrong clock").
import { lastRecordBefore, type RecordReader } from '@tandem/log';
import { isFarAhead } from '@tandem/prometheus/series';
import { HEADER, isWatermark, watermarkOf } from '@tandem/records';

import type { RollupSettings } from './settings.ts';

type Reader = Pick<RecordReader, 'read' | 'bounds' | 'partitions'>;

/**
 * Returns the newest timestamp in the last record of each partition of `deduped`, Unix ms.
 *
 * @param delayMs by how much a watermark trails the samples
 */
export async function readSampleTimes(
  log: Reader,
  { topic, signal }: { readonly topic: string; readonly signal: AbortSignal },
  delayMs = 0,
): Promise<readonly number[]> {
  const read = async (_: unknown, partition: number): Promise<number> => {
    const { end } = await log.bounds(topic, partition);
    const { headers = {} } = (await lastRecordBefore(log, { topic, partition, signal }, end)) ?? {};
    return isWatermark(headers) ? (watermarkOf(headers) ?? NaN) + delayMs : Number(headers[HEADER.maxTimestampMs]);
  };
  return (await Promise.all(Array.from({ length: await log.partitions(topic) }, read))).filter(Number.isFinite);
}

/** Checks whether a time has not come yet, both by the clock and by samples that agree with the clock. */
export async function isStillToCome(
  timeMs: number,
  nowMs: number,
  { log, settings, signal }: { readonly log: Reader; readonly settings: RollupSettings; readonly signal: AbortSignal },
): Promise<boolean> {
  if (!isFarAhead(timeMs, nowMs)) return false;
  const times = await readSampleTimes(log, { topic: settings.topics.deduped, signal }, settings.watermarkDelayMs);
  return times.some((ms) => ms > nowMs - settings.usedIdleAfterMs && !isFarAhead(ms, nowMs) && isFarAhead(timeMs, ms));
}
