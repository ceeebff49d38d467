import type { RecordHeaders } from '@tandem/log';

import { HEADER, RECORD_VERSION } from './common.ts';
import { HeaderReader } from './header-reader.ts';

const WATERMARK_KIND = 'watermark';

/** Watermark records in `deduped` have no body, so consumers of samples skip them. */
export function isWatermark(headers: RecordHeaders): boolean {
  return headers[HEADER.kind] === WATERMARK_KIND;
}

/** Returns the headers of a watermark record, which has neither key nor value. */
export function encodeWatermark(watermarkMs: number): RecordHeaders {
  return {
    [HEADER.version]: String(RECORD_VERSION),
    [HEADER.kind]: WATERMARK_KIND,
    [HEADER.watermark]: String(watermarkMs),
  };
}

/**
 * Returns the watermark that a `deduped` record holds or follows, Unix ms, or `undefined` if it is missing or invalid.
 */
export function watermarkOf(headers: RecordHeaders): number | undefined {
  return new HeaderReader(headers).integer(HEADER.watermark);
}

/**
 * Demotes the watermark of a record that a partition inherited through repartitioning. The parent's watermark does not
 * show which evaluations the new partition has emitted parts for.
 */
export function withPastWatermark(headers: RecordHeaders): RecordHeaders {
  const { [HEADER.watermark]: watermark, ...others } = headers;
  return watermark === undefined ? headers : { ...others, [HEADER.pastWatermark]: watermark };
}

/** Returns the header with which a record of `clusters` says how far a cluster or shard is complete while it is behind. */
export function encodeBehind(behindMs: number | undefined): RecordHeaders {
  return behindMs === undefined ? {} : { [HEADER.behind]: String(behindMs) };
}

export function behindOf(headers: RecordHeaders): number | undefined {
  return new HeaderReader(headers).integer(HEADER.behind);
}

export function encodeUnheard(unheardMs: number | undefined): RecordHeaders {
  return unheardMs === undefined ? {} : { [HEADER.unheard]: String(unheardMs) };
}

/** Returns for how long a cluster has been silent, from its record in `clusters`, or `undefined` if it is not. */
export function unheardOf(headers: RecordHeaders): number | undefined {
  return new HeaderReader(headers).integer(HEADER.unheard);
}
