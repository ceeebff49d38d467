import { type Span } from './expression.ts';

/** A part of an expression, for people: the line it begins in, and which part of that line it is. */
export interface Place {
  /** From 1, both; the column in characters. */
  readonly line: number;
  readonly column: number;
  readonly lineText: string;
  /** Characters of that line. */
  readonly length: number;
}

/** Where a part of an expression is. */
export function placeOf(text: string, { from, to }: Span): Place {
  const start = text.lastIndexOf('\n', from - 1) + 1;
  const [lineText = ''] = text.slice(start).split('\n', 1);
  const [before, part] = [text.slice(start, from), lineText.slice(from - start, to - start)];
  return {
    line: text.slice(0, from).split('\n').length,
    column: Array.from(before).length + 1,
    lineText,
    length: Math.max(1, Array.from(part.trimEnd()).length),
  };
}
