import { type Span } from './expression.ts';

/** A span prepared for display, limited to the line on which it starts. */
export interface Place {
  /** Line and column start at 1. The column counts characters. */
  readonly line: number;
  readonly column: number;
  readonly lineText: string;
  /** The number of characters that the span covers on that line. */
  readonly length: number;
}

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
