import { LogError, type LogRecord, type OutgoingRecord, type RecordReader } from '@tandem/log';
import { PartitionCursor } from '@tandem/log/follow';
import { type WindowCoverage, windowCoverageRecord, type WindowPart, windowPartRecord } from '@tandem/records';
import type { Span } from '@tandem/rules/parts';
import { SerialQueue } from '@tandem/runtime/time';

import { COVERAGE_PREFIX, includes, isHole, keyOfCoverage, type Selecting } from './coverage.ts';

/** The whole index is in one partition. It has about 55 small records per day and partition of `deduped`. */
const INDEX_PARTITION = 0;

/** The writer of the parts that the service makes itself. */
export const SERVICE_WRITER = 'rollup';

/** The writers of the parts that are filled from the log begin with this. */
export const LOG_WRITER = 'log-';

/** All parts of the history count as those of one partition, so that every primary finds them wherever it is. */
export const HISTORY_PARTITION = 0;

/** The parts of this stage are saves. They belong to no long window, and have a number in place of a start. */
export const SAVED_STAGE = 'saved';

/** The coverages of this stage tell how far a first start has come, and its parts have it before their own stage. */
export const FIRST_STAGE = 'first';

/** A coverage of this stage says up to when parts were deleted for lack of space. No window has that stage. */
const TRIMMED_STAGE = 'trimmed';
/** A coverage of this stage says up to when parts went with a deleted topic. */
export const DELETED_STAGE = 'deleted';

/** Times are Unix ms. */
interface Deletion {
  /** The end of the lost samples. */
  readonly toMs: number;
  /** The evaluation that has noticed it. */
  readonly atMs: number;
  /** Parts with a higher sequence number were written afterwards. */
  readonly sequence: number;
}

/** Returns the writer of the parts that a merge partition makes of its history. */
export function historyWriterOf(partition: number): string {
  return partition === HISTORY_PARTITION ? SERVICE_WRITER : `${SERVICE_WRITER}-${partition}`;
}

export function isBackfilled({ writer }: Pick<Author, 'writer'>): boolean {
  return !writer.startsWith(SERVICE_WRITER);
}

/** Who writes a part, and for which series. */
export interface Author extends Pick<WindowPart, 'layout' | 'partition' | 'writer'> {
  /** `source` parts hold series of the stream, and `history` parts hold recorded series. */
  readonly stage: string;
}

export interface IndexedPart extends WindowPart {
  /** A part that was written later has a higher sequence number. */
  readonly sequence: number;
}

export function isSameAuthor(a: Author, b: Author): boolean {
  return a.partition === b.partition && a.layout === b.layout && a.writer === b.writer && a.stage === b.stage;
}

/** Adds up the sizes of parts. */
export function storedBytes(parts: Iterable<WindowPart>): number {
  return Iterator.from(parts).reduce((sum, { bytes }) => sum + bytes, 0);
}

/** Returns the key of a part in the index, which is also the prefix of its records' keys. */
export function keyOfPart(part: Author & Pick<Span, 'level' | 'fromMs'>): string {
  const { stage, layout, partition, writer, level, fromMs } = part;
  return [stage, layout, partition, writer, level, fromMs].join('/');
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** A process's copy of `window-index`, which lists the complete parts and the selectors that they cover. */
export class PartIndex {
  readonly #cursor: PartitionCursor;
  readonly #topic: string;
  readonly #queue = new SerialQueue();
  readonly #byKey = new Map<string, IndexedPart>();
  readonly #bySpan = new Map<string, readonly IndexedPart[]>();
  /** The keys of the parts that are saves. */
  readonly #saves = new Set<string>();
  readonly #coverage = new Map<string, WindowCoverage>();
  readonly #byWindow = new Map<string, readonly WindowCoverage[]>();
  #holes: readonly WindowCoverage[] | undefined;
  #freshForMs = -Infinity;
  #deletion: Deletion | undefined;
  #isLoaded = false;
  #backfilled = 0;

  constructor(log: Pick<RecordReader, 'read' | 'bounds'>, topic: string) {
    this.#cursor = new PartitionCursor({
      log,
      topic,
      partition: INDEX_PARTITION,
      take: ({ records }) => {
        for (const record of records) this.#apply(record);
      },
      onRestart: () => {
        for (const map of [this.#byKey, this.#bySpan, this.#saves, this.#coverage, this.#byWindow]) map.clear();
        this.#deletion = undefined;
        this.#holes = undefined;
      },
    });
    this.#topic = topic;
  }

  get isLoaded(): boolean {
    return this.#isLoaded;
  }

  /** It rises whenever a backfill adds a part, and once at the end of a fill from the log. */
  get backfilled(): number {
    return this.#backfilled;
  }

  get parts(): Iterable<IndexedPart> {
    return this.#byKey.values();
  }

  /** Whether it has anything but saves. */
  get hasLongWindows(): boolean {
    return this.#coverage.size > 0 || this.#byKey.size > this.#saves.size;
  }

  get isEmpty(): boolean {
    return this.#byKey.size === 0;
  }

  /** Parts that end by this time (Unix ms) may have been deleted for lack of space. It is −∞ if none were. */
  get trimmedUntilMs(): number {
    return Math.max(...this.#trimmings().map(({ toMs }) => toMs ?? -Infinity));
  }

  /** The last deletion of `windows` or `window-index`, while a window may reach back to it. */
  get deletion(): Deletion | undefined {
    return this.#deletion;
  }

  /** Checks whether a part is known to have gone with `windows`. */
  isDeleted({ fromMs, sequence }: IndexedPart): boolean {
    return this.#deletion !== undefined && fromMs < this.#deletion.toMs && sequence < this.#deletion.sequence;
  }

  get coverage(): readonly WindowCoverage[] {
    return [...this.#coverage.values()];
  }

  /** The spans whose parts have lacked samples. Some may have been filled since. */
  get holes(): readonly WindowCoverage[] {
    return (this.#holes ??= this.coverage.filter(isHole));
  }

  hasCoverage(coverage: WindowCoverage): boolean {
    return this.#coverage.has(keyOfCoverage(coverage));
  }

  /** Returns the records that are about all series of a window. */
  coverageOf(window: Selecting): readonly WindowCoverage[] {
    const found = this.#byWindow.get(window.key) ?? this.coverage.filter((each) => includes(each, window));
    this.#byWindow.set(window.key, found);
    return found;
  }

  /** Returns the start of a stage's oldest part of samples (Unix ms), or ∞ if it has none. */
  oldestMs(stage: string): number {
    let oldestMs = Infinity;
    for (const part of this.parts) {
      if (part.stage === stage && part.level === 0) oldestMs = Math.min(oldestMs, part.fromMs);
    }
    return oldestMs;
  }

  /** Returns the parts of all authors for a span. */
  partsOf(span: Pick<Span, 'level' | 'fromMs'>): readonly IndexedPart[] {
    return this.#bySpan.get(keyOfSpan(span)) ?? [];
  }

  /** Reads everything that was committed before the call. */
  refresh(signal: AbortSignal): Promise<void> {
    return this.#queue.run(async () => {
      await this.#cursor.catchUp(signal);
      // An aborted read has not reached the barrier.
      signal.throwIfAborted();
      this.#isLoaded = true;
    });
  }

  /** Reads everything that was committed before the time of an evaluation that is due. */
  async refreshFor(timeMs: number, signal: AbortSignal): Promise<void> {
    if (timeMs <= this.#freshForMs) return;
    await this.refresh(signal);
    this.#freshForMs = Math.max(this.#freshForMs, timeMs);
  }

  /** Like {@link refreshFor}, for rules that go on without this topic. */
  async refreshIfThere(timeMs: number, signal: AbortSignal): Promise<void> {
    try {
      await this.refreshFor(timeMs, signal);
    } catch (error) {
      if (!(error instanceof LogError) || error.reason !== 'unknown-topic') throw error;
    }
  }

  #apply(record: LogRecord): void {
    const key = decoder.decode(record.key ?? undefined);
    if (key.startsWith(COVERAGE_PREFIX)) {
      const coverage = record.value === null ? undefined : windowCoverageRecord.decode(record);
      this.#noteDeletion(coverage?.ok === true ? coverage.value : this.#coverage.get(key), record);
      if (coverage?.ok === true) this.#coverage.set(key, coverage.value);
      else this.#coverage.delete(key);
      if (coverage?.ok === true && coverage.value.toMs !== null && !isHole(coverage.value)) this.#backfilled++;
      this.#byWindow.clear();
      this.#holes = undefined;
      return;
    }
    const previous = this.#byKey.get(key);
    if (previous !== undefined) {
      const others = this.partsOf(previous).filter((part) => part !== previous);
      if (others.length > 0) this.#bySpan.set(keyOfSpan(previous), others);
      else this.#bySpan.delete(keyOfSpan(previous));
      this.#byKey.delete(key);
      this.#saves.delete(key);
    }
    const decoded = record.value === null ? undefined : windowPartRecord.decode(record);
    if (decoded?.ok !== true) return;
    const part = { ...decoded.value, sequence: record.offset };
    this.#byKey.set(key, part);
    if (part.stage === SAVED_STAGE) this.#saves.add(key);
    this.#bySpan.set(keyOfSpan(part), [...this.partsOf(part), part]);
    if (isBackfilled(part) && !part.writer.startsWith(LOG_WRITER)) this.#backfilled++;
  }

  #noteDeletion(coverage: WindowCoverage | undefined, { value, offset }: LogRecord): void {
    if (coverage?.stage !== DELETED_STAGE) return;
    const { toMs, atMs } = coverage;
    if (toMs === null || toMs < (this.#deletion?.toMs ?? -Infinity)) return;
    this.#deletion = value === null ? undefined : { toMs, atMs, sequence: offset };
  }

  /** Returns the record that sets {@link deletion}. */
  deletionRecord(toMs: number, atMs: number): OutgoingRecord {
    return this.coverageAddition({
      stage: DELETED_STAGE,
      matchers: [],
      tenant: null,
      fromMs: 0,
      toMs,
      keepMs: 0,
      atMs,
    });
  }

  /** Returns the record that adds a part to the index. */
  addition(part: WindowPart): OutgoingRecord {
    return { ...this.removal(part), ...windowPartRecord.encode(part) };
  }

  removal(part: WindowPart): OutgoingRecord {
    return { topic: this.#topic, partition: INDEX_PARTITION, key: encoder.encode(keyOfPart(part)), value: null };
  }

  /** Returns the records that move {@link trimmedUntilMs} on. They expire like any coverage that has ended. */
  trimming(toMs: number, atMs: number): readonly OutgoingRecord[] {
    const trimmed = { stage: TRIMMED_STAGE, matchers: [], tenant: null, fromMs: 0, toMs, keepMs: 0, atMs };
    return [this.coverageAddition(trimmed), ...this.#trimmings().map((earlier) => this.coverageRemoval(earlier))];
  }

  #trimmings(): readonly WindowCoverage[] {
    return this.coverage.filter(({ stage }) => stage === TRIMMED_STAGE);
  }

  coverageAddition(coverage: WindowCoverage): OutgoingRecord {
    return { ...this.coverageRemoval(coverage), ...windowCoverageRecord.encode(coverage) };
  }

  coverageRemoval(coverage: WindowCoverage): OutgoingRecord {
    const key = encoder.encode(keyOfCoverage(coverage));
    return { topic: this.#topic, partition: INDEX_PARTITION, key, value: null };
  }
}

function keyOfSpan({ level, fromMs }: Pick<Span, 'level' | 'fromMs'>): string {
  return `${level}/${fromMs}`;
}
