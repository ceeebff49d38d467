import { compareText, type Label } from '@tandem/prometheus/series';
import { METRIC_NAME, type Selector } from '@tandem/promql/syntax';
import type { RecordingRule } from '@tandem/rules/planning';
import type { Random } from '@tandem/testing';

import { labelsFor, labelsNamedIn, nodesOf } from '../../harness/data/selected-labels.ts';

/** A value for each scrape. `undefined` is a scrape without a sample. */
export type Values = readonly (number | 'stale' | undefined)[];

export interface RandomSeries {
  readonly labels: readonly Label[];
  readonly values: Values;
}

export interface Scrapes {
  /** The first one, Unix ms. */
  readonly startMs: number;
  readonly intervalMs: number;
  readonly count: number;
}

const TARGETS = 3;
const BOUNDS = ['0.1', '1', '10', '10000', '+Inf'];

/** Returns series that a rule selects, with values near its numbers, so that it often fires and resolves. */
export function randomSeriesFor(rule: RecordingRule, scrapes: Scrapes, random: Random): readonly RandomSeries[] {
  const { labels = [], annotations = [], queries = [] } = rule.alerting ?? {};
  const nodes = [rule.expression, ...queries.map(({ expression }) => expression)].flatMap(nodesOf);
  const numbers = nodes.flatMap((node) => (node.kind === 'number' ? [node.value] : []));
  const inTemplates = [...labels, ...annotations].flatMap(({ value }) =>
    Array.from(value.matchAll(/(?:\$l|\.L)abels\.(\w+)/gu), ([, name = '']) => name),
  );
  // Some labels are missing now and then, because templates must cope with that.
  const names = new Set(['instance', ...nodes.flatMap(labelsNamedIn), ...inTemplates.filter(() => random.chance(0.9))]);
  const selectors = nodes.filter((node): node is Selector => node.kind === 'selector');
  const everywhere = selectors.flatMap(({ matchers }) => matchers.filter(({ name }) => name !== METRIC_NAME));
  // The series of a template's query come in the order in which promtool has loaded them, which is random.
  const targets = queries.length > 0 ? 1 : TARGETS;
  const all = new Map<string, RandomSeries>();
  for (const { matchers } of selectors) {
    // Series match those of other selectors only if they have the same labels.
    const conditions = [...matchers, ...(random.chance(0.8) ? everywhere : [])];
    const isMissing = random.chance(0.1);
    for (let target = 0; target < targets && !isMissing; target++) {
      const own = labelsFor(
        new Set([METRIC_NAME, ...names, ...conditions.map(({ name }) => name)]),
        matchers,
        conditions,
        target,
      );
      for (const series of seriesOf(own, () => randomValues(numbers, scrapes, random))) {
        all.set(JSON.stringify(series.labels), series);
      }
    }
  }
  return [...all.values()];
}

/** A classic histogram gets its buckets, whose counts add up. */
function seriesOf(labels: readonly Label[], values: () => Values): readonly RandomSeries[] {
  const sorted = (all: readonly Label[]): readonly Label[] =>
    all.filter(({ value }) => value !== '').toSorted((a, b) => compareText(a.name, b.name));
  const isHistogram = labels.some(({ name, value }) => name === METRIC_NAME && value.endsWith('_bucket'));
  if (!isHistogram || labels.some(({ name }) => name === 'le')) return [{ labels: sorted(labels), values: values() }];
  const counts = values();
  return BOUNDS.map((value, index) => ({
    labels: sorted([...labels, { name: 'le', value }]),
    values: counts.map((count) => (typeof count === 'number' ? count * Math.min(index + 1, BOUNDS.length - 1) : count)),
  }));
}

/** Returns a gauge, a counter or a time. It changes its level or its rate now and then, and may pause. */
function randomValues(numbers: readonly number[], { startMs, intervalMs, count }: Scrapes, random: Random): Values {
  const level = (): number => {
    if (random.chance(0.35)) return random.pick([0, 1]);
    return random.pick([1, 100, ...numbers.filter(Number.isFinite)]) * random.pick([0.5, 1, 1, 2, 64, 4096]);
  };
  const kind = random.pick(['gauge', 'gauge', 'gauge', 'counter', 'counter', 'counter', 'falling', 'flapping', 'time']);
  let current = level();
  let total = 0;
  let pause = 0;
  return Array.from({ length: count }, (_, scrape) => {
    if (random.chance(2 / count)) current = level();
    total += (current * intervalMs) / 1000;
    if (--pause > 0) return undefined;
    if (random.chance(0.4 / count)) {
      pause = random.between(1, count / 2);
      return random.chance(0.7) ? 'stale' : undefined;
    }
    if (kind === 'time') return startMs / 1000 + current;
    if (kind === 'flapping') return current * (scrape % 2);
    return kind === 'gauge' ? current : kind === 'falling' ? 0 - total : total;
  });
}
