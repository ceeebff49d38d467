import { reserve, type Samples, type TimeRange } from './samples.ts';

export const NO_BLOCK = -1;
/** The maximum number of samples in a block. */
export const BLOCK_SAMPLES = 8;

/** The block kinds. All samples in a block have the same kind. */
export const FLOATS = 0;
export const STALE_MARKERS = 2;
export const HISTOGRAMS = 3;
/** A block of floats that cannot be stored as deltas, and therefore holds fewer samples. */
const WIDE = 1;
const WIDE_SAMPLES = 5;

/**
 * A block is 64 bytes, or one cache line. It holds the first timestamp, the series' next block, the sample count and
 * kind, the time deltas and the values. The constants below are the block size and the field offsets, each in units of
 * its element size.
 */
const DOUBLES = 8;
const WORDS = 16;
const SHORTS = 32;
const BYTES = 64;
const FIRST_TIME = 0;
const NEXT = 2;
const COUNT = 12;
const KIND = 13;
const STEPS = 7;
/** Values are stored as the first value plus deltas from it, as long as the deltas are exact in float32. */
const FIRST_VALUE = 7;
const DISTANCES = 7;
/** A wide block stores each value as a float64. */
const VALUES = 3;
/** The maximum gap between two samples in a block. */
const MAX_STEP_MS = 0xffff;

export const BLOCK_BYTES = BYTES;

/** Returns how many floats at a regular interval fit in a block. */
export function samplesPerBlock(intervalMs: number, areIntegers: boolean): number {
  if (intervalMs > MAX_STEP_MS) return 1;
  return areIntegers ? BLOCK_SAMPLES : WIDE_SAMPLES;
}

/** A slab is a run of blocks that are allocated together. */
const SLAB_BITS = 12;
const SLAB_BLOCKS = 1 << SLAB_BITS;

/** Typed views of the same memory. */
interface Slab {
  readonly doubles: Float64Array;
  readonly floats: Float32Array;
  readonly words: Int32Array;
  readonly shorts: Uint16Array;
  readonly bytes: Uint8Array;
}

const widened = new Float64Array(WIDE_SAMPLES);

/** Allocates and recycles sample blocks. Each block belongs to one series. */
export class BlockPool {
  readonly #slabs: Slab[] = [];
  /** The head of the free list. */
  #free = NO_BLOCK;
  #allocated = 0;
  #capacity = 0;
  #used = 0;

  get usedBytes(): number {
    return this.#used * BYTES;
  }

  /** Whether a new pool would need far less memory for the blocks in use. */
  get isSparse(): boolean {
    return this.#capacity > SLAB_BLOCKS && this.#used * 4 < this.#capacity;
  }

  /** Allocates a copy of another pool's block, without a next one. */
  copy(from: BlockPool, original: number): number {
    const block = this.#nextFreeBlock();
    const at = indexOf(original) * BYTES;
    this.#slabOf(block).bytes.set(from.#slabOf(original).bytes.subarray(at, at + BYTES), indexOf(block) * BYTES);
    this.link(block, NO_BLOCK);
    return block;
  }

  /** Allocates a block that holds one sample. */
  allocate(timeMs: number, kind: number, value: number): number {
    const block = this.#nextFreeBlock();
    const { doubles, words, bytes } = this.#slabOf(block);
    const at = indexOf(block);
    doubles[at * DOUBLES + FIRST_TIME] = timeMs;
    doubles[at * DOUBLES + FIRST_VALUE] = value;
    words[at * WORDS + NEXT] = NO_BLOCK;
    bytes[at * BYTES + COUNT] = 1;
    bytes[at * BYTES + KIND] = kind;
    return block;
  }

  #nextFreeBlock(): number {
    this.#used++;
    const free = this.#free;
    if (free !== NO_BLOCK) {
      this.#free = this.next(free);
      return free;
    }
    if (this.#allocated === this.#capacity) this.#grow();
    return this.#allocated++;
  }

  /** The first slab begins small and doubles, so that a tenant with a few series costs little. */
  #grow(): void {
    if (this.#capacity >= SLAB_BLOCKS) {
      this.#capacity = this.#slabs.push(createSlab(SLAB_BLOCKS)) * SLAB_BLOCKS;
      return;
    }
    this.#capacity = Math.max(4, this.#capacity * 2);
    const larger = createSlab(this.#capacity);
    larger.bytes.set(this.#slabs[0]?.bytes ?? []);
    this.#slabs[0] = larger;
  }

  free(block: number): void {
    this.link(block, this.#free);
    this.#free = block;
    this.#used--;
  }

  /** Returns the next block of the same series. */
  next(block: number): number {
    return this.#slabOf(block).words[indexOf(block) * WORDS + NEXT] ?? NO_BLOCK;
  }

  link(block: number, next: number): void {
    this.#slabOf(block).words[indexOf(block) * WORDS + NEXT] = next;
  }

  kindOf(block: number): number {
    const kind = this.#slabOf(block).bytes[indexOf(block) * BYTES + KIND] ?? FLOATS;
    return kind === WIDE ? FLOATS : kind;
  }

  countOf(block: number): number {
    return this.#slabOf(block).bytes[indexOf(block) * BYTES + COUNT] ?? 0;
  }

  /** Appends a sample `stepMs` after the previous one. Returns `false` if it does not fit. */
  append(block: number, stepMs: number, kind: number, value: number): boolean {
    const slab = this.#slabOf(block);
    const { shorts, bytes } = slab;
    const at = indexOf(block);
    const count = bytes[at * BYTES + COUNT] ?? 0;
    if (count === BLOCK_SAMPLES || stepMs > MAX_STEP_MS) return false;
    const blockKind = bytes[at * BYTES + KIND] ?? FLOATS;
    if (kind === FLOATS ? !addValue(slab, at, count, value) : kind !== blockKind) return false;
    shorts[at * SHORTS + STEPS + count - 1] = stepMs;
    bytes[at * BYTES + COUNT] = count + 1;
    return true;
  }

  /** The time of sample `index`, Unix ms. */
  timeOf(block: number, index: number): number {
    const { doubles, shorts } = this.#slabOf(block);
    const at = indexOf(block);
    let timeMs = doubles[at * DOUBLES + FIRST_TIME] ?? 0;
    const steps = at * SHORTS + STEPS;
    for (let step = 0; step < index; step++) timeMs += shorts[steps + step] ?? 0;
    return timeMs;
  }

  /** Reads a block's floats within a range. Returns `false` once it passes the end of the range. */
  readFloats(block: number, { fromMs, toMs }: TimeRange, into: Samples): boolean {
    const slab = this.#slabOf(block);
    const at = indexOf(block);
    const count = slab.bytes[at * BYTES + COUNT] ?? 0;
    const steps = at * SHORTS + STEPS;
    reserve(into, BLOCK_SAMPLES);
    const { times } = into;
    let { length } = into;
    let timeMs = slab.doubles[at * DOUBLES + FIRST_TIME] ?? 0;
    let index = 0;
    while (index < count && timeMs <= toMs) {
      if (timeMs > fromMs) times[length++] = timeMs;
      timeMs += slab.shorts[steps + index++] ?? 0;
    }
    const skipped = index - length + into.length;
    readValues(slab, at, skipped, index, into);
    return index === count;
  }

  #slabOf(block: number): Slab {
    const slab = this.#slabs[block >> SLAB_BITS];
    if (slab === undefined) throw new RangeError(`there is no block ${block}`);
    return slab;
  }
}

/** Returns a block's index within its slab. */
function indexOf(block: number): number {
  return block & (SLAB_BLOCKS - 1);
}

/** Appends the values for timestamps that have already been copied. */
function readValues({ doubles, floats, bytes }: Slab, at: number, from: number, to: number, into: Samples): void {
  const { values } = into;
  let { length } = into;
  if (bytes[at * BYTES + KIND] === WIDE) {
    for (let index = from; index < to; index++) values[length++] = doubles[at * DOUBLES + VALUES + index] ?? NaN;
  } else {
    const first = doubles[at * DOUBLES + FIRST_VALUE] ?? NaN;
    if (from === 0 && to > 0) values[length++] = first;
    const distances = at * WORDS + DISTANCES - 1;
    for (let index = Math.max(from, 1); index < to; index++)
      values[length++] = first + (floats[distances + index] ?? NaN);
  }
  into.length = length;
}

/** Appends a float to a block that is not full. Returns `false` if the value does not fit. */
function addValue(slab: Slab, at: number, count: number, value: number): boolean {
  const { doubles, floats, bytes } = slab;
  const kind = bytes[at * BYTES + KIND];
  if (kind === FLOATS) {
    const first = doubles[at * DOUBLES + FIRST_VALUE] ?? NaN;
    const distance = Math.fround(value - first);
    if (Object.is(first + distance, value)) {
      floats[at * WORDS + DISTANCES + count - 1] = distance;
      return true;
    }
  }
  if ((kind !== FLOATS && kind !== WIDE) || count >= WIDE_SAMPLES) return false;
  if (kind === FLOATS) widen(slab, at, count);
  doubles[at * DOUBLES + VALUES + count] = value;
  return true;
}

/** Converts a block from deltas to full float64 values. */
function widen({ doubles, floats, bytes }: Slab, at: number, count: number): void {
  const first = doubles[at * DOUBLES + FIRST_VALUE] ?? NaN;
  widened[0] = first;
  for (let index = 1; index < count; index++)
    widened[index] = first + (floats[at * WORDS + DISTANCES + index - 1] ?? NaN);
  for (let index = 0; index < count; index++) doubles[at * DOUBLES + VALUES + index] = widened[index] ?? NaN;
  bytes[at * BYTES + KIND] = WIDE;
}

function createSlab(blocks: number): Slab {
  const memory = new ArrayBuffer(blocks * BYTES);
  return {
    doubles: new Float64Array(memory),
    floats: new Float32Array(memory),
    words: new Int32Array(memory),
    shorts: new Uint16Array(memory),
    bytes: new Uint8Array(memory),
  };
}
