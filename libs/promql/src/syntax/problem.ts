import type { Span } from './expression.ts';

export interface PromqlProblem {
  readonly message: string;
  readonly span: Span;
}

export type PromqlResult<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly problem: PromqlProblem };

/** Expressions are walked recursively, and this depth fits the stack. Each operator in a chain adds a level. */
export const MAX_DEPTH = 1000;
export const TOO_DEEP = `the expression is nested too deeply: the limit is ${MAX_DEPTH} levels, or operators in a row`;

/** Aborts parsing. `resultOf` catches it. */
class ParseError extends Error {
  readonly span: Span;

  constructor(message: string, span: Span) {
    super(message);
    this.span = span;
  }
}

export function fail(message: string, { from, to }: Span): never {
  throw new ParseError(message, { from, to });
}

/** Runs a parser and converts its errors to a result. */
export function resultOf<T>(read: () => T): PromqlResult<T> {
  try {
    return { ok: true, value: read() };
  } catch (error) {
    if (error instanceof ParseError) return { ok: false, problem: { message: error.message, span: error.span } };
    if (error instanceof RangeError) return { ok: false, problem: { message: TOO_DEEP, span: { from: 0, to: 0 } } };
    throw error;
  }
}

/** Formats `1:5: parse error: …` like Prometheus. Positions start at 1, and the column counts bytes. */
export function formatProblem(text: string, { message, span }: PromqlProblem): string {
  if (text === '') return `unknown position: parse error: ${message}`;
  const lines = text.slice(0, span.from).split('\n');
  const column = new TextEncoder().encode(lines.at(-1)).length + 1;
  return `${lines.length}:${column}: parse error: ${message}`;
}

/** A span prepared for display, limited to the line on which it starts. */
export interface SourceLocation {
  /** Line and column start at 1. The column counts characters. */
  readonly line: number;
  readonly column: number;
  readonly lineText: string;
  /** The number of characters that the span covers on that line. */
  readonly length: number;
}

export function sourceLocationOf(text: string, { from, to }: Span): SourceLocation {
  const start = text.lastIndexOf('\n', from - 1) + 1;
  const [lineText = ''] = text.slice(start).split('\n', 1);
  const before = text.slice(start, from);
  const part = lineText.slice(from - start, to - start);
  return {
    line: text.slice(0, from).split('\n').length,
    column: Array.from(before).length + 1,
    lineText,
    length: Math.max(1, Array.from(part.trimEnd()).length),
  };
}
