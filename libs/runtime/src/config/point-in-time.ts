/** Temporal alone would also take other forms of ISO 8601, such as a time without seconds. */
const RFC_3339 = /^\d{4}-\d\d-\d\d[Tt ]\d\d:\d\d:[0-5]\d(?:\.\d{1,9})?(?:[Zz]|[+-]\d\d:\d\d)$/u;
const UNIX_SECONDS = /^\d{1,12}(?:\.\d+)?$/u;

/** Parses RFC 3339 or Unix seconds, like Prometheus' API, into Unix ms. Returns `undefined` for anything else. */
export function parseTime(text: string): number | undefined {
  if (UNIX_SECONDS.test(text)) return Math.round(Number(text) * 1000);
  if (!RFC_3339.test(text)) return undefined;
  try {
    return Temporal.Instant.from(text).epochMilliseconds;
  } catch (error) {
    if ((error as Error).name === 'RangeError') return undefined;
    throw error;
  }
}
