import type { LogRecord, RecordReader } from '@tandem/log';
import {
  barrierRecord,
  clusterKey,
  decodeDedupedHeaders,
  decodeSamplesHeaders,
  type DedupedHeaders,
  isBody,
  type SamplesHeaders,
  type SampleSpan,
  shardKey,
} from '@tandem/records';
import type { DecodedSeries } from '@tandem/remote-write';

import type { ClusterName } from '../clusters/cluster-name.ts';
import type { HaTopics } from '../topics.ts';
import { decodeBody } from './decode-body.ts';
import { type FoundSeries, type SampleOutput, samplesOf, type SeriesSample } from './samples.ts';
import type { LoggedBarrier } from './shard-elections.ts';

/** The tolerated skew between sample timestamps and log time. */
const SKEW_MS = 60_000;

interface SeriesRequest {
  readonly topics: Pick<HaTopics, 'samples' | 'deduped'>;
  readonly name: ClusterName;
  readonly partition: number;
  /** Undefined unless the cluster is spread. */
  readonly shard: number | undefined;
  /** Unix ms. */
  readonly timeMs: number;
  /** Samples within this many ms of `timeMs` are shown. */
  readonly windowMs: number;
  /** Records appended up to this many ms after `timeMs` are read. */
  readonly searchMs: number;
  readonly maxDecodedBytes: number;
  /** Used for records that have no replica label header. */
  readonly replicaLabel: string;
  /** Collects the results. */
  readonly found: FoundSeries;
}

/** `from` is inclusive and `until` is exclusive. */
interface OffsetSpan {
  readonly from: number;
  readonly until: number;
}

export interface SeriesRead {
  readonly samples: OffsetSpan;
  /** The log time from which both topics were read, Unix ms. */
  readonly fromMs: number;
  /** The shard's barriers, in log order. */
  readonly barriers: readonly LoggedBarrier[];
  /** Whether `deduped` has records after the range read. */
  readonly hasMoreDeduped: boolean;
  /** The highest `samples` offset from which something was emitted, or -1. */
  readonly reached: number;
  /** The cluster's samples around the time that a series limit has dropped. */
  readonly overLimit: number;
  readonly unreadable: { readonly samples: number; readonly deduped: number };
}

/** Reads a series' received samples around a time, and then its emitted samples. */
export async function readSeries(reader: RecordReader, request: SeriesRequest): Promise<SeriesRead> {
  const search = new SeriesSearch(request);
  const samples = await forEachRecord(reader, request, request.topics.samples, (record) => {
    search.onSamplesRecord(record);
  });
  const deduped = await forEachRecord(reader, request, request.topics.deduped, (record) => {
    search.onDedupedRecord(record);
  });
  const { reached, barriers, overLimit, unreadable } = search;
  return {
    samples,
    fromMs: searchStartMs(request),
    barriers,
    hasMoreDeduped: deduped.hasMore,
    reached,
    overLimit,
    unreadable,
  };
}

function searchStartMs({ timeMs, windowMs }: Pick<SeriesRequest, 'timeMs' | 'windowMs'>): number {
  return Math.max(0, timeMs - Math.max(SKEW_MS, windowMs));
}

async function forEachRecord(
  reader: RecordReader,
  { partition, timeMs, windowMs, searchMs }: SeriesRequest,
  topic: string,
  visit: (record: LogRecord) => void,
): Promise<OffsetSpan & { readonly hasMore: boolean }> {
  const { end } = await reader.bounds(topic, partition);
  const from = await reader.offsetAt(topic, partition, searchStartMs({ timeMs, windowMs }));
  const until = Math.min(end, await reader.offsetAt(topic, partition, timeMs + searchMs));
  if (from < until) {
    for await (const { records } of reader.read({ topic, partition, from, until })) {
      for (const record of records) visit(record);
    }
  }
  return { from, until, hasMore: until < end };
}

const latin1 = new TextDecoder('latin1');

/** Filters records by their headers and decodes only the bodies that could match. */
class SeriesSearch {
  readonly #request: SeriesRequest;
  readonly #streamId: string;
  reached = -1;
  readonly barriers: LoggedBarrier[] = [];
  overLimit = 0;
  readonly unreadable = { samples: 0, deduped: 0 };

  constructor(request: SeriesRequest) {
    this.#request = request;
    const { name, shard } = request;
    const { tenant, cluster } = name;
    this.#streamId = latin1.decode(
      shard === undefined ? clusterKey(tenant, cluster) : shardKey(tenant, cluster, shard),
    );
  }

  onSamplesRecord(record: LogRecord): void {
    if (barrierRecord.is(record.headers)) this.#onBarrier(record);
    if (!isBody(record.headers)) return;
    const decoded = decodeSamplesHeaders(record.headers);
    if (!decoded.ok) {
      this.unreadable.samples++;
      return;
    }
    const { tenant, pair } = decoded.headers;
    const { name, shard, found } = this.#request;
    const { replicaLabel = this.#request.replicaLabel } = decoded.headers;
    if (tenant !== name.tenant || pair?.cluster !== name.cluster || decoded.headers.shard !== shard) return;
    const { offset, timestampMs: appendedMs } = record;
    if (this.#overlapsWindow({ minTimestampMs: appendedMs, maxTimestampMs: appendedMs }))
      this.overLimit += decoded.headers.overLimit ?? 0;
    for (const series of this.#decode(record, decoded.headers, 'samples')) {
      if (!found.isMatch(series)) continue;
      const shown = samplesOf(series).filter((sample) => this.#isShown(sample));
      found.addCopies(
        { ...series, labels: series.labels.filter((label) => label.name !== replicaLabel) },
        shown.map((sample) => ({ ...sample, replica: pair.replica, appendedMs, offset })),
      );
    }
  }

  #onBarrier(record: LogRecord): void {
    const decoded = barrierRecord.decode(record);
    if (!decoded.ok) {
      this.unreadable.samples++;
      return;
    }
    const { tenant, cluster, shard } = decoded.value;
    const { name, shard: requestedShard } = this.#request;
    if (tenant !== name.tenant || cluster !== name.cluster || shard !== requestedShard) return;
    this.barriers.push({ ...decoded.value, offset: record.offset, appendedMs: record.timestampMs });
  }

  onDedupedRecord(record: LogRecord): void {
    if (record.key === null || latin1.decode(record.key) !== this.#streamId) return;
    const decoded = decodeDedupedHeaders(record.headers);
    if (!decoded.ok) {
      this.unreadable.deduped++;
      return;
    }
    const { headers } = decoded;
    const { epoch = null, pair, sourceOffset, fill, reason, outOfOrder = false } = headers;
    const { found } = this.#request;
    if (epoch !== null) this.reached = Math.max(sourceOffset, this.reached);
    const origin = { epoch, replica: pair?.replica ?? null, offset: record.offset, sourceOffset };
    const how = { filled: fill !== undefined, reason, outOfOrder };
    for (const series of this.#decode(record, headers, 'deduped').filter((each) => found.isMatch(each))) {
      const outputs = samplesOf(series).map((sample): SampleOutput => ({ ...sample, ...origin, ...how }));
      found.addOutputs(
        series,
        outputs,
        outputs.some((sample) => this.#isShown(sample)),
      );
    }
  }

  #isShown({ timestampMs }: SeriesSample): boolean {
    return Math.abs(timestampMs - this.#request.timeMs) <= this.#request.windowMs;
  }

  #overlapsWindow(span: SampleSpan | undefined): boolean {
    const { timeMs, windowMs } = this.#request;
    const aroundMs = Math.max(SKEW_MS, windowMs);
    return span !== undefined && span.minTimestampMs <= timeMs + aroundMs && span.maxTimestampMs >= timeMs - aroundMs;
  }

  #decode(
    { value }: LogRecord,
    { protocol, span }: SamplesHeaders | DedupedHeaders,
    topic: 'samples' | 'deduped',
  ): readonly DecodedSeries[] {
    if (!this.#overlapsWindow(span)) return [];
    const series = value === null ? undefined : decodeBody(value, protocol, this.#request.maxDecodedBytes);
    if (series === undefined) this.unreadable[topic]++;
    return series ?? [];
  }
}
