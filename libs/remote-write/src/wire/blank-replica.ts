import { type ByteSpan } from './byte-span.ts';
import { V2 } from './tags.ts';
import { type Walker } from './walker.ts';

/** The tag of a field that the protocol does not have: number 15, with a length. Readers pass over it. */
const UNKNOWN_FIELD = 0x7a;
const NO_REPLICA = -1;

/**
 * Makes the one symbol empty that is the value of all replica labels of a 2.0 request, whose walk is at its end. The symbol
 * keeps its number, and the request its length: what was the text goes into a field that nobody knows.
 *
 * @returns the bytes that were changed, none where there is no replica label; `undefined` where it cannot be done
 */
export function blankReplica(walker: Walker, data: Uint8Array): ByteSpan | undefined {
  const symbol = walker.field('replicaValue');
  if (symbol === NO_REPLICA) return { from: 0, to: 0 };
  if (symbol < 0) return undefined;
  const textFrom = walker.symbolFrom(symbol);
  const length = walker.symbolTo(symbol) - textFrom;
  const from = textFrom - 1;
  if (length === 0 || data[from] !== length || data[from - 1] !== V2.request.symbol) return undefined;
  // There is no room for a field beside a text of one byte: its length is written with a byte more than it needs.
  const bytes = length === 1 ? [0x80, 0] : [0, UNKNOWN_FIELD, length - 2];
  data.set(bytes, from);
  return { from, to: from + bytes.length };
}
