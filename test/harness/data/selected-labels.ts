import type { Label, Matcher } from '@tandem/prometheus/series';
import type { Expression } from '@tandem/promql/syntax';

/** Values that the regular expressions of public rules often ask for. */
const USUAL_VALUES = ['x', '500', '404', '200', '1', ''];

export function nodesOf(node: Expression): readonly Expression[] {
  if (node.kind === 'call') return [node, ...node.args.flatMap(nodesOf)];
  if (node.kind === 'binary') return [node, ...nodesOf(node.left), ...nodesOf(node.right)];
  return 'body' in node ? [node, ...nodesOf(node.body)] : [node];
}

/** Returns the labels by which a node groups or matches, except for a histogram's bound. */
export function labelsNamedIn(node: Expression): readonly string[] {
  const named = node.kind === 'aggregation' ? node.grouping.labels : [];
  const matched = node.kind === 'binary' ? (node.matching?.labels ?? []) : [];
  return [...named, ...matched].filter((name) => name !== 'le');
}

/**
 * Guesses values for the labels of a numbered target. They meet the matchers in `own`, and those in `all` where they
 * can. Different metrics get the same values, so that their series match in a join.
 */
export function labelsFor(
  names: ReadonlySet<string>,
  own: readonly Matcher[],
  all: readonly Matcher[],
  target: number,
): readonly Label[] {
  return [...names].map((name) => {
    const usual = name === 'instance' ? `host-${target}.example.org:9100` : `${name}${target}`;
    const wanted = all.filter((matcher) => matcher.name === name && !matcher.type.startsWith('!'));
    const candidates = [
      ...wanted.flatMap(({ type, value }) => (type === '=' ? [value] : examplesOf(value, target))),
      usual,
      ...USUAL_VALUES,
    ];
    const required = own.filter((matcher) => matcher.name === name);
    return { name, value: candidates.find((value) => required.every(({ matches }) => matches(value))) ?? usual };
  });
}

/** Guesses at texts that a regular expression matches. */
function examplesOf(pattern: string, target: number): readonly string[] {
  const plain = pattern
    .replaceAll(/\((?:\?:)?([^()|]*)[^()]*\)\??/gu, '$1')
    .replaceAll(/\.[*+]|\\d[*+]?|\[[^\]]*\][*+]?|(?<!\\)\./gu, String(target))
    .replaceAll(/[\\^$?]/gu, '');
  return plain.split('|');
}
