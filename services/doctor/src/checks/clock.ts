import { type InstancesTopic, isUnusable } from '@tandem/admin/status/instances-topic';
import { REPORT_INTERVAL_MS } from '@tandem/admin/status/rate-history';
import { lastRecordBefore } from '@tandem/log';

const LISTEN_MS = 2 * REPORT_INTERVAL_MS;

/**
 * Measures how far this machine's clock is ahead of the log's, by watching an instance's report arrive. While nothing
 * runs, only a last report that seems to come from the future tells anything.
 *
 * @returns ms, or undefined if it cannot be known without writing to the log
 */
export async function measureClock(instances: InstancesTopic, limitMs: number): Promise<number | undefined> {
  try {
    const log = await instances.open();
    const source = { topic: instances.name, partition: 0 };
    const { end } = await log.bounds(source.topic, 0);
    const last = await lastRecordBefore(log, { ...source, signal: AbortSignal.timeout(limitMs) }, end);
    const signal = AbortSignal.timeout(Math.ceil(Math.min(LISTEN_MS, limitMs / 2)));
    for await (const { records } of log.read({ ...source, from: end, signal })) {
      const newest = records.at(-1);
      if (newest !== undefined) return Date.now() - newest.timestampMs;
    }
    return last !== undefined && last.timestampMs > Date.now() ? Date.now() - last.timestampMs : undefined;
  } catch (error) {
    if (isUnusable(error)) return undefined;
    throw error;
  } finally {
    instances.disconnect();
  }
}
