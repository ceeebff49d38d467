import { type Element } from '../engine/value.ts';
import { labelsKey } from '../engine/labels/grouping.ts';
import { type RuleOutcome } from '../engine/merge/merge-stage.ts';
import { type Label } from '@tandem/prometheus/series';

/** Series with their last values, by label key. */
export type SeriesByKey = ReadonlyMap<string, Element>;

const NONE: SeriesByKey = new Map();

/**
 * Tracks the series that each rule last recorded for each tenant, to detect when they go stale. A failed rule keeps
 * its previous series, as in Prometheus.
 */
export class RecordedSeries {
  readonly #byTenant = new Map<string, readonly SeriesByKey[]>();

  /** Tenants with series. */
  get tenants(): readonly string[] {
    return [...this.#byTenant.keys()];
  }

  /** Returns a rule's previous output for a tenant. */
  of(tenant: string, rule: number): SeriesByKey {
    return this.#byTenant.get(tenant)?.[rule] ?? NONE;
  }

  /**
   * Restores the last evaluation from the log. It does not say which rule recorded a series, so every rule gets all.
   */
  begin(recorded: ReadonlyMap<string, SeriesByKey>, rules: number): void {
    for (const [tenant, series] of recorded)
      this.#byTenant.set(
        tenant,
        Array.from({ length: rules }, () => series),
      );
  }

  /**
   * Stores the new outcomes. An empty list means that the tenant is inactive.
   *
   * @returns the series that no rule records any more
   */
  replace(tenant: string, rules: number, outcomes: readonly RuleOutcome[]): readonly (readonly Label[])[] {
    const before = this.#byTenant.get(tenant) ?? [];
    const now = Array.from({ length: rules }, (_, index): SeriesByKey => {
      const outcome = outcomes[index];
      if (outcome === undefined) return NONE;
      if (!outcome.ok) return before[index] ?? NONE;
      return new Map(outcome.elements.map((element) => [labelsKey(element.labels), element]));
    });
    if (now.every(({ size }) => size === 0)) this.#byTenant.delete(tenant);
    else this.#byTenant.set(tenant, now);
    const ended = before.flatMap((series) => [...series].filter(([key]) => !now.some((rule) => rule.has(key))));
    return [...new Map(ended).values()].map(({ labels }) => labels);
  }
}
