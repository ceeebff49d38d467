import {
  firstRecordFrom,
  lastRecordBefore,
  type LogRecord,
  type OutgoingRecord,
  type PartitionSource,
  type RecordReader,
} from '@tandem/log';
import { isFarAhead, SeriesTable } from '@tandem/prometheus/series';
import { decodeDedupedHeaders, type DedupedHeaders, isWatermark, watermarkOf } from '@tandem/records';
import { inflate, observe, type SeriesTracker, throwIfNoMemory } from '@tandem/remote-write';
import { type Clock, inTurn } from '@tandem/runtime/time';

import { isTakenBack } from '../log-time.ts';
import { keyText } from '../replica-record.ts';
import type { WatermarkSettings } from '../settings/output-settings.ts';
import { BodySamples } from './body-samples.ts';
import { runsOf } from './body-targets.ts';
import { EmittedTargets } from './emitted-targets.ts';
import { SeriesIndex } from './series-index.ts';
import type { Sources } from './sources.ts';
import { Watermark } from './watermark.ts';

interface HistoryOptions {
  readonly reader: Pick<RecordReader, 'read' | 'bounds' | 'offsetAt'>;
  /** The partition of `deduped`. */
  readonly source: PartitionSource;
  readonly clock: Clock;
  /** Returns the partition's clock, Unix ms. */
  readonly logTime: () => number;
  readonly replayWindowMs: number;
  readonly watermark: WatermarkSettings;
  readonly maxDecodedBytes: number;
  /** Receives each unreadable record of `deduped`. The record is then skipped. */
  readonly onUnreadable: (offset: number, problem: string) => void;
}

/** The state rebuilt from a partition of `deduped`. */
interface Replayed {
  readonly index: SeriesIndex;
  /** Newest sample of the whole partition, Unix ms; `-Infinity` when it is empty. */
  readonly highTimestampMs: number;
  /** The watermark resumes from the last one written, however old that is. */
  readonly watermark: Watermark;
}

/** An offset to read from, and the newest sample timestamp before it. */
interface Start {
  readonly from: number;
  readonly floorMs: number;
}

/** A record of `deduped`, committed or not. */
export type HistoryRecord = Pick<LogRecord, 'headers' | 'value'>;

export interface HistoryRange {
  /** Text of the record key. */
  readonly key: string;
  /** Unix ms. */
  readonly sinceMs: number;
  /** Records that may not be in the log yet; some may be in both. */
  readonly unwritten: readonly OutgoingRecord[];
}

/** Visits records until it returns `enough`. */
type HistoryVisitor = (record: HistoryRecord, headers: DedupedHeaders) => 'enough' | undefined;

/**
 * Reads emitted samples back from `deduped`. Each record has a header with the newest sample timestamp before it,
 * called the floor. A sample later than the floor cannot repeat anything before that record, which tells the reader
 * how far back to start. The history ends where retention does.
 */
export class DedupedHistory {
  readonly #options: HistoryOptions;
  /** The append time of the last known record, Unix ms. Windows are measured back from it. */
  #lastMs = 0;
  readonly #samples = new BodySamples();

  constructor(options: HistoryOptions) {
    this.#options = options;
  }

  /**
   * Rebuilds the series index from the replay window before the last record, however old that record is.
   *
   * @param sinceMs the index also covers the samples from this time on, Unix ms
   */
  async replay(sinceMs: number): Promise<Replayed> {
    const { reader, source } = this.#options;
    const { end } = await reader.bounds(source.topic, source.partition);
    const last = await lastRecordBefore(reader, source, end);
    const watermark = new Watermark(this.#options.watermark, watermarkOf(last?.headers ?? {}) ?? -Infinity);
    if (last === undefined) return { index: new SeriesIndex(-Infinity), highTimestampMs: -Infinity, watermark };
    const { from, floorMs } = await this.#startBefore(sinceMs, end);
    const index = new SeriesIndex(floorMs);
    let highTimestampMs = floorMs;
    await this.#scan(from, end, (record, headers): undefined => {
      const key = keyText(record.key);
      index.touch(key, record.timestampMs);
      this.#recall(record, headers, index.targets(key), index.sources(key));
      this.noteAhead(record, headers, index, key);
      const timestampMs = headers.span?.maxTimestampMs;
      highTimestampMs = Math.max(highTimestampMs, timestampMs ?? -Infinity, headers.highTimestampMs ?? -Infinity);
      if (headers.span === undefined) return;
      index.advanced(key, headers.span.maxTimestampMs);
      watermark.recall(key, headers, record.timestampMs);
    });
    return { index, highTimestampMs, watermark };
  }

  /** Rebuilds the index of one key so that it covers samples from `sinceMs` on. */
  async lookBack(range: HistoryRange, index: SeriesIndex): Promise<void> {
    const { key } = range;
    const targets = new EmittedTargets(new SeriesTable({ capacity: 0 }));
    const floorMs = await this.forEach(range, (record, headers): undefined => {
      this.#recall(record, headers, targets, index.sources(key));
      this.noteAhead(record, headers, index, key);
    });
    index.replace(key, targets, floorMs);
  }

  /** Does the same for several keys in one pass. All their records must be in the log. */
  async lookBackAll(keys: readonly string[], sinceMs: number, index: SeriesIndex): Promise<void> {
    const short = keys.filter((key) => index.floorMs(key) >= sinceMs);
    if (short.length === 0) return;
    const { reader, source } = this.#options;
    const { end } = await reader.bounds(source.topic, source.partition);
    const { from, floorMs } = await this.#startBefore(sinceMs, end);
    const rebuilt = new Map(short.map((key) => [key, new EmittedTargets(new SeriesTable({ capacity: 0 }))]));
    await this.#scan(from, end, (record, headers): undefined => {
      const key = keyText(record.key);
      const targets = rebuilt.get(key);
      if (targets === undefined) return;
      this.#recall(record, headers, targets, index.sources(key));
      this.noteAhead(record, headers, index, key);
    });
    for (const [key, targets] of rebuilt) index.replace(key, targets, floorMs);
  }

  /** Visits a key's records in order, including all with samples from `sinceMs` on. Returns the floor. */
  async forEach({ key, sinceMs, unwritten }: HistoryRange, visit: HistoryVisitor): Promise<number> {
    const { reader, source } = this.#options;
    const { end } = await reader.bounds(source.topic, source.partition);
    const { from, floorMs } = await this.#startBefore(sinceMs, end);
    const isEnough = await this.#scan(from, end, (record, headers) =>
      keyText(record.key) === key ? visit(record, headers) : undefined,
    );
    if (isEnough) return floorMs;
    for (const { key: recordKey, headers = {}, value } of unwritten) {
      if (keyText(recordKey) !== key) continue;
      const decoded = decodeDedupedHeaders(headers);
      if (decoded.ok && this.#counts(decoded.headers) && visit({ headers, value }, decoded.headers) === 'enough') break;
    }
    return floorMs;
  }

  /** Widens the window until the floor is below `sinceMs` or the partition's start is reached. */
  async #startBefore(sinceMs: number, end: number): Promise<Start> {
    const last = await lastRecordBefore(this.#options.reader, this.#options.source, end);
    this.#lastMs = last?.timestampMs ?? this.#lastMs;
    for (let windowMs = this.#options.replayWindowMs; ;) {
      const start = await this.#startAt(windowMs, end);
      if (start.floorMs < sinceMs || start.floorMs === -Infinity) return start;
      // Sample time usually passes like log time, so the missing span is a good guess.
      windowMs += Math.min(3 * windowMs, Math.max(Math.ceil(windowMs / 4), start.floorMs - sinceMs));
    }
  }

  async #startAt(windowMs: number, end: number): Promise<Start> {
    const { reader, source } = this.#options;
    const { start } = await reader.bounds(source.topic, source.partition);
    let from = await reader.offsetAt(source.topic, source.partition, Math.max(0, this.#lastMs - windowMs));
    for (; from > start && from < end;) {
      const first = await firstRecordFrom(reader, source, { from, until: end });
      if (first === undefined) break;
      const decoded = isWatermark(first.headers) ? undefined : decodeDedupedHeaders(first.headers);
      if (decoded?.ok === true) return { from: first.offset, floorMs: decoded.headers.highTimestampMs ?? -Infinity };
      if (decoded !== undefined) this.#options.onUnreadable(first.offset, decoded.problem);
      from = first.offset + 1;
    }
    return { from: start, floorMs: -Infinity };
  }

  /** Visits the records in an offset range. Returns true if the visitor stopped early. */
  async #scan(
    from: number,
    end: number,
    visit: (record: LogRecord, headers: DedupedHeaders) => 'enough' | undefined,
  ): Promise<boolean> {
    const { reader, source, clock, onUnreadable } = this.#options;
    const isEnough = (record: LogRecord): boolean => {
      if (isWatermark(record.headers)) return false;
      const decoded = decodeDedupedHeaders(record.headers);
      if (!decoded.ok) onUnreadable(record.offset, decoded.problem);
      return decoded.ok && this.#counts(decoded.headers) && visit(record, decoded.headers) === 'enough';
    };
    for await (const { records } of reader.read({ ...source, from, until: end })) {
      for (const record of records) if (await inTurn(() => isEnough(record), clock)) return true;
    }
    source.signal.throwIfAborted();
    return false;
  }

  #counts(headers: DedupedHeaders): boolean {
    return !isTakenBack(headers, this.#options.logTime());
  }

  /** Adds a record's far-ahead samples to the index and returns their number. */
  noteAhead(record: HistoryRecord, headers: DedupedHeaders, index: SeriesIndex, key: string): number {
    if (!isFarAhead(headers.span?.maxTimestampMs, headers.receivedAtMs)) return 0;
    const ahead = index.openAhead(key);
    let count = 0;
    this.observe(record, headers, {
      advance: (high, low, timestampMs) => {
        if (isFarAhead(timestampMs, headers.receivedAtMs) && ahead.advance(high, low, timestampMs)) count++;
        return true;
      },
    });
    return count;
  }

  /** Adds a record's samples to a table, as they were recorded when it was written. */
  #recall(record: HistoryRecord, headers: DedupedHeaders, targets: EmittedTargets, sources: Sources): void {
    const { table } = targets;
    const { epoch, pair, span, receivedAtMs, seenTimestampMs } = headers;
    // Earlier versions did not store how far the replica had come.
    const assumedMs = pair === undefined ? NaN : Math.min(span?.maxTimestampMs ?? NaN, receivedAtMs);
    const seenMs = seenTimestampMs ?? assumedMs;
    const samples = this.#samples.clear();
    this.observe(record, headers, samples);
    table.setSource(sources.idOf(epoch, pair?.replica), seenMs);
    table.recordAll(samples);
    if (pair === undefined || epoch === undefined || samples.length === 0) return;
    const runs = runsOf({ headers, value: record.value, replicaLabel: null }, this.#options.maxDecodedBytes);
    const dropped = headers.outOfOrder === true ? Array.from({ length: samples.length }, (_, at) => at) : [];
    targets.noteBody(samples, runs, { replica: pair.replica, epoch, seenMs }, receivedAtMs, dropped);
  }

  /** Feeds one record's samples to a tracker. */
  observe(
    record: HistoryRecord,
    headers: Pick<DedupedHeaders, 'samples' | 'protocol' | 'sourceOffset'>,
    series: SeriesTracker,
  ): void {
    if (record.value === null || headers.samples === 0) return;
    const protocol = headers.protocol === '1.0' ? 'v1' : 'v2';
    const seen = inflate(record.value, this.#options.maxDecodedBytes, (data) =>
      observe(protocol, data, { replicaLabel: null, series }),
    );
    const failed = seen.ok ? seen.value : seen;
    if (failed.ok) return;
    throwIfNoMemory(failed.problem);
    this.#options.onUnreadable(headers.sourceOffset, failed.problem.message);
  }
}
