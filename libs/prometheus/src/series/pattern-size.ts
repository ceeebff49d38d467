/** Compiling takes about 10 µs a character, and cannot be interrupted. */
const MAX_SIZE = 50_000;
/** The fixed cost of each pattern and each Unicode class, in characters. */
const BASE_SIZE = 20;
/** Case folding visits every letter in a range, and a range beyond Latin-1 may span all of Unicode. */
const WIDE_FOLDED_RANGE_SIZE = 1000;
const TOKEN =
  /\\Q.*?(?:\\E|$)|\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]\\])*\]?|\\[xpP]\{[^{}]*\}|\\.|\{(\d+)(?:,(\d*))?\}|./gsu;

/**
 * Returns an error if a request's regular expressions are too large to compile. The limit does not apply to files or
 * stored records.
 */
export function patternSizeProblem(patterns: Iterable<string>): string | undefined {
  let size = 0;
  for (const pattern of patterns) {
    size += BASE_SIZE + (pattern.length > MAX_SIZE ? pattern.length : expandedLength(pattern) + foldingSize(pattern));
    if (size > MAX_SIZE)
      return `regular expressions are too large: over ${MAX_SIZE} characters with repetitions written out`;
  }
  return undefined;
}

/** Estimates the length with `x{3}` written as `xxx`. */
function expandedLength(pattern: string): number {
  const groupStarts: number[] = [];
  let [length, atomStart] = [0, 0];
  for (const [token, least, most] of pattern.matchAll(TOKEN)) {
    if (least !== undefined) {
      length = atomStart + (length - atomStart) * repetitions(least, most);
      continue;
    }
    if (token === '(') groupStarts.push(length);
    atomStart = token === ')' ? (groupStarts.pop() ?? length) : length;
    length += sizeOf(token);
  }
  return length;
}

function sizeOf(token: string): number {
  if (token.startsWith('\\Q')) return token.length;
  return Math.ceil(token.length / 8) + BASE_SIZE * (token.match(/\\p/giu)?.length ?? 0);
}

function foldingSize(pattern: string): number {
  if (!/\(\?[msU]*i/u.test(pattern)) return 0;
  return WIDE_FOLDED_RANGE_SIZE * (pattern.match(/-(?:\\x\{|[\u0100-\u{10FFFF}])/gu)?.length ?? 0);
}

/** RE2 itself rejects more than 1000 repetitions. */
function repetitions(least: string, most = ''): number {
  return Math.min(1000, Math.max(1, Number(least), Number(most)));
}
