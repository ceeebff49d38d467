import { type Buckets } from './float-histogram.ts';

/** A run of consecutive buckets on the wire. */
export interface Span {
  /** The gap after the previous span, or the starting index for the first span. */
  readonly offset: number;
  readonly length: number;
}

/** Expands spans into buckets. Returns `undefined` if they do not match the counts or run backwards. */
export function fromSpans(spans: readonly Span[], counts: readonly number[]): Buckets | undefined {
  const isForward = spans.every(({ offset }, place) => place === 0 || offset >= 0);
  const length = spans.reduce((total, span) => total + span.length, 0);
  if (!isForward || length !== counts.length) return undefined;
  let next = 0;
  const indexes = spans.flatMap((span) => {
    const first = next + span.offset;
    next = first + span.length;
    return Array.from({ length: span.length }, (_, place) => first + place);
  });
  return { indexes, counts };
}

export function toSpans({ indexes }: Buckets): Span[] {
  const spans: { offset: number; length: number }[] = [];
  let next = 0;
  for (const index of indexes) {
    const last = spans.at(-1);
    if (last !== undefined && index === next) last.length++;
    else spans.push({ offset: index - next, length: 1 });
    next = index + 1;
  }
  return spans;
}
