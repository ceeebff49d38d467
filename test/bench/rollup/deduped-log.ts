import { clusterKey, encodeDedupedHeaders, encodeWatermark } from '@tandem/records';
import { topicName, type Log, type OutgoingRecord } from '@tandem/log';

import { PARTITIONS, PREFIX } from '../bodies/samples-record.ts';
import { type Scrapes } from './scrapes.ts';

const TENANT = 'anonymous';

export const DEDUPED = topicName(PREFIX, 'deduped');

export interface Stretch {
  readonly fromMs: number;
  readonly scrapes: number;
}

/** Appends scrapes as dedup would, each followed by a watermark in every partition. */
export async function appendScrapes(log: Log, scrapes: Scrapes, { fromMs, scrapes: count }: Stretch): Promise<void> {
  const { scrapeMs } = scrapes.shape;
  for (let scrape = 0; scrape < count; scrape++) {
    const beginsMs = fromMs + scrape * scrapeMs;
    const bodies = Array.from({ length: scrapes.bodies }, (_, index) =>
      recordOf(index, scrapes.body(index, scrape, beginsMs), scrapes.protocol),
    );
    const headers = encodeWatermark(beginsMs + scrapeMs);
    const marks = Array.from({ length: PARTITIONS }, (_, partition) => ({
      ...{ topic: DEDUPED, partition, key: null, value: null, headers },
    }));
    await log.append([...bodies, ...marks]);
  }
}

/** A body goes to the same partition in every scrape. */
function recordOf(index: number, body: ReturnType<Scrapes['body']>, protocol: Scrapes['protocol']): OutgoingRecord {
  const { value, samples, minTimestampMs, maxTimestampMs } = body;
  const cluster = `bench-${index}`;
  return {
    topic: DEDUPED,
    partition: index % PARTITIONS,
    key: clusterKey(TENANT, cluster),
    value,
    headers: encodeDedupedHeaders({
      tenant: TENANT,
      pair: { cluster, replica: 'a' },
      epoch: 1,
      protocol: protocol === 'v1' ? '1.0' : '2.0',
      samples,
      span: { minTimestampMs, maxTimestampMs },
      receivedAtMs: maxTimestampMs,
      sourcePartition: index % PARTITIONS,
      sourceOffset: 0,
    }),
  };
}
