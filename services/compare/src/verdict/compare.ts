// Comes to the verdict.
import { labelsKey, labelValue, matchesAll } from '@tandem/promql';

import { type ComparedSeries, type Copy, countIn, type Span } from '../judge/copy.ts';
import type { ValueCounts } from '../judge/judge-values.ts';
import type { Totals } from '../sample/tally.ts';
import { type GivenLabels, Naming } from '../servers/naming.ts';
import { JOB_LABELS, type Labels, metricOf, only } from '../servers/selectors.ts';
import type { WriteEntry } from '../servers/sender.ts';
import type { Server } from '../servers/server.ts';
import { Sides } from '../servers/sides.ts';
import { type Examination, type ExaminationTask, examine } from './examine.ts';
import type { Finding } from './judgement.ts';
import { doubtsOf, notesOf } from './statements.ts';

export interface CompareTask extends GivenLabels, ExaminationTask {
  readonly references: readonly Server[];
  readonly store: Server;
}

export interface ServerSummary {
  readonly name: string;
  readonly address: string;
  readonly externalLabels: Labels;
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
  /** The series that were judged in full, and have no finding. */
  readonly passed: number;
  /** The number of jobs that the compared series belong to. */
  readonly jobs: number;
  readonly seed: number;
  readonly counted: Totals;
  readonly values: ValueCounts;
  /** Those of the references do not count for the verdict. */
  readonly findings: readonly Finding[];
  readonly queries: readonly { readonly place: string; readonly series: number; readonly affected: number }[];
  /** Each of these rules out a pass. */
  readonly doubts: readonly string[];
  readonly notes: readonly string[];
}

/**
 * Nothing says which `remote_write` entry leads to the store, so this tries each set of rules. An entry cannot be the
 * one if the store has series that it drops.
 */
export async function compare(task: CompareTask): Promise<Comparison> {
  const { references, store } = task;
  const naming = await Naming.discover(references, store, task);
  const examineWith = (entry?: WriteEntry): Promise<Examination> =>
    examine(task, new Sides(references, store, naming, entry?.relabeling), entry);
  let best: { readonly comparison: Comparison; readonly faults: number } | undefined;
  let contradicted: Comparison | undefined;
  for (const entry of await distinctEntriesOf(task)) {
    const examination = await examineWith(entry);
    const comparison = await comparisonOf(task, examination);
    const faults = examination.judgement.faulty.size + examination.unreadSuspects;
    if (examination.judgement.remarks.has('notDropped')) contradicted ??= comparison;
    else if (faults === 0 && comparison.series > 0) return comparison;
    else if (best === undefined || (faults > 0 && faults < best.faults)) best = { comparison, faults };
  }
  if (best !== undefined) return best.comparison;
  const plain = await comparisonOf(task, await examineWith());
  return plain.verdict === 'pass' ? plain : (contradicted ?? plain);
}

/** The shortest rules come first. A checked server that is itself a replica has its series from no entry. */
async function distinctEntriesOf({ references, store }: CompareTask): Promise<readonly WriteEntry[]> {
  const own = await store.sender();
  if (own.externalLabels.length > 0 && own.entries.length > 0) return [];
  const all = (await Promise.all(references.map((server) => server.sender()))).flatMap(({ entries }) => entries);
  return all
    .filter((entry) => all.find(({ rulesText }) => rulesText === entry.rulesText) === entry)
    .sort((a, b) => a.rulesText.length - b.rulesText.length);
}

async function comparisonOf(task: CompareTask, examination: Examination): Promise<Comparison> {
  const { sides, census, range } = examination;
  const { compared, faulty, passed, findings, values } = examination.judgement;
  const doubts = doubtsOf(task, examination);
  const queries = (task.queries?.read ?? []).map(({ place, selectors }) => {
    const read = compared.filter(({ scraped }) =>
      selectors.some((selector) => matchesAll(sides.naming.withoutIgnored(selector), scraped)),
    );
    return { place, series: read.length, affected: read.filter(({ labels }) => faulty.has(labels)).length };
  });
  const counted = census.tally.totals;
  const withJob = compared.filter(({ scraped }) => labelValue(scraped, 'job') !== '');
  return {
    verdict: faulty.size > 0 ? 'fail' : doubts.length > 0 ? 'unknown' : 'pass',
    range,
    store: task.store.name,
    servers: [...task.references, task.store].map((server) => summaryOf(server, compared, range, sides.naming)),
    series: compared.length,
    metrics: { compared: new Set(compared.map(metricOf)).size, available: counted.metrics.count },
    passed: passed.size,
    jobs: new Set(withJob.map(({ scraped }) => labelsKey(only(scraped, JOB_LABELS)))).size,
    seed: task.seed,
    counted,
    values,
    findings,
    queries,
    doubts,
    notes: await notesOf(task, examination),
  };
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
