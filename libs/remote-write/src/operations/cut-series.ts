import { Cursor } from '../protobuf/cursor.ts';
import { V1 } from '../protobuf/tags.ts';

export interface Cut {
  /** A view of the start of the input. */
  readonly body: Uint8Array;
  readonly droppedSamples: number;
}

/**
 * Removes whole series from a 1.0 request in place, without reading their labels. If the caller keeps only some of a
 * series' fields, this function returns `undefined` and changes nothing. It does not validate the series it removes.
 *
 * @param keepsNext is asked once for each sample and histogram, in request order
 * @param onlyKept whether exemplars go with the last sample of their series
 */
export function cutSeries(data: Uint8Array, keepsNext: () => boolean, onlyKept: boolean): Cut | undefined {
  const cursor = new Cursor(data);
  /** The start and the end of each stretch that is removed. */
  const cuts: number[] = [];
  let droppedSamples = 0;
  while (cursor.at < data.length) {
    const from = cursor.at;
    const tag = cursor.tag();
    if (tag !== V1.request.series) {
      cursor.skip(tag);
      continue;
    }
    const to = cursor.end();
    if (!(to <= data.length)) return undefined;
    let kept = 0;
    let dropped = 0;
    let hasExemplars = false;
    cursor.at = afterShortLabels(data, cursor.at, to);
    while (cursor.at < to) {
      const field = cursor.tag();
      cursor.skip(field);
      hasExemplars ||= field === V1.series.exemplar;
      if (field !== V1.series.sample && field !== V1.series.histogram) continue;
      if (keepsNext()) kept++;
      else dropped++;
    }
    const stays = kept > 0 || (hasExemplars && !onlyKept);
    if (cursor.at !== to || (stays && dropped > 0)) return undefined;
    if (stays) continue;
    droppedSamples += dropped;
    if (cuts.at(-1) === from) cuts[cuts.length - 1] = to;
    else cuts.push(from, to);
  }
  if (cursor.at !== data.length) return undefined;
  let length = cuts[0] ?? data.length;
  for (let at = 1; at < cuts.length; at += 2) {
    const from = cuts[at] ?? 0;
    const to = cuts[at + 1] ?? data.length;
    data.copyWithin(length, from, to);
    length += to - from;
  }
  return { body: data.subarray(0, length), droppedSamples };
}

/** Most of a series is labels with a length of one byte. */
function afterShortLabels(data: Uint8Array, from: number, to: number): number {
  let at = from;
  while (at < to && data[at] === V1.series.label) {
    const length = data[at + 1] ?? 0;
    if (length > 0x7f) break;
    at += 2 + length;
  }
  return at;
}
