import { delay, type Peer, until } from '@tandem/testing';

import type { Span } from '../../../harness/data/samples.ts';
import { anonymousMemoryOf, cpuOf, cpuSeconds } from '../../../harness/measure/process-usage.ts';
import { metric } from '../../../harness/stage/tandem-api.ts';
import { type Answers, ask, countOf, seriesWithin } from './ask.ts';
import { FAULTS, untilOnly } from './faults.ts';
import { type PhaseName, rawSeriesOf, WITHOUT } from './plan.ts';
import { DATED_AFTER_MS, type Question, questionsOf } from './questions.ts';
import type { Aggregator, Stage } from './stage.ts';

export interface Phase extends Span {
  readonly name: PhaseName;
}

export interface Asked {
  readonly question: Question;
  readonly raw: Answers;
  readonly replayed: Answers;
  /** The answers of each aggregator's store, by its name. */
  readonly reduced: Readonly<Record<string, Answers>>;
}

/** What an aggregator has used in a phase. */
export interface Usage {
  readonly cores: number;
  readonly memoryBytes: number;
}

/** What a user sees of a run. */
export interface Run {
  readonly phases: readonly Phase[];
  readonly asked: readonly Asked[];
  /** The series of the job that have a sample in the run, apart from those that no entry takes. */
  readonly series: Readonly<Record<'raw' | 'aggregates' | 'rawInReduced' | 'rawInReplayed', number>>;
  /** The series saved in the last five minutes, as `tandem savings` says and as the stores show. */
  readonly saved: { readonly announced: number; readonly actual: number };
  readonly rejects: readonly unknown[];
  /** The jobs in which Tandem says that it sends a metric raw. */
  readonly misfits: number;
  /** It is measured in the first phase, by the aggregator's name. */
  readonly usage: Readonly<Record<string, Usage>>;
}

const SAVINGS_WINDOW_MS = 300_000;
const RAW_SERIES = rawSeriesOf('web');
const AGGREGATES = '{job="web",pod=""}';

/** Goes through the phases while pods come and go, and then asks all stores about that time. */
export async function runScenario(stage: Stage, say: (message: string) => void): Promise<Run> {
  const { plan, pods, aggregators, raw, reduced } = stage;
  await untilOnly(stage, 'web', 'aggregates');
  const fromMs = Date.now();
  const churn = setInterval(() => pods.churn(), plan.churnMs);
  const phases: Phase[] = [];
  let usage: Run['usage'] | undefined;
  try {
    for (const { name, faultMs, lastsMs } of plan.phases) {
      say(name);
      if (name === 'calm') clearInterval(churn);
      const beganMs = phases.at(-1)?.toMs ?? fromMs;
      const passing = FAULTS[name](stage, faultMs).then(() => delay(beganMs + lastsMs - Date.now()));
      usage ??= await usageDuring(aggregators, passing);
      await passing;
      phases.push({ name, fromMs: beganMs, toMs: Date.now() });
    }
  } finally {
    clearInterval(churn);
  }
  const span = { fromMs, toMs: Date.now() };
  say('waiting for the last aggregates');
  const announced = await announcedSavings(stage);
  for (const { store } of aggregators)
    await untilPast(store, 'min', AGGREGATES, span.toMs + DATED_AFTER_MS + 2 * plan.scrapeMs);
  say('replay');
  const replayed = await stage.replay();
  const asked: Asked[] = [];
  for (const question of questionsOf(plan, span)) {
    const { text, stepMs, lagMs } = question;
    const at = ({ url }: Peer, isTandem = true): Promise<Answers> =>
      ask(url, text, question.span, stepMs, isTandem ? lagMs : 0);
    const stores: Record<string, Answers> = {};
    for (const { name, store } of aggregators) stores[name] = await at(store, name.startsWith('Tandem'));
    asked.push({ question, raw: await at(raw, false), replayed: await at(replayed), reduced: stores });
  }
  const series = {
    raw: await seriesWithin(raw.url, RAW_SERIES, span),
    aggregates: await seriesWithin(reduced.url, AGGREGATES, span),
    rawInReduced: await seriesWithin(reduced.url, RAW_SERIES, span),
    rawInReplayed: await seriesWithin(replayed.url, RAW_SERIES, span),
  };
  const last = { fromMs: span.toMs - SAVINGS_WINDOW_MS, toMs: span.toMs };
  const actual = (await seriesWithin(raw.url, RAW_SERIES, last)) - (await seriesWithin(reduced.url, AGGREGATES, last));
  return { phases, asked, series, saved: { announced, actual }, usage: usage ?? {}, ...(await problemsOf(stage)) };
}

async function usageDuring(aggregators: readonly Aggregator[], work: Promise<unknown>): Promise<Run['usage']> {
  const beganMs = Date.now();
  const entries = aggregators.map(async ({ name, process: { pid } }) => {
    const before = cpuSeconds(await cpuOf(pid));
    await work;
    const cores = (1000 * (cpuSeconds(await cpuOf(pid)) - before)) / (Date.now() - beganMs);
    return [name, { cores, memoryBytes: await anonymousMemoryOf(pid) }] as const;
  });
  return Object.fromEntries(await Promise.all(entries));
}

/** Waits until the oldest or the newest of the series' last samples is after a time. */
async function untilPast({ url, process }: Peer, of: 'min' | 'max', selector: string, timeMs: number): Promise<void> {
  const query = `${of}(timestamp(requests_total${selector})) > ${timeMs / 1000}`;
  const what = `the end of the run in ${process.name}`;
  await until(() => countOf(url, query), { what, timeoutMs: 180_000, intervalMs: 500 });
}

async function announcedSavings(stage: Stage): Promise<number> {
  const without = WITHOUT.map((label) => `--without=${label}`);
  const output = await stage.command('savings', '--json', '--match={job="web",quantile=""}', ...without);
  // Notes may stand around the JSON.
  const { entries } = JSON.parse(/^\{.*\}$/msu.exec(output)?.[0] ?? output) as {
    entries: { series: number; aggregates: number }[];
  };
  return entries.reduce((sum, { series, aggregates }) => sum + series - aggregates, 0);
}

async function problemsOf(stage: Stage): Promise<Pick<Run, 'rejects' | 'misfits'>> {
  const rejects = JSON.parse(await stage.command('rejects', 'list', '--json')) as Run['rejects'];
  return { rejects, misfits: await metric(stage.tandem.url, 'tandem_forward_aggregate_raw_metrics') };
}
