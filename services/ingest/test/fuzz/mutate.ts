// Changes to an input that keep most of its structure, so that they reach deep into a parser.
import type { Random } from '@tandem/testing';

/** A field of protobuf. `content` is set if it has a length. */
interface Field {
  readonly whole: Buffer;
  readonly tag: Buffer;
  readonly content: Buffer | undefined;
}

export function varint(value: number): Buffer {
  return Buffer.from(value < 0x80 ? [value] : [(value % 0x80) | 0x80, ...varint(Math.floor(value / 0x80))]);
}

const FILLERS = ['a', 'm ', '\u0001', '<', 'é', '\u2028', '_.', '"', '/'];

/** Each order of magnitude is equally likely. */
function sizeUpTo(random: Random, most: number): number {
  return Math.floor(Math.max(1, most) ** random.next());
}

/** Overwrites, moves or cuts a few bytes. */
export function damage(random: Random, input: Uint8Array): Buffer {
  const bytes = Buffer.from(input);
  const place = (): number => random.between(0, Math.max(0, bytes.length - 1));
  for (let left = random.between(1, 3); left > 0; left--) {
    if (random.chance(0.8)) bytes[place()] = random.pick([0, 1, 0x7f, 0x80, 0xff, random.between(0, 255)]);
    else bytes.copy(bytes, place(), place(), place());
  }
  return random.chance(0.1) ? bytes.subarray(0, place()) : bytes;
}

/** Repeats, fills, moves, removes or damages one field of a protobuf message at any depth, and corrects the lengths. */
export function mutateProtobuf(random: Random, message: Buffer, room: number): Buffer {
  const fields = fieldsOf(message);
  if (fields.length === 0) return damage(random, message);
  const at = random.between(0, fields.length - 1);
  const parts = fields.map(({ whole }) => whole);
  const { whole, tag, content } = random.pick(fields.slice(at, at + 1));
  const holding = (bytes: Buffer): Buffer => Buffer.concat([tag, varint(bytes.length), bytes]);
  if (content !== undefined && fieldsOf(content).length > 0 && random.chance(0.8)) {
    return Buffer.concat(parts.with(at, holding(mutateProtobuf(random, content, room))));
  }
  const repeated = (piece: Buffer): Buffer =>
    piece.length === 0 ? piece : Buffer.alloc(piece.length * sizeUpTo(random, room / piece.length), piece);
  const changes = [
    () => parts.with(at, repeated(whole)),
    () => parts.with(at, holding(repeated(Buffer.from(random.pick(FILLERS))))),
    () => parts.with(at, holding(repeated(content ?? whole))),
    () => parts.with(at, holding(damage(random, content ?? whole))),
    () => parts.with(at, Buffer.concat([tag, varint(sizeUpTo(random, 2 ** 53) - 1)])),
    () => parts.toSpliced(at, 1),
    () => parts.toSpliced(at, 1).toSpliced(random.between(0, parts.length), 0, whole),
  ];
  return Buffer.concat(random.pick(changes)());
}

/** Returns nothing if the bytes are no message, or have too many fields to list them quickly. */
function fieldsOf(message: Buffer): readonly Field[] {
  const fields: Field[] = [];
  let at = 0;
  const read = (): number => {
    for (let value = 0, scale = 1; ; scale *= 0x80) {
      const byte = message[at++] ?? 0;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
  };
  while (at < message.length && fields.length < 1000) {
    const from = at;
    const type = read() % 8;
    const tag = message.subarray(from, at);
    const value = type === 0 || type === 2 ? read() : 0;
    const length = [0, 8, value, undefined, undefined, 4][type];
    if (length === undefined) return [];
    const content = type === 2 ? message.subarray(at, at + length) : undefined;
    fields.push({ tag, content, whole: message.subarray(from, (at += length)) });
  }
  return at === message.length ? fields : [];
}

/** Fills one text or repeats one item of a JSON value at any depth. */
export function mutateJson(random: Random, value: unknown, room: number): unknown {
  if (typeof value !== 'object' || value === null) return random.pick(FILLERS).repeat(sizeUpTo(random, room / 6));
  const entries: [string, unknown][] = Object.entries(value);
  if (entries.length === 0) return null;
  const [key, item] = random.pick(entries);
  if (!Array.isArray(value)) return { ...value, [key]: mutateJson(random, item, room) };
  if (random.chance(0.8)) return value.with(Number(key), mutateJson(random, item, room));
  return Array.from({ length: sizeUpTo(random, room / JSON.stringify(item).length) }, () => item);
}
