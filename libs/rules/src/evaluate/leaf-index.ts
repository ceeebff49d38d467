import type { Label } from '@tandem/prometheus/series';
import { labelValue } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';

import type { LeafState } from './leaf-state.ts';

/**
 * Finds the leaves that select a series without trying them all. A leaf is filed under its metric name and one label
 * that it requires, because the rules of many SLOs read the same metric and differ only in a label such as `job`.
 */
export class LeafIndex {
  /** The leaves by metric, label name and label value. The empty string stands for any. */
  readonly #leaves = new Map<string, Map<string, Map<string, LeafState[]>>>();

  constructor(leaves: readonly LeafState[]) {
    for (const state of leaves) {
      const { metric = '', matchers } = state.leaf.program;
      const required = matchers.find(({ name, type, value }) => name !== METRIC_NAME && type === '=' && value !== '');
      const { name, value } = required ?? { name: '', value: '' };
      const byName = this.#leaves.get(metric) ?? new Map<string, Map<string, LeafState[]>>();
      const byValue = byName.get(name) ?? new Map<string, LeafState[]>();
      this.#leaves.set(metric, byName.set(name, byValue.set(value, [...(byValue.get(value) ?? []), state])));
    }
  }

  /** The same leaves always come in the same order. */
  selecting(labels: readonly Label[]): readonly LeafState[] {
    const own = labelValue(labels, METRIC_NAME);
    const found: LeafState[] = [];
    for (const metric of own === '' ? [''] : [own, '']) {
      for (const [name, byValue] of this.#leaves.get(metric) ?? []) {
        for (const leaf of byValue.get(name === '' ? '' : labelValue(labels, name)) ?? []) {
          if (leaf.selects(labels)) found.push(leaf);
        }
      }
    }
    return found;
  }
}
