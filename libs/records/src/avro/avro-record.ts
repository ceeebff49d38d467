import { Buffer } from 'node:buffer';

import type { RecordHeaders } from '@tandem/log';
import avro from 'avsc';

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

interface StoredRecord {
  readonly value: Uint8Array | null;
  readonly headers: RecordHeaders;
}

const MARKER = 0xc301;
/** Marker and fingerprint. */
const PROLOGUE_BYTES = 10;

/**
 * Encodes and decodes one record type in Avro's single-object encoding: `C3 01`, the schema's fingerprint
 * (little-endian), then the body. A record with another fingerprint is refused.
 */
export class AvroRecord<T> {
  readonly #schema: AvroSchema<T>;
  readonly #prologue = Buffer.alloc(PROLOGUE_BYTES);
  #compiled: avro.Type | undefined;

  constructor(schema: AvroSchema<T>) {
    this.#schema = schema;
    this.#prologue.writeUInt16BE(MARKER, 0);
    Buffer.from(schema.fingerprint, 'hex').reverse().copy(this.#prologue, 2);
  }

  encode(value: T): EncodedRecord {
    return this.wrap(this.#type().toBuffer(value));
  }

  /** Makes a record from a copy of a body that is already encoded. */
  wrap(body: Uint8Array): EncodedRecord {
    return { value: Buffer.concat([this.#prologue, body]), headers: {} };
  }

  decode(record: StoredRecord): AvroResult<T> {
    return this.decodeWith(record, (body) => this.#type().fromBuffer(body) as T);
  }

  /** Checks the prologue, and leaves the body to `read`, which may throw. */
  decodeWith<Value>({ value }: StoredRecord, read: (body: Buffer) => Value): AvroResult<Value> {
    if (value === null) return this.#problem('it has no value');
    const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
    if (bytes.length < PROLOGUE_BYTES || bytes.readUInt16BE(0) !== MARKER) {
      return this.#problem('it is not in single-object encoding');
    }
    if (this.#prologue.compare(bytes, 0, PROLOGUE_BYTES) !== 0) {
      const fingerprint = Buffer.from(bytes.subarray(2, PROLOGUE_BYTES)).reverse().toString('hex');
      return this.#problem(`schema ${fingerprint} is not known`);
    }
    try {
      return { ok: true, value: read(bytes.subarray(PROLOGUE_BYTES)) };
    } catch (error) {
      return this.#problem(error instanceof Error ? error.message : String(error));
    }
  }

  /** The schema is compiled on first use, because most processes need only a few record types. */
  #type(): avro.Type {
    return (this.#compiled ??= avro.Type.forSchema(this.#schema.schema as avro.Schema));
  }

  #problem(cause: string): AvroResult<never> {
    const name = this.#type().branchName?.replace(/^.*\./u, '') ?? 'record';
    return { ok: false, problem: `cannot read ${name}: ${cause}` };
  }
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
    return { value: this.#record.encode(value).value, headers: { [HEADER.kind]: this.#kind } };
  }

  decode(record: Parameters<AvroRecord<T>['decode']>[0]): AvroResult<T> {
    return this.#record.decode(record);
  }
}
