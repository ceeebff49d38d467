/** The number of cached strings. It must be a power of two. */
const SLOTS = 1024;
/** The length of the longest cached string, in bytes. */
const MAX_LENGTH = 64;

/**
 * A direct-mapped cache for the short ASCII strings that recur in headers and keys. Comparing bytes is cheaper than
 * allocating a string and creates no garbage. It holds at most 64 KiB of text.
 */
export class TextCache {
  readonly #texts: (string | undefined)[] = new Array<string | undefined>(SLOTS).fill(undefined);

  /** Decodes short ASCII input. Returns `undefined` for any other input, which the caller must decode. */
  ascii(bytes: Uint8Array, from: number, to: number): string | undefined {
    const length = to - from;
    if (length > MAX_LENGTH) return undefined;
    let hash = length;
    let all = 0;
    for (let at = from; at < to; at++) {
      const byte = bytes[at] ?? 0;
      all |= byte;
      hash = Math.imul(hash ^ byte, 0x01000193);
    }
    if (all >= 0x80) return undefined;
    const slot = (hash ^ (hash >>> 15)) & (SLOTS - 1);
    const cached = this.#texts[slot];
    if (cached !== undefined && equalsBytes(cached, bytes, from, to)) return cached;
    const text = decodeAscii(bytes, from, to);
    this.#texts[slot] = text;
    return text;
  }
}

function equalsBytes(text: string, bytes: Uint8Array, from: number, to: number): boolean {
  if (text.length !== to - from) return false;
  for (let at = from; at < to; at++) if (text.charCodeAt(at - from) !== bytes[at]) return false;
  return true;
}

function decodeAscii(bytes: Uint8Array, from: number, to: number): string {
  if (Buffer.isBuffer(bytes)) return bytes.toString('latin1', from, to);
  return Buffer.from(bytes.buffer, bytes.byteOffset + from, to - from).toString('latin1');
}
