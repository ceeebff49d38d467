import { type ByteSpan } from './byte-span.ts';
import { type Machine, NOTES } from './machine.ts';

/** An element of a block of snappy. */
export interface BlockElement {
  /** Where in the block it is. */
  readonly from: number;
  readonly to: number;
  /** What it stands for, in the inflated bytes. */
  readonly bytes: ByteSpan;
}

/** Elements are noted that write, or copy, any of so many bytes at the beginning; how many at most. As in `snappy.wat`. */
const NOTED_BYTES = 1024;
const MOST_NOTED = 203;
/** 32-bit words of a note: where the element is in the block (from, to); what it writes (from, to), and where it copies that from. */
const WORDS = 5;

/** The elements, of the block that a machine inflated last, that write or copy any of some bytes; `undefined`: not all were noted. */
export function elementsOf({ words, noted }: Machine, { from, to }: ByteSpan): readonly BlockElement[] | undefined {
  if (to > NOTED_BYTES || noted >= MOST_NOTED) return undefined;
  const elements: BlockElement[] = [];
  for (let index = 0; index < noted; index++) {
    const word = (place: number): number => words[NOTES / 4 + index * WORDS + place] ?? 0;
    const bytes = { from: word(2), to: word(3) };
    const source = { from: word(4), to: word(4) + bytes.to - bytes.from };
    const isTouched = [bytes, source].some((span) => span.from < to && span.to > from);
    if (isTouched) elements.push({ from: word(0), to: word(1), bytes });
  }
  return elements;
}
