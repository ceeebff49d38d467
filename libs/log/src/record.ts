/** Short strings that can be read without decoding the value. All drivers encode them as UTF-8. */
export type RecordHeaders = Readonly<Record<string, string>>;

/** A record to append. */
export interface OutgoingRecord {
  readonly topic: string;
  /** The writer chooses the partition (see `partitionOf`). Order is preserved only within a partition. */
  readonly partition: number;
  readonly key: Uint8Array | null;
  /** `null` is a tombstone: on a compacted topic it removes the key. */
  readonly value: Uint8Array | null;
  readonly headers?: RecordHeaders;
  /** The caller gives the value away. The log may free it once it is stored, if it has a buffer to itself. */
  readonly isTransient?: boolean;
  /** The append time that it had in another log, Unix ms. Only a Kafka topic that `isBeingFilled` keeps it. */
  readonly appendedMs?: number;
}

/** Returns the buffer that the log may free: that of a transient value which shares it with nothing else. */
export function transientBufferOf({
  isTransient,
  value,
}: Pick<OutgoingRecord, 'value' | 'isTransient'>): ArrayBuffer | undefined {
  const isWhole = isTransient === true && value !== null && value.length === value.buffer.byteLength;
  return isWhole ? (value.buffer as ArrayBuffer) : undefined;
}

/** A record read from the log. The reader may keep it, but must not modify it, because others may share its bytes. */
export interface LogRecord {
  readonly offset: number;
  /** Log append time in Unix milliseconds: the log's own clock, never the sender's. It goes back if that does. */
  readonly timestampMs: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: RecordHeaders;
}

/** Consecutive records of one partition. Compaction and transaction markers can leave gaps in the offsets. */
export interface RecordBatch {
  readonly topic: string;
  readonly partition: number;
  readonly records: readonly LogRecord[];
  /** The offset to resume from, past the last record and any invisible offsets after it. */
  readonly nextOffset: number;
  /** The end of the partition when the batch was read; `end - nextOffset` is the lag in offsets. */
  readonly end: number;
  /**
   * Set if retention removed unread records, from this offset up to the batch's first record. Each gap is reported
   * once.
   */
  readonly lostFrom?: number;
  /** Set if compaction may have removed records since the previous batch. See `ReadRequest.reportsCompaction`. */
  readonly isCompacted?: boolean;
}

/** Records that retention removed before they were read. */
export interface LostRange {
  readonly topic: string;
  readonly partition: number;
  /** First offset that was not read. */
  readonly from: number;
  /** The offset at which reading resumed. At most `to - from` records were lost. */
  readonly to: number;
}

/** Returns the range that was lost before a batch, if any. */
export function lostBefore({ topic, partition, lostFrom, records, nextOffset }: RecordBatch): LostRange | undefined {
  return lostFrom === undefined
    ? undefined
    : { topic, partition, from: lostFrom, to: records[0]?.offset ?? nextOffset };
}

/** The location of an appended record. */
export interface Position {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}
