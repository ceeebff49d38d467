/** Protobuf wire types. The walk rejects groups (3 and 4). */
export const VARINT = 0;
export const FIXED64 = 1;
export const LENGTH_DELIMITED = 2;

/** Reads protobuf that the walk has already validated, so it needs no bounds checks. */
export class Cursor {
  /** Offset of the next byte. */
  at = 0;
  readonly data: Uint8Array;
  readonly view: DataView;

  constructor(data: Uint8Array) {
    this.data = data;
    this.view = new DataView(data.buffer, data.byteOffset, data.byteLength);
  }

  /** Reads a varint of at most 32 bits. */
  uint32(): number {
    let value = 0;
    for (let scale = 1; ; scale *= 128) {
      const byte = this.data[this.at++] ?? 0;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
  }

  /** Reads a tag: field number << 3 | wire type. */
  tag(): number {
    return this.uint32();
  }

  /** Reads a length prefix and returns the field's end offset. */
  end(): number {
    const length = this.uint32();
    return this.at + length;
  }

  /** Skips a field's value. */
  skip(tag: number): void {
    switch (tag & 7) {
      case VARINT:
        while ((this.data[this.at++] ?? 0) > 0x7f);
        break;
      case FIXED64:
        this.at += 8;
        break;
      case LENGTH_DELIMITED:
        this.at = this.end();
        break;
      default:
        this.at += 4;
    }
  }
}

/** Whether the bytes from `from` up to `to` are exactly those of `text`. */
export function spanEquals(data: Uint8Array, from: number, to: number, text: Uint8Array): boolean {
  const length = to - from;
  if (length !== text.length) return false;
  for (let i = 0; i < length; i++) {
    if (data[from + i] !== text[i]) return false;
  }
  return true;
}

/** A byte order mark in a label is an ordinary character. */
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

export function textOf(data: Uint8Array, from: number, to: number): string {
  return decoder.decode(data.subarray(from, to));
}
