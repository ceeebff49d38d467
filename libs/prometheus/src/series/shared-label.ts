import { LabelHasher } from './label-hasher.ts';
import type { Label } from './label.ts';

const WORD = 4;

const encoder = new TextEncoder();

/** A text in UTF-8, as whole words. They are copied and compared four times as fast as its characters. */
class Utf8 {
  readonly byteLength: number;
  /** The last word overlaps the one before. A text shorter than a word has an entry for each byte instead. */
  readonly #words: readonly number[];

  constructor(view: DataView, from: number, to: number) {
    const length = to - from;
    this.byteLength = length;
    const words = new Array<number>(length < WORD ? length : Math.ceil(length / WORD));
    for (let index = 0; index < words.length; index++) {
      words[index] =
        length < WORD ? view.getUint8(from + index) : view.getInt32(Math.min(from + index * WORD, to - WORD), true);
    }
    this.#words = words;
  }

  isAt(view: DataView, from: number, to: number): boolean {
    const words = this.#words;
    if (to - from !== this.byteLength) return false;
    if (to - from < WORD) {
      for (let index = 0; index < words.length; index++) if (view.getUint8(from + index) !== words[index]) return false;
      return true;
    }
    const last = words.length - 1;
    if (view.getInt32(to - WORD, true) !== words[last]) return false;
    for (let index = 0; index < last; index++)
      if (view.getInt32(from + index * WORD, true) !== words[index]) return false;
    return true;
  }

  /** Returns where the copy ends. */
  copyTo(view: DataView, from: number): number {
    const words = this.#words;
    const to = from + this.byteLength;
    if (to - from < WORD) {
      for (let index = 0; index < words.length; index++) view.setUint8(from + index, words[index] ?? 0);
      return to;
    }
    const last = words.length - 1;
    for (let index = 0; index < last; index++) view.setInt32(from + index * WORD, words[index] ?? 0, true);
    view.setInt32(to - WORD, words[last] ?? 0, true);
    return to;
  }
}

/** A name or a value. */
interface Text {
  readonly text: string;
  readonly utf8: Utf8;
}

/** A label that knows its hash and its bytes. Many series refer to the same one, so those are worked out only once. */
export class SharedLabel implements Label {
  readonly name: string;
  readonly value: string;
  readonly #high: number;
  readonly #low: number;
  readonly #nameUtf8: Utf8;
  readonly #valueUtf8: Utf8;

  constructor(name: Text, value: Text, { high, low }: Pick<LabelHasher, 'high' | 'low'>) {
    this.name = name.text;
    this.value = value.text;
    this.#high = high;
    this.#low = low;
    this.#nameUtf8 = name.utf8;
    this.#valueUtf8 = value.utf8;
  }

  get high(): number {
    return this.#high;
  }

  get low(): number {
    return this.#low;
  }

  get nameUtf8(): Utf8 {
    return this.#nameUtf8;
  }

  get valueUtf8(): Utf8 {
    return this.#valueUtf8;
  }
}

/** The cache has this many places. Sharing only saves memory and time. */
const PLACES = 1 << 16;
/** Longer labels are not cached, which bounds the cache's memory. */
const MAX_CACHED_BYTES = 256;

/**
 * A label pushes out the one in its place only when it comes a second time. Ids come once, and would otherwise push out
 * all others and live just long enough to burden the old generation of the heap.
 */
class LabelCache {
  readonly #labels = Array.from({ length: PLACES }, (): SharedLabel | undefined => undefined);
  /** For each place, the high half of its label's hash, and that of the last label that was turned away. */
  readonly #highs = new Int32Array(2 * PLACES);

  find({ high, low }: LabelHasher): SharedLabel | undefined {
    const place = low & (PLACES - 1);
    return this.#highs[2 * place] === high ? this.#labels[place] : undefined;
  }

  offer(label: SharedLabel): void {
    const place = label.low & (PLACES - 1);
    if (this.#labels[place] === undefined || this.#highs[2 * place + 1] === label.high) {
      this.#labels[place] = label;
      this.#highs[2 * place] = label.high;
    } else this.#highs[2 * place + 1] = label.high;
  }
}

let cache: LabelCache | undefined;

/** Reads labels from UTF-8 in a buffer. */
export class LabelReader {
  readonly #bytes: Buffer;
  readonly #view: DataView;
  readonly #hasher: LabelHasher;
  /** The last label at each index of a series. Neighbouring series have most of their labels in common. */
  readonly #previous: SharedLabel[] = [];

  constructor(bytes: Uint8Array) {
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.#hasher = new LabelHasher(this.#view);
  }

  /** Returns the label whose name and value are at these offsets. `index` is its place in its series. */
  read(index: number, nameFrom: number, nameTo: number, valueFrom: number, valueTo: number): SharedLabel {
    const view = this.#view;
    const previous = this.#previous[index];
    const isSameName = previous?.nameUtf8.isAt(view, nameFrom, nameTo) === true;
    if (isSameName && previous.valueUtf8.isAt(view, valueFrom, valueTo)) return previous;
    this.#hasher.hash(nameFrom, nameTo, valueFrom, valueTo);
    cache ??= new LabelCache();
    let label = cache.find(this.#hasher);
    // A sender can craft equal hashes, so the bytes decide.
    if (!label?.valueUtf8.isAt(view, valueFrom, valueTo) || !label.nameUtf8.isAt(view, nameFrom, nameTo)) {
      const name = isSameName ? { text: previous.name, utf8: previous.nameUtf8 } : this.#text(nameFrom, nameTo);
      label = new SharedLabel(name, this.#text(valueFrom, valueTo), this.#hasher);
      if (nameTo - nameFrom + valueTo - valueFrom <= MAX_CACHED_BYTES) cache.offer(label);
    }
    return (this.#previous[index] = label);
  }

  #text(from: number, to: number): Text {
    return { text: this.#bytes.toString('utf8', from, to), utf8: new Utf8(this.#view, from, to) };
  }
}

const SCRATCH = new Uint8Array(3 * MAX_CACHED_BYTES);
const SCRATCH_READER = new LabelReader(SCRATCH);

/** Returns an equal label that knows its hash and its bytes. */
export function sharedLabel(label: Label): SharedLabel {
  return label instanceof SharedLabel ? label : share(label);
}

function share({ name, value }: Label): SharedLabel {
  const isShort = name.length + value.length <= MAX_CACHED_BYTES;
  const bytes = isShort ? SCRATCH : new Uint8Array(3 * (name.length + value.length));
  const middle = write(name, bytes, 0);
  const end = write(value, bytes, middle);
  return (isShort ? SCRATCH_READER : new LabelReader(bytes)).read(0, 0, middle, middle, end);
}

/** Writes UTF-8, and returns where it ends. */
function write(text: string, bytes: Uint8Array, from: number): number {
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code >= 0x80) return from + encoder.encodeInto(text, bytes.subarray(from)).written;
    bytes[from + at] = code;
  }
  return from + text.length;
}
