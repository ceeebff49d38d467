import type { BodyProtocol } from '@tandem/records';
import { decode, type DecodedSeries, decompress } from '@tandem/remote-write';

/** Returns the series that have samples, or `undefined` if the value of the record cannot be read. */
export function decodeBody(
  value: Uint8Array,
  version: BodyProtocol,
  maxBytes: number,
): readonly DecodedSeries[] | undefined {
  const inflated = decompress(value, maxBytes);
  const decoded = inflated.ok ? decode(version === '1.0' ? 'v1' : 'v2', inflated.data) : inflated;
  if (!decoded.ok) return undefined;
  return decoded.series.filter(
    ({ samples, histogramTimestampsMs }) => samples.length + histogramTimestampsMs.length > 0,
  );
}
