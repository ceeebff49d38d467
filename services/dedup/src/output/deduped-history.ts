import {
  firstRecordFrom,
  lastRecordBefore,
  type LogRecord,
  type OutgoingRecord,
  type PartitionSource,
  type RecordHeaders,
} from '@tandem/log';
import { isFarAhead, SeriesTable } from '@tandem/prometheus/series';
import {
  type AgentNote,
  decodeDedupedHeaders,
  type DedupedHeaders,
  isWatermark,
  readDedupedNote,
  unpairedKey,
  watermarkOf,
} from '@tandem/records';
import { observe, type SeriesTracker, type TargetRuns, targetRuns } from '@tandem/remote-write';
import { inTurn } from '@tandem/runtime/time';

import { type PartitionContext, skipUnreadable, sourceOf } from '../context.ts';
import { isTakenBack } from '../log-time.ts';
import { tableKeyOf } from '../replica-record.ts';
import { readBody, walkBody } from './bodies.ts';
import { BodySamples } from './body-samples.ts';
import { EmittedTargets } from './emitted-targets.ts';
import { PassedRecords } from './passed-records.ts';
import { SeriesIndex } from './series-index.ts';
import { Watermark } from './watermark.ts';

/** The state rebuilt from a partition of `deduped`. */
interface Replayed {
  readonly index: SeriesIndex;
  readonly passed: PassedRecords;
  /** Newest sample of the whole partition, Unix ms; `-Infinity` when it is empty. */
  readonly highTimestampMs: number;
  /** The watermark resumes from the last one written, however old that is. */
  readonly watermark: Watermark;
}

/** A replay that can go on while the partition grows. */
export interface Replay {
  readonly state: () => Replayed;
  /** Reads what has been written since. */
  readonly readOn: () => Promise<void>;
  /** Whether it covers the samples from a time on, and has none that are taken back at a log time. */
  readonly serves: (sinceMs: number, logTimeMs: number) => boolean;
}

/** An offset to read from, and the newest sample timestamp before it. */
interface Start {
  readonly from: number;
  readonly floorMs: number;
}

/** A record of `deduped`, committed or not. */
export type HistoryRecord = Pick<LogRecord, 'headers' | 'value'>;

type Visitor<Visited> = (record: Visited, headers: DedupedHeaders, key: string) => void;

/**
 * Reads emitted samples back from `deduped`. Each record has a header with the newest sample timestamp before it,
 * called the floor. A sample later than the floor cannot repeat anything before that record, which tells the reader
 * how far back to start. The history ends where retention does.
 */
export class DedupedHistory {
  readonly #context: PartitionContext;
  readonly #source: PartitionSource;
  readonly #logTime: () => number;
  readonly #samples = new BodySamples();

  /** @param logTime returns the partition's clock, Unix ms */
  constructor(context: PartitionContext, logTime: () => number) {
    this.#context = context;
    this.#source = sourceOf(context, 'deduped');
    this.#logTime = logTime;
  }

  /**
   * Rebuilds the series index from the replay window before the last record, however old that record is.
   *
   * @param sinceMs the index also covers the samples from this time on, Unix ms
   * @param passedSinceMs it lists the records that have passed whole from this time on, which takes only their headers
   */
  async replay(sinceMs: number, passedSinceMs = Infinity): Promise<Replay> {
    const { from, end, floorMs, last } = await this.#rangeSince(sinceMs);
    const watermark = new Watermark(this.#context.settings.watermark, -Infinity);
    const index = new SeriesIndex(floorMs);
    const earlier = passedSinceMs <= floorMs ? await this.#rangeSince(passedSinceMs) : { from };
    const { start } = await this.#context.reader.bounds(this.#source.topic, this.#source.partition);
    const passed = new PassedRecords(start > 0 && earlier.from <= start);
    let highTimestampMs = floorMs;
    let aheadMs = -Infinity;
    const visit: Visitor<LogRecord> = (record, headers, key) => {
      index.touch(key, record.timestampMs);
      passed.add(headers);
      this.recall(record, headers, key, index, index.targets(key));
      const timestampMs = headers.span?.maxTimestampMs;
      highTimestampMs = Math.max(highTimestampMs, timestampMs ?? -Infinity, headers.highTimestampMs ?? -Infinity);
      if (timestampMs === undefined) return;
      aheadMs = Math.max(aheadMs, Math.min(timestampMs, headers.receivedAtMs));
      index.advanced(key, timestampMs);
      watermark.recall(key, headers, record.timestampMs);
    };
    const visitNote = (record: LogRecord, note: AgentNote): void => {
      const key = tableKeyOf(unpairedKey(note.tenant, this.#source.partition));
      if (note.agentUntilMs === undefined) watermark.endClock(key, note.agent);
      else watermark.recall(key, note, record.timestampMs);
    };
    await this.#scan(earlier.from, from, (_record, headers) => passed.add(headers));
    await this.#scan(from, end, visit, visitNote);
    watermark.recallWritten(watermarkOf(last?.headers ?? {}) ?? -Infinity);
    let readUntil = end;
    const readOn = async (): Promise<void> => {
      const { end: until } = await this.#context.reader.bounds(this.#source.topic, this.#source.partition);
      if (until < readUntil) throw new Error(`cannot read on in "${this.#source.topic}": it has lost its end`);
      const newest = await this.#scan(readUntil, until, visit, visitNote);
      if (newest !== undefined) watermark.recallWritten(watermarkOf(newest) ?? -Infinity);
      readUntil = until;
    };
    return {
      state: () => ({ index, passed, highTimestampMs, watermark }),
      readOn,
      serves: (neededMs, logTimeMs) =>
        (floorMs < neededMs || floorMs === -Infinity) && (logTimeMs === -Infinity || !isFarAhead(aheadMs, logTimeMs)),
    };
  }

  /** Rebuilds the index of some keys in one pass, so that it covers their samples from `sinceMs` on. */
  async lookBack(
    keys: readonly string[],
    sinceMs: number,
    unwritten: readonly OutgoingRecord[],
    index: SeriesIndex,
  ): Promise<void> {
    const rebuilt = new Map(keys.map((key) => [key, new EmittedTargets(new SeriesTable({ capacity: 0 }))]));
    const floorMs = await this.forEach(sinceMs, unwritten, (record, headers, key) => {
      const targets = rebuilt.get(key);
      if (targets !== undefined) this.recall(record, headers, key, index, targets);
    });
    for (const [key, targets] of rebuilt) index.replace(key, targets, floorMs);
  }

  /**
   * Visits records in order, including all with samples from `sinceMs` on. Returns the floor.
   *
   * @param unwritten records that may not be in the log yet; some may be in both
   */
  async forEach(sinceMs: number, unwritten: readonly OutgoingRecord[], visit: Visitor<HistoryRecord>): Promise<number> {
    const { from, end, floorMs } = await this.#rangeSince(sinceMs);
    await this.#scan(from, end, visit);
    for (const { key, headers = {}, value } of unwritten) {
      const decoded = decodeDedupedHeaders(headers);
      if (decoded.ok && this.#counts(decoded.headers)) visit({ headers, value }, decoded.headers, tableKeyOf(key));
    }
    return floorMs;
  }

  /** Widens the window until the floor is below `sinceMs` or the partition's start is reached. */
  async #rangeSince(sinceMs: number): Promise<Start & { readonly end: number; readonly last: LogRecord | undefined }> {
    const { reader, settings } = this.#context;
    const { end } = await reader.bounds(this.#source.topic, this.#source.partition);
    const last = await lastRecordBefore(reader, this.#source, end);
    if (last === undefined) return { from: end, floorMs: -Infinity, end, last };
    for (let windowMs = settings.replayWindowMs; ;) {
      const start = await this.#startAt(last.timestampMs - windowMs, end);
      if (start.floorMs < sinceMs || start.floorMs === -Infinity) return { ...start, end, last };
      // Sample time usually passes like log time, so the missing span is a good guess.
      windowMs += Math.min(3 * windowMs, Math.max(Math.ceil(windowMs / 4), start.floorMs - sinceMs));
    }
  }

  async #startAt(timeMs: number, end: number): Promise<Start> {
    const { reader } = this.#context;
    const { topic, partition } = this.#source;
    const { start } = await reader.bounds(topic, partition);
    for (let from = await reader.offsetAt(topic, partition, Math.max(0, timeMs)); from > start && from < end;) {
      const first = await firstRecordFrom(reader, this.#source, { from, until: end });
      if (first === undefined) break;
      const headers = this.#headersOf(first) ?? readDedupedNote(first.headers);
      if (headers !== undefined) return { from: first.offset, floorMs: headers.highTimestampMs ?? -Infinity };
      from = first.offset + 1;
    }
    return { from: start, floorMs: -Infinity };
  }

  /** Returns the headers of the last record, if there is any. */
  async #scan(
    from: number,
    until: number,
    visit: Visitor<LogRecord>,
    visitNote?: (record: LogRecord, note: AgentNote) => void,
  ): Promise<RecordHeaders | undefined> {
    const { reader, clock, signal } = this.#context;
    const step = (record: LogRecord): void => {
      const note = visitNote && readDedupedNote(record.headers);
      if (note !== undefined) visitNote?.(record, note);
      const headers = this.#headersOf(record);
      if (headers !== undefined && this.#counts(headers)) visit(record, headers, tableKeyOf(record.key));
    };
    if (from >= until) return undefined;
    let last: RecordHeaders | undefined;
    for await (const { records } of reader.read({ ...this.#source, from, until, isTransient: true })) {
      for (const record of records) await inTurn(() => step(record), clock);
      last = records.at(-1)?.headers ?? last;
    }
    signal.throwIfAborted();
    return last;
  }

  /** Future samples and those that were taken back are no part of a series' history. */
  #counts(headers: DedupedHeaders): boolean {
    return headers.isFuture !== true && !isTakenBack(headers, this.#logTime());
  }

  /** Returns `undefined` for a watermark, and for an unreadable record. */
  #headersOf({ headers, offset }: LogRecord): DedupedHeaders | undefined {
    const decoded = isWatermark(headers) ? undefined : decodeDedupedHeaders(headers);
    if (decoded?.ok === false) skipUnreadable(this.#context, 'deduped', offset, decoded.problem);
    return decoded?.ok === true ? decoded.headers : undefined;
  }

  /** Adds a record's far-ahead samples to the index and returns their number. */
  noteAhead(record: HistoryRecord, headers: DedupedHeaders, index: SeriesIndex, key: string): number {
    // If Tandem's clock was ahead when the record came, a future timestamp looked normal then. So dedup also compares
    // it with the partition's current time.
    const clockMs = this.#logTime();
    const arrivedMs = clockMs === -Infinity ? headers.receivedAtMs : Math.min(headers.receivedAtMs, clockMs);
    if (!isFarAhead(headers.span?.maxTimestampMs, arrivedMs)) return 0;
    const ahead = index.openAhead(key);
    let count = 0;
    this.observe(record, headers, {
      advance: (high, low, timestampMs) => {
        if (isFarAhead(timestampMs, arrivedMs) && ahead.advance(high, low, timestampMs)) count++;
        return true;
      },
    });
    return count;
  }

  /** Adds a record's samples to a table, as they were recorded when it was written. */
  recall(
    record: HistoryRecord,
    headers: DedupedHeaders,
    key: string,
    index: SeriesIndex,
    targets: EmittedTargets,
  ): void {
    this.noteAhead(record, headers, index, key);
    const { table } = targets;
    const { epoch, pair, receivedAtMs } = headers;
    const samples = this.#samples.clear();
    const runs = this.#read(record, headers, samples);
    table.setSource(index.sources(key).idOf(epoch, pair?.replica), epoch === undefined ? NaN : receivedAtMs);
    table.recordAll(samples);
    if (epoch !== undefined && runs !== undefined) targets.noteBody(samples, runs);
  }

  /** Lists a record's samples. Returns their targets if it is of an HA pair, for which it is inflated only once. */
  #read({ value }: HistoryRecord, headers: DedupedHeaders, series: BodySamples): TargetRuns | undefined {
    if (value === null || headers.samples === 0) return undefined;
    const read = readBody({ headers, value, replicaLabel: null }, this.#context.settings, (protocol, data) => {
      const walked = observe(protocol, data, { replicaLabel: null, series });
      if (!walked.ok) return walked;
      return { ok: true as const, runs: headers.pair && targetRuns(protocol, data, null) };
    });
    if (read.ok) return read.runs?.ok === true ? read.runs : undefined;
    skipUnreadable(this.#context, 'deduped', headers.sourceOffset, read.problem.message);
    return undefined;
  }

  /** Feeds one record's samples to a tracker. */
  observe(
    record: HistoryRecord,
    headers: Pick<DedupedHeaders, 'samples' | 'protocol' | 'sourceOffset'>,
    series: SeriesTracker,
  ): void {
    if (record.value === null || headers.samples === 0) return;
    const walked = walkBody({ headers, value: record.value, replicaLabel: null }, this.#context.settings, series);
    if (!walked.ok) skipUnreadable(this.#context, 'deduped', headers.sourceOffset, walked.problem.message);
  }
}
