import { readRuleFile } from '../../src/rule-files/read-rule-file.ts';
import { evaluateRules } from '../../src/engine/merge/merge-stage.ts';
import { type GroupPart } from '../../src/engine/aggregate/part.ts';
import { HOME, placeOf } from '../../src/engine/merge/place.ts';
import { labelsKey } from '../../src/engine/labels/grouping.ts';
import { planGroups, type PlannedGroup } from '../../src/engine/plan/plan-groups.ts';
import { RecordedPast } from '../../src/engine/merge/recorded-past.ts';
import { SourceStage, UNSELECTED } from '../../src/engine/source/source-stage.ts';
import { type Value } from '../../src/engine/value.ts';
import { compareText, fingerprintOf, type Label } from '@tandem/prometheus/series';

import { type TestSample, type TestSeries } from './series.ts';

const PLACES = 3;
const SOURCES = 2;

/** Plans a rule file with one group, and throws if a rule is unsupported. */
export function planOf(text: string): PlannedGroup {
  const file = readRuleFile(text, 'test', { intervalMs: 60_000, queryOffsetMs: 0 });
  if (!file.ok) throw new Error(JSON.stringify(file.problems));
  const { groups, refused } = planGroups(file.groups, { maxWindowMs: 3_600_000 });
  for (const { rule, refusal } of refused) throw new Error(`${rule.text}: ${refusal.reason}`);
  const [group] = groups;
  if (group === undefined) throw new Error('there is no group');
  return group;
}

/** Distributes all samples over the source stages. */
export function fill(group: PlannedGroup, series: readonly TestSeries[]): readonly SourceStage[] {
  const sources = Array.from({ length: SOURCES }, () => new SourceStage(group.leaves));
  for (const { labels, samples } of series) {
    const sorted = labels.toSorted((a, b) => compareText(a.name, b.name));
    const { high, low } = fingerprintOf(sorted);
    const source = sources[(high >>> 0) % SOURCES];
    const number = source?.open(high, low, sorted) ?? UNSELECTED;
    if (source === undefined || number === UNSELECTED) continue;
    for (const sample of samples) take(source, number, sample);
  }
  return sources;
}

function take(source: SourceStage, series: number, { timeMs, value }: TestSample): void {
  if (value === 'stale') source.end(series, timeMs);
  else if (typeof value === 'number') source.add(series, timeMs, value);
  else source.addHistogram(series, timeMs, value);
}

/** Creates an empty history for each merge partition. */
export function pastOf({ windows }: PlannedGroup): readonly RecordedPast[] {
  return Array.from({ length: PLACES }, () => new RecordedPast(windows));
}

/** Returns each rule's output by label key, or its error. */
export function evaluate(
  group: PlannedGroup,
  sources: readonly SourceStage[],
  timeMs: number,
  past = pastOf(group),
): readonly (ReadonlyMap<string, Value> | string)[] {
  const wanted = new Set(group.leaves);
  const places = Array.from({ length: PLACES }, () => new Map<number, GroupPart[]>());
  for (const { leaf, groups } of sources.flatMap((source) => source.evaluate(timeMs, wanted))) {
    for (const part of groups) {
      const place = places[placeOf(leaf, part.labels, PLACES)];
      const index = group.leaves.indexOf(leaf);
      place?.set(index, [...(place.get(index) ?? []), part]);
    }
  }
  const outcomes = places.map((parts, place) =>
    evaluateRules(group, parts, { timeMs, isHome: place === HOME, past: past[place] }),
  );
  return group.rules.map((_, index) => {
    const recorded = new Map<string, Value>();
    for (const outcome of outcomes.map((all) => all[index])) {
      if (outcome === undefined) continue;
      if (!outcome.ok) return outcome.problem;
      for (const { labels, value } of outcome.elements) recorded.set(keyOf(labels), value);
    }
    return recorded;
  });
}

/** Labels without the metric's name. */
export function keyOf(labels: readonly Label[]): string {
  return labelsKey(labels.filter(({ name }) => name !== '__name__'));
}
