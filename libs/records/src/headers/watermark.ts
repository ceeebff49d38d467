import type { RecordHeaders } from '@tandem/log';

import { HEADER, readHeader } from './values.ts';

const WATERMARK_KIND = 'watermark';

/** Watermark records in `deduped` have no body, so consumers of samples skip them. */
export function isWatermark(headers: RecordHeaders): boolean {
  return headers[HEADER.kind] === WATERMARK_KIND;
}

/** Returns the headers of a watermark record, which has neither key nor value. */
export function encodeWatermark(watermarkMs: number): RecordHeaders {
  return { [HEADER.kind]: WATERMARK_KIND, [HEADER.watermarkMs]: String(watermarkMs) };
}

/** An operator has `retired` a cluster, or dedup has found that its name has `noSender` with a replica label. */
export type ClusterEnd = 'retired' | 'noSender';

/** Returns the headers with which dedup tells rollup not to wait for a pair. They repeat the watermark. */
export function encodeClusterEnd(watermarkMs: number, clusterId: string, end: ClusterEnd): RecordHeaders {
  return { ...encodeWatermark(watermarkMs), [HEADER[end]]: clusterId };
}

/** Returns the headers with which dedup says that its input before a log time is gone. They repeat any watermark. */
export function encodeLoss(watermarkMs: number, untilMs: number): RecordHeaders {
  return {
    [HEADER.kind]: WATERMARK_KIND,
    ...(watermarkMs > -Infinity && { [HEADER.watermarkMs]: String(watermarkMs) }),
    [HEADER.lostUntilMs]: String(Math.ceil(untilMs)),
  };
}

/**
 * Returns the watermark that a `deduped` record holds or follows, Unix ms, or `undefined` if it is missing or invalid.
 */
export function watermarkOf(headers: RecordHeaders): number | undefined {
  return readHeader(headers, 'watermarkMs');
}

/**
 * Removes the watermark of a record that a partition inherited through repartitioning. The parent's watermark does not
 * show which evaluations the new partition has emitted parts for.
 */
export function withoutWatermark({ [HEADER.watermarkMs]: _watermark, ...others }: RecordHeaders): RecordHeaders {
  return others;
}
