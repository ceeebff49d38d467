// The limit of the texts that are no labels of a series: help, units and the labels of exemplars.
import { type Cursor, LENGTH_DELIMITED, textOf } from '../protobuf/cursor.ts';
import { V1, V2 } from '../protobuf/tags.ts';
import type { Walker } from '../wire/walker.ts';

/** It must match `validate.as`. */
export const MAX_TEXT_BYTES = 65_536;

const TOO_LONG = `longer than ${MAX_TEXT_BYTES} bytes`;
const MAX_QUOTED_BYTES = 200;

/** `text` completes a sentence that starts with the series' name. */
interface LongText {
  readonly problem: 'metadata-too-long' | 'exemplar-too-long';
  readonly text: string;
}

const EXEMPLAR: LongText = { problem: 'exemplar-too-long', text: `has an exemplar with a label ${TOO_LONG}` };
const V2_METADATA: Readonly<Record<number, LongText>> = {
  [V2.metadata.help]: { problem: 'metadata-too-long', text: `has a help text ${TOO_LONG}` },
  [V2.metadata.unit]: { problem: 'metadata-too-long', text: `has a unit ${TOO_LONG}` },
};
const V1_METADATA: Readonly<Record<number, string>> = {
  [V1.metadata.family]: 'name',
  [V1.metadata.help]: 'help text',
  [V1.metadata.unit]: 'unit',
};

/** Checks the walker's current series. */
export function longTextOfSeries(walker: Walker): LongText | undefined {
  const { cursor, series, protocol } = walker;
  const resume = cursor.at;
  cursor.at = series.from;
  cursor.tag();
  const found = findField(cursor, (tag) => (protocol === 'v1' ? inV1Series(cursor, tag) : inV2Series(walker, tag)));
  cursor.at = resume;
  return found;
}

/** Checks the 1.0 metadata record at an offset, and returns a sentence. */
export function longTextOfRecord(cursor: Cursor, from: number): string | undefined {
  let family = '';
  cursor.at = from;
  cursor.tag();
  const field = findField(cursor, (tag) => {
    if (V1_METADATA[tag] === undefined) return undefined;
    const to = cursor.end();
    if (tag === V1.metadata.family) family = textOf(cursor.data, cursor.at, Math.min(to, cursor.at + MAX_QUOTED_BYTES));
    return to - cursor.at > MAX_TEXT_BYTES ? V1_METADATA[tag] : undefined;
  });
  return field && `the metadata of ${JSON.stringify(family)} has a ${field} ${TOO_LONG}`;
}

function inV1Series(cursor: Cursor, tag: number): LongText | undefined {
  if (tag !== V1.series.exemplar) return undefined;
  const inLabel = (field: number): LongText | undefined =>
    (field & 7) === LENGTH_DELIMITED && cursor.uint32() > MAX_TEXT_BYTES ? EXEMPLAR : undefined;
  return findField(cursor, (field) => (field === V1.series.label ? findField(cursor, inLabel) : undefined));
}

function inV2Series(walker: Walker, tag: number): LongText | undefined {
  const { cursor } = walker;
  const readsLong = (): boolean => {
    const symbol = cursor.uint32();
    return walker.symbolTo(symbol) - walker.symbolFrom(symbol) > MAX_TEXT_BYTES;
  };
  if (tag === V2.series.metadata) {
    return findField(cursor, (field) => (field in V2_METADATA && readsLong() ? V2_METADATA[field] : undefined));
  }
  if (tag !== V2.series.exemplar) return undefined;
  return findField(cursor, (field) => {
    if (field !== V2.exemplar.refs) return field === V2.exemplar.unpackedRef && readsLong() ? EXEMPLAR : undefined;
    for (const to = cursor.end(); cursor.at < to;) if (readsLong()) return EXEMPLAR;
    return undefined;
  });
}

/** Returns the first result for a field of the message whose length is next. `read` starts after the field's tag. */
function findField<T>(cursor: Cursor, read: (tag: number) => T | undefined): T | undefined {
  for (const to = cursor.end(); cursor.at < to;) {
    const tag = cursor.tag();
    const from = cursor.at;
    const found = read(tag);
    if (found !== undefined) return found;
    cursor.at = from;
    cursor.skip(tag);
  }
  return undefined;
}
