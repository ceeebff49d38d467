import { partitionKey, type TopicPartition } from '../../assignment.ts';
import type { BrokerConnection, EncodedRequest } from './connection.ts';
import { BrokerError, expectOk } from './errors.ts';
import { ByteReader, compactText, int32, int64, NO_TAGS, skipTags, text, uvarint } from './primitives.ts';

export interface ListOffsetsFields {
  readonly topic: string;
  readonly partition: number;
  readonly leaderEpoch: number;
  /** Unix ms, {@link EARLIEST} or {@link LATEST}. */
  readonly timestamp: number;
}

export interface FoundOffset {
  readonly offset: number;
  /** The append time of its record, if the look-up was by time. */
  readonly timestampMs: number;
}

export const EARLIEST = -2;
export const LATEST = -1;

/** From this version on, a new leader says when its high watermark still lags (KIP-207). */
const LIST_OFFSETS_VERSION = 5;
const WITH_EPOCH = 4;
const NO_REPLICA = -1;
const REQUEST_TIMED_OUT = 7;
/**
 * With this isolation level the end offset is the high watermark, which is past every acknowledged record even while
 * transactions are open.
 */
const READ_UNCOMMITTED = Buffer.from([0]);

/** Returns what was found in a partition. @throws {BrokerError} that partition's error */
export type FoundOffsets = (source: TopicPartition) => FoundOffset;

/**
 * Looks up the first record with at least a timestamp, whose offset is -1 if no record is that recent. A partition that
 * occurs twice is asked for once.
 */
export async function listOffsets(
  broker: Pick<BrokerConnection, 'version' | 'send'>,
  lookups: readonly ListOffsetsFields[],
): Promise<FoundOffsets> {
  const version = broker.version('ListOffsets', LIST_OFFSETS_VERSION);
  const distinct = new Map(lookups.map((lookup) => [partitionKey(lookup), lookup]));
  const byTopic = Map.groupBy([...distinct.values()], ({ topic }) => topic);
  const body = [int32(NO_REPLICA), READ_UNCOMMITTED, int32(byTopic.size)];
  for (const [topic, entries] of byTopic) {
    body.push(text(topic), int32(entries.length));
    for (const { partition, leaderEpoch, timestamp } of entries)
      body.push(int32(partition), ...(version < WITH_EPOCH ? [] : [int32(leaderEpoch)]), int64(timestamp));
  }
  const reader = new ByteReader(await broker.send({ name: 'ListOffsets', version, body: [Buffer.concat(body)] }));
  reader.int32(); // Throttle time.
  const answers = new Map<string, FoundOffset & { readonly errorCode: number }>();
  for (let topics = reader.int32(); topics > 0; topics--) {
    const topic = reader.text() ?? '';
    for (let partitions = reader.int32(); partitions > 0; partitions--) {
      const key = partitionKey({ topic, partition: reader.int32() });
      answers.set(key, { errorCode: reader.int16(), timestampMs: reader.int64(), offset: reader.int64() });
      if (version >= WITH_EPOCH) reader.int32();
    }
  }
  return (source) => {
    const answer = answers.get(partitionKey(source));
    if (answer === undefined) throw new BrokerError(REQUEST_TIMED_OUT);
    expectOk(answer.errorCode);
    return { timestampMs: answer.timestampMs, offset: answer.offset };
  };
}

export interface OffsetFetchFields {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
}

/** First version that can wait for open transactions; brokers have it since 2.5. kafkajs stops at 4. */
const OFFSET_FETCH_VERSION = 7;
const REQUIRE_STABLE = Buffer.from([1]);

export interface CommittedOffset {
  readonly offset: number;
  readonly metadata: string;
}

/** Returns a partition's offset, if the group has committed one. @throws {BrokerError} that partition's error */
export type CommittedOffsets = (source: TopicPartition) => CommittedOffset | undefined;

/**
 * Fetches a group's offsets with `require_stable`. While a transaction on an offset is incomplete, the broker returns an
 * error instead of the previous offset.
 */
export async function fetchOffsets(
  coordinator: Pick<BrokerConnection, 'send'>,
  group: string,
  sources: readonly TopicPartition[],
): Promise<CommittedOffsets> {
  const reader = new ByteReader(await coordinator.send(offsetFetchRequest(group, sources)));
  skipTags(reader);
  reader.int32(); // Throttle time.
  const answers = new Map<string, CommittedOffset & { readonly errorCode: number }>();
  for (let topics = reader.uvarint() - 1; topics > 0; topics--) {
    const topic = compactBytes(reader).toString();
    for (let partitions = reader.uvarint() - 1; partitions > 0; partitions--) {
      const key = partitionKey({ topic, partition: reader.int32() });
      const offset = reader.int64();
      reader.int32(); // Leader epoch.
      answers.set(key, { offset, metadata: compactBytes(reader).toString(), errorCode: reader.int16() });
      skipTags(reader);
    }
    skipTags(reader);
  }
  expectOk(reader.int16());
  return (source) => {
    const { offset = -1, metadata = '', errorCode = 0 } = answers.get(partitionKey(source)) ?? {};
    expectOk(errorCode);
    return offset < 0 ? undefined : { offset, metadata };
  };
}

function offsetFetchRequest(group: string, sources: readonly TopicPartition[]): EncodedRequest {
  const byTopic = Map.groupBy(sources, ({ topic }) => topic);
  // The first tags end the request's header.
  const body = [NO_TAGS, compactText(group), uvarint(byTopic.size + 1)];
  for (const [topic, entries] of byTopic) {
    const partitions = [...new Set(entries.map(({ partition }) => partition))];
    body.push(
      compactText(topic),
      uvarint(partitions.length + 1),
      ...partitions.map((partition) => int32(partition)),
      NO_TAGS,
    );
  }
  body.push(REQUIRE_STABLE, NO_TAGS);
  return { name: 'OffsetFetch', version: OFFSET_FETCH_VERSION, isFlexible: true, body: [Buffer.concat(body)] };
}

function compactBytes(reader: ByteReader): Buffer {
  return reader.slice(Math.max(0, reader.uvarint() - 1));
}

/** The last version with a retention time. */
const OFFSET_COMMIT_VERSION = 4;
const NO_GENERATION = -1;
const OFFSET_METADATA_TOO_LARGE = 12;

/** Commits an offset of a group without members, to be kept for `retentionMs`. Metadata that is too long is left out. */
export async function commitLasting(
  coordinator: Pick<BrokerConnection, 'send'>,
  { group, topic, partition }: OffsetFetchFields,
  { offset, metadata }: CommittedOffset,
  retentionMs: number,
): Promise<void> {
  const head = [text(group), int32(NO_GENERATION), text(''), int64(retentionMs)];
  const commit = async (note: string): Promise<number> => {
    const body = [...head, int32(1), text(topic), int32(1), int32(partition), int64(offset), text(note)];
    const response = await coordinator.send({ name: 'OffsetCommit', version: OFFSET_COMMIT_VERSION, body });
    // The response ends with the error code of its one partition.
    return response.readInt16BE(response.length - 2);
  };
  const code = await commit(metadata);
  expectOk(code === OFFSET_METADATA_TOO_LARGE ? await commit('') : code);
}
