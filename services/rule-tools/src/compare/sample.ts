// Chooses a bounded sample of the references' series, and reads it from all servers.
import { hash } from 'node:crypto';

import { groupBy } from '@tandem/admin/group-by';
import { compareText } from '@tandem/admin/text/words';
import type { Label, Matcher } from '@tandem/prometheus/series';
import { labelsKey, labelValue, matchesAll } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';

import type { ComparedSeries } from './copy.ts';
import type { Naming } from './naming.ts';
import { MAX_LISTED_SERIES, OverLimit, type Server } from './server.ts';

type Selector = readonly Matcher[];
type Labels = readonly Label[];

export interface SampleTask {
  readonly references: readonly Server[];
  readonly store: Server;
  readonly naming: Naming;
  readonly selectors: readonly Selector[];
  readonly maxSeries: number;
  readonly onProgress: (progress: { readonly done: number; readonly total: number }, series: number) => void;
}

export interface Sample {
  readonly series: readonly ComparedSeries[];
  /** The number of metrics to choose from. */
  readonly metrics: number;
  /** Why parts of the sample could not be read. */
  readonly problems: readonly string[];
}

const MIN_SERIES_PER_METRIC = 4;
const SERIES_PER_QUERY = 200;
const MAX_SAMPLES = 20_000_000;

/** Each server gets one request at a time. */
export async function readSample(task: SampleTask): Promise<Sample> {
  const all = await selectorsByMetric(task);
  // Many metrics have fewer series than their share, which leaves room for further ones.
  const chosen = all.slice(0, Math.ceil(task.maxSeries / 2));
  const found = new Map<string, ComparedSeries>();
  const problems: string[] = [];
  let left = task.maxSeries;
  let samples = 0;
  for (const [done, { metric, selector }] of chosen.entries()) {
    task.onProgress(
      { done: Math.max(done / chosen.length, 1 - left / task.maxSeries), total: 1 },
      task.maxSeries - left,
    );
    // `up` has a series for every scrape target, so it shows best whether a whole one is lost.
    const quota = Math.max(
      Math.min(left, MIN_SERIES_PER_METRIC),
      Math.floor(left / Math.min(chosen.length - done, metric === 'up' ? 5 : Infinity)),
    );
    try {
      for (const part of await choose(task, selector, quota, metric)) {
        for (const series of await readPart(task, part)) {
          if (series.references.length > 0 && !found.has(labelsKey(series.labels))) left--;
          found.set(labelsKey(series.labels), series);
          for (const { timesMs } of [...series.references, ...series.stored]) samples += timesMs.length;
        }
        if (samples > MAX_SAMPLES) break;
      }
    } catch (error) {
      if (!(error instanceof OverLimit)) throw error;
      problems.push(`${metric} was not compared, because ${error.message}. Use --match, or a shorter range.`);
    }
    if (samples > MAX_SAMPLES)
      problems.push('Reading stopped at 20 million samples. Lower --series, or use a shorter range.');
    if (samples > MAX_SAMPLES || left <= 0) break;
  }
  return { series: [...found.values()], metrics: new Set(all.map(({ metric }) => metric)).size, problems };
}

async function selectorsByMetric({
  references,
  naming,
  selectors,
}: SampleTask): Promise<readonly { readonly metric: string; readonly selector: Selector }[]> {
  const namesOf = async (selector: Selector): Promise<readonly string[]> => [
    ...new Set(
      (await Promise.all(references.map((server) => server.metricNames(naming.matchersFor(server, selector))))).flat(),
    ),
  ];
  const found = [];
  let allNames: readonly string[] | undefined;
  for (const selector of selectors) {
    const ofName = selector.filter(({ name }) => name === METRIC_NAME);
    const others = selector.filter(({ name }) => name !== METRIC_NAME);
    const names = ofName.length === 0 ? await namesOf(selector) : (allNames ??= await namesOf([]));
    for (const metric of names) {
      if (ofName.every(({ matches }) => matches(metric)))
        found.push({ metric, selector: [oneOf(METRIC_NAME, [metric]), ...others] });
    }
  }
  return shuffled(found, ({ metric }) => metric).sort((a, b) => Number(b.metric === 'up') - Number(a.metric === 'up'));
}

/** Returns selectors for at most `quota` series of one metric. */
async function choose(
  task: SampleTask,
  selector: Selector,
  quota: number,
  metric: string,
): Promise<readonly Selector[]> {
  const { references, naming } = task;
  const lists = await Promise.all(
    references.map(async (server) =>
      (await server.list(naming.matchersFor(server, selector))).map((own) => naming.labelsOf(server, own)),
    ),
  );
  const listed = [...new Map(lists.flat().map((labels) => [labelsKey(labels), labels])).values()].filter((labels) =>
    matchesAll(selector, labels),
  );
  const isCut = lists.some(({ length }) => length >= MAX_LISTED_SERIES);
  const external = references.flatMap((server) => naming.addedTo(server));
  return divide(listed, quota, metric).map(({ matchers, members }) => {
    // The external labels keep out the store's other clusters. If the list was cut, all labels have to bound the query.
    const names = new Set((isCut ? members.flat() : external).map(({ name }) => name));
    names.delete(METRIC_NAME);
    return [
      ...selector,
      ...matchers,
      ...Array.from(names, (name) =>
        oneOf(
          name,
          members.map((labels) => labelValue(labels, name)),
        ),
      ),
    ];
  });
}

interface Part {
  readonly matchers: Selector;
  readonly members: readonly Labels[];
}

/** Takes whole values of the label that has the most, so that a short selector finds exactly the chosen series. */
export function divide(series: readonly Labels[], quota: number, seed: string): readonly Part[] {
  if (series.length === 0) return [];
  if (series.length <= Math.min(quota, SERIES_PER_QUERY)) return [{ matchers: [], members: series }];
  const { name, groups } = [...new Set(series.flat().map((label) => label.name))]
    .map((each) => ({ name: each, groups: groupBy(series, (labels) => labelValue(labels, each)) }))
    .reduce((best, each) => (each.groups.size > best.groups.size ? each : best));
  const parts: Part[] = [];
  const batches: Labels[][] = [];
  let left = quota;
  for (const [value, members] of shuffled([...groups], ([each]) => seed + each)) {
    if (left <= 0) break;
    const batch = batches.at(-1);
    if (members.length > Math.min(left, SERIES_PER_QUERY)) {
      for (const part of divide(members, left, seed))
        parts.push({ ...part, matchers: [oneOf(name, [value]), ...part.matchers] });
    } else if (batch !== undefined && batch.length + members.length <= SERIES_PER_QUERY) batch.push(...members);
    else batches.push([...members]);
    left -= members.length;
  }
  return [
    ...parts,
    ...batches.map((members) => ({
      members,
      matchers: [
        oneOf(
          name,
          members.map((labels) => labelValue(labels, name)),
        ),
      ],
    })),
  ];
}

async function readPart(
  { references, store, naming }: SampleTask,
  selector: Selector,
): Promise<readonly ComparedSeries[]> {
  const answers = await Promise.all(
    [...references, store].map(async (server) =>
      (await server.read(naming.matchersFor(server, selector))).map((copy) => ({
        ...copy,
        labels: naming.labelsOf(server, copy.labels),
      })),
    ),
  );
  const copies = answers.flat().filter(({ labels }) => matchesAll(selector, labels));
  return Array.from(groupBy(copies, ({ labels }) => labelsKey(labels)).values(), (same) => ({
    labels: same[0]?.labels ?? [],
    references: same.filter(({ server }) => server !== store.name),
    stored: same.filter(({ server }) => server === store.name),
  }));
}

export function oneOf(name: string, values: readonly string[]): Matcher {
  const distinct = new Set(values);
  const matches = (value: string): boolean => distinct.has(value);
  if (distinct.size === 1) return { name, type: '=', value: values[0] ?? '', matches };
  const literals = Array.from(distinct, (value) => value.replaceAll(/[\\^$.*+?()[\]{}|]/gu, '\\$&'));
  return { name, type: '=~', value: literals.join('|'), matches };
}

/** The order is the same in every run, so that a second run checks the same series. */
function shuffled<T>(items: readonly T[], keyOf: (item: T) => string): T[] {
  return items
    .map((item) => ({ item, rank: hash('sha1', keyOf(item)) }))
    .sort((a, b) => compareText(a.rank, b.rank))
    .map(({ item }) => item);
}
