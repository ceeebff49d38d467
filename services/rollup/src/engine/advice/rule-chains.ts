import { type Expression, metricOf, type Selector } from '@tandem/prometheus/promql';
import { mayRecord } from '../plan/may-record.ts';

import { type RecordingRule } from '../plan/rule.ts';
import { mayHaveLabel } from './may-have-label.ts';

/** Follows the dependencies between rules that read each other's output. */
export class RuleChains {
  readonly #byMetric = new Map<string, RecordingRule[]>();
  readonly #chains = new Map<RecordingRule, readonly string[]>();
  readonly #labelled = new Map<string, boolean>();

  constructor(rules: readonly RecordingRule[]) {
    for (const rule of rules) this.#byMetric.set(rule.record, [...(this.#byMetric.get(rule.record) ?? []), rule]);
  }

  /** Returns the metric names along the longest chain of rules that ends in this rule. */
  chainOf(rule: RecordingRule): readonly string[] {
    const known = this.#chains.get(rule);
    if (known !== undefined) return known;
    // A rule that reads itself sees its own earlier output, which does not lengthen the chain.
    this.#chains.set(rule, []);
    const before = selectorsOf(rule.expression)
      .flatMap((selector) => this.#rulesOf(selector) ?? [])
      .map((other) => this.chainOf(other));
    const chain = [...(before.toSorted((a, b) => b.length - a.length)[0] ?? []), rule.record];
    this.#chains.set(rule, chain);
    return chain;
  }

  /** Whether a rule's output may inherit a label from its input. */
  mayHaveLabel({ expression, labels }: RecordingRule, label: string): boolean {
    if (labels.some(({ name }) => name === label)) return false;
    return mayHaveLabel(expression, label, (selector) => this.#mayRead(selector, label));
  }

  #mayRead(selector: Selector, label: string): boolean | undefined {
    const rules = this.#rulesOf(selector);
    if (rules === undefined) return undefined;
    const key = JSON.stringify([label, selector.matchers]);
    const known = this.#labelled.get(key);
    if (known !== undefined) return known;
    this.#labelled.set(key, false);
    const may = rules.some((rule) => this.mayHaveLabel(rule, label));
    this.#labelled.set(key, may);
    return may;
  }

  #rulesOf(selector: Selector): readonly RecordingRule[] | undefined {
    const rules = this.#byMetric.get(metricOf(selector) ?? '')?.filter((rule) => mayRecord(rule, selector.matchers));
    return rules?.length === 0 ? undefined : rules;
  }
}

function selectorsOf(expression: Expression): readonly Selector[] {
  switch (expression.kind) {
    case 'selector':
      return [expression];
    case 'number':
    case 'string':
      return [];
    case 'call':
      return expression.args.flatMap(selectorsOf);
    case 'binary':
      return [expression.left, expression.right].flatMap(selectorsOf);
    case 'aggregation':
      return [...(expression.parameter === undefined ? [] : [expression.parameter]), expression.body].flatMap(
        selectorsOf,
      );
    case 'subquery':
    case 'negation':
      return selectorsOf(expression.body);
  }
}
