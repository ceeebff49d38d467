import { compareText, fingerprintOf, type Label, type Matcher } from '@tandem/prometheus/series';
import { METRIC_NAME } from '@tandem/promql/syntax';
import { RuleRunner } from '@tandem/rollup/offline';
import { planGroups, type RecordingRule, type RuleGroup } from '@tandem/rules/planning';
import { labelsFor, labelsNamedIn, nodesOf } from '@tandem/system-tests/harness/data/selected-labels';

import { INTERVAL_MS } from './rule-files.ts';

/** The series that all targets have in common, apart from the values of their labels. */
export interface SeriesKind {
  readonly labelsOf: (target: number) => readonly Label[];
  /** A gauge's value, or a counter's growth per second. */
  level: number;
}

const BOUNDS = ['0.1', '1', '5', '10', '30', '+Inf'];
/** A series gets one of these levels if that keeps a rule quiet. */
const OTHER_LEVELS = [0, 1e10];
const COUNTER = /_(?:total|count|sum|bucket)$/u;
const CLUSTER = 'cluster';

/** Returns a series for each selector of the rules, with levels at which few of them fire, as in a healthy cluster. */
export function kindsFor(groups: readonly RuleGroup[]): readonly SeriesKind[] {
  const rules = groups.flatMap((group) => group.rules);
  const recorded = new Set(['', 'ALERTS', 'ALERTS_FOR_STATE', ...rules.map(({ record }) => record)]);
  const uses = rules.flatMap((rule) => {
    const named = nodesOf(rule.expression).flatMap(labelsNamedIn);
    return selectorsOf(rule).map((matchers) => ({ rule, matchers, named, metric: metricOf(matchers) }));
  });
  const kinds = new Map<string, SeriesKind>();
  for (const { matchers, metric } of uses.filter((use) => !recorded.has(use.metric))) {
    const ofMetric = uses.filter((use) => use.metric === metric);
    const all = [...matchers, ...ofMetric.flatMap((use) => use.matchers)];
    const names = new Set(['instance', ...all.map(({ name }) => name), ...ofMetric.flatMap(({ named }) => named)]);
    for (const name of [CLUSTER, 'le']) names.delete(name);
    const labelsOf = (target: number): readonly Label[] =>
      labelsFor(names, matchers, all, target).filter(({ value }) => value !== '');
    const key = JSON.stringify(sorted(labelsOf(0)));
    if (!kinds.has(key)) kinds.set(key, { labelsOf, level: 1 });
  }
  const unsettled = new Set(kinds.values());
  for (const group of groups) {
    for (const rule of group.rules.filter(({ alerting }) => alerting !== undefined)) {
      const metrics = new Set(selectorsOf(rule).map(metricOf));
      const selected = [...kinds.values()].filter(({ labelsOf }) => metrics.has(metricOf(labelsOf(0))));
      quieten({ ...group, rules: [rule] }, selected, unsettled);
    }
  }
  return [...kinds.values()];
}

/** A series of a target. */
export interface TargetSeries {
  readonly labels: readonly Label[];
  readonly valueAt: (scrape: number) => number;
}

/** Returns a target's series of one kind, which are several for the buckets of a histogram. */
export function seriesOf(kind: SeriesKind, target: number): readonly TargetSeries[] {
  const labels = kind.labelsOf(target);
  const metric = metricOf(labels);
  const valueAt = (scrape: number): number => kind.level * (COUNTER.test(metric) ? (scrape * INTERVAL_MS) / 1000 : 1);
  if (!metric.endsWith('_bucket')) return [{ labels: sorted(labels), valueAt }];
  return BOUNDS.map((value) => ({ labels: sorted([...labels, { name: 'le', value }]), valueAt }));
}

export function sorted(labels: readonly Label[]): readonly Label[] {
  return labels.toSorted((a, b) => compareText(a.name, b.name));
}

/** Changes the level of one series that no earlier rule depends on, if the group's rule then has no alerts. */
function quieten(group: RuleGroup, selected: readonly SeriesKind[], unsettled: Set<SeriesKind>): void {
  if (!hasAlerts(group, selected)) return;
  for (const level of OTHER_LEVELS) {
    for (const kind of selected.filter((each) => unsettled.has(each))) {
      const tried = selected.map((each) => (each === kind ? { ...each, level } : each));
      if (hasAlerts(group, tried)) continue;
      kind.level = level;
      unsettled.delete(kind);
      return;
    }
  }
}

function hasAlerts(group: RuleGroup, kinds: readonly SeriesKind[]): boolean {
  const scrapes = 10;
  const timeMs = scrapes * INTERVAL_MS;
  const runner = new RuleRunner(planGroups([{ ...group, intervalMs: INTERVAL_MS }], { maxWindowMs: Infinity }).groups);
  for (const { labels, valueAt } of kinds.flatMap((kind) => seriesOf(kind, 0))) {
    const { high, low } = fingerprintOf(labels);
    const id = runner.input.open(high, low, labels);
    for (let scrape = 1; id >= 0 && scrape <= scrapes; scrape++) {
      runner.input.add(id, scrape * INTERVAL_MS, valueAt(scrape));
    }
  }
  runner.begin({ fromMs: () => timeMs });
  return [...runner.advance(timeMs)].some(({ elements }) => elements.length > 0);
}

function selectorsOf({ expression }: RecordingRule): readonly (readonly Matcher[])[] {
  return nodesOf(expression).flatMap((node) => (node.kind === 'selector' ? [node.matchers] : []));
}

/** Returns the metric that labels or matchers name, or nothing if the matchers allow several. */
function metricOf(labels: readonly (Label & Partial<Matcher>)[]): string {
  return labels.find(({ name, type = '=' }) => name === METRIC_NAME && type === '=')?.value ?? '';
}
