import { delay, type Peer, until } from '@tandem/testing';

import type { Span } from '../../../harness/data/samples.ts';
import { anonymousMemoryOf, cpuOf, cpuSeconds } from '../../../harness/measure/process-usage.ts';
import { getJson } from '../../../harness/stage/query.ts';
import { type Answers, ask, countOf, seriesWithin } from './ask.ts';
import { FAULTS, untilOnly } from './faults.ts';
import type { PhaseName } from './plan.ts';
import { type Question, questionsOf } from './questions.ts';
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
  /** The series of the job that have a sample in the run, apart from a summary's quantiles. */
  readonly series: Readonly<Record<'raw' | 'aggregates' | 'rawInReduced' | 'rawInReplayed', number>>;
  readonly rejects: readonly unknown[];
  /** The errors in the status of the rules. */
  readonly ruleErrors: readonly string[];
  /** It is measured in the first phase, by the aggregator's name. */
  readonly usage: Readonly<Record<string, Usage>>;
}

const RAW_SERIES = '{job="web",pod!="",quantile=""}';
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
  for (const store of [raw, ...aggregators.map((each) => each.store)]) await untilPast(store, span.toMs);
  say('replay');
  const replayed = await stage.replay();
  const asked: Asked[] = [];
  for (const question of questionsOf(plan)) {
    const { text, windowMs, stepMs } = question;
    // The first aggregate of a range must be from a time without raw series beside it.
    const judged = { ...span, fromMs: fromMs + windowMs };
    const at = ({ url }: Peer): Promise<Answers> => ask(url, text, judged, stepMs);
    const stores: Record<string, Answers> = {};
    for (const { name, store } of aggregators) stores[name] = await at(store);
    asked.push({ question, raw: await at(raw), replayed: await at(replayed), reduced: stores });
  }
  const series = {
    raw: await seriesWithin(raw.url, RAW_SERIES, span),
    aggregates: await seriesWithin(reduced.url, AGGREGATES, span),
    rawInReduced: await seriesWithin(reduced.url, RAW_SERIES, span),
    rawInReplayed: await seriesWithin(replayed.url, RAW_SERIES, span),
  };
  return { phases, asked, series, usage: usage ?? {}, ...(await problemsOf(stage)) };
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

/** Waits until every series that the store still gets has a sample after that time. */
async function untilPast({ url, process }: Peer, timeMs: number): Promise<void> {
  const query = `min(timestamp(requests_total{job="web"})) > ${timeMs / 1000}`;
  const what = `the end of the run in ${process.name}`;
  await until(() => countOf(url, query), { what, timeoutMs: 180_000, intervalMs: 500 });
}

async function problemsOf(stage: Stage): Promise<Pick<Run, 'rejects' | 'ruleErrors'>> {
  const rejects = JSON.parse(await stage.command('rejects', 'list', '--json')) as Run['rejects'];
  const { data } = (await getJson(`${stage.tandem.url}/api/v1/rules`)) as {
    data: { groups: { rules: { lastError?: string }[] }[] };
  };
  const errors = data.groups.flatMap(({ rules }) => rules.map(({ lastError = '' }) => lastError));
  return { rejects, ruleErrors: errors.filter((error) => error !== '') };
}
