/**
 * The halves of `0x7ff0000000000002`, the NaN with which Prometheus marks the end of a series. JavaScript cannot tell
 * NaNs apart and V8 may change their bits in an array, so the marker is passed as bytes, halves or a flag.
 */
export const STALE_MARKER_HIGH = 0x7ff00000;
export const STALE_MARKER_LOW = 0x00000002;

/** Checks the high and low words of a double, signed or unsigned. */
export function isStaleMarker(high: number, low: number): boolean {
  return (high | 0) === STALE_MARKER_HIGH && (low | 0) === STALE_MARKER_LOW;
}
