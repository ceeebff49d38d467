import { decodeDedupedHeaders, type Election, electionRecord, isWatermark } from '@tandem/records';
import { decode, decompress } from '@tandem/remote-write';

import { T0, TOPICS } from '../support/pipeline.ts';
import type { SimulatedStorage } from '../support/simulated-log.ts';

export interface EmittedSample {
  /** The series as `name{target}`. */
  readonly series: string;
  /** The timestamp in world time. */
  readonly timestampMs: number;
  readonly value: number;
  readonly stale: boolean;
  /** The epoch, or 0 for a non-HA sample. */
  readonly epoch: number;
  readonly sourceOffset: number;
  /** The offset of the fill's term, if a fill emitted the sample. */
  readonly fill: number | undefined;
  /** Whether its record has the `out-of-order` header. */
  readonly outOfOrder: boolean;
  readonly labels: string;
}

/** The output of a run, by record key. */
export interface Output {
  readonly samples: ReadonlyMap<string, readonly EmittedSample[]>;
  readonly elections: ReadonlyMap<string, readonly Election[]>;
  readonly rejects: number;
}

export function keyTextOf(key: Uint8Array | null): string {
  return Buffer.from(key ?? []).toString('utf8');
}

export function outputOf(storage: SimulatedStorage): Output {
  const samples = new Map<string, EmittedSample[]>();
  const elections = new Map<string, Election[]>();
  let rejects = 0;
  for (let partition = 0; partition < storage.partitions; partition++) {
    rejects += storage.records(TOPICS.rejects, partition).length;
    for (const record of storage.records(TOPICS.deduped, partition)) {
      if (isWatermark(record.headers)) continue;
      const key = keyTextOf(record.key);
      samples.set(key, samples.get(key) ?? []);
      samples.get(key)?.push(...samplesOf(record));
    }
    for (const record of storage.records(TOPICS.elections, partition)) {
      const decoded = electionRecord.decode(record);
      if (!decoded.ok) throw new Error(`cannot read an election: ${decoded.problem}`);
      const key = keyTextOf(record.key);
      elections.set(key, [...(elections.get(key) ?? []), decoded.value]);
    }
  }
  return { samples, elections, rejects };
}

/** Decodes a record of `deduped`. */
export function samplesOf(record: ReturnType<SimulatedStorage['records']>[number]): readonly EmittedSample[] {
  const headers = decodeDedupedHeaders(record.headers);
  if (!headers.ok || record.value === null) throw new Error(headers.ok ? 'no value' : headers.problem);
  const { protocol, epoch = 0, sourceOffset, fill, outOfOrder = false } = headers.headers;
  const body = decompress(record.value, 1_000_000);
  const decoded = body.ok ? decode(protocol === '1.0' ? 'v1' : 'v2', body.data) : body;
  if (!decoded.ok) throw new Error(decoded.problem.message);
  return decoded.series.flatMap(({ labels, samples }) => {
    const valueOf = (label: string): string => labels.find(({ name }) => name === label)?.value ?? '';
    const series = `${valueOf('__name__')}{${valueOf('job')}}`;
    const text = labelText(labels);
    return samples.map(({ timestampMs, value, stale }) => ({
      ...{ series, timestampMs: timestampMs - T0, value, stale, epoch, sourceOffset, fill, outOfOrder },
      labels: text,
    }));
  });
}

export function labelText(labels: readonly { readonly name: string; readonly value: string }[]): string {
  return labels.map(({ name, value }) => `${name}="${value}"`).join(',');
}

/**
 * Returns a topic's records by key, for comparing runs (S4). It omits offsets, which depend on transaction boundaries,
 * and watermarks and `high-ts`, which depend on the whole partition.
 */
export function bytesByKey(storage: SimulatedStorage, topic: string): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, string[]>();
  for (let partition = 0; partition < storage.partitions; partition++) {
    for (const { key, value, headers } of storage.records(topic, partition)) {
      if (isWatermark(headers)) continue;
      const own = Object.entries(headers).filter(([header]) => header !== 'high-ts' && header !== 'watermark');
      const name = keyTextOf(key);
      found.set(name, found.get(name) ?? []);
      found.get(name)?.push(`${JSON.stringify(own)} ${Buffer.from(value ?? []).toString('base64')}`);
    }
  }
  return found;
}
