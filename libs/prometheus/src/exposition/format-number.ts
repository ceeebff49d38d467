/** Go uses scientific notation from the high exponent up and below the low one. */
const HIGH_EXPONENT = 6;
const LOW_EXPONENT = -4;

/** Formats a number like Go, with the fewest digits that preserve it: `1e+06`, `0.25`, `+Inf`. */
export function formatNumber(value: number): string {
  if (Number.isNaN(value)) return 'NaN';
  if (!Number.isFinite(value)) return value > 0 ? '+Inf' : '-Inf';
  const size = Math.abs(value);
  if (size === 0 || (size >= 10 ** LOW_EXPONENT && size < 10 ** HIGH_EXPONENT)) return String(value);
  const [mantissa = '', exponent = ''] = value.toExponential().split('e');
  return `${mantissa}e${exponent.slice(0, 1)}${exponent.slice(1).padStart(2, '0')}`;
}
