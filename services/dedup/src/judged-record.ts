import { isElectable } from './election/pair.ts';
import { type JudgedRecord } from './election/election-table.ts';
import { clusterId, type SamplesHeaders } from '@tandem/records';
import { type LogRecord } from '@tandem/log';

/**
 * Converts a record's headers and size into an election input. Returns `undefined` for a non-HA record.
 *
 * @param timestampMs the partition's clock at the record, Unix ms
 */
export function judgedRecord(
  { value }: Pick<LogRecord, 'value'>,
  { tenant, pair, span, samples, upSamples = 0, downSamples = 0 }: SamplesHeaders,
  timestampMs: number,
): JudgedRecord | undefined {
  if (pair === undefined || !isElectable(pair.replica)) return undefined;
  const cluster = clusterId(tenant, pair.cluster);
  const sizeBytes = value?.length ?? 0;
  return { tenant, cluster, replica: pair.replica, timestampMs, samples, sizeBytes, upSamples, downSamples, ...span };
}
