import { type RecordHeaders } from '@tandem/log';

import { HeaderReader } from './header-reader.ts';
import { HEADER } from './samples-headers.ts';
import { RECORD_VERSION } from './versions.ts';

/** Header of a record of `deduped` that holds a watermark instead of a body; records of bodies have no kind. */
const WATERMARK_KIND = 'watermark';

/** Whether a record of `deduped` holds a watermark: whoever is after samples passes it over. */
export function isWatermark(headers: RecordHeaders): boolean {
  return headers[HEADER.kind] === WATERMARK_KIND;
}

/** The headers of a watermark, Unix ms; such a record has neither key nor value. */
export function encodeWatermark(watermarkMs: number): RecordHeaders {
  return {
    [HEADER.version]: String(RECORD_VERSION),
    [HEADER.kind]: WATERMARK_KIND,
    [HEADER.watermark]: String(watermarkMs),
  };
}

/**
 * The watermark a record of `deduped` names, Unix ms: the one it holds, or the newest one before it. `undefined`: none, or
 * one that cannot be read.
 */
export function watermarkOf(headers: RecordHeaders): number | undefined {
  return new HeaderReader(headers).integer(HEADER.watermark);
}

/**
 * The headers of a record of `deduped` as a partition sees it that was made of the one it is in: how far that one's samples were complete
 * says nothing of what its parts were given out for.
 */
export function withPastWatermark(headers: RecordHeaders): RecordHeaders {
  const { [HEADER.watermark]: watermark, ...others } = headers;
  return watermark === undefined ? headers : { ...others, [HEADER.pastWatermark]: watermark };
}

/** Whether there was a watermark before a record of `deduped`, or in it: samples have come of its partition. */
export function hasWatermark(headers: RecordHeaders): boolean {
  return headers[HEADER.watermark] !== undefined || headers[HEADER.pastWatermark] !== undefined;
}
