/** Matches values that need no quotes in logfmt. */
const BARE = /^[^\s"=\\\p{C}]+$/u;
const KEY_UNSAFE = /[\s"=\p{C}]/gu;

/**
 * Formats a logfmt line without the line break, like `level=info msg="two words" attempts=3`. Strings are quoted as
 * needed with JSON escapes, objects and arrays become quoted JSON, and undefined values are omitted.
 */
export function formatLogfmt(record: Readonly<Record<string, unknown>>): string {
  const pairs: string[] = [];
  for (const [key, value] of Object.entries(record)) {
    if (value !== undefined) pairs.push(`${key.replaceAll(KEY_UNSAFE, '_') || '_'}=${formatValue(value)}`);
  }
  return pairs.join(' ');
}

function formatValue(value: unknown): string {
  if (typeof value === 'number' || typeof value === 'boolean' || value === null) return String(value);
  const text = typeof value === 'string' ? value : (JSON.stringify(value) as string | undefined);
  if (text === undefined) return '""';
  return BARE.test(text) ? text : JSON.stringify(text);
}
