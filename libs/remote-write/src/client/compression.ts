import { compressZstd } from '@tandem/runtime/zstd';

import { toCompact } from '../compact/compact.ts';
import { NoMemoryError } from '../problem.ts';
import { COMPACT_CONTENT_ENCODING } from '../protocol.ts';
import { compress, inflate } from '../snappy/snappy.ts';
import type { WriteOutcome } from './outcome.ts';

/** `zstd` is VictoriaMetrics' protocol, and only another Tandem reads `compact`. */
export type Compression = 'snappy' | 'zstd' | 'compact';

const ENCODINGS = {
  zstd: {
    headers: { 'content-encoding': 'zstd', 'x-victoriametrics-remote-write-version': '1' },
    encode: (data: Uint8Array): Uint8Array => compressZstd(data),
  },
  compact: { headers: { 'content-encoding': COMPACT_CONTENT_ENCODING }, encode: toCompact },
};

/** Stores answer a body that they cannot decompress with one of these, and a proxy's firewall with 403. */
const UNREADABLE: ReadonlySet<number | undefined> = new Set([400, 403, 415, 422, 500]);
/** The target may have been upgraded after this long. */
export const FALLBACK_MS = 600_000;

type Post = (body: Uint8Array, headers?: Readonly<Record<string, string>>) => Promise<WriteOutcome>;

/**
 * Sends bodies in a smaller encoding while the target reads it, and else in snappy. An empty request tells a target
 * that does not know the encoding from one that refuses the samples, so that neither gets a sample twice.
 */
export class SmallerEncoding {
  readonly #encoding: (typeof ENCODINGS)[keyof typeof ENCODINGS];
  readonly #now: () => number;
  readonly #onFallback: (answer: string) => void;
  #fellBackAtMs = -Infinity;

  constructor(compression: keyof typeof ENCODINGS, now: () => number, onFallback: (answer: string) => void) {
    this.#encoding = ENCODINGS[compression];
    this.#now = now;
    this.#onFallback = onFallback;
  }

  async send(block: Uint8Array, post: Post): Promise<WriteOutcome> {
    const { headers } = this.#encoding;
    const body = this.#hasFallenBack() ? undefined : this.#encode(block);
    if (body === undefined) return post(block);
    const outcome = await post(body, headers);
    if (outcome.outcome === 'delivered') return { ...outcome, sentBytes: body.length };
    if (!UNREADABLE.has(outcome.status)) return outcome;
    const empty = compress(new Uint8Array());
    if ((await post(this.#encode(empty) ?? empty, headers)).outcome === 'delivered') return outcome;
    const plain = await post(block);
    // A target that fails both ways has another reason.
    if (plain.outcome === 'delivered' && !this.#hasFallenBack()) {
      this.#fellBackAtMs = this.#now();
      this.#onFallback(outcome.message);
    }
    return plain;
  }

  #hasFallenBack(): boolean {
    return Math.abs(this.#now() - this.#fellBackAtMs) < FALLBACK_MS;
  }

  /** A block that is damaged, or for which there is no memory, goes as it is. */
  #encode(block: Uint8Array): Uint8Array | undefined {
    try {
      const encoded = inflate(block, Infinity, this.#encoding.encode);
      return encoded.ok ? encoded.value : undefined;
    } catch (error) {
      if (error instanceof RangeError || error instanceof NoMemoryError) return undefined;
      throw error;
    }
  }
}
