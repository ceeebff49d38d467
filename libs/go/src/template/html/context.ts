import { ValueError } from '../values/errors.ts';

/** What an attribute's value is written in. */
export type ValueState = 'attribute value' | 'script type' | 'URL' | 'srcset' | 'meta content' | 'JS' | 'CSS';

/** The names appear in error messages. */
export type State =
  | ValueState
  | 'text'
  | 'RCDATA'
  | 'HTML comment'
  | 'tag'
  | 'attribute name'
  | 'after attribute name'
  | 'before attribute value'
  | 'meta URL'
  | 'JS string'
  | 'JS template'
  | 'JS regexp'
  | 'JS block comment'
  | 'JS line comment'
  | 'CSS string'
  | 'CSS URL'
  | 'CSS block comment'
  | 'CSS line comment';

/** Where a browser's parser stands at some point of a template's output. */
export interface Context {
  readonly state: State;
  /** The open element, if its content or attributes follow rules of their own. */
  readonly element: string;
  /** Between an attribute's name and its value: what the value will be. */
  readonly value: ValueState;
  /** What ends the attribute value: a quote, a space if it has no quotes, or nothing outside values. */
  readonly delimiter: string;
  /** The quote of the open JS or CSS string. */
  readonly quote: string;
  readonly urlPart: 'start' | 'path' | 'query' | 'unknown';
  /** What a slash would mean in JS. */
  readonly slash: 'regexp' | 'division' | 'unknown';
  /** The open braces within JS template literals, `$` for `${`. */
  readonly braces: string;
}

export const TEXT: Context = {
  state: 'text',
  element: '',
  value: 'attribute value',
  delimiter: '',
  quote: '',
  urlPart: 'start',
  slash: 'regexp',
  braces: '',
};

/** The context after `length` more characters. The last `opener` of them open a tag or a comment. */
export type Transition = readonly [context: Context, length: number, opener?: number];

/** A template that cannot be escaped. The caller adds the position. */
export class ContextError extends ValueError {}

/** Equal for equal contexts. All of them are copies of `TEXT`, so their fields have the same order. */
export const contextKey = (context: Context): string => Object.values(context).join('|');

export const inComment = ({ state }: Context): boolean => state.endsWith('comment');

export function describeContext({ state, delimiter, element }: Context): string {
  if (delimiter !== '') return `${state} ${delimiter === ' ' ? 'without quotes' : `within ${delimiter}`}`;
  return element === '' ? state : `${state} of <${element}>`;
}

export const enterValue = (context: Context, delimiter: string): Context => ({
  ...context,
  state: context.value,
  value: TEXT.value,
  delimiter,
});

/** Between the parts of a tag, a printed value starts the next part. */
export function beforePrinting(context: Context): Context {
  if (context.state === 'before attribute value') return enterValue(context, ' ');
  if (context.state === 'tag' || context.state === 'after attribute name')
    return { ...context, state: 'attribute name', value: TEXT.value };
  return context;
}

/** The context after two branches meet. */
export function mergeContexts(a: Context, b: Context): Context {
  for (const [left, right] of [
    [a, b],
    [beforePrinting(a), beforePrinting(b)],
  ] as const) {
    for (const doubt of [{}, { urlPart: 'unknown' }, { slash: 'unknown' }] as const) {
      if (contextKey({ ...left, ...doubt }) === contextKey({ ...right, ...doubt })) return { ...left, ...doubt };
    }
  }
  throw new ContextError(`branches end in different contexts: ${describeContext(a)} and ${describeContext(b)}`);
}

export function afterUrlText(context: Context, text: string): Context {
  if (/[#?]/.test(text)) return { ...context, urlPart: 'query' };
  return context.urlPart === 'start' && /[^ \t\n\f\r]/.test(text) ? { ...context, urlPart: 'path' } : context;
}

/** Reads past the first match of `end` and goes on in `state`, or reads all of the text. */
export function readPast(context: Context, text: string, end: RegExp, state: State): Transition {
  const found = end.exec(text);
  return found ? [{ ...context, state }, found.index + found[0].length] : [context, text.length];
}

/** The index of the first of `ends` that no backslash escapes, or -1. */
export function findUnescaped(text: string, ends: readonly string[], from = 0): number {
  for (let at = from; at < text.length; at++) {
    if (ends.some((end) => text.startsWith(end, at))) return at;
    if (text[at] === '\\' && ++at === text.length) throw new ContextError('unfinished escape sequence');
  }
  return -1;
}
