import { lastRecordBefore, type Log, type LogRecord, type RecordReader, type TopicId, topicName } from '@tandem/log';
import { decodeSamplesHeaders, isBody, rollupProgressRecord, watermarkOf } from '@tandem/records';
import { until } from '@tandem/testing';

import { decodeBody, inflateBody, type SentSeries } from '../data/decode-body.ts';
import { type Sample, type Samples, seriesKey } from '../data/samples.ts';

export interface PartitionRecord {
  readonly partition: number;
  readonly record: LogRecord;
}

/** Yields all committed records of a topic, one partition after the other. */
export async function* readTopic(log: RecordReader, topic: string): AsyncGenerator<PartitionRecord> {
  const partitions = await log.partitions(topic);
  for (let partition = 0; partition < partitions; partition++) {
    const { start, end } = await log.bounds(topic, partition);
    for await (const { records } of log.read({ topic, partition, from: start, until: end })) {
      for (const record of records) yield { partition, record };
    }
  }
}

export async function endOffsets(log: Log, topic: string): Promise<readonly number[]> {
  const partitions = await log.partitions(topic);
  const bounds = await Promise.all(Array.from({ length: partitions }, (_, partition) => log.bounds(topic, partition)));
  return bounds.map(({ end }) => end);
}

export async function committedOffsets(
  log: Log,
  group: string,
  topic: string,
): Promise<readonly (number | undefined)[]> {
  const length = await log.partitions(topic);
  return Promise.all(Array.from({ length }, (_, partition) => log.committed(group, topic, partition)));
}

/** Sums a group's committed offsets over all partitions. */
export async function committedTotal(log: Log, group: string, topic: string): Promise<number> {
  return (await committedOffsets(log, group, topic)).reduce((sum: number, offset) => sum + (offset ?? 0), 0);
}

/** Waits until dedup has committed everything that is now in `samples`. */
export async function untilDeduped(log: Log, prefix: string): Promise<void> {
  const topic = topicName(prefix, 'samples');
  for (const [partition, end] of (await endOffsets(log, topic)).entries()) {
    await until(async () => ((await log.committed(`${prefix}dedup`, topic, partition)) ?? 0) >= end, {
      what: `dedup at the end (${end}) of partition ${partition}`,
      intervalMs: 100,
    });
  }
}

/** Reads rollup's progress from the log as Unix ms, or −∞ while a partition has none. */
export class RollupProgress {
  readonly #log: Log;
  readonly #prefix: string;

  constructor(log: Log, prefix: string) {
    this.#log = log;
    this.#prefix = prefix;
  }

  /** The newest evaluation that every partition of `rollups` has. */
  recordedMs(): Promise<number> {
    return this.#least('rollups', (record) => {
      const times = recordedTimesIn(record);
      return times === undefined ? -Infinity : Math.min(...times);
    });
  }

  /** The newest evaluation that is due in every partition of `deduped`. */
  async dueMs(intervalMs: number): Promise<number> {
    const watermarkMs = await this.#least('deduped', ({ headers }) => watermarkOf(headers) ?? -Infinity);
    return Math.floor(watermarkMs / intervalMs) * intervalMs;
  }

  async #least(id: TopicId, read: (last: LogRecord) => number): Promise<number> {
    const topic = topicName(this.#prefix, id);
    const { signal } = new AbortController();
    const times = Array.from({ length: await this.#log.partitions(topic) }, async (_, partition) => {
      const { end } = await this.#log.bounds(topic, partition);
      const last = await lastRecordBefore(this.#log, { topic, partition, signal }, end);
      return last === undefined ? -Infinity : read(last);
    });
    return Math.min(...(await Promise.all(times)));
  }
}

export interface LoggedSamples {
  /** The samples in log order, without repeated requests. */
  readonly samples: Samples;
  /** The number of byte-identical requests, resent after a lost response. */
  readonly repeats: number;
}

/** Reads a cluster's committed records from the topic `samples`. */
export async function loggedSamples(log: RecordReader, prefix: string, cluster: string): Promise<LoggedSamples> {
  const samples = new Map<string, Sample[]>();
  const seen = new Set<string>();
  let repeats = 0;
  for await (const { partition, record } of readTopic(log, topicName(prefix, 'samples'))) {
    const { value } = record;
    if (!isBody(record.headers) || value === null) continue;
    const decoded = decodeSamplesHeaders(record.headers);
    if (!decoded.ok) throw new Error(`partition ${partition} of samples: ${decoded.problem}`);
    const { headers } = decoded;
    if (headers.pair?.cluster !== cluster) continue;
    const body = Buffer.from(inflateBody(value)).toString('latin1');
    if (seen.has(body)) repeats++;
    else keep(samples, decodeBody(headers.protocol === '1.0' ? 'v1' : 'v2', value));
    seen.add(body);
  }
  return { samples, repeats };
}

function keep(samples: Map<string, Sample[]>, series: readonly SentSeries[]): void {
  for (const { labels, samples: own } of series) {
    const key = seriesKey(labels);
    const known = samples.get(key) ?? [];
    samples.set(key, known);
    known.push(...own.filter(({ value }) => !Number.isNaN(value)));
  }
}

/** Returns the last tick of each group's slowest lane, if the record is a checkpoint of rollup. */
export function recordedTimesIn(record: LogRecord): readonly number[] | undefined {
  const progress = rollupProgressRecord.decode(record);
  if (!progress.ok) return undefined;
  const positions = Object.values(progress.value.groups);
  return positions.map(({ atMs, behind }) => Math.min(atMs, ...behind.map(({ timeMs }) => timeMs)));
}
