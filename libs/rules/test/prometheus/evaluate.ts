import { compareText, fingerprintOf, type Label } from '@tandem/prometheus/series';
import { labelsKey, type Value } from '@tandem/promql';
import type { GroupPartial } from '@tandem/promql/aggregate';

import { evaluateRules, partitionerOf } from '../../src/evaluate/merge-stage.ts';
import { RecordedHistory } from '../../src/evaluate/recorded-history.ts';
import { RecordedSeries } from '../../src/evaluate/recorded-series.ts';
import { indexOf } from '../../src/evaluate/views.ts';
import { SourceStage, UNSELECTED } from '../../src/evaluate/source-stage.ts';
import { readRuleFile } from '../../src/files/read-rule-file.ts';
import { planGroups } from '../../src/plan/plan-groups.ts';
import type { PlannedGroup } from '../../src/plan/planned-group.ts';
import type { TestSample, TestSeries } from './series.ts';

export const MERGE_PARTITIONS = 3;
const SOURCES = 2;
const PRIMARY_PARTITION = 1;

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

/** Many rules are evaluated over the same series. */
const identities = new WeakMap<
  readonly Label[],
  ReturnType<typeof fingerprintOf> & { readonly sorted: readonly Label[] }
>();

/** Distributes all samples over the source stages. */
export function fill(group: PlannedGroup, series: readonly TestSeries[]): readonly SourceStage[] {
  const sources = Array.from({ length: SOURCES }, () => new SourceStage(group.leaves));
  for (const { labels, samples } of series) {
    const identity = identities.get(labels) ?? {
      ...fingerprintOf(labels),
      sorted: labels.toSorted((a, b) => compareText(a.name, b.name)),
    };
    identities.set(labels, identity);
    const { high, low, sorted } = identity;
    const source = sources[(high >>> 0) % SOURCES];
    const number = source?.open(high, low, sorted) ?? UNSELECTED;
    if (source === undefined || number === UNSELECTED) continue;
    for (const sample of samples) take(source, number, sample);
  }
  return sources;
}

function take(source: SourceStage, series: number, { timeMs, value }: TestSample): void {
  if (value === 'stale') source.addStaleMarker(series, timeMs);
  else if (typeof value === 'number') source.add(series, timeMs, value);
  else source.addHistogram(series, timeMs, value);
}

/** What the primary partition remembers between evaluations. */
interface Memory {
  readonly history: RecordedHistory;
  readonly series: ReadonlyMap<PlannedGroup, RecordedSeries>;
}

export function memoryOf(groups: readonly PlannedGroup[]): Memory {
  return {
    history: new RecordedHistory(groups),
    series: new Map(groups.map((group) => [group, new RecordedSeries()])),
  };
}

/** Returns the partials that each merge partition receives. */
export function partialsAt(
  group: PlannedGroup,
  sources: readonly SourceStage[],
  timeMs: number,
): readonly ReadonlyMap<number, readonly GroupPartial[]>[] {
  const partitions = Array.from({ length: MERGE_PARTITIONS }, () => new Map<number, GroupPartial[]>());
  for (const leaf of group.leaves) {
    const index = indexOf(group, 'on-time', leaf);
    for (const partial of sources.flatMap((source) => source.evaluate(timeMs, leaf))) {
      const partition = partitions[partitionerOf(leaf, MERGE_PARTITIONS, PRIMARY_PARTITION)(partial.labels)];
      partition?.set(index, [...(partition.get(index) ?? []), partial]);
    }
  }
  return partitions;
}

/** Returns each rule's output by label key, or its error. */
export function evaluate(
  group: PlannedGroup,
  sources: readonly SourceStage[],
  timeMs: number,
  { history, series } = memoryOf([group]),
): readonly (ReadonlyMap<string, Value> | string)[] {
  const recordedBefore = series.get(group);
  const primary = {
    history: history.of(''),
    lastOf: (rule: number) => ({ series: recordedBefore?.of('', rule) ?? [], isReplayed: false }),
  };
  const outcomes = partialsAt(group, sources, timeMs).map((partials, partition) => {
    const isPrimary = partition === PRIMARY_PARTITION;
    return evaluateRules(group, partials, { timeMs, isPrimary, ...(isPrimary && primary) }).outcomes;
  });
  recordedBefore?.replace('', group.rules.length, outcomes[PRIMARY_PARTITION] ?? []);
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
