import { type Element } from '../engine/value.ts';
import { labelsKey } from '../engine/labels/grouping.ts';
import { type RuleOutcome } from '../engine/merge/merge-stage.ts';
import { type Label } from '@tandem/prometheus/series';

/** Series with their last values, by the text of their labels. */
export type SeriesByKey = ReadonlyMap<string, Element>;

const NONE: SeriesByKey = new Map();

/**
 * The series that each rule of a group recorded last, by tenant: those that are missing then have ended. Of a rule that failed
 * they are still those of before, as in Prometheus.
 */
export class RecordedSeries {
  readonly #byTenant = new Map<string, readonly SeriesByKey[]>();

  /** Tenants with series. */
  get tenants(): readonly string[] {
    return [...this.#byTenant.keys()];
  }

  /** What a rule of a tenant recorded last. */
  of(tenant: string, rule: number): SeriesByKey {
    return this.#byTenant.get(tenant)?.[rule] ?? NONE;
  }

  /** Begins with what the log has of the last evaluation, whichever rule recorded it. */
  begin(recorded: ReadonlyMap<string, SeriesByKey>, rules: number): void {
    for (const [tenant, series] of recorded)
      this.#byTenant.set(
        tenant,
        Array.from({ length: rules }, () => series),
      );
  }

  /**
   * Takes what the rules came to now; no outcomes: the tenant is gone.
   *
   * @returns the series that no rule has any more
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
