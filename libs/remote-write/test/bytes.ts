/** These helpers build protobuf that no encoder would produce. */
export const varint = (value: number | bigint): number[] => {
  if (value >= 0 && value <= 0x7f) return [Number(value)];
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, BigInt(value));
  for (; rest > 0x7fn; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  return [...bytes, Number(rest)];
};

/** `flat` is many times slower, and some requests have megabytes. */
function joined(parts: readonly (readonly number[])[]): number[] {
  const bytes: number[] = [];
  for (const part of parts) for (const byte of part) bytes.push(byte);
  return bytes;
}

/** A length-delimited field. */
export const message = (number: number, ...parts: readonly (readonly number[])[]): number[] => {
  const body = joined(parts);
  return varint((number << 3) | 2).concat(varint(body.length), body);
};

export const text = (number: number, value: string): number[] => message(number, [...Buffer.from(value)]);

export const integer = (number: number, value: number | bigint): number[] => [...varint(number << 3), ...varint(value)];

/** Encodes a fixed64 field from big-endian hex. */
export const fixed64 = (number: number, hex: string): number[] => [
  ...varint((number << 3) | 1),
  ...Buffer.from(hex, 'hex').reverse(),
];

export const request = (...parts: readonly (readonly number[])[]): Uint8Array => {
  const all = joined(parts);
  const bytes = new Uint8Array(all.length);
  bytes.set(all);
  return bytes;
};

/** A double that stands for the stale marker until {@link withStaleMarkers}: JavaScript may alter the bits of a NaN. */
export const STALE_STANDIN = 1.2345678901234567e-301;

const STANDIN = Buffer.alloc(8);
STANDIN.writeDoubleLE(STALE_STANDIN);
const MARKER = Buffer.from('7ff0000000000002', 'hex').reverse();

/** Replaces every stand-in with the stale marker. */
export function withStaleMarkers(bytes: Uint8Array): Uint8Array {
  const marked = Buffer.from(bytes);
  for (let at = marked.indexOf(STANDIN); at >= 0; at = marked.indexOf(STANDIN, at)) MARKER.copy(marked, at);
  return Uint8Array.from(marked);
}
