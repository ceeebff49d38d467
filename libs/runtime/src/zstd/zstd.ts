import { readFileSync } from 'node:fs';

export type ZstdResult<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly reason: 'too-large' | 'corrupt'; readonly message: string };

/** The functions of the reference library that are used. All arguments are addresses in its memory or sizes. */
interface Library {
  readonly memory: Memory;
  readonly malloc: Native;
  readonly free: Native;
  readonly compressBound: Native;
  readonly compress: (to: number, capacity: number, from: number, length: number, level: number) => number;
  readonly decompress: (to: number, capacity: number, from: number, length: number) => number;
}

type Native = (...args: number[]) => number;

interface Memory {
  readonly buffer: ArrayBuffer;
  grow(pages: number): number;
}

/** Node's types lack WebAssembly. */
declare const WebAssembly: {
  Module: new (bytes: Uint8Array) => object;
  Instance: new (module: object, imports: object) => { exports: object };
};

/** The build has shortened its names. Its package's `zstd.js` says what each stands for. */
type Exports = { f: Memory } & Record<'g' | 'i' | 'j' | 'l' | 'n' | 'q' | 's' | 't', Native>;

const PAGE_BYTES = 1 << 16;
/** The library's memory ends at 2 GiB, and holds the input too. */
const MAX_OUTPUT_BYTES = 1 << 30;
/** This fits the memory that the library starts with. Pages that are never written cost nothing. */
const FIRST_CAPACITY = 8 << 20;
/** WebAssembly's memory cannot shrink, so an instance that grew beyond this is dropped after its call. */
const KEPT_BYTES = 32 << 20;
const OUTPUT_TOO_SMALL = -70;

let compiled: object | undefined;
let idle: Library | undefined;

/** Compresses to one frame that states its content size. The caller owns the result. */
export function compressZstd(data: Uint8Array, level = 1): Buffer {
  return withLibrary((library) => {
    const capacity = library.compressBound(data.length);
    return withSpace(library, data, capacity, (from, to) => {
      const length = library.compress(to, capacity, from, data.length, level);
      if (length < 0) throw new RangeError(`cannot compress ${data.length} bytes: zstd reports error ${-length}`);
      return copyOf(new Uint8Array(library.memory.buffer, to, length));
    });
  });
}

/** Decompresses one or more frames, with or without a content size. The caller owns the result. */
export function decompressZstd(frames: Uint8Array, maxBytes: number): ZstdResult<Buffer> {
  return inflateZstd(frames, maxBytes, copyOf);
}

/**
 * Like {@link decompressZstd}, but without the copy. No more than `maxBytes` are ever written.
 *
 * @param use gets bytes that are only valid during the call.
 */
export function inflateZstd<T>(frames: Uint8Array, maxBytes: number, use: (data: Uint8Array) => T): ZstdResult<T> {
  const limit = Math.min(maxBytes, MAX_OUTPUT_BYTES);
  return withLibrary((library) => {
    for (let capacity = Math.min(limit, FIRST_CAPACITY); ; capacity = Math.min(limit, capacity * 4)) {
      const result = withSpace(library, frames, capacity, (from, to): ZstdResult<T> | undefined => {
        const length = library.decompress(to, capacity, from, frames.length);
        if (length >= 0) return { ok: true, value: use(new Uint8Array(library.memory.buffer, to, length)) };
        if (length === OUTPUT_TOO_SMALL) return undefined;
        return { ok: false, reason: 'corrupt', message: `cannot decode zstd: the library reports error ${-length}` };
      });
      if (result !== undefined) return result;
      if (capacity === limit)
        return { ok: false, reason: 'too-large', message: `cannot decode zstd: it holds more than ${limit} bytes` };
    }
  });
}

function copyOf(data: Uint8Array): Buffer {
  const copy = Buffer.allocUnsafeSlow(data.length);
  copy.set(data);
  return copy;
}

/** A nested call gets an instance of its own. One that has thrown is not used again. */
function withLibrary<T>(use: (library: Library) => T): T {
  const library = idle ?? instantiate();
  idle = undefined;
  const result = use(library);
  if (library.memory.buffer.byteLength <= KEPT_BYTES) idle = library;
  return result;
}

function withSpace<T>(library: Library, input: Uint8Array, capacity: number, use: (from: number, to: number) => T): T {
  const from = library.malloc(input.length + capacity + 1);
  if (from === 0) throw new RangeError(`cannot run zstd: there is no memory for ${input.length + capacity} bytes`);
  new Uint8Array(library.memory.buffer).set(input, from);
  const result = use(from, from + input.length);
  library.free(from);
  return result;
}

function instantiate(): Library {
  compiled ??= new WebAssembly.Module(readFileSync(new URL('../../assets/zstd.wasm', import.meta.url)));
  const abort = (): never => {
    throw new Error('cannot run zstd: the library has aborted');
  };
  const resize = (bytes: number): boolean => {
    try {
      memory.grow(Math.ceil(((bytes >>> 0) - memory.buffer.byteLength) / PAGE_BYTES));
      return true;
    } catch {
      return false;
    }
  };
  const { exports } = new WebAssembly.Instance(compiled, { a: { a: abort, b: abort, c: abort, d: abort, e: resize } });
  const { f: memory, g: construct, i: compressBound, s: malloc, t: free } = exports as Exports;
  const { j: createCCtx, l: compressUsingDict, n: createDCtx, q: decompressUsingDict } = exports as Exports;
  construct();
  // These are the only functions of this build that reuse a context. Both work without a dictionary.
  const compressor = createCCtx();
  const decompressor = createDCtx();
  return {
    memory,
    malloc,
    free,
    compressBound,
    compress: (to, capacity, from, length, level) =>
      compressUsingDict(compressor, to, capacity, from, length, 0, 0, level),
    decompress: (to, capacity, from, length) => decompressUsingDict(decompressor, to, capacity, from, length, 0, 0),
  };
}
