/** Limits how many causes are followed, in case they form a cycle. */
export const MAX_DEPTH = 8;
const MAX_LENGTH = 2000;
/** Matches the password in a URL. */
const CREDENTIALS = /(\w[\w+.-]*:\/\/[^\s/:@]*):[^\s/@]*@/gu;
const AUTHORIZATION = /\b(bearer|basic)\s+[\w.~+/=-]{8,}/giu;

/** An error whose message has one problem on each line. A line break in any other message is only a space. */
export interface ProblemList extends Error {
  readonly listsProblems: true;
}

/**
 * Describes an error and its causes in one line of at most 2000 characters, such as `cannot read "x": cannot connect:
 * connect ECONNREFUSED 127.0.0.1:9092`. It skips a cause that its parent's message already quotes, masks URL passwords
 * and authorization values, and never throws. Semicolons keep the problems of a {@link ProblemList} apart.
 */
export function describeError(error: unknown): string {
  return shorten(inOneLine(describeErrorInLines(error)));
}

/** Like {@link describeError}, for a terminal: each problem of a {@link ProblemList} has a line. */
export function describeErrorInLines(error: unknown): string {
  const parts: string[] = [];
  let current: unknown = error;
  for (let depth = 0; depth < MAX_DEPTH && current !== undefined && current !== null; depth++) {
    const text = linesOf(current).join('\n');
    if (text !== '' && !quotes(inOneLine(parts.at(-1) ?? ''), inOneLine(text))) parts.push(text);
    current = causeOf(current);
  }
  return (parts.join(': ') || String(error))
    .split('\n')
    .map((line) => shorten(mask(line)))
    .join('\n');
}

function linesOf(value: unknown): readonly string[] {
  const text = textOf(value);
  return (isProblemList(value) ? text.split('\n') : [text])
    .map((line) => line.replaceAll(/\s+/gu, ' ').trim())
    .filter((line) => line !== '');
}

function isProblemList(value: unknown): boolean {
  try {
    return value instanceof Error && 'listsProblems' in value;
  } catch {
    return false;
  }
}

function inOneLine(lines: string): string {
  return lines.replaceAll('\n', '; ');
}

/** Advice in brackets may follow the cause. */
function quotes(message: string, cause: string): boolean {
  return message.endsWith(cause) || message.includes(`: ${cause} (`);
}

/** Masks URL passwords and bearer or basic credentials. */
function mask(text: string): string {
  return text.replaceAll(CREDENTIALS, '$1:<secret>@').replaceAll(AUTHORIZATION, '$1 <secret>');
}

function shorten(text: string): string {
  return text.length <= MAX_LENGTH ? text : `${text.slice(0, MAX_LENGTH - 1)}…`;
}

function textOf(value: unknown): string {
  try {
    if (value instanceof Error) return value.message || nameOf(value);
    if (typeof value === 'object' && value !== null && 'message' in value) return asText(value.message);
    return asText(value);
  } catch {
    return 'an error that cannot be described';
  }
}

/** Node's aggregate of failed connection attempts has a code and no message. */
function nameOf(error: Error): string {
  return 'code' in error && typeof error.code === 'string' ? error.code : error.name;
}

function asText(value: unknown): string {
  if (typeof value === 'string') return value;
  if (typeof value === 'object' && value !== null) return JSON.stringify(value);
  return String(value);
}

/** Returns the cause, or the first error of an aggregate, which Node throws after trying several addresses. */
export function causeOf(value: unknown): unknown {
  try {
    if (typeof value !== 'object' || value === null) return undefined;
    if ('cause' in value && value.cause !== undefined) return value.cause;
    return 'errors' in value && Array.isArray(value.errors) ? (value.errors as readonly unknown[])[0] : undefined;
  } catch {
    return undefined;
  }
}
