import type { OutgoingRecord, RecordReader } from '@tandem/log';
import { agentOfSeries } from '@tandem/prometheus/series';
import type { TimeRange } from '@tandem/promql/window';
import type { WindowPart } from '@tandem/records';
import { clusterLabelOf } from '@tandem/rules/groups';
import {
  decodeName,
  keyOfSeries,
  type PartSeries,
  PartSummariser,
  type Span,
  spanAt,
  spansOf,
  TOP_LEVEL,
  UNMATCHED,
} from '@tandem/rules/parts';

import type { RollupSettings } from '../settings.ts';
import {
  type Author,
  type IndexedPart,
  isBackfilled,
  isSameAuthor,
  keyOfPart,
  type PartIndex,
  SERVICE_WRITER,
} from './part-index.ts';
import { addressOf, encodePart, type PartAddress, PartDecoder, partTombstone } from './part-records.ts';
import { partitionOfSeries, type SeriesLayout } from './series-owner.ts';

/** A large part is committed in pieces of about this size. */
const COMMIT_BYTES = 4 * 1024 * 1024;
/** The number of tombstones at which they are committed. */
const COMMIT_TOMBSTONES = 1000;
/** Parts of earlier layouts are kept this much longer, because other partitions read them and may lag behind. */
const SHARED_MARGIN_MS = 2 * 86_400_000;

export interface PartStoreOptions extends Omit<SeriesLayout, 'version'> {
  readonly log: Pick<RecordReader, 'read' | 'bounds' | 'partitions'>;
  readonly topics: Pick<RollupSettings['topics'], 'deduped' | 'windows'>;
  readonly index: PartIndex;
  readonly author: Author;
  /** Writes records durably. The service does so in a transaction of its claim. */
  readonly commit: (records: readonly OutgoingRecord[]) => Promise<void>;
  readonly signal: AbortSignal;
  /** Called if records of a part are missing or damaged. The series in them are left out. */
  readonly unreadable: (problem: string) => void;
}

/** Reads and writes the parts that hold one partition's series (see "Long windows" in SPEC.md). */
export class PartStore {
  readonly #options: PartStoreOptions;

  constructor(options: PartStoreOptions) {
    this.#options = options;
  }

  /** The end of the newest samples that this author has written, Unix ms. */
  get writtenUntilMs(): number {
    const { newest } = this;
    return newest === undefined ? -Infinity : spanAt(0, newest.fromMs).toMs;
  }

  /** This author's newest part of samples. */
  get newest(): IndexedPart | undefined {
    return this.#ownParts(0).toSorted((a, b) => b.fromMs - a.fromMs)[0];
  }

  /** Whether this author has written a span, and not lost it. */
  has(span: Span): boolean {
    const { index, author } = this.#options;
    return index.partsOf(span).some((part) => isSameAuthor(part, author) && !index.isDeleted(part));
  }

  /**
   * Writes a part, which exists once its last transaction has added it to the index.
   *
   * @param keepMs the longest window that reads it
   * @param isEmptyKept whether a part without series is written too
   */
  async write(span: Span, series: Iterable<PartSeries>, keepMs: number, isEmptyKept = false): Promise<void> {
    const { index, commit, signal } = this.#options;
    const part = await this.writeRecords(span, series, keepMs);
    if (part.records === 0 && !isEmptyKept) return;
    await commit([index.addition(part)]);
    await index.refresh(signal);
  }

  /** Commits the records of a part, and returns what the index has yet to list. */
  async writeRecords(
    span: Pick<Span, 'level' | 'fromMs'>,
    series: Iterable<PartSeries>,
    keepMs: number,
  ): Promise<WindowPart> {
    const { log, author, commit } = this.#options;
    const identity = { ...author, level: span.level, fromMs: span.fromMs };
    const address = await this.#addressOf(identity);
    const endOffset = async (): Promise<number> => (await log.bounds(address.topic, address.partition)).end;
    const fromOffset = await endOffset();
    let records = 0;
    let bytes = 0;
    let committedBytes = 0;
    const piece: OutgoingRecord[] = [];
    for (const record of encodePart(address, series)) {
      records++;
      piece.push(record);
      bytes += record.value?.length ?? 0;
      if (bytes - committedBytes < COMMIT_BYTES) continue;
      await commit(piece.splice(0));
      committedBytes = bytes;
    }
    if (piece.length > 0) await commit(piece);
    const untilOffset = records === 0 ? fromOffset : await endOffset();
    return { ...identity, keepMs, fromOffset, untilOffset, records, bytes, save: null };
  }

  /** Writes the summaries that are missing or out of date, for all spans that have ended by a time. */
  async summarise(untilMs: number, keepMs: number): Promise<void> {
    const own = this.#ownParts(0);
    for (let level = 1; level <= TOP_LEVEL; level++) {
      const bySpan = new Map<number, Pick<IndexedPart, 'sequence' | 'keepMs'>>();
      for (const part of own) {
        const start = spanAt(level, part.fromMs).fromMs;
        const known = bySpan.get(start) ?? { sequence: 0, keepMs };
        // A summary that expired before its samples would be written again and again.
        bySpan.set(start, {
          sequence: Math.max(known.sequence, part.sequence),
          keepMs: Math.max(known.keepMs, part.keepMs),
        });
      }
      for (const [fromMs, samples] of bySpan) {
        const span = spanAt(level, fromMs);
        if (span.toMs > untilMs || this.#isSummarised(span, { ...this.#options.author, ...samples })) continue;
        const summariser = new PartSummariser();
        const isOwn = await this.#ownSeriesIn(span);
        await this.readRange(span, level - 1, (series, from) => {
          if (isOwn(series)) summariser.add(series, from);
        });
        await this.write(span, summariser.series(), samples.keepMs, true);
      }
    }
  }

  /** Each primary summarises only the series that it has written in a span, but with the samples of all authors. */
  async #ownSeriesIn(span: Span): Promise<(series: PartSeries) => boolean> {
    const { author } = this.#options;
    const below = spansOf(span, span.level - 1).flatMap((inner) => this.#visibleParts(inner));
    if (below.every((part) => part.writer === author.writer || isBackfilled(part))) return () => true;
    const keys = new Set<string>();
    for (const part of below.filter((each) => isSameAuthor(each, author))) {
      await this.readPart(part, (series) => keys.add(keyOfSeries(series)));
    }
    return (series) => keys.has(keyOfSeries(series));
  }

  /** Reads a range, oldest first, from the highest levels up to `maxLevel` that are complete. */
  async readRange(
    range: TimeRange,
    maxLevel: number,
    onSeries: (series: PartSeries, level: number) => void,
  ): Promise<void> {
    for (const span of spansOf(range, maxLevel)) {
      if (span.level === 0 || this.#isComplete(span)) await this.read(span, (series) => onSeries(series, span.level));
      else await this.readRange(span, span.level - 1, onSeries);
    }
  }

  /** Reads this partition's series in a span. If several parts have a series, the one with most samples counts. */
  async read(span: Span, onSeries: (series: PartSeries) => void): Promise<void> {
    const parts = this.#visibleParts(span).filter(({ records }) => records > 0);
    if (parts.length <= 1) {
      for (const part of parts) await this.readPart(part, onSeries);
      return;
    }
    const best = new Map<string, PartSeries>();
    for (const part of parts) {
      await this.readPart(part, (series) => {
        const key = keyOfSeries(series);
        if (series.samples > (best.get(key)?.samples ?? -1)) best.set(key, series);
      });
    }
    for (const series of best.values()) onSeries(series);
  }

  /** Deletes this partition's parts that neither `longestMs` nor the window that they were written for reaches. */
  async expire(timeMs: number, longestMs: number): Promise<void> {
    const { index, author } = this.#options;
    const expired = [...index.parts].filter((part) => {
      const { stage, layout, partition, level, fromMs, keepMs } = part;
      const keeper = isBackfilled(part) ? SERVICE_WRITER : part.writer;
      if (stage !== author.stage || partition !== author.partition || keeper !== author.writer) return false;
      const marginMs = layout === author.layout ? 0 : SHARED_MARGIN_MS;
      return spanAt(level, fromMs).toMs + Math.max(keepMs, longestMs) + marginMs < timeMs;
    });
    await this.delete(expired);
  }

  /** Deletes this author's parts whose span ends after a time. */
  async deleteAfter(timeMs: number): Promise<void> {
    const { index, author } = this.#options;
    const own = [...index.parts].filter((part) => isSameAuthor(part, author));
    await this.delete(own.filter(({ level, fromMs }) => spanAt(level, fromMs).toMs > timeMs));
  }

  async delete(parts: readonly IndexedPart[]): Promise<void> {
    const { index, commit, signal } = this.#options;
    const tombstones: OutgoingRecord[] = [];
    for (const part of parts) {
      const address = await this.#addressOf(part);
      for (let number = 0; number < part.records; number++) tombstones.push(partTombstone(address, number));
      tombstones.push(index.removal(part));
      if (tombstones.length >= COMMIT_TOMBSTONES || part === parts.at(-1)) await commit(tombstones.splice(0));
    }
    if (parts.length > 0) await index.refresh(signal);
  }

  #ownParts(level: number): readonly IndexedPart[] {
    const { index, author } = this.#options;
    return [...index.parts].filter((part) => part.level === level && isSameAuthor(part, author));
  }

  /** In an earlier layout, any partition may have had this partition's series. */
  #visibleParts(span: Span): readonly IndexedPart[] {
    const { index, author } = this.#options;
    return index
      .partsOf(span)
      .filter(({ stage }) => stage === author.stage)
      .filter(({ layout, partition }) => partition === author.partition || layout !== author.layout);
  }

  /** Whether the summaries of a span cover all of its parts of samples. */
  #isComplete(span: Span): boolean {
    const samples = spansOf(span, 0).flatMap((inner) => this.#visibleParts(inner));
    return samples.every((part) => this.#isSummarised(span, part));
  }

  /** Whether the author of a part of samples has summarised a span since writing it. */
  #isSummarised(span: Span, part: Author & Pick<IndexedPart, 'sequence'>): boolean {
    const summaries = this.#options.index.partsOf(span);
    return summaries.some((summary) => summary.sequence > part.sequence && isSameAuthor(summary, part));
  }

  /** Reads this partition's series in a part. */
  async readPart(part: IndexedPart, onSeries: (series: PartSeries) => void): Promise<void> {
    const { index, signal, unreadable } = this.#options;
    const isOwn = await this.#ownershipIn(part);
    const records = await this.#decode(part, (series) => {
      if (isOwn(series)) onSeries(series);
    });
    if (records === part.records || index.isDeleted(part)) return;
    await index.refresh(signal);
    if (spanAt(part.level, part.fromMs).toMs > index.trimmedUntilMs)
      unreadable(`part ${keyOfPart(part)} has ${records} of its ${part.records} records`);
  }

  /** Reads all series of a part. Returns whether none of its records is missing or damaged. */
  async readWhole(part: IndexedPart, onSeries: (series: PartSeries) => void): Promise<boolean> {
    return part.records === 0 || (await this.#decode(part, onSeries)) === part.records;
  }

  /** Checks whether nothing can be read of a part, whoever has written it. */
  async isGone(part: IndexedPart): Promise<boolean> {
    return (await this.#decode(part, () => undefined)) === 0;
  }

  /** Returns the number of records that could be read. */
  async #decode(part: IndexedPart, onSeries: (series: PartSeries) => void): Promise<number> {
    const { log, signal } = this.#options;
    const { topic, partition, key } = await this.#addressOf(part);
    const decoder = new PartDecoder(key);
    // If only `windows` was made anew, the index names offsets that nobody will write.
    const until = Math.min(part.untilOffset, (await log.bounds(topic, partition)).end);
    for await (const { records } of log.read({ topic, partition, from: part.fromOffset, until, signal })) {
      for (const record of records) decoder.decode(record, onSeries);
    }
    // An aborted read leaves the part incomplete.
    signal.throwIfAborted();
    return decoder.records;
  }

  /** A new layout moves the series of clusters. All others stay in their partition. */
  async #ownershipIn(part: IndexedPart): Promise<(series: PartSeries) => boolean> {
    const { log, topics, author, spread, byLabels } = this.#options;
    if (part.layout === author.layout) return () => true;
    const partitions = await log.partitions(topics.deduped);
    return ({ tenant, name }) => {
      const { cluster: stored, labels } = decodeName(name);
      if (stored === UNMATCHED) return true;
      // A part may name no cluster for a series without a replica. Its labels then tell the agent.
      const goesByLabel = stored === '' && part.stage === 'source' && byLabels !== undefined;
      const cluster = goesByLabel ? agentOfSeries(labels, clusterLabelOf(byLabels, tenant)) : stored;
      const owner =
        cluster === '' ? part.partition : partitionOfSeries({ tenant, cluster, labels }, spread, partitions);
      return owner === author.partition;
    };
  }

  async #addressOf(part: Author & Pick<Span, 'level' | 'fromMs'>): Promise<PartAddress> {
    const { log, topics } = this.#options;
    return addressOf(part, topics.windows, await log.partitions(topics.windows));
  }
}
