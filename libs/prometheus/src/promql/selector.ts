import { type SyntaxNode } from '@lezer/common';

import { compilePattern, createMatcher, type Matcher, type MatchType } from '../series/matcher.ts';
import { type Outcome, success } from '../series/outcome.ts';

import { METRIC_NAME, type Selector } from './expression.ts';
import { refuse } from './problem.ts';
import { childrenOf, nameOf, spanOf, stringOf, type SyntaxText, textOf } from './syntax.ts';

/** Parses `name{label="value", "UTF-8 label"=~"…"}` or `{"UTF-8 name", …}`. */
export function selectorOf(source: SyntaxText, node: SyntaxNode): Selector {
  const identifier = node.getChild('Identifier');
  const name = identifier === null ? [] : [named(textOf(source, identifier))];
  const list = node.getChild('LabelMatchers');
  const inBraces = list === null ? [] : childrenOf(list).map((item) => matcherOf(source, item));
  const matchers = [...name, ...inBraces];
  const [metric, again] = matchers.filter((matcher) => matcher.name === METRIC_NAME);
  if (again !== undefined && identifier !== null) {
    refuse(
      `metric name must not be set twice: ${JSON.stringify(metric?.value)} or ${JSON.stringify(again.value)}`,
      spanOf(node),
    );
  }
  return { kind: 'selector', span: spanOf(node), matchers };
}

function matcherOf(source: SyntaxText, item: SyntaxNode): Matcher {
  if (item.name === 'QuotedLabelName') return named(nameOf(source, item));
  const [label, operator, value] = childrenOf(item);
  if (label === undefined || operator === undefined || value === undefined) {
    return refuse('unexpected end of input in label matching', spanOf(item));
  }
  const type = textOf(source, operator) as MatchType;
  const made = matcherNamed(type, nameOf(source, label), stringOf(source, value));
  return made.ok ? made.value : refuse(made.error, spanOf(item));
}

/**
 * In Prometheus 3 a dot also matches newlines. The pattern is compiled alone first, so that errors quote it as
 * written.
 */
function matcherNamed(type: MatchType, name: string, value: string): Outcome<Matcher> {
  if (type === '=' || type === '!=') return createMatcher(type, name, value);
  const alone = compilePattern(value);
  if (!alone.ok) return alone;
  const made = createMatcher(type, name, `(?s:${value})`);
  return made.ok ? success({ ...made.value, value }) : made;
}

function named(metric: string): Matcher {
  return { type: '=', name: METRIC_NAME, value: metric, matches: (value) => value === metric };
}
