import {
  type Cluster,
  clusterRecord,
  decodeDedupedHeaders,
  decodeSamplesHeaders,
  type DedupedHeaders,
  type Election,
  electionRecord,
  forgottenRecord,
  isBody,
  isSettings,
  isWatermark,
  type Reject,
  rejectRecord,
  reservedCluster,
  type SamplesHeaders,
  senderRecord,
  shardRecord,
  watermarkOf,
} from '@tandem/records';
import { type Log, type LogRecord, type TopicId, topicName } from '@tandem/log';

import { samplesOf, type Sample } from '../samples.ts';

/** A decoded record of `samples`, `deduped` or `rollups`. */
export interface Opened<H> {
  readonly partition: number;
  readonly offset: number;
  readonly appendedMs: number;
  readonly headers: H;
  readonly samples: readonly Sample[];
}

export interface Noted<T> {
  readonly partition: number;
  readonly offset: number;
  readonly value: T;
}

export interface Watermark {
  readonly partition: number;
  readonly offset: number;
  readonly watermarkMs: number;
}

/** The whole log, ordered by partition and offset. */
export interface Contents {
  readonly samples: readonly Opened<SamplesHeaders>[];
  readonly deduped: readonly Opened<DedupedHeaders>[];
  readonly watermarks: readonly Watermark[];
  readonly rollups: readonly Opened<DedupedHeaders>[];
  readonly elections: readonly Noted<Election>[];
  readonly clusters: readonly Noted<Cluster>[];
  readonly rejects: readonly Noted<Reject>[];
}

interface Place {
  readonly partition: number;
  readonly record: LogRecord;
}

/** Reads all committed records. */
export async function readContents(log: Log, prefix: string): Promise<Contents> {
  const all = (topic: TopicId): Promise<readonly Place[]> => readTopic(log, topicName(prefix, topic));
  const bodies = (places: readonly Place[]): readonly Opened<DedupedHeaders>[] =>
    places.map((place) => opened(place, decodeDedupedHeaders(place.record.headers)));
  const deduped = await all('deduped');
  return {
    samples: (await all('samples'))
      .filter(({ record }) => isBody(record.headers))
      .map((place) => opened(place, decodeSamplesHeaders(place.record.headers))),
    deduped: bodies(deduped.filter(({ record }) => !isWatermark(record.headers))),
    watermarks: deduped
      .filter(({ record }) => isWatermark(record.headers))
      .map(({ partition, record }) => ({
        partition,
        offset: record.offset,
        watermarkMs: watermarkOf(record.headers) ?? -Infinity,
      })),
    rollups: bodies((await all('rollups')).filter(({ record }) => isBody(record.headers))),
    elections: (await all('elections')).map((place) => noted(place, electionRecord.decode(place.record))),
    clusters: (await all('clusters'))
      .filter(isOfCluster)
      .filter(({ record }) => reservedCluster(Buffer.from(record.key ?? []).toString()) === undefined)
      .map((place) => noted(place, clusterRecord.decode(place.record))),
    rejects: (await all('rejects')).map((place) => noted(place, rejectRecord.decode(place.record))),
  };
}

/** The topic also holds records for settings, shards, senders and forgotten clusters. */
function isOfCluster({ record }: Place): boolean {
  return (
    !isSettings(record.headers) && ![shardRecord, senderRecord, forgottenRecord].some((kind) => kind.is(record.headers))
  );
}

async function readTopic(log: Log, topic: string): Promise<readonly Place[]> {
  const places: Place[] = [];
  const partitions = await log.partitions(topic);
  for (let partition = 0; partition < partitions; partition++) {
    const { start, end } = await log.bounds(topic, partition);
    for await (const batch of log.read({ topic, partition, from: start, until: end })) {
      for (const record of batch.records) places.push({ partition, record });
    }
  }
  return places;
}

function opened<H extends Pick<SamplesHeaders, 'protocol'>>(
  { partition, record }: Place,
  decoded: { readonly ok: true; readonly headers: H } | { readonly ok: false; readonly problem: string },
): Opened<H> {
  if (!decoded.ok) throw new Error(`partition ${partition}, offset ${record.offset}: ${decoded.problem}`);
  const { headers } = decoded;
  const samples = samplesOf(headers.protocol === '1.0' ? 'v1' : 'v2', record.value ?? new Uint8Array());
  return { partition, offset: record.offset, appendedMs: record.timestampMs, headers, samples };
}

function noted<T>(
  { partition, record }: Place,
  decoded: { readonly ok: true; readonly value: T } | { readonly ok: false; readonly problem: string },
): Noted<T> {
  if (!decoded.ok) throw new Error(`partition ${partition}, offset ${record.offset}: ${decoded.problem}`);
  return { partition, offset: record.offset, value: decoded.value };
}
