import {
  type JoinRequest,
  type Log,
  type Membership,
  type PartitionBounds,
  type ReadRequest,
  type TopicMismatch,
  type TopicOutcome,
} from '../log.ts';
import { firstRecordFrom } from '../log-tail.ts';
import { type LogRecord, type OutgoingRecord, type Position, type RecordBatch } from '../record.ts';
import { topicName, type TopicSettings } from '../topics.ts';
import { laidOutClaim } from './laid-out-claim.ts';
import { laidOutNames, LayoutMap } from './layout-map.ts';
import { layoutChange, readLayout } from './layout-record.ts';
import { type LaidOutTopic, type LogLayout, nameInLayout, type Stretch } from './log-layout.ts';

/** A partition, and how many there are. */
export interface PartitionPlace {
  readonly partition: number;
  readonly partitions: number;
}

/**
 * What a partition sees of a record of the partition that it comes from; `undefined`: nothing, it is another one's.
 *
 * @param from where the record is
 * @param place the partition that is read
 */
export type PastView = (record: LogRecord, from: PartitionPlace, place: PartitionPlace) => LogRecord | undefined;

/** Who has the past of a partition that became several: all, in their view; `first`: the one of the same number; `none`: nobody. */
export type PastRule = PastView | 'first' | 'none';

/** How a log is looked at. */
export interface LaidOutLogOptions {
  /** The topics as the driver has them. */
  readonly log: Log;
  /** Put before the name of every topic. */
  readonly prefix: string;
  readonly past: Readonly<Record<LaidOutTopic, PastRule>>;
  /** Told of the layout when it was found, before any call that needs it goes on. */
  readonly onLayout?: (layout: LogLayout) => void;
}

/**
 * A log whose partitions can become more. With each change the topics that follow the layout begin anew, under other names;
 * here they have the names and offsets they always had, and what a partition was before is in front of it: whoever reads back
 * finds what belongs to its keys, wherever it was written.
 *
 * The layout is read once, at the first call that needs it: a process goes by one layout for as long as it has the log open.
 */
export class LaidOutLog implements Log {
  readonly #log: Log;
  readonly #past: LaidOutLogOptions['past'];
  readonly #layoutTopic: string;
  readonly #topics: ReadonlyMap<string, LaidOutTopic>;
  readonly #onLayout: LaidOutLogOptions['onLayout'];
  #map: Promise<LayoutMap | undefined> | undefined;

  constructor({ log, prefix, past, onLayout }: LaidOutLogOptions) {
    this.#onLayout = onLayout;
    this.#log = log;
    this.#past = past;
    this.#layoutTopic = topicName(prefix, 'layout');
    this.#topics = laidOutNames(prefix);
  }

  /** Waits until another layout is in force than the one this log goes by. @returns false when the signal aborted before */
  async outdated(signal: AbortSignal): Promise<boolean> {
    const version = (await this.#read())?.layout.version ?? 0;
    return (await layoutChange(this.#log, this.#layoutTopic, { version, signal })) !== undefined;
  }

  /** @inheritdoc */
  async append(records: readonly OutgoingRecord[]): Promise<readonly Position[]> {
    const map = await this.#of(records.map(({ topic }) => topic));
    if (map === undefined) return this.#log.append(records);
    const positions = await this.#log.append(records.map((record) => map.outgoing(record)));
    return positions.map(({ partition, offset }, index) => {
      const topic = records[index]?.topic ?? '';
      return { topic, partition, offset: offset + map.baseOf(topic, partition) };
    });
  }

  /** @inheritdoc */
  async *read(request: ReadRequest): AsyncGenerator<RecordBatch, void, void> {
    const map = await this.#of([request.topic]);
    if (map === undefined) {
      yield* this.#log.read(request);
      return;
    }
    const { topic, partition, until = Infinity, signal } = request;
    let { from } = request;
    for (const stretch of this.#seen(map, topic, partition)) {
      if (from >= stretch.end) continue;
      for await (const batch of this.#readStretch(map, stretch, { ...request, from })) {
        from = batch.nextOffset;
        yield batch;
      }
      if (until <= stretch.end || signal?.aborted === true) return;
      if (from < stretch.end) yield await this.#restOf(stretch, { topic, partition, from });
      from = stretch.end;
    }
  }

  async *#readStretch(map: LayoutMap, stretch: Stretch, request: ReadRequest): AsyncGenerator<RecordBatch, void, void> {
    const { topic, partition, until = Infinity, from } = request;
    const { version, partition: own, base, end } = stretch;
    const last = Math.min(until, end) - base;
    const view = this.#viewOf(map, stretch, request);
    for await (const batch of this.#log.read({
      ...request,
      topic: nameInLayout(topic, version),
      partition: own,
      from: Math.max(0, from - base),
      catchUp: request.catchUp === true && end === Infinity,
      ...(last === Infinity ? {} : { until: last }),
    })) {
      const { records, nextOffset, lostFrom } = batch;
      yield {
        topic,
        partition,
        records: records.flatMap((record) => view(moved(record, base)) ?? []),
        nextOffset: nextOffset + base,
        end: batch.end + base,
        ...(lostFrom === undefined ? {} : { lostFrom: lostFrom + base }),
      };
    }
  }

  /** The end of a past without a record: there is none in those offsets, or retention has removed them. */
  async #restOf(
    { version, partition: own, base, end }: Stretch,
    { topic, partition, from }: Pick<ReadRequest, 'topic' | 'partition' | 'from'>,
  ): Promise<RecordBatch> {
    const { start } = await this.#log.bounds(nameInLayout(topic, version), own);
    const lost = start + base > from ? { lostFrom: from } : {};
    return { topic, partition, records: [], nextOffset: end, end, ...lost };
  }

  /** @inheritdoc */
  async bounds(topic: string, partition: number): Promise<PartitionBounds> {
    const map = await this.#of([topic]);
    if (map === undefined) return this.#log.bounds(topic, partition);
    const bounds = await Promise.all(
      this.#seen(map, topic, partition).map(async ({ version, partition: own, base, end: last }) => {
        const { start, end } = await this.#log.bounds(nameInLayout(topic, version), own);
        return { start: start + base, end: Math.min(end + base, last) };
      }),
    );
    const kept = bounds.find(({ start, end }) => start < end) ?? bounds.at(-1);
    return { start: kept?.start ?? 0, end: bounds.at(-1)?.end ?? 0 };
  }

  /** @inheritdoc */
  async offsetAt(topic: string, partition: number, timeMs: number): Promise<number> {
    const map = await this.#of([topic]);
    if (map === undefined) return this.#log.offsetAt(topic, partition, timeMs);
    let offset = 0;
    for (const { version, partition: own, base, end } of this.#seen(map, topic, partition)) {
      offset = base + (await this.#log.offsetAt(nameInLayout(topic, version), own, timeMs));
      if (offset < end) break;
    }
    return offset;
  }

  /** @inheritdoc */
  async partitions(topic: string): Promise<number> {
    return (await this.#of([topic]))?.partitionsOf(topic) ?? this.#log.partitions(topic);
  }

  /** @inheritdoc */
  async join(request: JoinRequest): Promise<Membership> {
    const map = await this.#of(request.topics);
    if (map === undefined) return this.#log.join(request);
    const names = new Map(request.topics.map((topic) => [map.nameOf(topic), topic]));
    const nameOf = (topic: string): string => names.get(topic) ?? topic;
    const membership = await this.#log.join({
      ...request,
      topics: [...names.keys()],
      onClaim: async (claim) => {
        const topic = nameOf(claim.topic);
        const position = await this.#unreadFrom(map, request, { topic, partition: claim.partition });
        await request.onClaim(laidOutClaim(claim, { topic, position, map, log: this.#log }));
      },
    });
    return {
      assignment: () => membership.assignment().map(({ topic, partition }) => ({ topic: nameOf(topic), partition })),
      leave: () => membership.leave(),
    };
  }

  /**
   * Where a group reads on that has committed nothing since its topic goes on under another name: where it was. Who begins at the end
   * of what is new to it begins with that name. `undefined`: where the driver says.
   */
  async #unreadFrom(
    map: LayoutMap,
    { group, initial }: JoinRequest,
    { topic, partition }: { readonly topic: string; readonly partition: number },
  ): Promise<number | undefined> {
    const base = map.baseOf(topic, partition);
    const committed = await this.committed(group, topic, partition);
    if (committed === undefined || committed > base) return undefined;
    return initial === 'end' ? base : committed;
  }

  /** @inheritdoc */
  async committed(group: string, topic: string, partition: number): Promise<number | undefined> {
    const map = await this.#of([topic]);
    if (map === undefined) return this.#log.committed(group, topic, partition);
    for (const { version, partition: own, base, end } of map.stretchesOf(topic, partition).toReversed()) {
      const committed = await this.#log.committed(group, nameInLayout(topic, version), own);
      if (committed === undefined) continue;
      if (end === Infinity) return base + committed;
      const range = { from: base + committed, until: map.baseOf(topic, partition) };
      const source = { topic, partition, withMoved: true, signal: new AbortController().signal };
      return (await firstRecordFrom(this, source, range)) === undefined ? range.until : range.from;
    }
    return undefined;
  }

  /** Where a group begins that has never committed anything: with what came since the topic has its present name. */
  async beginOf(topic: string, partition: number): Promise<number> {
    const map = await this.#of([topic]);
    const { start } = await this.#log.bounds(map?.nameOf(topic) ?? topic, partition);
    return start + (map?.baseOf(topic, partition) ?? 0);
  }

  /** @inheritdoc */
  async createTopics(topics: readonly TopicSettings[]): Promise<readonly TopicOutcome[]> {
    const map = await this.#read();
    if (map === undefined) return this.#log.createTopics(topics);
    const outcomes = await this.#log.createTopics(topics.map((one) => map.settings(one)));
    return outcomes.map(({ outcome }, index) => ({ topic: topics[index]?.name ?? '', outcome }));
  }

  /** Every number of partitions that the topics have or had is taken as right: a configuration may be older than the layout. */
  async checkTopics(topics: readonly TopicSettings[]): Promise<readonly TopicMismatch[]> {
    const map = await this.#read();
    if (map === undefined) return this.#log.checkTopics(topics);
    const { layout } = map;
    const known = new Set([layout, ...layout.past].map(({ partitions }) => partitions));
    const wrong = topics
      .filter(({ partitions }) => !known.has(partitions))
      .map(({ name, partitions }) => {
        return { topic: name, setting: 'partitions', expected: String(partitions), actual: String(layout.partitions) };
      });
    return [...wrong, ...(await this.#log.checkTopics(topics.map((one) => map.settings(one))))];
  }

  /** @inheritdoc */
  async seal(topics: readonly TopicSettings[], isSealed: boolean): Promise<void> {
    const map = await this.#of(topics.map(({ name }) => name));
    await this.#log.seal(map === undefined ? topics : topics.map((one) => map.settings(one)), isSealed);
  }

  /** @inheritdoc */
  ping(): Promise<void> {
    return this.#log.ping();
  }

  /** @inheritdoc */
  close(): Promise<void> {
    return this.#log.close();
  }

  /** What the layout makes of the topics; `undefined`: they are as they were created. */
  #read(): Promise<LayoutMap | undefined> {
    this.#map ??= readLayout(this.#log, this.#layoutTopic).then(
      (layout) => {
        if (layout === undefined) return undefined;
        this.#onLayout?.(layout);
        return new LayoutMap(layout, this.#topics);
      },
      (error: unknown) => {
        this.#map = undefined;
        throw error;
      },
    );
    return this.#map;
  }

  /** The same, where one of the topics follows it: the others do not wait for it. */
  async #of(topics: readonly string[]): Promise<LayoutMap | undefined> {
    return topics.some((topic) => this.#topics.has(topic)) ? this.#read() : undefined;
  }

  /** The stretches of a partition that can be read in it. */
  #seen(map: LayoutMap, topic: string, partition: number): readonly Stretch[] {
    const rule = this.#ruleOf(topic);
    return map
      .stretchesOf(topic, partition)
      .filter(
        ({ end, partition: own }) => end === Infinity || (rule !== 'none' && (rule !== 'first' || own === partition)),
      );
  }

  #viewOf(
    map: LayoutMap,
    { version, partition: own, end }: Stretch,
    { topic, partition, withMoved = false }: ReadRequest,
  ): (record: LogRecord) => LogRecord | undefined {
    const rule = this.#ruleOf(topic);
    const past = map.layout.past.find((one) => one.version === version);
    if (end === Infinity || past === undefined || typeof rule === 'string') return (record) => record;
    const from = { partition: own, partitions: past.partitions };
    const place = { partition, partitions: map.partitionsOf(topic) };
    const moved = map.movedSince(version);
    if (moved.size === 0 || withMoved) return (record) => rule(record, from, place);
    return (record) => (moved.has(textOf(record.key)) ? undefined : rule(record, from, place));
  }

  #ruleOf(topic: string): PastRule {
    const id = this.#topics.get(topic);
    return id === undefined ? 'none' : this.#past[id];
  }
}

/** A record at a later offset. */
function moved({ offset, timestampMs, key, value, headers }: LogRecord, base: number): LogRecord {
  return { offset: offset + base, timestampMs, key, value, headers };
}

const decoder = new TextDecoder();

function textOf(key: Uint8Array | null): string {
  return key === null ? '' : decoder.decode(key);
}
