import type { BodyProtocol } from '@tandem/records';
import { decode, type DecodedSeries, decompress, targetRuns } from '@tandem/remote-write';

export interface TargetSeries extends DecodedSeries {
  /** The key of its target, as dedup knows it. */
  readonly target: number;
}

/** Returns the series that have samples, or `undefined` if the value of the record cannot be read. */
export function decodeBody(
  value: Uint8Array,
  version: BodyProtocol,
  replicaLabel: string | null,
  maxBytes: number,
): readonly TargetSeries[] | undefined {
  const protocol = version === '1.0' ? 'v1' : 'v2';
  const inflated = decompress(value, maxBytes);
  if (!inflated.ok) return undefined;
  const decoded = decode(protocol, inflated.data);
  const runs = targetRuns(protocol, inflated.data, replicaLabel);
  if (!decoded.ok || !runs.ok) return undefined;
  let run = -1;
  let left = 0;
  return decoded.series.flatMap((series) => {
    const count = series.samples.length + series.histogramTimestampsMs.length;
    if (count === 0) return [];
    if (left <= 0) left = runs.counts[++run] ?? 0;
    left -= count;
    return [{ ...series, target: runs.keys[run] ?? NaN }];
  });
}
