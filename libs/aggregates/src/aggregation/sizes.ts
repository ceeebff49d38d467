// Estimates of the heap that an aggregation takes, including the peaks of closing intervals and of a snapshot.
import type { Value } from '@tandem/promql';

import type { Output } from './output.ts';

export const METRIC_BYTES = 1000;
export const SERIES_BYTES = 450;
export const OUTPUT_BYTES = 2300;
/** A part of a snapshot is encoded in one go, so it has about this many series. */
export const SERIES_PER_PART = 5000;
const SLOT_BYTES = 150;
const SLOT_VALUE_BYTES = 50;
const HISTOGRAM_BYTES = 400;
const BUCKET_BYTES = 16;
/** While samples arrive on time, forward keeps up to this many unfinished intervals for each aggregate. */
const USUAL_SLOTS = 3;

/** A snapshot copies all series of one aggregate at once, so those beyond a part count twice. */
export function bytesOfMember(index: number): number {
  return index < SERIES_PER_PART ? SERIES_BYTES : 2 * SERIES_BYTES;
}

/** A native histogram counts twice, because its aggregate may hold as much. */
export function bytesOfValue(value: Value | undefined): number {
  if (typeof value !== 'object') return 0;
  return 2 * (HISTOGRAM_BYTES + BUCKET_BYTES * (value.positive.counts.length + value.negative.counts.length));
}

export function bytesOfEmptyOutput(key: string): number {
  return OUTPUT_BYTES + 2 * key.length;
}

export function bytesOfContents({ members, slots }: Output): number {
  let bytes = members.reduce((sum, { value }, index) => sum + bytesOfMember(index) + bytesOfValue(value), 0);
  for (const { values } of slots.slice(USUAL_SLOTS)) bytes += SLOT_BYTES + SLOT_VALUE_BYTES * (values?.size ?? 0);
  return bytes;
}
