import { compareText, fingerprintOf, type Label } from '@tandem/prometheus/series';
import { type Element, labelsKey } from '@tandem/promql';
import { readSeries } from '@tandem/promql/notation';
import { evaluateRules, SourceStage, UNSELECTED } from '@tandem/rules/evaluate';
import type { PlannedGroup } from '@tandem/rules/groups';
import { MERGE_PARTITIONS, partialsAt } from '@tandem/rules/test/prometheus/evaluate';

import { readStreamAggregation } from '../../src/stream/read-stream-aggregation.ts';

const SOURCES = 2;
/** A multiple of all intervals. */
const START_MS = 1_700_000_400_000;

export interface AggregatedSample {
  readonly labels: readonly Label[];
  /** Unix ms. */
  readonly timeMs: number;
  readonly value: number;
}

/** Plans an aggregation file, and throws if an entry is unsupported. */
export function groupsOf(config: string): readonly PlannedGroup[] {
  const options = { file: 'test', queryOffsetMs: 0, maxWindowMs: 3_600_000, isInputForwarded: false, env: {} };
  const read = readStreamAggregation(config, options);
  if (!read.ok) throw new Error(JSON.stringify(read.problems));
  return read.aggregations.map(({ group, refusals }) => {
    if (group === undefined) throw new Error(JSON.stringify(refusals));
    return group;
  });
}

/**
 * Runs an aggregation file over windows of samples. Returns each series' values, with `·` for a window without one.
 *
 * @param windows lines like `foo{a="b"} 1 10`, with a value and an optional second. By default, the samples of a
 * series are one second apart.
 */
export function runAggregation(
  config: string,
  windows: readonly string[],
  windowMs = 60_000,
): Readonly<Record<string, string>> {
  const samples = windows.flatMap((text, window) => readSamples(text, START_MS + window * windowMs));
  const recorded = new Map<string, string[]>();
  for (const group of groupsOf(config)) {
    const { intervalMs } = group.group;
    const endMs = START_MS + windows.length * windowMs;
    const times = Array.from({ length: Math.ceil((endMs - START_MS) / intervalMs) }, (_, index) => index);
    const evaluations = aggregate(group, samples, {
      fromMs: START_MS + intervalMs,
      untilMs: START_MS + times.length * intervalMs,
    });
    for (const [index, elements] of evaluations.entries()) {
      for (const { labels, value } of elements) {
        const name = seriesText(labels);
        const values = recorded.get(name) ?? times.map(() => '·');
        recorded.set(name, values);
        values[index] = String(Number(Number(value).toPrecision(12)));
      }
    }
  }
  return Object.fromEntries([...recorded].map(([name, values]) => [name, values.join(' ')]));
}

/** Returns a group's output for each evaluation in a range, using several source and merge partitions. */
export function aggregate(
  group: PlannedGroup,
  samples: readonly AggregatedSample[],
  { fromMs, untilMs }: { readonly fromMs: number; readonly untilMs: number },
): readonly (readonly Element[])[] {
  const sources = Array.from({ length: SOURCES }, () => new SourceStage(group.leaves));
  const last = Array.from({ length: MERGE_PARTITIONS }, () => new Map<number, ReadonlyMap<string, Element>>());
  const evaluations: (readonly Element[])[] = [];
  let taken = 0;
  for (let timeMs = fromMs; timeMs <= untilMs; timeMs += group.group.intervalMs) {
    for (; (samples[taken]?.timeMs ?? Infinity) <= timeMs; taken++) take(samples[taken], sources);
    const partials = partialsAt(group, sources, timeMs);
    evaluations.push(
      partials.flatMap((own, partition) => {
        const { outcomes } = evaluateRules(group, own, {
          timeMs,
          isPrimary: partition === 0,
          lastOf: (rule) => ({ series: [...(last[partition]?.get(rule)?.values() ?? [])], isReplayed: false }),
        });
        return outcomes.flatMap((outcome, rule) => {
          if (!outcome.ok) throw new Error(outcome.problem);
          last[partition]?.set(rule, new Map(outcome.elements.map((element) => [labelsKey(element.labels), element])));
          return outcome.elements;
        });
      }),
    );
  }
  return evaluations;
}

function take(sample: AggregatedSample | undefined, sources: readonly SourceStage[]): void {
  if (sample === undefined) return;
  const { labels, timeMs, value } = sample;
  const sorted = labels.toSorted((a, b) => compareText(a.name, b.name));
  const { high, low } = fingerprintOf(sorted);
  const source = sources[(high >>> 0) % SOURCES];
  for (const each of sources) each.markSeen(timeMs, timeMs);
  const series = source?.find(high, low) ?? source?.open(high, low, sorted) ?? UNSELECTED;
  if (series !== UNSELECTED) source?.add(series, timeMs, value);
}

function readSamples(text: string, fromMs: number): readonly AggregatedSample[] {
  const seen = new Map<string, number>();
  const lines = text.split('\n').filter((line) => line.trim() !== '');
  return lines.map((line) => {
    const {
      series = '',
      value = '',
      second,
    } = /^(?<series>.*?\}?) (?<value>\S+)(?: (?<second>-?\d+))?$/u.exec(line.trim())?.groups as Readonly<
      Record<string, string | undefined>
    >;
    const before = seen.get(series) ?? 0;
    seen.set(series, before + 1);
    const timeMs = fromMs + 1000 + Number(second ?? before) * 1000;
    return { labels: readSeries(series), timeMs, value: Number(value) };
  });
}

/** `name{label="value"}`. */
export function seriesText(labels: readonly Label[]): string {
  const name = labels.find((label) => label.name === '__name__')?.value ?? '';
  const others = labels.filter((label) => label.name !== '__name__');
  if (others.length === 0) return name;
  return `${name}{${others.map((label) => `${label.name}=${JSON.stringify(label.value)}`).join(',')}}`;
}
