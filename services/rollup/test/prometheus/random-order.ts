import { type Group, type Rule, toLabels } from '@tandem/rules/test/prometheus/recording';
import type { TestSeries } from '@tandem/rules/test/prometheus/series';
import type { Random } from '@tandem/testing';

import { MINUTE } from '../pipeline.ts';
import { counter, scrape } from './random-series.ts';

export const RULES_PER_FILE = 6;
/** Some are longer than the lookback of an instant selector. */
const INTERVALS_MS = [2, 2, 4, 6, 10].map((minutes) => minutes * MINUTE);
const FUNCTIONS = 'sum_over_time max_over_time count_over_time last_over_time changes resets idelta'.split(' ');

/** Rules that read each other in any order. All their series have the label `file`. */
export interface RandomFile {
  readonly groups: readonly Group[];
  readonly series: readonly TestSeries[];
}

/** The rules compute small integers, so that no rounding error can grow while they feed each other. */
export function randomFile(random: Random, file: string, endMs: number): RandomFile {
  const names = Array.from({ length: RULES_PER_FILE }, (_, index) => `${file}:rule${index}`);
  const rules = names.map((record, index): Rule => {
    const term = (): string => termOf(random, file, names);
    const raw = `sum by (job) (input{file="${file}"})`;
    const expr = random.pick([
      () => '7',
      () => `${raw} % 10 > 2`,
      () => `(${term()} + ${raw}) % 97 or ${raw}`,
      () => `(${term()} + ${term()}) % 97 > 20`,
      () => `(${term()} + 1) % 97 or ${raw} % 5 > 1`,
      () => `${raw} unless ${term()}`,
    ])();
    // The label `rule` keeps the series of a nameless selector apart once their names are dropped.
    return { record, expr, labels: { file, rule: String(index) } };
  });
  const cuts = [0, ...[2, 3, 5].filter(() => random.chance(0.5)), RULES_PER_FILE];
  return {
    groups: cuts.slice(1).map((to, index) => ({
      name: `${file}-${index}`,
      intervalMs: random.pick(INTERVALS_MS),
      rules: rules.slice(cuts[index], to),
    })),
    series: ['a', 'b'].map((job) => ({
      labels: toLabels({ __name__: 'input', file, job }),
      samples: scrape(random, counter(random), endMs),
    })),
  };
}

function termOf(random: Random, file: string, names: readonly string[]): string {
  const selector = random.pick([
    ...names,
    `{file="${file}"}`,
    `{file="${file}", rule=~"[0-2]"}`,
    `{__name__=~"${file}:rule[35]"}`,
  ]);
  const offset = random.pick(['', '', '', ' offset 2m', ' offset 70m']);
  const range = random.pick(['4m', '10m', '61m', '2h']);
  const read = random.chance(0.5) ? selector + offset : `${random.pick(FUNCTIONS)}(${selector}[${range}]${offset})`;
  return `sum by (job) (${read})`;
}
