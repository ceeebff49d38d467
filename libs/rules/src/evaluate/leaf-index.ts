import type { Label } from '@tandem/prometheus/series';
import { type LabelFilter, labelValue, seriesKey } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';
import { entryOf } from '@tandem/runtime/maps';

import type { LeafPlace, LeafState } from './leaf-state.ts';

/** This is enough for the buckets of a histogram. */
const MAX_RECENT = 128;

/**
 * Finds the leaves that select a series without trying them all. A leaf is filed under its metric name and one label
 * that it requires, because the rules of many SLOs read the same metric and differ only in a label such as `job`.
 */
export class LeafIndex {
  /** The leaves by metric, label name and label value. The empty string stands for any. */
  readonly #leaves = new Map<string, Map<string, Map<string, LeafState[]>>>();
  /** The labels that the leaves of each metric look at, or `null` for all. */
  readonly #deciding = new Map<string, LabelFilter | null>();
  /** The latest answers, by those labels. */
  readonly #recent = new Map<string, readonly LeafPlace[]>();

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

  /**
   * Returns the places of a series, in which the same leaves always have the same order. Series that differ only in labels
   * that no rule looks at share the answer, so an id in a label does not cost a search for each of its values.
   */
  placesOf(labels: readonly Label[]): readonly LeafPlace[] {
    const metric = labelValue(labels, METRIC_NAME);
    const deciding = this.#leaves.has(metric) ? this.#decidingFor(metric) : null;
    if (deciding === null) return this.#search(metric, labels);
    if (this.#recent.size >= MAX_RECENT) this.forgetRecent();
    return entryOf(this.#recent, seriesKey(labels, deciding), () => this.#search(metric, labels));
  }

  forgetRecent(): void {
    if (this.#recent.size > 0) this.#recent.clear();
  }

  #decidingFor(metric: string): LabelFilter | null {
    const known = this.#deciding.get(metric);
    if (known !== undefined) return known;
    const byValues = [metric, ''].flatMap((name) => [...(this.#leaves.get(name)?.values() ?? [])]);
    const names = byValues.flatMap((byValue) => [...byValue.values()].flat()).flatMap((leaf) => leaf.decidingLabels);
    const deciding: LabelFilter | null = names.every((name) => name !== undefined)
      ? { mode: 'by', labels: [...new Set([METRIC_NAME, ...names])] }
      : null;
    this.#deciding.set(metric, deciding);
    return deciding;
  }

  #search(own: string, labels: readonly Label[]): readonly LeafPlace[] {
    const found: LeafPlace[] = [];
    for (const metric of own === '' ? [''] : [own, '']) {
      for (const [name, byValue] of this.#leaves.get(metric) ?? []) {
        for (const leaf of byValue.get(name === '' ? '' : labelValue(labels, name)) ?? []) {
          const place = leaf.placeOf(labels);
          if (place !== undefined) found.push(place);
        }
      }
    }
    return found;
  }
}
