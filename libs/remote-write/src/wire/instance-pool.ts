import { countPass } from '../passes.ts';
import type { Failure } from '../problem.ts';
import type { Protocol } from '../protocol.ts';
import { guard, WalkError } from './walk-error.ts';
import { type BlockElement, type ByteSpan, DATA, elementsOf, WasmInstance } from './wasm-instance.ts';

/** The primary reused instance and its current use. */
let shared: WasmInstance | undefined;
let lent: Uint8Array | undefined;
let walking = false;
/**
 * A second instance serves nested walks, such as over the parts of a split request. A new memory for each part would
 * cost milliseconds of garbage collection.
 */
let spare: WasmInstance | undefined;
let spareWalking = false;

/**
 * Decompresses a block that {@link WasmInstance.fits} and lends the bytes to `use`. If the primary instance is busy, a
 * temporary one is created.
 *
 * @returns `undefined` if the block is corrupt or allocation fails
 */
export function lendInflated<T>(
  block: Uint8Array,
  length: number,
  use: (data: Uint8Array) => T,
): { readonly value: T } | undefined {
  countPass('decompress');
  if (lent !== undefined || walking) {
    const data = tryCreateInstance()?.inflate(block, length);
    return data === undefined ? undefined : { value: use(data) };
  }
  shared ??= tryCreateInstance();
  const data = shared?.inflate(block, length);
  if (data === undefined) return undefined;
  lent = data;
  try {
    return { value: use(data) };
  } finally {
    lent = undefined;
  }
}

/** Returns the snappy elements that write or copy `bytes` of a lent buffer, or `undefined` if they are unknown. */
export function elementsOfLent(data: Uint8Array, bytes: ByteSpan): readonly BlockElement[] | undefined {
  return shared !== undefined && isLent(data) ? elementsOf(shared, bytes) : undefined;
}

function tryCreateInstance(): WasmInstance | undefined {
  try {
    return new WasmInstance();
  } catch (error) {
    if (error instanceof WalkError) return undefined;
    throw error;
  }
}

/** A request in an instance's memory. */
export interface LoadedRequest {
  readonly instance: WasmInstance;
  /** True if the walk uses the caller's buffer rather than a copy. */
  readonly inPlace: boolean;
}

/** Loads a request into an instance, unless it is already there, and runs `use`. Problems are returned as failures. */
export function withInstance<T>(protocol: Protocol, data: Uint8Array, use: (loaded: LoadedRequest) => T): T | Failure {
  countPass('walk');
  return guard(() => {
    const loaded = load(protocol, data);
    const isShared = loaded.instance === shared;
    const isSpare = loaded.instance === spare;
    if (isShared) walking = true;
    if (isSpare) spareWalking = true;
    try {
      return use(loaded);
    } catch (error) {
      throw loaded.instance.problemOf(error);
    } finally {
      if (isShared) walking = false;
      if (isSpare) spareWalking = false;
    }
  });
}

function load(protocol: Protocol, data: Uint8Array): LoadedRequest {
  if (!walking && isLent(data) && shared?.hasRoom(protocol, data.length) === true) {
    return { instance: shared, inPlace: true };
  }
  const idle = data.length <= DATA ? idleInstance() : undefined;
  if (idle !== undefined) {
    idle.put(data);
    if (idle.hasRoom(protocol, data.length)) return { instance: idle, inPlace: false };
  }
  const instance = new WasmInstance(data.length);
  instance.put(data);
  instance.makeRoom(protocol, data.length);
  return { instance, inPlace: false };
}

function idleInstance(): WasmInstance | undefined {
  if (!walking && lent === undefined) return (shared ??= new WasmInstance());
  return spareWalking ? undefined : (spare ??= new WasmInstance());
}

function isLent(data: Uint8Array): boolean {
  return lent?.buffer === data.buffer && lent.byteOffset === data.byteOffset && lent.length === data.length;
}
