import type { Label } from '@tandem/prometheus/series';
import { type Element, except, type LabelFilter, labelValue, NO_LABELS, SeriesSet } from '@tandem/promql';
import { type Expression, METRIC_NAME, type Selector } from '@tandem/promql/syntax';

import { addSentLeaf } from './compile-leaf.ts';
import { labelsSharedWithCopies, ResultShapes } from './copies.ts';
import type { VectorProgram } from './program.ts';
import { refuseSyntax } from './refused-syntax.ts';
import { recordElements, storable, withinLimit } from './rule.ts';
import type { RuleNode } from './rule-graph.ts';
import { PlanRefusal, refuse, type Scope } from './scope.ts';
import { compileInstantSelector } from './series-program.ts';

/** The expression compiler is passed in, because it and this file call each other recursively. */
type Compile = (expression: Expression, scope: Scope) => VectorProgram;

/**
 * Compiles a selector of recorded series by inlining the rules that record them. They are evaluated at the same
 * timestamp, as when Prometheus runs them in order. Sent series are selected too, unless they are copies of results.
 * Returns `undefined` if the selector cannot be read that way.
 */
export function inlineRules(selector: Selector, scope: Scope, compile: Compile): VectorProgram | undefined {
  const reading = scope.graph.readingOf(selector);
  const { sources, fromHistory } = reading;
  if (sources.length === 0 || fromHistory) return undefined;
  const programs = sources.map((node) => inlineRule(node, selector, scope, compile));
  const partitionBy = sources.reduce(partitioningOf, scope.partitionBy);
  const sentLeaf = addSentLeaf(compileInstantSelector(selector), selector, reading, { ...scope, partitionBy });
  return (inputs) => {
    const { cluster } = inputs;
    const valueOf = (labels: readonly Label[], name: string): string =>
      cluster?.labels.find((label) => label.name === name)?.value ?? labelValue(labels, name);
    const selected: Element[] = [];
    for (const program of programs) {
      for (const element of program(inputs)) {
        if (selector.matchers.every(({ name, matches }) => matches(valueOf(element.labels, name))))
          selected.push(element);
      }
    }
    const sent = inputs.elementsOf(sentLeaf);
    return sent.length === 0 ? selected : [...selected, ...withoutCopies(sent, selected)];
  };
}

function withoutCopies(sent: readonly Element[], results: readonly Element[]): readonly Element[] {
  const recorded = new SeriesSet(results);
  const shapes = new ResultShapes();
  for (const { labels } of results) shapes.add(labels);
  return sent.filter(({ labels }) => !shapes.originalsOf(labels).some((original) => recorded.has(original)));
}

/** The labels that an inlined rule sets cannot be used to partition its input. */
function partitioningOf(ofReader: LabelFilter, { rule }: RuleNode): LabelFilter {
  return except(ofReader, [METRIC_NAME, ...rule.labels.map(({ name }) => name)]);
}

/** The program returns what the rule records. */
function inlineRule(node: RuleNode, reader: Selector, scope: Scope, compile: Compile): VectorProgram {
  const { rule, group, order } = node;
  const partitionBy = partitioningOf(scope.partitionBy, node);
  scope.dependencies.inlined.add(node);
  // A limit counts all results together.
  scope.dependencies.narrowings.push(group.limit > 0 ? NO_LABELS : labelsSharedWithCopies(rule.expression));
  try {
    refuseSyntax(node.written.expression);
    const program = compile(rule.expression, { ...scope, node, partitionBy });
    const key = JSON.stringify([order, partitionBy, scope.narrowedTo]);
    return (inputs) =>
      inputs.inlined(key, () => storable(withinLimit(recordElements(program(inputs), rule), group.limit)));
  } catch (error) {
    if (!(error instanceof PlanRefusal)) throw error;
    return refuse(readsRefused(rule.record, error.message), reader);
  }
}

export function readsRefused(metric: string, reason: string): string {
  return `reads "${metric}", which is not computed on the stream: ${reason}`;
}
