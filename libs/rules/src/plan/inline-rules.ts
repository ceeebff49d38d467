import type { Label } from '@tandem/prometheus/series';
import { type Element, except, labelValue } from '@tandem/promql';
import { type Expression, METRIC_NAME, type Selector } from '@tandem/promql/syntax';

import type { VectorProgram } from './program.ts';
import { refuseSyntax } from './refused-syntax.ts';
import { recordElements, storable } from './rule.ts';
import type { RuleNode } from './rule-graph.ts';
import { PlanRefusal, refuse, type Scope } from './scope.ts';

/** The expression compiler is passed in, because it and this file call each other recursively. */
type Compile = (expression: Expression, scope: Scope) => VectorProgram;

/**
 * Compiles a selector of recorded series by inlining the rules that record them. They are evaluated at the same
 * timestamp, as when Prometheus runs them in order. Returns `undefined` if the selector cannot be read that way.
 */
export function inlineRules(selector: Selector, scope: Scope, compile: Compile): VectorProgram | undefined {
  const { sources, fromHistory } = scope.graph.readingOf(selector);
  if (sources.length === 0 || fromHistory) return undefined;
  const programs = sources.map((node) => ({ rule: node.rule, program: inlineRule(node, selector, scope, compile) }));
  return (inputs) => {
    const { cluster } = inputs;
    const valueOf = (labels: readonly Label[], name: string): string =>
      name === cluster?.name ? cluster.value : labelValue(labels, name);
    const selected: Element[] = [];
    for (const { rule, program } of programs) {
      for (const element of storable(recordElements(program(inputs), rule))) {
        if (selector.matchers.every(({ name, matches }) => matches(valueOf(element.labels, name))))
          selected.push(element);
      }
    }
    return selected;
  };
}

/** The labels that the inlined rule sets cannot be used to partition its input. */
function inlineRule(node: RuleNode, reader: Selector, scope: Scope, compile: Compile): VectorProgram {
  const { expression, labels, record } = node.rule;
  const partitionBy = except(scope.partitionBy, [METRIC_NAME, ...labels.map(({ name }) => name)]);
  scope.dependencies.inlined.add(node);
  try {
    refuseSyntax(node.written.expression);
    return compile(expression, { ...scope, node, partitionBy });
  } catch (error) {
    if (!(error instanceof PlanRefusal)) throw error;
    return refuse(readsRefused(record, error.message), reader);
  }
}

export function readsRefused(metric: string, reason: string): string {
  return `reads "${metric}", which is not computed on the stream: ${reason}`;
}
