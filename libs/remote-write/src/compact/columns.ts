import { failure, type Failure } from '../problem.ts';
import { COLUMNS_WASM } from './generated/columns-wasm.ts';

/** Node's type definitions lack WebAssembly, so the parts in use are declared here. */
declare const WebAssembly: {
  readonly Memory: new (limits: { readonly initial: number }) => Memory;
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object, imports: object) => { readonly exports: object };
  readonly RuntimeError: new () => Error;
};

interface Memory {
  readonly buffer: ArrayBuffer;
  grow(pages: number): number;
}

/** The exports of `wasm/module.as`. */
interface Exports {
  packedRoom(length: number): number;
  pack(length: number, labelSize: number, to: number): number;
  unpack(size: number, to: number, length: number): void;
}

interface Instance {
  readonly memory: Memory;
  readonly exports: Exports;
}

/** These must match `wasm/columns.as`. */
const DATA = 0xc_0000;
const SLACK = 64;
const COLUMNS = 6;
const HEADER = COLUMNS * 4;

const PAGE = 65_536;
/** A memory cannot shrink, so one that has held a larger request is dropped. */
const KEPT_REQUEST_BYTES = 8 << 20;
/** Dedup packs a request while it is still lent, which takes a second instance. */
const KEPT_INSTANCES = 2;

let module: object | undefined;
const idle: Instance[] = [];

/** No request of this length has larger columns. */
export function maxPackedBytes(length: number): number {
  return HEADER + 3 * length;
}

/**
 * Sorts a request into columns, and lends them to `use` in order. The first begins with the sizes of all.
 *
 * @param omitted the protobuf field of a label that the series lose, or no bytes
 * @param use also gets the length of the request that the columns hold
 * @throws {RangeError} if there is no memory
 */
export function withColumns<T>(
  data: Uint8Array,
  omitted: Uint8Array,
  use: (columns: readonly Uint8Array[], length: number) => T,
): T {
  const instance = take();
  const to = DATA + data.length + omitted.length + SLACK;
  const bytes = load(instance, data, to + instance.exports.packedRoom(data.length));
  bytes.set(omitted, DATA + data.length);
  const length = instance.exports.pack(data.length, omitted.length, to);
  const sizes = new DataView(bytes.buffer, to, HEADER);
  let end = to;
  const columns = Array.from({ length: COLUMNS }, (_, column) => {
    const size = sizes.getUint32(column * 4, true) + (column === 0 ? HEADER : 0);
    return bytes.subarray(end, (end += size));
  });
  return whileLent(instance, data.length, () => use(columns, length));
}

/** A request that has been restored. It is only valid while `lend` runs. */
export interface Restored {
  readonly ok: true;
  readonly lend: <T>(use: (data: Uint8Array) => T) => T;
}

/**
 * Restores a request of a known length from its joined columns, which are not needed afterwards.
 *
 * @throws {RangeError} if there is no memory
 */
export function restore(packed: Uint8Array, length: number): Restored | Failure {
  const instance = take();
  const to = DATA + packed.length + SLACK;
  const bytes = load(instance, packed, to + length + SLACK);
  try {
    instance.exports.unpack(packed.length, to, length);
  } catch (error) {
    if (!(error instanceof WebAssembly.RuntimeError)) throw error;
    return whileLent(instance, length, () => failure('corrupt-compact', 'the columns do not make up the request'));
  }
  return { ok: true, lend: (use) => whileLent(instance, length, () => use(bytes.subarray(to, to + length))) };
}

function take(): Instance {
  const kept = idle.pop();
  if (kept !== undefined) return kept;
  module ??= new WebAssembly.Module(Buffer.from(COLUMNS_WASM, 'base64'));
  const memory = new WebAssembly.Memory({ initial: 1 });
  return { memory, exports: new WebAssembly.Instance(module, { env: { memory } }).exports as Exports };
}

function whileLent<T>(instance: Instance, length: number, use: () => T): T {
  try {
    return use();
  } finally {
    if (length <= KEPT_REQUEST_BYTES && idle.length < KEPT_INSTANCES) idle.push(instance);
  }
}

/** Copies the input into a memory of at least `size` bytes. The system only commits the pages that are written. */
function load({ memory }: Instance, input: Uint8Array, size: number): Uint8Array {
  const missing = size - memory.buffer.byteLength;
  if (missing > 0) memory.grow(Math.ceil(missing / PAGE));
  const bytes = new Uint8Array(memory.buffer);
  bytes.set(input, DATA);
  return bytes;
}
