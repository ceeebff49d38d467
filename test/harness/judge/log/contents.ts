import { type Log, type TopicId, topicName } from '@tandem/log';
import {
  type Cluster,
  clusterRecord,
  decodeDedupedHeaders,
  decodeSamplesHeaders,
  type DedupedHeaders,
  type Election,
  electionRecord,
  HEADER,
  isBody,
  isWatermark,
  type Reject,
  rejectRecord,
  reservedClusterId,
  type SamplesHeaders,
  watermarkOf,
} from '@tandem/records';

import { samplesOf, type TracedSample } from '../../data/traced-samples.ts';
import { type PartitionRecord, readTopic } from '../../stage/topics.ts';

/** A decoded record of `samples`, `deduped` or `rollups`. */
export interface BodyRecord<H> {
  readonly partition: number;
  readonly offset: number;
  readonly appendedMs: number;
  readonly headers: H;
  readonly samples: readonly TracedSample[];
}

interface ValueRecord<T> {
  readonly partition: number;
  readonly offset: number;
  readonly value: T;
}

interface Watermark {
  readonly partition: number;
  readonly offset: number;
  readonly watermarkMs: number;
}

/** The whole log, ordered by partition and offset. */
export interface LogContents {
  readonly samples: readonly BodyRecord<SamplesHeaders>[];
  readonly deduped: readonly BodyRecord<DedupedHeaders>[];
  readonly watermarks: readonly Watermark[];
  readonly rollups: readonly BodyRecord<DedupedHeaders>[];
  readonly elections: readonly ValueRecord<Election>[];
  readonly clusters: readonly ValueRecord<Cluster>[];
  readonly rejects: readonly ValueRecord<Reject>[];
}

/** Reads all committed records. */
export async function readContents(log: Log, prefix: string): Promise<LogContents> {
  const all = async (topic: TopicId): Promise<readonly PartitionRecord[]> => {
    const entries: PartitionRecord[] = [];
    for await (const entry of readTopic(log, topicName(prefix, topic))) entries.push(entry);
    return entries;
  };
  const bodies = (entries: readonly PartitionRecord[]): readonly BodyRecord<DedupedHeaders>[] =>
    entries.map((entry) => bodyRecord(entry, decodeDedupedHeaders(entry.record.headers)));
  const deduped = await all('deduped');
  return {
    samples: (await all('samples'))
      .filter(({ record }) => isBody(record.headers))
      .map((entry) => withReplica(bodyRecord(entry, decodeSamplesHeaders(entry.record.headers)))),
    deduped: bodies(deduped.filter(({ record }) => !isWatermark(record.headers))),
    watermarks: deduped
      .filter(({ record }) => isWatermark(record.headers))
      .map(({ partition, record }) => ({
        partition,
        offset: record.offset,
        watermarkMs: watermarkOf(record.headers) ?? -Infinity,
      })),
    rollups: bodies((await all('rollups')).filter(({ record }) => isBody(record.headers))),
    elections: (await all('elections')).map((entry) => valueRecord(entry, electionRecord.decode(entry.record))),
    clusters: (await all('clusters'))
      .filter(isOfCluster)
      .filter(({ record }) => reservedClusterId(Buffer.from(record.key ?? []).toString()) === undefined)
      .map((entry) => valueRecord(entry, clusterRecord.decode(entry.record))),
    rejects: (await all('rejects')).map((entry) => valueRecord(entry, rejectRecord.decode(entry.record))),
  };
}

/** The topic's other records, such as settings and shards, have a kind. */
function isOfCluster({ record }: PartitionRecord): boolean {
  return !(HEADER.kind in record.headers);
}

function bodyRecord<H extends Pick<SamplesHeaders, 'protocol'>>(
  { partition, record }: PartitionRecord,
  decoded: { readonly ok: true; readonly headers: H } | { readonly ok: false; readonly problem: string },
): BodyRecord<H> {
  if (!decoded.ok) throw new Error(`partition ${partition}, offset ${record.offset}: ${decoded.problem}`);
  const { headers } = decoded;
  const body = record.value ?? new Uint8Array();
  const samples = body.length === 0 ? [] : samplesOf(headers.protocol === '1.0' ? 'v1' : 'v2', body);
  return { partition, offset: record.offset, appendedMs: record.timestampMs, headers, samples };
}

/** A compact 1.0 body may name its replica only in the headers. The senders' ledger still shows a wrong name there. */
function withReplica(record: BodyRecord<SamplesHeaders>): BodyRecord<SamplesHeaders> {
  const { encoding, protocol, pair } = record.headers;
  if (encoding !== 'compact' || protocol !== '1.0' || pair === undefined) return record;
  const samples = record.samples.map((sample) => ({ ...sample, replica: sample.replica || pair.replica }));
  return { ...record, samples };
}

function valueRecord<T>(
  { partition, record }: PartitionRecord,
  decoded: { readonly ok: true; readonly value: T } | { readonly ok: false; readonly problem: string },
): ValueRecord<T> {
  if (!decoded.ok) throw new Error(`partition ${partition}, offset ${record.offset}: ${decoded.problem}`);
  return { partition, offset: record.offset, value: decoded.value };
}
