import { setImmediate as nextTurn } from 'node:timers/promises';

import type { RecordReader } from '@tandem/log';
import type { Label } from '@tandem/prometheus/series';
import { labelValue } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';
import { HEADER } from '@tandem/records';
import { readBody } from '@tandem/rollup/offline';

/** Each partition gets an equal share of the bytes that are read, and of the series that are decoded. */
const MAX_BYTES = 32 * 2 ** 20;
const MAX_SERIES = 200_000;
/** The size of all names and values that are kept, each counted with its overhead. */
const MAX_KEPT_BYTES = 8 * 2 ** 20;
const ENTRY_BYTES = 64;
const MAX_VALUES = 100;
const BATCH_BYTES = 1 << 18;

/** Some values of each label, by metric. */
export type SeriesNames = ReadonlyMap<string, ReadonlyMap<string, ReadonlySet<string>>>;

interface NamesRequest {
  /** The topic `deduped`. */
  readonly topic: string;
  readonly tenant: string;
  /** Log time, Unix ms. */
  readonly fromMs: number;
  readonly maxDecodedBytes: number;
}

/** Collects the names in a tenant's recent series. Of a large stream it reads only a part. */
export async function readSeriesNames(log: RecordReader, request: NamesRequest): Promise<SeriesNames> {
  const { topic, tenant, fromMs, maxDecodedBytes } = request;
  const names = new Map<string, Map<string, Set<string>>>();
  let room = MAX_KEPT_BYTES;
  const add = (labels: readonly Label[]): void => {
    const metric = labelValue(labels, METRIC_NAME);
    const byLabel = names.get(metric) ?? new Map<string, Set<string>>();
    for (const { name, value } of labels) {
      const values = byLabel.get(name) ?? new Set();
      if (room <= 0 || values.size >= MAX_VALUES || values.has(value)) continue;
      room -= ENTRY_BYTES + name.length + value.length;
      names.set(metric, byLabel.set(name, values.add(value)));
    }
  };
  const partitions = await log.partitions(topic);
  for (let partition = 0; partition < partitions; partition++) {
    const seen = new Set<number>();
    const series = (high: number, low: number, labels: () => readonly Label[]): number => {
      if (!seen.has(high ^ low)) add(labels());
      seen.add(high ^ low);
      return -1;
    };
    const reader = { series, sample: () => undefined, stale: () => undefined, histogram: () => undefined };
    const from = await log.offsetAt(topic, partition, fromMs);
    const { end: until } = await log.bounds(topic, partition);
    let bytes = 0;
    for await (const { records } of log.read({ topic, partition, from, until, maxBatchBytes: BATCH_BYTES })) {
      for (const record of records) {
        bytes += record.value?.length ?? 0;
        if (record.headers[HEADER.tenant] === tenant) readBody(record, maxDecodedBytes, () => reader);
      }
      if (bytes > MAX_BYTES / partitions || seen.size > MAX_SERIES / partitions) break;
      await nextTurn();
    }
  }
  return names;
}
