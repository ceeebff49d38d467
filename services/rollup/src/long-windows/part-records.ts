// The series of a part are written one after another, and cut into snappy-compressed records. A record belongs to one
// tenant, and a series may continue in the next record.
import { Buffer } from 'node:buffer';

import type { LogRecord, OutgoingRecord } from '@tandem/log';
import { HEADER } from '@tandem/records';
import { compress, decompress } from '@tandem/remote-write';
import { ByteReader, ByteWriter, type PartSeries, readSeries, type Span, writeSeries } from '@tandem/rules/parts';

import { type Author, keyOfPart } from './part-index.ts';

/** The uncompressed size of a record. It stays below the limit of 1 MiB even if it cannot be compressed. */
const RECORD_BYTES = 512 * 1024;

/** Where a part's records are. */
export interface PartAddress {
  readonly topic: string;
  readonly partition: number;
  /** The key of the part in the index. */
  readonly key: string;
}

/** @param partitions the partition count of `windows`, which stays the same when `deduped` grows */
export function addressOf(
  part: Author & Pick<Span, 'level' | 'fromMs'>,
  topic: string,
  partitions: number,
): PartAddress {
  return { topic, partition: part.partition % partitions, key: keyOfPart(part) };
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Returns the tombstone for one record of a part. */
export function partTombstone({ topic, partition, key }: PartAddress, number: number): OutgoingRecord {
  return { topic, partition, key: encoder.encode(`${key}/${number}`), value: null };
}

/** Encodes a part as it is iterated. The series should come in runs of one tenant. */
export function* encodePart(address: PartAddress, part: Iterable<PartSeries>): Generator<OutgoingRecord, void, void> {
  const writer = new ByteWriter();
  let tenant = '';
  let number = 0;
  function* flush(): Generator<OutgoingRecord, void, void> {
    const headers = { [HEADER.tenant]: tenant };
    for (let at = 0; at < writer.length; at += RECORD_BYTES) {
      const value = compress(writer.written.subarray(at, at + RECORD_BYTES));
      yield { ...partTombstone(address, number++), value, headers };
    }
    writer.length = 0;
  }
  for (const series of part) {
    if (series.tenant !== tenant || writer.length + series.name.length + series.data.length > RECORD_BYTES - 32) {
      yield* flush();
    }
    ({ tenant } = series);
    writeSeries(writer, series);
  }
  yield* flush();
}

/** Decodes the records of one part in order, and ignores all others. */
export class PartDecoder {
  readonly #key: string;
  /** The beginning of a series that continues in the next record. */
  #rest: Uint8Array = new Uint8Array();
  /** The number of records decoded. Decoding ends at a missing or damaged one. */
  records = 0;

  constructor(key: string) {
    this.#key = key;
  }

  decode({ key, value, headers }: LogRecord, onSeries: (series: PartSeries) => void): void {
    if (key === null || value === null || decoder.decode(key) !== `${this.#key}/${this.records}`) return;
    const inflated = decompress(value, RECORD_BYTES);
    if (!inflated.ok) return;
    this.records++;
    const reader = new ByteReader(this.#rest.length === 0 ? inflated.data : Buffer.concat([this.#rest, inflated.data]));
    const tenant = headers[HEADER.tenant] ?? '';
    for (let series = readSeries(reader, tenant); series !== undefined; series = readSeries(reader, tenant)) {
      onSeries(series);
    }
    this.#rest = reader.raw(reader.remaining);
  }
}
