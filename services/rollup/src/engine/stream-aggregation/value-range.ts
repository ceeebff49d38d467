/** VictoriaMetrics has 18 buckets for each power of ten from 1e-9 to 1e18. */
const PER_DECADE = 18;
const FIRST_POWER = -9;
const LAST_POWER = 18;
const BUCKETS = (LAST_POWER - FIRST_POWER) * PER_DECADE;

/** Returns a value's left-open `vmrange`, like `1.136e+01...1.292e+01`. Negative values have none. */
export function valueRangeOf(value: number): string | undefined {
  if (!(value >= 0)) return undefined;
  const place = (Math.log10(value) - FIRST_POWER) * PER_DECADE;
  if (place < 0) return `0...${boundOf(0)}`;
  if (place >= BUCKETS) return `${boundOf(BUCKETS)}...+Inf`;
  // A value on a boundary belongs to the lower bucket.
  const bucket = Number.isInteger(place) && place > 0 ? place - 1 : Math.floor(place);
  return `${boundOf(bucket)}...${boundOf(bucket + 1)}`;
}

/** Formats a bound like Go, with at least two exponent digits. */
function boundOf(bucket: number): string {
  const [digits = '', exponent = ''] = (10 ** (FIRST_POWER + bucket / PER_DECADE)).toExponential(3).split('e');
  return `${digits}e${exponent.slice(0, 1)}${exponent.slice(1).padStart(2, '0')}`;
}
