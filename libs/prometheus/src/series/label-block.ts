import type { Label } from './label.ts';
import { type SharedLabel, sharedLabel } from './shared-label.ts';

/** How a format writes a label. */
export interface LabelFormat {
  sizeOf(label: SharedLabel): number;
  write(label: SharedLabel, view: DataView, at: number): void;
}

/** Encodes the labels of one series after another. Neighbours have most in common, so it writes only the others. */
export class LabelBlock {
  readonly #format: LabelFormat;
  #view = new DataView(new ArrayBuffer(1024));
  #bytes = new Uint8Array();
  /** The labels in the buffer, and the offset at which each ends. */
  #labels: readonly Label[] = [];
  readonly #ends: number[] = [];

  constructor(format: LabelFormat) {
    this.#format = format;
  }

  /** Returns bytes that are valid until the next call. The labels must not be changed afterwards. */
  encode(labels: readonly Label[]): Uint8Array {
    const ends = this.#ends;
    let previous = this.#labels;
    let end = 0;
    for (let index = 0; index < labels.length; index++) {
      const label = labels[index];
      if (label !== undefined && label !== previous[index]) {
        const next = this.#write(sharedLabel(label), end);
        // A label of another size moves all that follow.
        if (next !== ends[index]) previous = NONE;
        ends[index] = next;
      }
      end = ends[index] ?? end;
    }
    this.#labels = labels;
    if (end !== this.#bytes.length) this.#bytes = new Uint8Array(this.#view.buffer, 0, end);
    return this.#bytes;
  }

  #write(label: SharedLabel, at: number): number {
    const end = at + this.#format.sizeOf(label);
    if (end > this.#view.byteLength) {
      const larger = new Uint8Array(2 * end);
      larger.set(new Uint8Array(this.#view.buffer));
      this.#view = new DataView(larger.buffer);
    }
    this.#format.write(label, this.#view, at);
    return end;
  }
}

const NONE: readonly Label[] = [];

/** Returns the size of an unsigned 32-bit varint. */
export function varintSize(value: number): number {
  return value < 0x80 ? 1 : Math.ceil((32 - Math.clz32(value)) / 7);
}

/** Writes an unsigned 32-bit varint, and returns where it ends. */
export function setVarint(view: DataView, from: number, value: number): number {
  let at = from;
  let rest = value;
  for (; rest >= 0x80; rest >>>= 7) view.setUint8(at++, rest | 0x80);
  view.setUint8(at, rest);
  return at + 1;
}
