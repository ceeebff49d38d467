// Writes the PromQL that a store is asked.
import type { Label, Matcher } from '@tandem/prometheus/series';
import { METRIC_NAME, metricOf, parseExpression, typeOf } from '@tandem/promql/syntax';
import { selectorText } from '@tandem/query-api';
import type { RecordedAs } from '@tandem/rules/groups';
import type { RecordingRule } from '@tandem/rules/planning';
import { collectSelectors, mayRecord } from '@tandem/rules/reads';
import { TandemError } from '@tandem/runtime/errors';

/** This label marks the series that a matcher accepts, and is removed again. */
const MARK = '__matches__';

/**
 * Prometheus rejects a query request whose body is larger than this. Backfill replaces each recorded metric in a query
 * with its rule's expression, so a chain of rules can reach the limit.
 */
const MAX_QUERY_MIB = 10;

export function seriesText(labels: readonly Label[]): string {
  return selectorText(labels.map((label) => ({ ...label, type: '=' })));
}

export function outputLabelsOf({ record, labels }: RecordedAs): readonly Label[] {
  return [{ name: METRIC_NAME, value: record }, ...labels];
}

/**
 * Rewrites an expression so that it works in a store that has never seen the earlier rules. Each instant selector of
 * such a rule falls back on that rule's expression. A range of one cannot be rewritten.
 *
 * @param usesRecorded whether the store's own samples of those rules come first
 * @param bodies the rules that are already rewritten, because a chain of rules reads each of them many times
 * @throws TandemError if the result is too long for a store
 */
export function withRulesInlined(
  text: string,
  earlier: readonly RecordingRule[],
  usesRecorded: boolean,
  bodies = new Map<RecordingRule, string>(),
): string {
  const parsed = parseExpression(text);
  if (!parsed.ok) return text;
  let rewritten = text;
  for (const selector of collectSelectors(parsed.value).toSorted((a, b) => b.span.from - a.span.from)) {
    const { span, matchers, rangeMs, offsetMs = 0 } = selector;
    if (rangeMs !== undefined || offsetMs !== 0) continue;
    const sources = earlier.flatMap((rule, at) => {
      if (rule.record !== metricOf(selector) || !mayRecord(rule, matchers)) return [];
      const body = bodies.get(rule) ?? `(${withRulesInlined(rule.text, earlier.slice(0, at), usesRecorded, bodies)}\n)`;
      bodies.set(rule, body);
      const labels = outputLabelsOf(rule);
      const recorded = labels.reduce(withLabel, typeOf(rule.expression) === 'scalar' ? `vector(${body})` : body);
      return [matchers.filter(({ name }) => !labels.some((label) => label.name === name)).reduce(filtered, recorded)];
    });
    if (sources.length === 0) continue;
    const computed = `(${sources.join(' or ')})`;
    const replacement = usesRecorded ? `(${selectorText(matchers)} or on () ${computed})` : computed;
    rewritten = rewritten.slice(0, span.from) + replacement + rewritten.slice(span.to);
    if (rewritten.length > MAX_QUERY_MIB * 2 ** 20) {
      const reason = `with the rules that it reads written out, it is longer than ${MAX_QUERY_MIB} MiB`;
      throw new TandemError('TANDEM_BACKFILL_QUERY', `cannot backfill ${JSON.stringify(text)}: ${reason}`);
    }
  }
  return rewritten;
}

function withLabel(vector: string, { name, value }: Label): string {
  return `label_replace(${vector}, ${JSON.stringify(name)}, ${JSON.stringify(value.split('$').join('$$'))}, "", "")`;
}

/** PromQL has matchers only in selectors, so this builds one from `label_replace` and a set operator. */
function filtered(vector: string, { name, type, value }: Matcher): string {
  const pattern = type.endsWith('~') ? value : value.replaceAll(/[\\^$.*+?()[\]{}|]/gu, '\\$&');
  const marked = `label_replace(${vector}, "${MARK}", "1", ${JSON.stringify(name)}, ${JSON.stringify(pattern)})`;
  const mark = withLabel('vector(1)', { name: MARK, value: '1' });
  const kept = `${marked} ${type.startsWith('!') ? 'unless' : 'and'} on (${MARK}) ${mark}`;
  return withLabel(kept, { name: MARK, value: '' });
}
