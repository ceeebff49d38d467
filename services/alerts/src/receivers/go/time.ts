/** Go's encoding of an unset time. */
export const ZERO_TIME = '0001-01-01T00:00:00Z';

/** Formats Unix ms in UTC like Go's RFC3339Nano, which drops trailing zeros from the fraction. */
export function formatGoTime(ms: number): string {
  return new Date(ms).toISOString().replace(/\.?0*Z$/u, 'Z');
}
