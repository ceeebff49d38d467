import { type Failure, halveByTime, type Protocol, splitBySize } from '@tandem/remote-write';

/** A half that keeps more than this share consists mostly of labels, which every further record would repeat. */
const MAX_HALF_SHARE = 0.75;

/**
 * Divides an uncompressed request by series into parts of at most `maxBytes`. If one series has too many samples for
 * that, it returns an earlier and a later half, which the caller may have to divide again.
 */
export function divideBody(
  protocol: Protocol,
  data: Uint8Array,
  maxBytes: number,
): { readonly ok: true; readonly bodies: readonly Uint8Array[] } | Failure {
  const bySeries = splitBySize(protocol, data, maxBytes);
  if (bySeries.ok) return bySeries;
  const byTime = halveByTime(protocol, data);
  const bodies = byTime.ok ? byTime.parts.map((part) => part.data) : [];
  const haveShrunk = bodies.length > 0 && bodies.every(({ length }) => length <= MAX_HALF_SHARE * data.length);
  return haveShrunk ? { ok: true, bodies } : bySeries;
}
