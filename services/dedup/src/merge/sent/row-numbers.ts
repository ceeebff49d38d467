import type { Part } from './part.ts';

let numbers = new Int32Array(0);

/**
 * Lends a list with a 0 for each row below a number, because a map would cost several times as much. All partitions of
 * a thread share it, so the caller must set each number back to 0 before it awaits anything.
 */
export function rowNumbers(size: number): Int32Array {
  if (numbers.length < size) numbers = new Int32Array(Math.ceil(1.25 * size));
  return numbers;
}

export function rowNumbersFor(parts: readonly Part[]): Int32Array {
  return rowNumbers(parts.reduce((most, { piece }) => Math.max(most, piece.highestRow + 1), 0));
}
