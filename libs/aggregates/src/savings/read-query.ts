// Reads a query that may have the variables and functions of a dashboard, or the placeholders of a template, in it.
import type { Matcher } from '@tandem/prometheus/series';
import type { LabelFilter } from '@tandem/promql';
import { type Expression, METRIC_NAME, parseExpression, type Selector } from '@tandem/promql/syntax';

import type { FoundQuery } from './files/find-queries.ts';
import { type Use, usesOf } from './query-uses.ts';

export interface ReadQuery extends FoundQuery {
  readonly uses: readonly Use[];
  /** If it cannot be read, each of its words counts as a metric whose series it needs. */
  readonly isUnreadable: boolean;
}

const VARIABLE = String.raw`(?:\$\{[^}]*\}|\$[A-Za-z_]\w*|\[\[[^\]]*\]\]|\{\{[^{}]*\}\})`;
const STRING = String.raw`"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|${'`[^`]*`'}`;
const STRINGS_OR_VARIABLES = new RegExp(`${STRING}|(${VARIABLE})[smhdwy]?`, 'gu');
const VARIABLES = new RegExp(VARIABLE, 'gu');
/** It takes a variable's place in a string. */
const ANY_TEXT = '__any__';
/** What a variable outside strings is taken for: a long range, or a number. */
const DURATION_OR_NUMBER = '86399';
const IN_NAME = new RegExp(`[A-Za-z_]${DURATION_OR_NUMBER}`, 'u');
const ANY_SELECTOR: Selector = { kind: 'selector', span: { from: 0, to: 0 }, matchers: [] };

/** @param rateIntervalMs the shortest value of `$__rate_interval` */
export function readQuery(found: FoundQuery, rateIntervalMs: number): ReadQuery {
  const text = found.text.replaceAll(STRINGS_OR_VARIABLES, (whole, variable: string | undefined, at: number) => {
    if (variable === undefined) return whole.replaceAll(VARIABLES, ANY_TEXT);
    if (variable.includes('__rate_interval') && !variable.includes('_ms')) return `${rateIntervalMs}ms`;
    // A user can choose any other range, so it counts as the shortest that has two scrapes.
    const isRange = /\[\s*$/u.test(found.text.slice(0, at)) && !variable.includes('__range');
    return isRange ? `${rateIntervalMs / 2}ms` : DURATION_OR_NUMBER;
  });
  const read = IN_NAME.test(text) ? undefined : usesIn(text);
  const isKnown =
    read !== undefined && !read.some(({ labels }) => labels.labels.some((name) => /__any__|^\d/u.test(name)));
  const uses = isKnown && (read.length > 0 || text === found.text || /^metrics\s*\(/u.test(text)) ? read : undefined;
  return { ...found, uses: (uses ?? wordsOf(found.text)).map(withAnyText), isUnreadable: uses === undefined };
}

/** Reads a text that is no query. It needs all series of every metric that it mentions. */
export function readMention(found: FoundQuery): ReadQuery {
  return { ...found, uses: wordsOf(found.text), isUnreadable: true };
}

function usesIn(text: string): readonly Use[] | undefined {
  const [, name, argument = ''] = /^(label_values|label_names|query_result|metrics)\s*\((.*)\)$/su.exec(text) ?? [];
  // Metrics keep their names.
  if (name === 'metrics') return [];
  const [, body = '', label] = name === 'label_values' ? (/^(?:(.*),)?\s*([\w.]+)\s*$/su.exec(argument) ?? []) : [];
  if (name === 'label_values' && label === undefined) return undefined;
  const query = name === undefined ? text : label === undefined ? argument : body;
  const expression = name !== undefined && query.trim() === '' ? ANY_SELECTOR : parsed(query);
  if (name === undefined || name === 'query_result') return expression && usesOf(expression);
  const labels: LabelFilter = label === undefined ? { mode: 'without', labels: [] } : { mode: 'by', labels: [label] };
  return expression && usesOf(expression, { combine: 'listing', labels });
}

function parsed(text: string): Expression | undefined {
  const result = parseExpression(text);
  return result.ok ? result.value : undefined;
}

/** A word with a variable in it stands for all names that have its other parts. */
function wordsOf(text: string): readonly Use[] {
  const words = text.replaceAll(VARIABLES, '\0').match(/[\w:\0]+/gu) ?? [];
  return [...new Set(words.filter((word) => /[A-Za-z]/u.test(word) && !/^\0[smhdwy]$/u.test(word)))].flatMap((word) => {
    const pattern = word.includes('\0') ? new RegExp(`^${word.replaceAll(/\0+/gu, '.*')}$`, 'u') : undefined;
    const matches = (name: string): boolean => pattern?.test(name) ?? name === word;
    const matcher: Matcher = { type: pattern === undefined ? '=' : '=~', name: METRIC_NAME, value: word, matches };
    return usesOf({ ...ANY_SELECTOR, matchers: [matcher] });
  });
}

/** Returns whether a dashboard's variable stood in the value of a matcher that `readQuery` has read. */
export function hasVariable({ value }: Matcher): boolean {
  return value.includes(ANY_TEXT);
}

function withAnyText(use: Use): Use {
  const matchers = use.selector.matchers.map((matcher): Matcher =>
    hasVariable(matcher) ? { ...matcher, type: '=~', matches: () => true } : matcher,
  );
  return { ...use, selector: { ...use.selector, matchers } };
}
