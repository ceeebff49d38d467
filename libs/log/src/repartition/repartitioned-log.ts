import {
  type CommittedProgress,
  CONFIGURED_PARTITIONS,
  type JoinRequest,
  type Log,
  type Membership,
  type PartitionBounds,
  type ReadRequest,
  type SealProbe,
  type TopicDifference,
  type TopicMismatch,
  type TopicOutcome,
} from '../log.ts';
import { firstRecordFrom } from '../read.ts';
import type { LogRecord, OutgoingRecord, Position, RecordBatch } from '../record.ts';
import { topicName, type TopicSettings } from '../topics.ts';
import { type FirstLayoutOptions, storeFirstLayout } from './first-layout.ts';
import { LayoutMap, repartitionedTopicsByName } from './layout-map.ts';
import {
  type LogLayout,
  originalPartitions,
  physicalTopicName,
  type RepartitionedTopic,
  type Segment,
} from './layout.ts';
import { logicalClaim } from './logical-claim.ts';
import { observedClaim, type WriteObserver } from './observed-claim.ts';
import { requireLayout, waitForOtherLayout } from './stored-layout.ts';
import { withoutSuperseded } from './superseded.ts';

/** A partition number together with the topic's partition count. */
interface PartitionRef {
  readonly partition: number;
  readonly partitions: number;
}

/**
 * Maps a record from before a split to its form in one child partition. Returns `undefined` if the record belongs to
 * another child.
 *
 * @param from the parent partition, which stores the record
 * @param to the child partition being read
 */
export type InheritanceFilter = (record: LogRecord, from: PartitionRef, to: PartitionRef) => LogRecord | undefined;

/**
 * Decides which children inherit the records of a split partition. A function filters them for each child, `first`
 * gives them to the child with the parent's number, and `none` hides them.
 */
type InheritanceRule = InheritanceFilter | 'first' | 'none';

export interface RepartitionedLogOptions extends FirstLayoutOptions {
  /** The underlying driver. */
  readonly log: Log;
  readonly past: Readonly<Record<RepartitionedTopic, InheritanceRule>>;
  /** Replaces the stored layout. A migration passes the one that it will store at its end. */
  readonly layout?: LogLayout | undefined;
  /** Called when the layout is loaded, before any call that depends on it continues. */
  readonly onLayout?: (layout: LogLayout) => void;
  readonly observer?: WriteObserver | undefined;
}

/**
 * A log whose partition count can grow. Each layout change creates new physical topics. This wrapper presents them
 * under the original names with continuous offsets. A partition starts with the records it inherits from its parent,
 * so readers find the full history of their keys. Partitions that other tools have added to a topic are hidden.
 *
 * The layout is loaded on first use and stays fixed for as long as the log is open. Every call that touches a topic
 * fails with `earlier-format` or `later-format` unless the log has this version's format.
 */
export class RepartitionedLog implements Log {
  readonly #log: Log;
  readonly #past: RepartitionedLogOptions['past'];
  readonly #options: RepartitionedLogOptions;
  readonly #layoutTopic: string;
  #layout: LogLayout | undefined;
  readonly #topics: ReadonlyMap<string, RepartitionedTopic>;
  readonly #onLayout: RepartitionedLogOptions['onLayout'];
  /** The memberships with `keepsState`. */
  readonly #stateful = new Set<Membership>();
  #map: Promise<LayoutMap | undefined> | undefined;

  constructor(options: RepartitionedLogOptions) {
    const { log, prefix, past, onLayout } = options;
    this.#options = options;
    this.#onLayout = onLayout;
    this.#log = log;
    this.#past = past;
    this.#layoutTopic = topicName(prefix, 'layout');
    this.#topics = repartitionedTopicsByName(prefix);
  }

  /** The log underneath, which has the topics of all layouts under their own names. */
  get driver(): Log {
    return this.#log;
  }

  /** The version of the layout in use. It is known once a topic has been used. */
  get layoutVersion(): number {
    return this.#layout?.version ?? 0;
  }

  /** The partitions of that layout. */
  get layoutPartitions(): number | undefined {
    return this.#layout?.partitions;
  }

  /** The spread clusters of that layout. */
  get spread(): LogLayout['spread'] | undefined {
    return this.#layout?.spread;
  }

  /** Resolves to true when another layout becomes active, or to false if the signal aborts first. */
  async waitUntilOutdated(signal: AbortSignal): Promise<boolean> {
    const own = (await this.#loadMap([]))?.layout;
    return (await waitForOtherLayout(this.#log, this.#layoutTopic, own, signal)) !== undefined;
  }

  async append(records: readonly OutgoingRecord[]): Promise<readonly Position[]> {
    const map = await this.#mapFor(records.map(({ topic }) => topic));
    const positions = await this.#log.append(
      map === undefined ? records : records.map((record) => map.outgoing(record)),
    );
    this.#options.observer?.appended(records.length);
    if (map === undefined) return positions;
    return positions.map(({ partition, offset }, index) => {
      const topic = records[index]?.topic ?? '';
      return { topic, partition, offset: offset + map.baseOf(topic, partition) };
    });
  }

  async *read(request: ReadRequest): AsyncGenerator<RecordBatch, void, void> {
    const { topic, partition, from } = request;
    const compactedTo = (await this.#loadMap([topic]))?.compactedTo(topic, partition) ?? 0;
    const read = (range: ReadRequest): AsyncIterable<RecordBatch> => this.#readSegments(range);
    if (from >= compactedTo) {
      yield* read(request);
      return;
    }
    // A topic that was made anew or restored since the migration may be shorter.
    const { end } = await this.bounds(topic, partition);
    yield* withoutSuperseded(read, request, Math.min(compactedTo, end));
  }

  async *#readSegments(request: ReadRequest): AsyncGenerator<RecordBatch, void, void> {
    const map = await this.#mapFor([request.topic]);
    if (map === undefined) {
      yield* this.#log.read(request);
      return;
    }
    const { topic, partition, until = Infinity, signal } = request;
    let { from } = request;
    for (const segment of this.#readableSegments(map, topic, partition)) {
      if (from >= segment.end) continue;
      for await (const batch of this.#readSegment(map, segment, { ...request, from })) {
        from = batch.nextOffset;
        yield batch;
      }
      if (until <= segment.end || signal?.aborted === true) return;
      if (from < segment.end) yield await this.#skipRest(segment, { topic, partition, from });
      from = segment.end;
    }
  }

  async *#readSegment(map: LayoutMap, segment: Segment, request: ReadRequest): AsyncGenerator<RecordBatch, void, void> {
    const { topic, partition, until = Infinity, from } = request;
    const { version, partition: physical, base, end } = segment;
    const last = Math.min(until, end) - base;
    const filter = this.#recordFilter(map, segment, request);
    for await (const batch of this.#log.read({
      ...request,
      topic: physicalTopicName(topic, version),
      partition: physical,
      from: Math.max(0, from - base),
      catchUp: request.catchUp === true && end === Infinity,
      ...(last === Infinity ? {} : { until: last }),
    })) {
      const { records, nextOffset, lostFrom } = batch;
      yield {
        topic,
        partition,
        records: records.flatMap((record) => filter(shiftOffset(record, base)) ?? []),
        nextOffset: nextOffset + base,
        end: batch.end + base,
        ...(lostFrom === undefined ? {} : { lostFrom: lostFrom + base }),
        ...(batch.isCompacted === true ? { isCompacted: true } : {}),
      };
    }
  }

  /** Returns an empty batch that skips the rest of a segment, which holds no records or was removed by retention. */
  async #skipRest(
    { version, partition: physical, base, end }: Segment,
    { topic, partition, from }: Pick<ReadRequest, 'topic' | 'partition' | 'from'>,
  ): Promise<RecordBatch> {
    const { start } = await this.#log.bounds(physicalTopicName(topic, version), physical);
    const lost = start + base > from ? { lostFrom: from } : {};
    return { topic, partition, records: [], nextOffset: end, end, ...lost };
  }

  async bounds(topic: string, partition: number): Promise<PartitionBounds> {
    const map = await this.#mapFor([topic]);
    if (map === undefined) return this.#log.bounds(topic, partition);
    const bounds = await Promise.all(
      this.#readableSegments(map, topic, partition).map(async ({ version, partition: physical, base, end: last }) => {
        const { start, end, topicId } = await this.#log.bounds(physicalTopicName(topic, version), physical);
        return { topicId, start: start + base, end: Math.min(end + base, last) };
      }),
    );
    const firstRetained = bounds.find(({ start, end }) => start < end) ?? bounds.at(-1);
    return { start: firstRetained?.start ?? 0, end: bounds.at(-1)?.end ?? 0, topicId: bounds.at(-1)?.topicId };
  }

  async offsetAt(topic: string, partition: number, timeMs: number): Promise<number> {
    const map = await this.#mapFor([topic]);
    if (map === undefined) return this.#log.offsetAt(topic, partition, timeMs);
    let offset = 0;
    for (const { version, partition: physical, base, end } of this.#readableSegments(map, topic, partition)) {
      offset = base + (await this.#log.offsetAt(physicalTopicName(topic, version), physical, timeMs));
      if (offset < end) break;
    }
    return offset;
  }

  async partitions(topic: string): Promise<number> {
    const map = await this.#loadMap([topic]);
    // The driver tells whether the topic exists.
    const actual = await this.#log.partitions(map?.nameOf(topic) ?? topic);
    return map?.partitionsOf(topic) ?? actual;
  }

  /** Returns the partitions that `samples` was created with, however it has grown since. */
  async originalPartitions(): Promise<number> {
    const samples = topicName(this.#options.prefix, 'samples');
    const map = await this.#loadMap([samples]);
    return map === undefined ? this.#log.partitions(samples) : originalPartitions(map.layout);
  }

  /** Whether the members of this client that keep state hold all that their groups mean for them. */
  get isSettled(): boolean {
    return [...this.#stateful].every((membership) => membership.isSettled?.() ?? true);
  }

  /** Calls {@link Membership.handOver} on all those members at once. */
  async handOver(): Promise<void> {
    await Promise.all(Array.from(this.#stateful, async (membership) => membership.handOver?.()));
  }

  async join(request: JoinRequest): Promise<Membership> {
    const membership = await this.#join(request);
    if (request.keepsState !== true) return membership;
    this.#stateful.add(membership);
    return {
      assignment: () => membership.assignment(),
      isSettled: () => membership.isSettled?.() ?? true,
      handOver: async () => membership.handOver?.(),
      leave: () => {
        this.#stateful.delete(membership);
        return membership.leave();
      },
    };
  }

  async #join(request: JoinRequest): Promise<Membership> {
    const map = await this.#mapFor(request.topics);
    const inUse = await this.#loadMap(request.topics);
    const partitions = new Map(
      inUse && request.topics.map((topic) => [inUse.nameOf(topic), inUse.partitionsOf(topic)]),
    );
    const onClaim: JoinRequest['onClaim'] = (claim) => request.onClaim(observedClaim(claim, this.#options.observer));
    if (map === undefined) return this.#log.join({ ...request, partitions, onClaim });
    const names = new Map(request.topics.map((topic) => [map.nameOf(topic), topic]));
    const logicalName = (topic: string): string => names.get(topic) ?? topic;
    const { warmUp } = request;
    const membership = await this.#log.join({
      ...request,
      topics: [...names.keys()],
      partitions,
      warmUp: warmUp && ((upcoming) => warmUp({ ...upcoming, topic: logicalName(upcoming.topic) })),
      onClaim: async (claim) => {
        const topic = logicalName(claim.topic);
        const position = await this.#resumeOffset(map, request, topic, claim.partition);
        await onClaim(logicalClaim(claim, topic, position, map, this.#log));
      },
    });
    return {
      assignment: () =>
        membership.assignment().map(({ topic, partition }) => ({ topic: logicalName(topic), partition })),
      isSettled: () => membership.isSettled?.() ?? true,
      handOver: async () => membership.handOver?.(),
      leave: () => membership.leave(),
    };
  }

  /**
   * Returns the start offset of a group that has made no progress in the current layout. It resumes at its old offset
   * or, with `initial: 'end'`, at the start of the current layout. `undefined` leaves the choice to the driver.
   */
  async #resumeOffset(
    map: LayoutMap,
    { group, initial }: JoinRequest,
    topic: string,
    partition: number,
  ): Promise<number | undefined> {
    const base = map.baseOf(topic, partition);
    const committed = await this.committed(group, topic, partition);
    if (committed === undefined || committed > base) return undefined;
    return initial === 'end' ? base : committed;
  }

  async committed(group: string, topic: string, partition: number): Promise<number | undefined> {
    const map = await this.#mapFor([topic]);
    if (map === undefined) return this.#log.committed(group, topic, partition);
    for (const { version, partition: physical, base, end } of map.segmentsOf(topic, partition).toReversed()) {
      const committed = await this.#log.committed(group, physicalTopicName(topic, version), physical);
      if (committed === undefined) continue;
      if (end === Infinity) return base + committed;
      const range = { from: base + committed, until: map.baseOf(topic, partition) };
      const source = { topic, partition, withMoved: true, signal: new AbortController().signal };
      return (await firstRecordFrom(this, source, range)) === undefined ? range.until : range.from;
    }
    return undefined;
  }

  async committedProgress(group: string, topic: string, partition: number): Promise<CommittedProgress | undefined> {
    const map = await this.#mapFor([topic]);
    const stored = await this.#log.committedProgress(group, map?.nameOf(topic) ?? topic, partition);
    return stored && { ...stored, position: stored.position + (map?.baseOf(topic, partition) ?? 0) };
  }

  /** Returns the start offset of a group that has never committed, which is the first record of the current layout. */
  async initialOffset(topic: string, partition: number): Promise<number> {
    const map = await this.#mapFor([topic]);
    const { start } = await this.#log.bounds(map?.nameOf(topic) ?? topic, partition);
    return start + (map?.baseOf(topic, partition) ?? 0);
  }

  /** Returns the offset at which each layout begins in a partition, oldest first. */
  async layoutStarts(topic: string, partition: number): Promise<readonly number[]> {
    const map = await this.#mapFor([topic]);
    return map?.segmentsOf(topic, partition).map(({ base }) => base) ?? [0];
  }

  async createTopics(topics: readonly TopicSettings[]): Promise<readonly TopicOutcome[]> {
    const isGiven = this.#options.layout !== undefined;
    const first = isGiven ? undefined : await storeFirstLayout(this.#log, topics, this.#options);
    // This process or another one may have replaced the layout of a log that had only served alerts.
    if (this.layoutVersion === 0) this.#map = undefined;
    const map = await this.#loadMap(topics.map(({ name }) => name));
    if (map === undefined) return this.#log.createTopics(topics);
    const outcomes = await this.#log.createTopics(topics.map((topic) => map.settings(topic)));
    return outcomes.map(({ topic, outcome }, index) =>
      topic === first?.topic ? first : { topic: topics[index]?.name ?? '', outcome },
    );
  }

  /** Accepts any current or past partition count, because the configuration may be older than the layout. */
  async checkTopics(
    topics: readonly TopicSettings[],
    onDifference?: (difference: TopicDifference) => void,
  ): Promise<readonly TopicMismatch[]> {
    const names = topics.map(({ name }) => name);
    const map = await this.#loadMap(names);
    if (map === undefined) {
      const found = await this.#log.checkTopics(topics, onDifference);
      // Another process may have created the log meanwhile, whose small topics then have a single partition.
      return (await this.#loadMap(names)) === undefined ? found : this.checkTopics(topics, onDifference);
    }
    const { layout } = map;
    const known = new Set([layout, ...layout.past].map(({ partitions }) => partitions));
    const unknown = topics.find(({ name, partitions }) => this.#topics.has(name) && !known.has(partitions));
    const physical = topics.map((topic) => map.settings(topic));
    const mismatches = await this.#log.checkTopics(physical, onDifference);
    if (onDifference !== undefined && this.#options.hasOtherAdmins === true) {
      // The old topics still hold records, but nothing is written to them, so only their limits matter.
      await this.#log.checkTopics(map.pastSettings(topics), (difference) => {
        if (difference.effect === 'keeps-less' || difference.effect === 'keeps-more') onDifference(difference);
      });
    }
    if (unknown === undefined) return mismatches;
    const counts = { expected: String(unknown.partitions), actual: String(layout.partitions) };
    return [{ topic: unknown.name, setting: CONFIGURED_PARTITIONS, ...counts }, ...mismatches];
  }

  async seal(topics: readonly TopicSettings[], isSealed: boolean, probe?: SealProbe): Promise<void> {
    const map = await this.#mapFor(topics.map(({ name }) => name));
    await this.#log.seal(map === undefined ? topics : topics.map((topic) => map.settings(topic)), isSealed, probe);
  }

  async isSealed(topic: string): Promise<boolean> {
    return this.#log.isSealed((await this.#mapFor([topic]))?.nameOf(topic) ?? topic);
  }

  ping(withinMs?: number): Promise<void> {
    return this.#log.ping(withinMs);
  }

  close(): Promise<void> {
    return this.#log.close();
  }

  /**
   * Loads the layout once. Returns `undefined` while there is no log, so that the driver reports the missing topic.
   *
   * @param topics the topics of the call, which must not exist without a layout
   */
  #loadMap(topics: readonly string[]): Promise<LayoutMap | undefined> {
    // Concurrent calls share one look-up, and so keep their order.
    this.#map ??= this.#readMap(topics).then(
      (map) => {
        if (map === undefined) this.#map = undefined;
        return map;
      },
      (error: unknown) => {
        this.#map = undefined;
        throw error;
      },
    );
    return this.#map;
  }

  async #readMap(topics: readonly string[]): Promise<LayoutMap | undefined> {
    const { layout: given, prefix } = this.#options;
    const layout = given ?? (await requireLayout(this.#log, prefix, [...new Set(topics)]));
    if (layout === undefined) return undefined;
    this.#layout = layout;
    this.#onLayout?.(layout);
    return new LayoutMap(layout, prefix);
  }

  /** Returns the layout if it changes the name or the offsets of one of the topics. */
  async #mapFor(topics: readonly string[]): Promise<LayoutMap | undefined> {
    const map = await this.#loadMap(topics);
    const isPlain = map?.layout.version === 0 && map.layout.starts === undefined;
    return isPlain || !topics.some((topic) => this.#topics.has(topic)) ? undefined : map;
  }

  /** Returns the segments that a partition can read under its topic's inheritance rule. */
  #readableSegments(map: LayoutMap, topic: string, partition: number): readonly Segment[] {
    const rule = this.#ruleOf(topic);
    return map
      .segmentsOf(topic, partition)
      .filter(
        ({ end, partition: physical }) =>
          end === Infinity || (rule !== 'none' && (rule !== 'first' || physical === partition)),
      );
  }

  #recordFilter(
    map: LayoutMap,
    { version, partition: physical, end }: Segment,
    { topic, partition, withMoved = false }: ReadRequest,
  ): (record: LogRecord) => LogRecord | undefined {
    const rule = this.#ruleOf(topic);
    const past = map.layout.past.find((layout) => layout.version === version);
    if (end === Infinity || past === undefined || typeof rule === 'string') return (record) => record;
    const from = { partition: physical, partitions: past.partitions };
    const to = { partition, partitions: map.partitionsOf(topic) };
    const moved = map.movedSince(version);
    if (moved.size === 0 || withMoved) return (record) => rule(record, from, to);
    return (record) => (moved.has(decodeKey(record.key)) ? undefined : rule(record, from, to));
  }

  #ruleOf(topic: string): InheritanceRule {
    const id = this.#topics.get(topic);
    return id === undefined ? 'none' : this.#past[id];
  }
}

function shiftOffset({ offset, timestampMs, key, value, headers }: LogRecord, base: number): LogRecord {
  return { offset: offset + base, timestampMs, key, value, headers };
}

const decoder = new TextDecoder();

function decodeKey(key: Uint8Array | null): string {
  return key === null ? '' : decoder.decode(key);
}
