import { LogError, type OutgoingRecord, type RecordAppender } from '@tandem/log';

import { UnfitError } from './format.ts';

export function bytesOf({ key, value }: OutgoingRecord): number {
  return (key?.length ?? 0) + (value?.length ?? 0);
}

/**
 * Writes the records of requests. Kafka takes each partition's share by itself, so this keeps a request that fails from
 * being written over and over in the partitions that work.
 */
export class TopicWriter {
  readonly #producer: RecordAppender;
  /** The partitions that have all their records of a request that has failed elsewhere, by its body. */
  readonly #done = new WeakMap<object, { readonly partitions: number; readonly written: Set<number> }>();
  /** The size of the largest record that the topic has taken since it last refused one. */
  #provenBytes = 0;

  constructor(producer: RecordAppender) {
    this.#producer = producer;
  }

  /**
   * @param body the same object for each attempt
   * @throws {LogError} or {UnfitError}
   */
  async write(body: object, records: readonly OutgoingRecord[], partitions: number): Promise<void> {
    const before = this.#done.get(body);
    const written = before?.partitions === partitions ? before.written : new Set<number>();
    const open = records.filter(({ partition }) => !written.has(partition));
    const trial = this.#trialOf(open);
    if (trial !== undefined) await this.#append([trial]);
    const shares = new Map<number, OutgoingRecord[]>();
    for (const record of open) {
      if (!shares.has(record.partition)) shares.set(record.partition, []);
      if (record !== trial) shares.get(record.partition)?.push(record);
    }
    this.#done.set(body, { partitions, written });
    const appends = [...shares].map(async ([partition, share]) => {
      await this.#append(share);
      written.add(partition);
    });
    for (const result of await Promise.allSettled(appends)) if (result.status === 'rejected') throw result.reason;
    this.#done.delete(body);
  }

  /**
   * A request is divided and sent again if a record is too large. So a series that may be goes first and alone, with its
   * first sample: nothing has been written then if it fails.
   */
  #trialOf(records: readonly OutgoingRecord[]): OutgoingRecord | undefined {
    const largest = largestOf(records);
    if (largest === undefined || bytesOf(largest) <= this.#provenBytes) return undefined;
    return records.find((record) => hasSameKey(record, largest));
  }

  async #append(records: readonly OutgoingRecord[]): Promise<void> {
    const largest = largestOf(records);
    if (largest === undefined) return;
    try {
      await this.#producer.append(records);
      this.#provenBytes = Math.max(this.#provenBytes, bytesOf(largest));
    } catch (error) {
      if (!(error instanceof LogError && error.reason === 'too-large')) throw error;
      this.#provenBytes = 0;
      const message = `a record of ${bytesOf(largest)} bytes is too large for the topic "${largest.topic}"`;
      throw new UnfitError('size', `${message} (raise its max.message.bytes)`);
    }
  }
}

function largestOf(records: readonly OutgoingRecord[]): OutgoingRecord | undefined {
  let [largest] = records;
  for (const record of records) if (largest === undefined || bytesOf(record) > bytesOf(largest)) largest = record;
  return largest;
}

/** A series that occurs several times in a request has a new copy of its key each time. */
function hasSameKey({ key }: OutgoingRecord, other: OutgoingRecord): boolean {
  return key === null || other.key === null ? key === other.key : Buffer.compare(key, other.key) === 0;
}
