import type { OutgoingRecord } from '@tandem/log';
import { encodeDedupedHeaders } from '@tandem/records';
import { compress, encode, type SeriesInput } from '@tandem/remote-write';

export interface BodyAddress {
  readonly topic: string;
  readonly partition: number;
  readonly tenant?: string;
  /** The HA cluster, if a pair has sent the series. */
  readonly cluster?: string | undefined;
  /** Unix ms. */
  readonly receivedAtMs: number;
  /** The partition's last watermark, which dedup repeats on every record. */
  readonly watermarkMs?: number | undefined;
}

/** A record with a body and the headers of `deduped`. */
export function bodyRecord(series: readonly SeriesInput[], address: BodyAddress): OutgoingRecord {
  const { topic, partition, tenant = 'anonymous', cluster, receivedAtMs, watermarkMs } = address;
  const items = series.flatMap(({ samples, histograms = [] }) => [...samples, ...histograms]);
  const times = items.map(({ timestampMs }) => timestampMs);
  return {
    topic,
    partition,
    key: null,
    value: compress(encode('v1', series)),
    headers: encodeDedupedHeaders({
      tenant,
      ...(cluster !== undefined && { pair: { cluster, replica: 'a' }, epoch: 1 }),
      protocol: '1.0',
      samples: items.length,
      ...(times.length === 0
        ? {}
        : { span: { minTimestampMs: Math.min(...times), maxTimestampMs: Math.max(...times) } }),
      receivedAtMs,
      ...(watermarkMs !== undefined && { watermarkMs }),
      sourcePartition: partition,
      sourceOffset: 0,
    }),
  };
}
