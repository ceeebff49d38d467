import { type Span } from './expression.ts';

/** Why a text is no expression, and where. */
export interface PromqlProblem {
  readonly message: string;
  readonly span: Span;
}

/** What reading comes to. */
export type PromqlResult<T> =
  { readonly ok: true; readonly value: T } | { readonly ok: false; readonly problem: PromqlProblem };

/** Whatever walks an expression recurses, and the stack takes this many levels. Each operator in a row is one level. */
export const MAX_DEPTH = 1000;
export const TOO_DEEP = `the expression is nested too deeply: the limit is ${MAX_DEPTH} levels, or operators in a row`;

/** Ends the reading of a text; never leaves the package. */
class Refusal extends Error {
  readonly span: Span;

  constructor(message: string, span: Span) {
    super(message);
    this.span = span;
  }
}

/** Refuses the text because of this part of it. */
export function refuse(message: string, span: Span): never {
  throw new Refusal(message, span);
}

/** What `read` gives, or why it refused. */
export function resultOf<T>(read: () => T): PromqlResult<T> {
  try {
    return { ok: true, value: read() };
  } catch (error) {
    if (error instanceof Refusal) return { ok: false, problem: { message: error.message, span: error.span } };
    if (error instanceof RangeError) return { ok: false, problem: { message: TOO_DEEP, span: { from: 0, to: 0 } } };
    throw error;
  }
}

/** `1:5: parse error: …`, as Prometheus says it: line and column from 1, the column in bytes. An empty text has no places. */
export function formatProblem(text: string, { message, span }: PromqlProblem): string {
  if (text === '') return `unknown position: parse error: ${message}`;
  const lines = text.slice(0, span.from).split('\n');
  const column = new TextEncoder().encode(lines.at(-1)).length + 1;
  return `${lines.length}:${column}: parse error: ${message}`;
}
