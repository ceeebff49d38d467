import { Buffer } from 'node:buffer';

import protobuf from 'protobufjs/minimal.js';

export const VARINT = 0;
export const FIXED64 = 1;
export const BYTES = 2;
const FIXED32 = 5;

/** A 64-bit number or a length-delimited value. */
type FieldValue = bigint | Uint8Array;

interface Field {
  readonly number: number;
  readonly wireType: number;
  readonly value: FieldValue;
}

/** Reports a malformed snapshot or message. */
export class SnapshotError extends Error {}

/** Reads protobuf fields by number. Like Go, it ignores fields with an unexpected wire type. */
export class Message {
  readonly #fields: readonly Field[];

  /** @throws {SnapshotError} if the message is malformed */
  constructor(bytes: Uint8Array) {
    this.#fields = readAll(bytes, readField);
  }

  /** Returns 0 for a missing field. */
  uint(number: number): bigint {
    return this.#lastValue(number, VARINT) ?? 0n;
  }

  int(number: number): bigint | undefined {
    const value = this.#lastValue(number, VARINT);
    return value === undefined ? undefined : BigInt.asIntN(64, value);
  }

  double(number: number): number | undefined {
    const value = this.#lastValue(number, FIXED64);
    if (value === undefined) return undefined;
    const bytes = Buffer.alloc(8);
    bytes.writeBigUInt64LE(value);
    return bytes.readDoubleLE();
  }

  /**
   * Returns "" for a missing field.
   *
   * @throws {SnapshotError} if the field is not UTF-8
   */
  text(number: number): string {
    return this.optionalText(number) ?? '';
  }

  /** @throws {SnapshotError} if the field is not UTF-8 */
  optionalText(number: number): string | undefined {
    const bytes = this.#allBytes(number).at(-1);
    if (bytes === undefined) return undefined;
    try {
      return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
    } catch {
      throw new SnapshotError(`field ${number} is not UTF-8`);
    }
  }

  /**
   * Returns the field's last occurrence.
   *
   * @throws {SnapshotError} if it is malformed
   */
  message(number: number): Message | undefined {
    return this.messages(number).at(-1);
  }

  /** @throws {SnapshotError} if a message is malformed */
  messages(number: number): readonly Message[] {
    return this.#allBytes(number).map((bytes) => new Message(bytes));
  }

  /**
   * Reads a repeated field, packed or not.
   *
   * @throws {SnapshotError} if it is malformed
   */
  uints(number: number): readonly bigint[] {
    return this.#fields.flatMap((field) => {
      if (field.number !== number) return [];
      return field.value instanceof Uint8Array
        ? readAll(field.value, (reader) => toBigInt(reader.uint64()))
        : [field.value];
    });
  }

  #lastValue(number: number, wireType: number): bigint | undefined {
    const field = this.#fields.findLast((candidate) => candidate.number === number && candidate.wireType === wireType);
    return typeof field?.value === 'bigint' ? field.value : undefined;
  }

  #allBytes(number: number): readonly Uint8Array[] {
    return this.#fields.flatMap((field) =>
      field.number === number && field.value instanceof Uint8Array ? [field.value] : [],
    );
  }
}

/** @throws {SnapshotError} also if the input is truncated or a varint is too long */
function readAll<T>(bytes: Uint8Array, read: (reader: protobuf.Reader) => T): readonly T[] {
  const reader = protobuf.Reader.create(bytes);
  const values: T[] = [];
  try {
    while (reader.pos < reader.len) values.push(read(reader));
  } catch (error) {
    throw error instanceof SnapshotError ? error : new SnapshotError('it is truncated');
  }
  return values;
}

function readField(reader: protobuf.Reader): Field {
  const tag = reader.uint32();
  const number = tag >>> 3;
  const wireType = tag & 7;
  if (number === 0) throw new SnapshotError('it has an invalid field number 0');
  return { number, wireType, value: readValue(reader, wireType) };
}

function readValue(reader: protobuf.Reader, wireType: number): FieldValue {
  switch (wireType) {
    case VARINT:
      return toBigInt(reader.uint64());
    case FIXED64:
      return toBigInt(reader.fixed64());
    case BYTES:
      return reader.bytes();
    case FIXED32:
      return BigInt(reader.fixed32());
    default:
      throw new SnapshotError(`it has an unsupported wire type ${wireType}`);
  }
}

function toBigInt({ low, high }: { readonly low: number; readonly high: number }): bigint {
  return (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0);
}
