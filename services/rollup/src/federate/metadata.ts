import { type Expression, metricOf } from '@tandem/promql/syntax';
import type { PlannedGroup, PlannedRule } from '@tandem/rules/groups';

/** The TYPE and HELP of a recorded metric. */
export interface MetricMetadata {
  /** The type of float samples. Native histograms carry their own type. */
  readonly type: 'counter' | 'gauge';
  /** The expressions that record it, in one line. */
  readonly help: string;
}

/** The part of the rules that federation needs. */
export interface DescribedRules {
  readonly configured: readonly (Pick<PlannedGroup, 'replaces'> & {
    readonly rules: readonly Pick<PlannedRule, 'rule'>[];
  })[];
}

/** The name suffixes by which Prometheus recognises counters without metadata. */
const COUNTERS = /_(?:total|sum|count|bucket)$/u;
/** Matches a string literal, which is preserved, or a run of whitespace and comments. */
const QUOTED_OR_BETWEEN = /("(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`[^`]*`)|(?:\s|#.*)+/gu;

/** Derives metadata from the rules. A metric with several rules is a counter only if all of them yield counters. */
export function metadataOf(groups: DescribedRules['configured']): ReadonlyMap<string, MetricMetadata> {
  const metadata = new Map<string, MetricMetadata>();
  for (const { rule } of groups.flatMap(({ rules }) => rules)) {
    // A stream aggregation's metric names depend on its input series.
    if (rule.expression === undefined || rule.alerting !== undefined) continue;
    const existing = metadata.get(rule.record);
    const type = isCounter(rule.expression, metadata) && existing?.type !== 'gauge' ? 'counter' : 'gauge';
    const text = collapseWhitespace(rule.text);
    const help = existing === undefined || existing.help === text ? text : `${existing.help} or ${text}`;
    metadata.set(rule.record, { type, help });
  }
  return metadata;
}

/** Returns a getter that recomputes the metadata after a reload. */
export function currentMetadata(rules: DescribedRules): () => ReadonlyMap<string, MetricMetadata> {
  let { configured } = rules;
  let metadata = metadataOf(configured);
  return () => {
    if (configured !== rules.configured) {
      ({ configured } = rules);
      metadata = metadataOf(configured);
    }
    return metadata;
  };
}

/** Whether an expression is a counter or a sum of counters. */
function isCounter(expression: Expression, recorded: ReadonlyMap<string, MetricMetadata>): boolean {
  if (expression.kind === 'aggregation') return expression.operator === 'sum' && isCounter(expression.body, recorded);
  if (expression.kind !== 'selector') return false;
  const metric = metricOf(expression) ?? '';
  const entry = recorded.get(metric);
  return entry === undefined ? COUNTERS.test(metric) : entry.type === 'counter';
}

function collapseWhitespace(text: string): string {
  return text.replaceAll(QUOTED_OR_BETWEEN, (_, quoted?: string) => quoted ?? ' ').trim();
}
