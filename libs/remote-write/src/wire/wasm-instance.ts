import type { Protocol } from '../protocol.ts';
import { SNAPPY_WASM } from './generated/snappy-wasm.ts';
import { WALK_WASM } from './generated/walk-wasm.ts';
import { problemOf, WalkError } from './walk-error.ts';

/** Node's type definitions lack WebAssembly, so the parts in use are declared here. */
interface Memory {
  readonly buffer: ArrayBuffer;
  grow(pages: number): number;
}
declare const WebAssembly: {
  readonly Memory: new (limits: { readonly initial: number }) => Memory;
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (
    module: object,
    imports: { readonly env: { readonly memory: Memory } },
  ) => { readonly exports: object };
  readonly RuntimeError: new () => Error;
};

interface SnappyExports {
  /** Returns the number of noted elements plus one, or 0 if the block is corrupt or has the wrong length. */
  inflate(blockLength: number, length: number): number;
}

/** The exports of `wasm/module.as`. They trap on an invalid request. */
export interface WalkExports {
  /** Returns a cheap upper bound on the memory that a walk needs. */
  estimatedBytes(protocol: number, length: number): number;
  /** Counts the exact needs for {@link countedBytes}. After a trap, the counts cover the input up to the problem. */
  count(protocol: number, length: number): void;
  countedBytes(protocol: number, length: number): number;
  begin(
    protocol: number,
    length: number,
    purpose: number,
    clusterLength: number,
    replicaLength: number,
    watchedLength: number,
  ): void;
  next(): number;
  rewriteNext(dropped: number): number;
  /** Lists the next batch of items, optionally rewriting their series. Returns 0 at the end. */
  nextBatch(writes: number): number;
  /** Lists the next runs of one target or name. Returns 0 at the end. */
  nextRuns(mode: number): number;
  /** Makes a {@link nextBatch} that does not write also compress a 1.0 request without its replica label, if it can. */
  beginRecode(): number;
  /** Returns the end of the block's elements, or 0 if there is no block. */
  finishRecode(): number;
  finishRewrite(): number;
  beginSum(): void;
  sum(): number;
  /** These two read a 2.0 request on their own, without {@link begin}. */
  downgrade(length: number, limit: number, maxBytes: number): number;
  removeBlanked(length: number, target: number): number;
  /** See `merger.ts`. */
  beginMerge(numbersAt: number, tableAt: number, slots: number, symbolsAt: number, seriesAt: number): void;
  addToMerge(length: number): void;
  finishMerge(): number;
}

const MIB = 1_048_576;
const PAGE = 65_536;
/** Address of the request, which also bounds the compressed block below it. See `memory.as` and `snappy.wat`. */
export const DATA = 4 * MIB;
const MAX_INFLATED = 8 * MIB;
/** Address at which `snappy.wat` notes block elements. */
const NOTES = DATA - 4096;
/** The decoder's table lies between the compressed block and the notes. */
const MAX_BLOCK = NOTES - 2048;
/** Zero padding after the request. It must match `memory.as`. */
const SLACK = 64;
/** This list space suffices for all but unusual requests. The OS only commits pages that are touched. */
const LISTS = 8 * MIB;
/** This allows a series of a million samples. */
const MAX_LISTS = 64 * MIB;
/** Word index of the request-level results. */
export const REQUEST = 0x500 / 4;

let modules: { readonly snappy: object; readonly walk: object } | undefined;

/**
 * A WebAssembly memory with the modules that decompress and walk a request in it. Reusing it avoids garbage, whereas a
 * buffer per request makes V8 mark its whole heap up to a dozen times a second.
 */
export class WasmInstance {
  readonly #memory: Memory;
  readonly #snappy: SnappyExports;
  readonly walk: WalkExports;
  bytes: Uint8Array<ArrayBuffer>;
  words: Int32Array<ArrayBuffer>;
  doubles: Float64Array<ArrayBuffer>;
  /** Number of elements noted for the last decompressed block. */
  noted = 0;

  /**
   * @param maxBytes the largest request to hold, in addition to the usual list space
   * @throws WalkError `no-memory`
   */
  constructor(maxBytes: number = MAX_INFLATED) {
    modules ??= { snappy: compileModule(SNAPPY_WASM), walk: compileModule(WALK_WASM) };
    const size = DATA + Math.max(maxBytes, MAX_INFLATED) + LISTS;
    this.#memory = allocate(size, () => new WebAssembly.Memory({ initial: Math.ceil(size / PAGE) }));
    const imports = { env: { memory: this.#memory } };
    this.#snappy = new WebAssembly.Instance(modules.snappy, imports).exports as SnappyExports;
    this.walk = new WebAssembly.Instance(modules.walk, imports).exports as WalkExports;
    this.bytes = new Uint8Array(this.#memory.buffer);
    this.words = new Int32Array(this.#memory.buffer);
    this.doubles = new Float64Array(this.#memory.buffer);
  }

  /** Checks that a block and its declared output fit in the default memory. */
  static fits(block: Uint8Array, length: number): boolean {
    return block.length <= MAX_BLOCK && length <= MAX_INFLATED;
  }

  /**
   * Decompresses a block that {@link fits} and has a valid length prefix.
   *
   * @returns bytes that are valid until the next call, or `undefined` if the block is corrupt
   */
  inflate(block: Uint8Array, length: number): Uint8Array<ArrayBuffer> | undefined {
    this.bytes.set(block);
    const result = this.#snappy.inflate(block.length, length);
    if (result === 0) return undefined;
    this.noted = result - 1;
    return this.bytes.subarray(DATA, DATA + length);
  }

  /** Copies an uncompressed request into the memory. */
  put(data: Uint8Array): void {
    this.bytes.set(data, DATA);
  }

  /** Checks that the memory is large enough to walk the loaded request. */
  hasRoom(protocol: Protocol, length: number): boolean {
    return length + DATA + SLACK <= this.bytes.length && this.#estimatedBytes(protocol, length) <= this.bytes.length;
  }

  /**
   * Grows the memory for the loaded request, which invalidates existing views.
   *
   * @throws WalkError `too-large` if the lists would be disproportionate, or `no-memory`
   */
  makeRoom(protocol: Protocol, length: number): void {
    const room = this.#estimatedBytes(protocol, length);
    const missing = room - this.bytes.length;
    if (missing <= 0) return;
    if (room > DATA + 2 * (length + SLACK) + MAX_LISTS) {
      throw new WalkError('too-large', 'the request has too many symbols, or too many samples or labels in one series');
    }
    allocate(room, () => this.#memory.grow(Math.ceil(missing / PAGE)));
    this.bytes = new Uint8Array(this.#memory.buffer);
    this.words = new Int32Array(this.#memory.buffer);
    this.doubles = new Float64Array(this.#memory.buffer);
  }

  /** Converts a trap caused by an invalid request into a WalkError. Other errors are returned unchanged. */
  problemOf(error: unknown): unknown {
    const code = this.words[REQUEST] ?? 0;
    if (!(error instanceof WebAssembly.RuntimeError) || code === 0) return error;
    return problemOf(code, this.words[REQUEST + 1] ?? 0, (this.words[REQUEST + 2] ?? 0) >>> 0);
  }

  /** Returns the estimate if it fits, and the exact size otherwise. */
  #estimatedBytes(protocol: Protocol, length: number): number {
    const version = protocol === 'v1' ? 1 : 2;
    const estimate = this.walk.estimatedBytes(version, length);
    if (estimate <= this.bytes.length) return estimate;
    try {
      this.walk.count(version, length);
    } catch (error) {
      // The walk will report this problem or an earlier one.
      if (!(error instanceof WebAssembly.RuntimeError)) throw error;
    }
    return this.walk.countedBytes(version, length);
  }
}

/** Converts an allocation failure into the problem `no-memory`. */
function allocate<T>(bytes: number, make: () => T): T {
  try {
    return make();
  } catch (error) {
    if (!(error instanceof RangeError) && !(error instanceof TypeError)) throw error;
    const mib = Math.ceil(bytes / MIB);
    throw new WalkError('no-memory', `cannot allocate ${mib} MiB of memory for the request: ${error.message}`);
  }
}

function compileModule(base64: string): object {
  return new WebAssembly.Module(Buffer.from(base64, 'base64'));
}

/** A byte range. `from` is inclusive and `to` exclusive. */
export interface ByteSpan {
  readonly from: number;
  readonly to: number;
}

/** A literal or copy in a snappy block. */
export interface BlockElement {
  /** Position in the compressed block. */
  readonly from: number;
  readonly to: number;
  /** Position of its output in the decompressed bytes. */
  readonly bytes: ByteSpan;
}

/** The decoder notes elements that write or copy the first bytes of output. Both limits must match `snappy.wat`. */
const NOTED_BYTES = 1024;
const MAX_NOTED = 203;
/** A note has five words: start and end in the block, start and end in the output, and the copy source. */
const WORDS = 5;

/**
 * Returns the last block's elements that write or copy the given bytes, or `undefined` if the notes are incomplete.
 */
export function elementsOf(
  { words, noted }: WasmInstance,
  { from, to }: ByteSpan,
): readonly BlockElement[] | undefined {
  if (to > NOTED_BYTES || noted >= MAX_NOTED) return undefined;
  const elements: BlockElement[] = [];
  for (let index = 0; index < noted; index++) {
    const word = (field: number): number => words[NOTES / 4 + index * WORDS + field] ?? 0;
    const bytes = { from: word(2), to: word(3) };
    const source = { from: word(4), to: word(4) + bytes.to - bytes.from };
    const isTouched = [bytes, source].some((span) => span.from < to && span.to > from);
    if (isTouched) elements.push({ from: word(0), to: word(1), bytes });
  }
  return elements;
}
