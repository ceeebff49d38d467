import { Buffer } from 'node:buffer';

import type { RecordHeaders } from '@tandem/log';
import avro from 'avsc';

import { isReadableVersion, RECORD_VERSION } from '../headers/kinds.ts';
import { HEADER } from '../headers/values.ts';
import type { AvroSchema } from '../shapes.ts';

export interface EncodedRecord {
  readonly value: Uint8Array;
  readonly headers: RecordHeaders;
}

export type AvroResult<T> =
  | { readonly ok: true; readonly value: T }
  /** The problem is a log message such as `cannot read Election: …`. */
  | { readonly ok: false; readonly problem: string };

export interface AvroRecordOptions<T = unknown> extends AvroSchema<T> {
  /** Schemas of the previous version that must remain readable. */
  readonly previous?: readonly AvroSchema[];
}

interface StoredRecord {
  readonly value: Uint8Array | null;
  readonly headers: RecordHeaders;
}

const MARKER = 0xc301;
/** Marker and fingerprint. */
const PROLOGUE_BYTES = 10;

type Decode = (bytes: Buffer) => unknown;

/**
 * Encodes and decodes one record type in Avro's single-object encoding: `C3 01`, the schema's fingerprint
 * (little-endian), then the body.
 *
 * A new version may only append fields that have defaults. A reader decodes the previous version with that version's
 * schema. It decodes the next version with its own schema and ignores the trailing bytes.
 */
export class AvroRecord<T> {
  readonly #options: AvroRecordOptions;
  readonly #prologue = Buffer.alloc(PROLOGUE_BYTES);
  #compiled: Compiled | undefined;

  /** Schemas are compiled on first use, because most processes need only a few record types. */
  constructor(options: AvroRecordOptions<T>) {
    this.#options = options;
    this.#prologue.writeUInt16BE(MARKER, 0);
    littleEndian(options.fingerprint).copy(this.#prologue, 2);
  }

  encode(value: T): EncodedRecord {
    return this.wrap(this.#codec().type.toBuffer(value));
  }

  /** Makes a record from a copy of a body that is already in the current schema. */
  wrap(body: Uint8Array): EncodedRecord {
    return { value: Buffer.concat([this.#prologue, body]), headers: { [HEADER.version]: String(RECORD_VERSION) } };
  }

  /** Decodes a record of the current or an adjacent version. */
  decode(record: StoredRecord): AvroResult<T> {
    return this.#decode(
      record,
      (fingerprint, isNewer) => this.#codec().readers.get(fingerprint) ?? (isNewer ? this.#decodePrefix : undefined),
    );
  }

  /** Decodes a record of the current or the next version with a reader of the current schema, which may throw. */
  decodeWith<Value>(record: StoredRecord, read: (body: Uint8Array) => Value): AvroResult<Value> {
    return this.#decode(record, (fingerprint, isNewer) =>
      isNewer || fingerprint === this.#options.fingerprint ? read : undefined,
    );
  }

  #decode<Value>(
    record: StoredRecord,
    readerOf: (fingerprint: string, isNewer: boolean) => Decode | undefined,
  ): AvroResult<Value> {
    if (record.value === null) return this.#problem('it has no value');
    const version = Number(record.headers[HEADER.version]);
    if (!isReadableVersion(version)) return this.#problem(`version ${version} is too far from ${RECORD_VERSION}`);
    const bytes = Buffer.from(record.value.buffer, record.value.byteOffset, record.value.byteLength);
    if (bytes.length < PROLOGUE_BYTES || bytes.readUInt16BE(0) !== MARKER) {
      return this.#problem('it is not in single-object encoding');
    }
    const fingerprint = Buffer.from(bytes.subarray(2, PROLOGUE_BYTES)).reverse().toString('hex');
    const reader = readerOf(fingerprint, version > RECORD_VERSION);
    if (reader === undefined) return this.#problem(`schema ${fingerprint} is not known`);
    try {
      return { ok: true, value: reader(bytes.subarray(PROLOGUE_BYTES)) as Value };
    } catch (error) {
      return this.#problem(error instanceof Error ? error.message : String(error));
    }
  }

  /** Decodes the known fields of a newer version and ignores the appended ones. */
  readonly #decodePrefix: Decode = (bytes) => {
    const { value, offset } = this.#codec().type.decode(bytes, 0) as {
      readonly value: unknown;
      readonly offset: number;
    };
    if (offset < 0) throw new Error('truncated buffer');
    return value;
  };

  #codec(): Compiled {
    return (this.#compiled ??= compile(this.#options));
  }

  #problem(cause: string): AvroResult<never> {
    return { ok: false, problem: `cannot read ${this.#codec().name}: ${cause}` };
  }
}

interface Compiled {
  readonly type: avro.Type;
  readonly name: string;
  /** Decoders, keyed by the fingerprint of the writer's schema. */
  readonly readers: ReadonlyMap<string, Decode>;
}

function compile({ schema, fingerprint, previous = [] }: AvroRecordOptions): Compiled {
  const type = avro.Type.forSchema(schema as avro.Schema);
  const readers = new Map<string, Decode>([[fingerprint, (bytes) => type.fromBuffer(bytes) as unknown]]);
  for (const { schema: before, fingerprint: writtenBy } of previous) {
    const resolver = type.createResolver(avro.Type.forSchema(before as avro.Schema));
    readers.set(writtenBy, (bytes) => type.fromBuffer(bytes, resolver) as unknown);
  }
  return { type, name: type.branchName?.replace(/^.*\./u, '') ?? 'record', readers };
}

function littleEndian(fingerprint: string): Buffer {
  return Buffer.from(fingerprint, 'hex').reverse();
}

/** An Avro record type that shares its topic with others and is identified by the `kind` header. */
export class KindRecord<T> {
  readonly #kind: string;
  readonly #record: AvroRecord<T>;

  constructor(kind: string, schema: AvroSchema<T>) {
    this.#kind = kind;
    this.#record = new AvroRecord<T>(schema);
  }

  is(headers: RecordHeaders): boolean {
    return headers[HEADER.kind] === this.#kind;
  }

  encode(value: T): EncodedRecord {
    const { value: bytes, headers } = this.#record.encode(value);
    return { value: bytes, headers: { ...headers, [HEADER.kind]: this.#kind } };
  }

  decode(record: Parameters<AvroRecord<T>['decode']>[0]): AvroResult<T> {
    return this.#record.decode(record);
  }
}
