// Judges a whole sample, and says where the sample allows no verdict.
import { groupBy } from '@tandem/admin/group-by';
import { formatTime } from '@tandem/admin/text/times';
import { counted } from '@tandem/admin/text/words';
import type { Label, Matcher } from '@tandem/prometheus/series';
import { labelValue, matchesAll } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';
import { selectorText } from '@tandem/rollup/backfill';

import { type ComparedSeries, type Copy, type Span, within } from './copy.ts';
import { Disagreements } from './disagreements.ts';
import { LOOPBACK, type ValueCounts } from './judge-values.ts';
import { type Fault, hasSharedGap, judgeSeries, lacksOf } from './judge.ts';
import { type GivenLabels, Naming } from './naming.ts';
import { type Queries, selectorsOf } from './queries.ts';
import { readSample, type SampleTask } from './sample.ts';
import type { Server } from './server.ts';

export interface CompareTask extends GivenLabels, Omit<SampleTask, 'naming' | 'selectors'> {
  readonly range: Span;
  readonly nowMs: number;
  readonly match: readonly (readonly Matcher[])[];
  readonly queries: Queries | undefined;
}

export interface Finding extends Fault {
  readonly server: string;
  readonly labels: readonly Label[];
}

export interface ServerSummary {
  readonly name: string;
  readonly address: string;
  readonly externalLabels: readonly Label[];
  readonly series: number;
  readonly samples: number;
  readonly newestMs: number | null;
}

export interface Comparison {
  readonly verdict: 'pass' | 'fail' | 'unknown';
  readonly range: Span;
  readonly store: string;
  readonly servers: readonly ServerSummary[];
  readonly series: number;
  readonly metrics: { readonly compared: number; readonly available: number };
  readonly values: ValueCounts;
  /** Those of the references do not count for the verdict. */
  readonly findings: readonly Finding[];
  readonly queries: readonly { readonly place: string; readonly series: number; readonly affected: number }[];
  /** Each of these rules out a pass. */
  readonly doubts: readonly string[];
  readonly notes: readonly string[];
}

/** A failover can hold samples back for two minutes, and a store takes some time to show them. */
const IN_TRANSIT_MS = 180_000;
const STRANGERS_PER_METRIC = 200;

export async function compare(task: CompareTask): Promise<Comparison> {
  const { references, store } = task;
  const naming = await Naming.discover(references, store, task);
  const selectors = selectorsOf(task.match, task.queries).map((selector) => naming.withoutIgnored(selector));
  const sample = await readSample({ ...task, naming, selectors });
  const lateMs = lateStartOf(sample.series, task.range);
  const range = { fromMs: lateMs ?? task.range.fromMs, toMs: task.range.toMs };
  const compared = sample.series.filter((series) => isComparable(series, range));
  const extra = sample.series.filter((series) => series.references.length === 0 && countIn(series.stored, range) > 0);
  const { findings, values, inTransit, disputed, denser } = await judgeAll(compared, { ...task, range }, naming);
  const faulty = new Set(findings.filter(({ server }) => server === store.name).map(({ labels }) => labels));
  const isAmong = (labels: readonly Label[], some: CompareTask['match']): boolean =>
    some.some((selector) => matchesAll(naming.withoutIgnored(selector), labels));

  const doubts = [...sample.problems, ...labelDoubts(compared, extra, store.name)];
  if (compared.length === 0)
    doubts.push(
      'Nothing was compared: the references have no such series in this range. Check --from, --to, --match, --queries and --tenant.',
    );
  else if (faulty.size === 0 && values.equal + values.plausible === 0)
    doubts.push(`No value of ${store.name} could be checked against a reference.`);
  for (const selector of compared.length === 0 ? [] : task.match) {
    if (!compared.some(({ labels }) => isAmong(labels, [selector])))
      doubts.push(`Nothing was compared for ${selectorText(selector)}.`);
  }
  if (lateMs !== undefined)
    doubts.push(
      `${store.name} has no samples at the start of the range. If it is new, pass --from=${formatTime(lateMs)}.`,
    );
  if (inTransit > 0)
    doubts.push(
      `${inTransit} series lack samples of the last 3 minutes, which may still be on their way. Run this again later.`,
    );
  if (denser > 0)
    doubts.push(
      `${denser} series have more samples in ${store.name} than in the references. They are doubled, unless a reference thins them out, as -dedup.minScrapeInterval does. Compare with the replicas to tell.`,
    );
  const servers = [...references, store].map((server) => summaryOf(server, compared, range, naming));
  for (const { name, series } of compared.length === 0 ? [] : servers.slice(0, -1)) {
    if (series === 0)
      doubts.push(`The reference ${name} has none of these series. Check its URL and tenant, or leave it out.`);
  }

  const notes = (task.queries?.unread ?? []).map((problem) => `Not read: ${problem}.`);
  if (references.some((server) => !naming.isReplica(server)) && (await store.externalLabels()).length > 0)
    notes.push(`Only ${store.name} is checked, and it has external labels as a replica does. Name the store last.`);
  const paused = compared.filter((series) => metricOf(series) === 'up' && hasSharedGap(series, range)).length;
  if (paused > 0)
    notes.push(`All servers share a gap for ${counted(paused, 'scrape target')}. Nothing shows what belongs there.`);
  if (disputed > 0)
    notes.push(
      `Not held against ${store.name}: ${disputed} series that a healthy replica seems not to have had either.`,
    );
  notes.push(...loopbackNotes(findings.filter(({ server }) => server === store.name)));
  if (extra.length > 0)
    notes.push(`${extra.length} more series of these metrics are only in ${store.name}, and were not judged.`);
  const queries = (task.queries?.read ?? []).map((query) => {
    const read = compared.filter(({ labels }) => isAmong(labels, query.selectors));
    return {
      place: query.place,
      series: read.length,
      affected: read.filter(({ labels }) => faulty.has(labels)).length,
    };
  });
  const metrics = { compared: new Set(compared.map(metricOf)).size, available: sample.metrics };
  const verdict = faulty.size > 0 ? 'fail' : doubts.length > 0 ? 'unknown' : 'pass';
  return {
    verdict,
    range,
    store: store.name,
    servers,
    series: compared.length,
    metrics,
    values,
    findings,
    queries,
    doubts,
    notes,
  };
}

interface Judged extends Pick<Comparison, 'findings' | 'values'> {
  /** The numbers of series whose gaps are not held against the store. */
  readonly inTransit: number;
  readonly disputed: number;
  /** The number of series that look doubled, where no replica can confirm it. */
  readonly denser: number;
}

async function judgeAll(
  all: readonly ComparedSeries[],
  { references, store, range, nowMs }: CompareTask,
  naming: Naming,
): Promise<Judged> {
  const disagreements = new Disagreements(naming);
  // Unless both replicas can be asked, the store has to speak for the one that it follows.
  const replicas = references.filter((server) => naming.isReplica(server));
  const witnesses = replicas.length > 1 ? replicas : [...replicas, store];
  // Two references without external labels are taken for a pair that has none.
  const hasOnlyStore = replicas.length === 0 && references.length === 1;
  const isDisputed = async (series: ComparedSeries, lack: Fault): Promise<boolean> =>
    (await Promise.all(witnesses.map((server) => disagreements.didNotSee(server, series, lack)))).includes(true);
  const findings: Finding[] = [];
  const values = { equal: 0, plausible: 0, unchecked: 0, different: 0 };
  const inTransit = new Set<ComparedSeries>();
  const disputed = new Set<ComparedSeries>();
  let denser = 0;
  for (const series of all) {
    const { labels } = series;
    const judged = judgeSeries(series, range);
    for (const key of ['equal', 'plausible', 'unchecked', 'different'] as const) values[key] += judged.values[key];
    for (const { needsReplica = false, ...fault } of judged.faults) {
      const isLack = fault.kind === 'gap' || fault.kind === 'missing';
      const isOpen =
        (isLack || fault.kind === 'lingers') && countIn(series.stored, { fromMs: fault.toMs, toMs: Infinity }) === 0;
      if (needsReplica && hasOnlyStore) denser++;
      else if (isLack && (await isDisputed(series, fault))) disputed.add(series);
      else if (isOpen && fault.fromMs > nowMs - IN_TRANSIT_MS) inTransit.add(series);
      else findings.push({ ...fault, server: store.name, labels });
    }
    for (const server of references.filter((each) => naming.mayHave(each, labels))) {
      const own = copiesIn(server, series);
      const others = [...series.references, ...series.stored].filter((copy) => !own.includes(copy));
      // A store with doubles would set too fast a pace, so the reference's own copies count too.
      for (const lack of lacksOf(own, [...others, ...own], range)) {
        if (!(await disagreements.didNotSee(server, series, lack)))
          findings.push({ ...lack, server: server.name, labels });
      }
    }
  }
  return { findings, values, inTransit: inTransit.size, disputed: disputed.size, denser };
}

function loopbackNotes(findings: readonly Finding[]): readonly string[] {
  const gaps = findings.filter(({ kind, labels }) => kind === 'gap' && LOOPBACK.test(labelValue(labels, 'instance')));
  if (gaps.length === 0) return [];
  const series = new Set(gaps.map(({ labels }) => labels)).size;
  return [
    `${series} series with gaps come from a loopback address. If each replica scrapes itself there, one cannot fill the gaps of the other. Let both replicas scrape both by their host names.`,
  ];
}

/** A single sample that the store lacks proves nothing, because the other replica may never have seen the series. */
function isComparable({ references, stored }: ComparedSeries, range: Span): boolean {
  return countIn(references, range) > 0 && (stored.length > 0 || references.some(({ timesMs }) => timesMs.length > 1));
}

/** Returns when the store's first sample came, if the references had samples well before. It may be new, or have been down. */
function lateStartOf(all: readonly ComparedSeries[], range: Span): number | undefined {
  const shared = all.filter(({ references, stored }) => references.length > 0 && stored.length > 0);
  // Other series may have timestamps that are older than their scrape.
  const ups = shared.filter((series) => metricOf(series) === 'up');
  const firstMs = (ups.length > 0 ? ups : shared)
    .flatMap(({ stored }) => stored)
    .reduce((least, { timesMs }) => Math.min(least, timesMs[0] ?? Infinity), Infinity);
  const before = { fromMs: range.fromMs, toMs: Math.min(firstMs - 1, range.toMs) };
  return shared.some(({ stored, references }) => lacksOf(stored, references, before).length > 0) ? firstMs : undefined;
}

/** Finds labels that only one side has. Behind such a label, a series looks missing and a double looks like a stranger. */
function labelDoubts(
  compared: readonly ComparedSeries[],
  extra: readonly ComparedSeries[],
  store: string,
): readonly string[] {
  const byMetric = groupBy(compared, metricOf);
  const beyond = (a: ComparedSeries, b: ComparedSeries): string[] =>
    a.labels.filter(({ name, value }) => labelValue(b.labels, name) !== value).map(({ name }) => name);
  const names = new Set<string>();
  for (const [metric, strangers] of groupBy(extra, metricOf)) {
    for (const stranger of strangers.slice(0, STRANGERS_PER_METRIC)) {
      for (const series of byMetric.get(metric) ?? []) {
        const more = beyond(stranger, series);
        const fewer = beyond(series, stranger);
        if (more.length === 0 || fewer.length === 0) for (const name of [...more, ...fewer]) names.add(name);
      }
    }
  }
  return Array.from(
    names,
    (name) =>
      `Some series are in ${store} and in a reference, but only one side has the label "${name}". If it names a replica, pass --ignore-label=${name}. If it names this pair in the store, pass --external-label=${name}=<value>.`,
  );
}

function summaryOf(server: Server, all: readonly ComparedSeries[], range: Span, naming: Naming): ServerSummary {
  const copies = all.flatMap((series) => copiesIn(server, series));
  return {
    name: server.name,
    address: server.address,
    externalLabels: naming.addedTo(server),
    series: copies.length,
    samples: countIn(copies, range),
    newestMs: copies.length === 0 ? null : copies.reduce((most, { timesMs }) => Math.max(most, timesMs.at(-1) ?? 0), 0),
  };
}

function copiesIn({ name }: Server, { references, stored }: ComparedSeries): readonly Copy[] {
  return [...references, ...stored].filter(({ server }) => server === name);
}

function countIn(copies: readonly Copy[], range: Span): number {
  return copies.reduce((sum, { timesMs }) => sum + within(timesMs, range).length, 0);
}

function metricOf({ labels }: ComparedSeries): string {
  return labelValue(labels, METRIC_NAME);
}
