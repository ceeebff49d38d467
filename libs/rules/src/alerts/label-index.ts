import type { Label } from '@tandem/prometheus/series';
import { labelValue } from '@tandem/promql';
import { entryOf } from '@tandem/runtime/maps';

type Labels = readonly Label[];

/** Finds out whether an alert may come from any of some series. It may if they agree on every label that both have. */
export class LabelIndex {
  readonly #ignored: readonly string[];
  /** The series by the names of their labels. */
  readonly #byNames = new Map<string, Labels[]>();
  /** Their values of the names that they share with some alerts. */
  readonly #values = new Map<string, ReadonlySet<string>>();

  constructor(series: readonly { readonly labels: Labels }[], ignored: readonly string[]) {
    this.#ignored = ignored;
    for (const { labels } of series)
      entryOf(this.#byNames, JSON.stringify(labels.map(({ name }) => name)), () => []).push(labels);
  }

  agreesWith(alert: Labels): boolean {
    const own = alert.map(({ name }) => name).filter((name) => !this.#ignored.includes(name));
    return [...this.#byNames].some(([names, series]) => {
      const shared = own.filter((name) => labelValue(series[0] ?? [], name) !== '');
      const valuesOf = (labels: Labels): string => JSON.stringify(shared.map((name) => labelValue(labels, name)));
      const known = entryOf(this.#values, names + JSON.stringify(shared), () => new Set(series.map(valuesOf)));
      return known.has(valuesOf(alert));
    });
  }
}
