import { Refused } from '@tandem/admin/refused';
import { compileAnchored, type Matcher, patternSizeProblem } from '@tandem/alertmanager';
import { MAX_LISTED } from '@tandem/api/alerts';

import { readFilter } from '../../api/matcher-views.ts';

interface Filter {
  readonly matchers: readonly Matcher[];
  /** In lower case. */
  readonly words: readonly string[];
}

/** Reads matchers as links in notifications write them. @throws {Refused} */
export function matchersFrom(text: string): readonly Matcher[] {
  const tooLarge = patternSizeProblem([text]);
  if (tooLarge !== undefined) throw new Refused(400, tooLarge);
  const matchers = readFilter(text, 'default');
  if (matchers.ok) return matchers.value;
  throw new Refused(
    400,
    `cannot read the matchers: ${matchers.error}. Write them like severity="critical", job=~"api.*"`,
  );
}

/** A `filter` without an operator or a brace is a word to search for. @throws {Refused} */
export function filterOf(query: URLSearchParams): Filter {
  const texts = query.getAll('filter').filter((text) => text.trim() !== '');
  const tooLarge = patternSizeProblem(texts);
  if (tooLarge !== undefined) throw new Refused(400, tooLarge);
  const isWord = (text: string): boolean => !/[={]|!~/u.test(text);
  return {
    matchers: texts.filter((text) => !isWord(text)).flatMap(matchersFrom),
    words: texts.filter(isWord).map((word) => word.trim().toLowerCase()),
  };
}

export function hasWords(words: readonly string[], texts: () => readonly string[]): boolean {
  if (words.length === 0) return true;
  const text = texts().join('\n').toLowerCase();
  return words.every((word) => text.includes(word));
}

/** `receiver` is a regular expression, as in Alertmanager. But links in notifications hold the plain name. */
export function receiverPattern(query: URLSearchParams): string {
  const text = query.get('receiver') ?? '';
  if (text === '') return '(?s).*';
  const tooLarge = patternSizeProblem([text]);
  if (tooLarge !== undefined) throw new Refused(400, tooLarge);
  const name = text.replaceAll(/[$()*+.?[\\\]^{|}]/gu, String.raw`\$&`);
  return compileAnchored(text).ok ? `${name}|${text}` : name;
}

/** @throws {Refused} */
export function receiverTest(query: URLSearchParams): (name: string) => boolean {
  const pattern = compileAnchored(receiverPattern(query));
  if (!pattern.ok) throw new Refused(400, `cannot read the receiver: ${pattern.error}`);
  return (name) => pattern.value.testExact(name);
}

/** @throws {Refused} */
export function countOf(query: URLSearchParams, name: string, otherwise: number): number {
  const text = query.get(name) ?? String(otherwise);
  if (/^[1-9]\d*$/u.test(text) && Number(text) <= MAX_LISTED) return Number(text);
  throw new Refused(400, `cannot read ${name}: expected a whole number from 1 to ${MAX_LISTED}`);
}
