import type { Label, Matcher } from '@tandem/prometheus/series';
import { labelValue } from '@tandem/promql';
import { METRIC_NAME, metricOf, type Selector } from '@tandem/promql/syntax';
import { MetricFilter } from '@tandem/remote-write';

/** The names are forgotten at this number, so that an id in the names does not fill the memory. */
const MAX_KEPT_NAMES = 20_000;

/** A selector whose matchers for the name have been taken out. */
interface LabelTest {
  readonly selector: Selector;
  readonly passes: (labels: readonly Label[]) => boolean;
}

/** The series that any of some selectors match. `{}` matches none, as in Prometheus. */
export class Selection {
  /** It is set if every selector names its metric. */
  readonly metrics: MetricFilter | undefined;
  readonly #tests: readonly (LabelTest & { readonly ofName: readonly Matcher[] })[];
  readonly #byMetric = new Map<string, readonly LabelTest[]>();

  constructor(selectors: readonly Selector[]) {
    const names = selectors.flatMap((selector) => metricOf(selector) ?? []);
    this.metrics = names.length === selectors.length ? new MetricFilter(names) : undefined;
    this.#tests = selectors
      .filter(({ matchers }) => matchers.length > 0)
      .map((selector) => {
        const ofName = selector.matchers.filter(({ name }) => name === METRIC_NAME);
        const ofLabels = selector.matchers.filter(({ name }) => name !== METRIC_NAME).map(testOf);
        return { selector, ofName, passes: (labels) => ofLabels.every((test) => test(labels)) };
      });
  }

  /** Returns the tests of the selectors that match a name. */
  ofMetric(metric: string): readonly LabelTest[] {
    let tests = this.#byMetric.get(metric);
    if (tests === undefined) {
      tests = this.#tests.filter(({ ofName }) => ofName.every(({ matches }) => matches(metric)));
      if (this.#byMetric.size >= MAX_KEPT_NAMES) this.#byMetric.clear();
      this.#byMetric.set(metric, tests);
    }
    return tests;
  }

  selects(metric: string, labels: readonly Label[]): boolean {
    return this.ofMetric(metric).some(({ passes }) => passes(labels));
  }
}

/** Neighbouring series mostly have the same value, and a regular expression is slow, so the test keeps its last result. */
function testOf({ name, matches }: Matcher): (labels: readonly Label[]) => boolean {
  let lastValue: string | undefined;
  let isMatch = false;
  return (labels) => {
    const value = labelValue(labels, name);
    if (value !== lastValue) isMatch = matches((lastValue = value));
    return isMatch;
  };
}
