import { Excuses } from '@tandem/testing';

import type { Sample } from '../../../harness/data/samples.ts';
import { Findings } from '../../../harness/judge/findings.ts';
import {
  type Delivered,
  intervalOf,
  isMarker,
  judgePromise,
  neighbours,
  realOf,
  type SeriesCase,
} from '../../../harness/judge/promise.ts';
import { exportSeries } from '../../../harness/stage/query.ts';
import { type Failovers, type History, injectFaults } from './faults.ts';
import { jobsOf, type Sender } from './jobs.ts';
import { keyOf, type MixedPair, type MixedStage, REPLICAS, withMixedStage } from './stage.ts';

/** What arrived this long before the end must be in the store. The pairs are still sending. */
const SETTLE_MS = 60_000;

/** Dedup takes a replica for silent after 10 s, once a scrape is 6 s overdue. */
const LIVE_PAUSE_MS = 16_000;

export interface JobFigures {
  readonly sender: Sender;
  readonly job: string;
  readonly series: number;
  readonly stored: number;
  /** The widest step of any series, in its own intervals. */
  readonly widestInReplica: number;
  readonly widestInStore: number;
}

/** The contents of `results/mixed-pairs.json`, apart from the environment. */
export interface MixedOutcome {
  readonly id: 'mixed';
  /** ISO 8601. */
  readonly measuredAt: string;
  readonly failovers: Failovers;
  readonly findings: readonly string[];
  readonly jobs: readonly JobFigures[];
}

/** Runs both pairs through all faults, and holds every series in the store to the promise. */
export function runMixed(report: (message: string) => void): Promise<MixedOutcome> {
  return withMixedStage(async (stage) => {
    report(`mixed: started, Tandem is at ${stage.tandem.url} and the store at ${stage.store.url}`);
    return outcomeOf(stage, await injectFaults(stage, report));
  });
}

async function outcomeOf(stage: MixedStage, { failovers, timeline }: History): Promise<MixedOutcome> {
  const dueAtMs = Date.now() - SETTLE_MS;
  const stored = await readStore(stage);
  const pairs = Object.values(stage.pairs);
  const sent = new Set(pairs.flatMap(({ recording }) => recording.series.map(({ key }) => key)));
  const findings = [...stored.keys()].filter((key) => !sent.has(key)).map((key) => `a series nobody sent: ${key}`);
  const jobs: JobFigures[] = [];
  const excuses = new Excuses();
  for (const pair of pairs) {
    const { sender } = pair;
    if (failovers[sender] === null) findings.push(`${sender}: no failover while the elected replica was dead`);
    const byJob = casesOf(pair, stored, excuses);
    const isUnpromised: SeriesCase['isUnpromised'] = ({ arrivedAtMs }, replica, hole) =>
      timeline.hasTwoFaults(sender, hole) && timeline.wasStandby(sender, REPLICAS[replica] ?? '', arrivedAtMs);
    for (const [job, cases] of byJob) {
      const own = new Findings();
      for (const one of cases) judgePromise({ ...one, dueAtMs, isUnpromised }, own);
      excuses.addAll(own.excuses);
      findings.push(...own.lines.map((line) => `${sender}, ${job}: ${line}`));
    }
    for (const job of jobsOf(sender)) {
      const figures = { sender, job, ...figuresOf(byJob.get(job) ?? []) };
      if (figures.stored === 0) findings.push(`${sender}, ${job}: nothing is stored`);
      jobs.push(figures);
    }
  }
  excuses.print('the mixed run');
  return { id: 'mixed', measuredAt: new Date().toISOString(), failovers, findings, jobs };
}

/** The store keeps duplicates and stale markers. */
async function readStore({ store }: MixedStage): Promise<ReadonlyMap<string, readonly Sample[]>> {
  await store.flush();
  const stored = new Map<string, readonly Sample[]>();
  for (const { metric, timestamps, values } of await exportSeries(store.url, '{__name__!=""}')) {
    const key = keyOf(metric);
    const more = timestamps.map((timestampMs, at) => ({ timestampMs, value: values[at] ?? NaN }));
    stored.set(
      key,
      [...(stored.get(key) ?? []), ...more].toSorted((a, b) => a.timestampMs - b.timestampMs),
    );
  }
  return stored;
}

/** Returns what each replica sent of each series and what was stored, by job. */
function casesOf(
  { recording, sender }: MixedPair,
  stored: ReadonlyMap<string, readonly Sample[]>,
  excuses: Excuses,
): ReadonlyMap<string, readonly SeriesCase[]> {
  const sent = recording.series.map(() => new Map<string, Delivered[]>(REPLICAS.map((replica) => [replica, []])));
  for (const { replica, arrivedAtMs, series, timestampsMs, values } of recording.requests) {
    for (const [at, number] of series.entries()) {
      sent[number]?.get(replica)?.push({ timestampMs: timestampsMs[at] ?? 0, value: values[at] ?? NaN, arrivedAtMs });
    }
  }
  const heardMs = REPLICAS.map((name) =>
    recording.requests.flatMap(({ replica, arrivedAtMs }) => (replica === name ? arrivedAtMs : [])),
  );
  const ups = new Map(
    recording.series.flatMap(({ labels }, number) =>
      labels['__name__'] === 'up' ? [[labels['job'], [...(sent[number]?.values() ?? [])]] as const] : [],
    ),
  );
  const byJob = new Map<string, SeriesCase[]>();
  const scrapes = new Map<string, Set<number>>();
  for (const { key, labels } of recording.series) {
    const timesMs = scrapes.get(targetOf(labels)) ?? new Set();
    scrapes.set(targetOf(labels), timesMs);
    for (const { timestampMs, value } of stored.get(key) ?? []) if (!Number.isNaN(value)) timesMs.add(timestampMs);
  }
  for (const [number, { key, labels }] of recording.series.entries()) {
    // VictoriaMetrics drops such samples, which would look like gaps.
    if (recording.hasNaN(number)) {
      excuses.add('a series with the value NaN');
      continue;
    }
    const { __name__: metric = '', job = '' } = labels;
    const cases = byJob.get(job) ?? [];
    byJob.set(job, cases);
    const output = stored.get(key) ?? [];
    cases.push({
      name: key,
      isCounter: /_(total|count|sum|bucket)$/.test(metric),
      replicas: [...(sent[number]?.values() ?? [])],
      output,
      lacksUp: labels['cluster'] !== sender || !ups.has(job),
      wasLive: (replica, fromMs, toMs) => wasLive(heardMs[replica] ?? [], ups.get(job)?.[replica] ?? [], fromMs, toMs),
      scrapesMs: [...(scrapes.get(targetOf(labels)) ?? [])],
      isSameValue: roundingOf(output),
    });
  }
  return byJob;
}

function wasLive(heardMs: readonly number[], up: readonly Delivered[], fromMs: number, toMs: number): boolean {
  const isWithin = (atMs: number): boolean => atMs >= fromMs && atMs <= toMs;
  const hasFailed = up.some(({ value, arrivedAtMs }) => value === 0 && isWithin(arrivedAtMs));
  return !hasFailed && neighbours(heardMs.filter(isWithin)).every(([a, b]) => b - a <= LIVE_PAUSE_MS);
}

/** VictoriaMetrics keeps twelve digits, and fewer of a value that is tiny beside the series' largest. */
function roundingOf(output: readonly Sample[]): (stored: number, sent: number) => boolean {
  const largest = Math.max(0, ...output.map(({ value }) => Math.abs(value)).filter(Number.isFinite));
  return (stored, sent) =>
    Object.is(stored, sent) || Math.abs(stored - sent) <= 1e-11 * Math.abs(sent) + 1e-16 * largest;
}

function figuresOf(cases: readonly SeriesCase[]): Omit<JobFigures, 'sender' | 'job'> {
  let stored = 0;
  let widestInReplica = 0;
  let widestInStore = 0;
  for (const { replicas, output } of cases) {
    const intervalMs = intervalOf(replicas) ?? Infinity;
    const real = output.filter((sample) => !isMarker(sample));
    stored += real.length;
    widestInReplica = Math.max(widestInReplica, ...replicas.map((sent) => widestMs(realOf(sent)) / intervalMs));
    widestInStore = Math.max(widestInStore, widestMs(real) / intervalMs);
  }
  return { series: cases.length, stored, widestInReplica, widestInStore };
}

function widestMs(samples: readonly Sample[]): number {
  return Math.max(0, ...neighbours(samples).map(([a, b]) => b.timestampMs - a.timestampMs));
}

function targetOf({ __name__: metric = '', job, instance, cluster }: Readonly<Record<string, string>>): string {
  return [cluster, job, instance, /^(?:up$|scrape_)/u.exec(metric)?.[0]].join(' ');
}
