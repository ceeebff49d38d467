import type { Label } from '@tandem/prometheus/series';
import { entryOf } from '@tandem/runtime/maps';

import { metricNameOf } from '../forms/version.ts';

/** Shows a metric, of which it gets some series, until the returned function is called. */
export type ShowOverBudget = (
  metric: Record<'name' | 'tenant' | 'cluster', string>,
  examples: readonly (readonly Label[])[],
) => () => void;

/** The report looks for the label with the most values in this many series. In fewer, it could blame `le`. */
const EXAMPLES = 500;
/** The report names at most this many metrics at a time. */
const MAX_SHOWN = 20;
/** The report shows this name for the metrics that forward sends raw because their tenant has too many. */
const NEW_METRICS = '(new metrics)';

/** Names the metrics that have given way, each with the label that grew. */
export class CrowdedReport {
  readonly #show: ShowOverBudget;
  /** The newest series of the metrics that are yet to be shown, by their keys. */
  readonly #examples = new Map<string, (readonly Label[])[]>();
  readonly #hiders = new Map<string, () => void>();
  /** The keys of the metrics that are shown without a label. */
  readonly #unexplained = new Set<string>();

  constructor(show: ShowOverBudget) {
    this.#show = show;
  }

  has(key: string): boolean {
    return this.#hiders.has(key);
  }

  /** Notes a series of a metric that has no room. Its labels are left out if they may not show the cause. */
  note(key: string, labels?: readonly Label[]): void {
    const isFull = this.#hiders.size + this.#examples.size >= MAX_SHOWN;
    const isNews = this.has(key) ? labels !== undefined && this.#unexplained.has(key) : !isFull;
    if (!isNews && !this.#examples.has(key)) return;
    const examples = entryOf(this.#examples, key, () => []);
    if (labels !== undefined && examples.push(labels) > EXAMPLES) examples.shift();
  }

  /** Shows the metrics that have been noted, and hides those that have room again. */
  update(isCrowded: (key: string) => boolean): void {
    for (const [key, examples] of this.#examples) {
      const [tenant, cluster, , name] = metricNameOf(key);
      this.#hide(key);
      if (examples.length === 0) this.#unexplained.add(key);
      this.#hiders.set(key, this.#show({ name: name || NEW_METRICS, tenant, cluster }, examples));
    }
    this.#examples.clear();
    for (const key of this.#hiders.keys()) if (!isCrowded(key)) this.#hide(key);
  }

  #hide(key: string): void {
    this.#hiders.get(key)?.();
    this.#hiders.delete(key);
    this.#unexplained.delete(key);
  }
}
