import { METRIC_NAME, type Selector } from '@tandem/prometheus/promql';

import { except } from '../labels/grouping.ts';
import { compileVector, type VectorProgram } from './compile-vector.ts';
import { recordElements, storable } from './record-elements.ts';
import { PlanRefusal, type RecordedBefore, refuse, rulesReadBy, type Scope } from './scope.ts';

/**
 * Compiles a selector of recorded series by inlining the rules that record them. They are evaluated at the same
 * timestamp, as when Prometheus runs them in order. Returns `undefined` if no rule records the metric.
 */
export function compileRecorded(selector: Selector, scope: Scope): VectorProgram | undefined {
  const recorded = rulesReadBy(selector, scope);
  if (recorded.length === 0 || (selector.rangeMs ?? selector.at) !== undefined) return undefined;
  const programs = recorded.map(({ rule, before }) => ({
    rule,
    program: compileOther({ rule, before }, selector, scope),
  }));
  return (inputs) =>
    programs
      .flatMap(({ rule, program }) => storable(recordElements(program(inputs), rule)))
      .filter(({ labels }) =>
        selector.matchers.every(({ name, matches }) =>
          matches(labels.find((label) => label.name === name)?.value ?? ''),
        ),
      );
}

/** Inlines another rule's expression. The labels that this rule sets cannot be used to partition its input. */
function compileOther({ rule, before }: RecordedBefore, reader: Selector, scope: Scope): VectorProgram {
  const given = [METRIC_NAME, ...rule.labels.map(({ name }) => name)];
  scope.gathered.read.add(rule);
  try {
    return compileVector(rule.expression, {
      ...scope,
      rule,
      text: rule.text,
      recorded: before,
      placement: except(scope.placement, given),
    });
  } catch (error) {
    if (!(error instanceof PlanRefusal)) throw error;
    return refuse(`reads "${rule.record}", which is not computed on the stream: ${error.message}`, reader);
  }
}
