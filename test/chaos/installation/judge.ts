// The judge knows the truth and the plain way, and nothing about how Tandem decides.
import { Excuses } from '@tandem/testing';

import type { Span } from '../../harness/data/samples.ts';
import { compareAnswers, type Comparison, type Vector, type WrongAnswer } from '../../harness/judge/answers.ts';
import type { Arrival, ArrivedSeries } from './arrivals.ts';
import { queryFor, STEP_MS } from './ask.ts';
import { ELECTED_KILLED, outageOf } from './events.ts';
import { compareHealthyPhase, type HealthyPhase } from './healthy.ts';
import { isPair } from './plan.ts';
import { type Question, questionsOf } from './questions.ts';
import { type Asked, type Run, secondsOf, type When } from './run.ts';
import { scrapeFaultsOf } from './scrapes.ts';
import { World } from './world.ts';

export interface Finding {
  readonly text: string;
  /** The raw samples around it, of the senders and both stores, as `<time>=<value>@<arrival>`. */
  readonly samples: readonly string[];
}

export interface Verdict extends Comparison {
  readonly topic: string;
  readonly when: When;
}

export interface Outcome {
  readonly healthy: HealthyPhase;
  readonly verdicts: readonly Verdict[];
  /** The times that samples without a replica label took from the sender to Tandem's store. They are only reported. */
  readonly transits: readonly Span[];
  readonly findings: readonly Finding[];
  readonly excuses: Excuses;
}

const SERIES_PER_FINDING = 4;
/** Where the replica changes, two samples of a series may be this many intervals apart. */
const SEAM_INTERVALS = 1.5;

export function judge(run: Run, whens: readonly When[] = ['live', 'afterwards']): Outcome {
  const excuses = new Excuses();
  const healthy = compareHealthyPhase(run, excuses);
  const findings = [...healthyFindings(run, healthy), ...scrapeFindings(run, excuses)];
  const slackLiveMs = liveSlack(run);
  const verdicts: Verdict[] = [];
  for (const question of questionsOf(new World(run.plan, run.originMs)).map(withCachedTruth)) {
    for (const when of whens) {
      let binding = 0;
      for (const asked of run.asked.filter(({ query }) => query === question.query)) {
        const comparison = compare(run, question, asked, when, when === 'live' ? slackLiveMs : () => run.plan.slackMs);
        verdicts.push({ topic: question.topic, when, ...comparison });
        findings.push(...answerFindings(run, asked, when, comparison.worse));
        excuses.addAll(comparison.excuses);
        binding += comparison.binding;
      }
      if (binding === 0)
        findings.push({ text: `${question.query}, ${when}: the plain way is never right`, samples: [] });
    }
  }
  return { healthy, verdicts, transits: transitsOf(run), findings, excuses };
}

/** All clusters are asked about the same moments. */
function withCachedTruth(question: Question): Question {
  const known = new Map<number, Vector>();
  const truth = (atMs: number): Vector => {
    const vector = known.get(atMs) ?? question.truth(atMs);
    known.set(atMs, vector);
    return vector;
  };
  return { ...question, truth };
}

function compare(
  run: Run,
  question: Question,
  asked: Asked,
  when: When,
  slackMs: (atMs: number) => number,
): Comparison {
  const { truth, windowMs, intervalMs = run.plan.intervalMs, olderMs = 0, olderLiveMs = 0 } = question;
  const lagMs =
    SEAM_INTERVALS * intervalMs + olderMs + STEP_MS + (when === 'live' ? run.plan.batchMs + olderLiveMs : 0);
  const killedMs = run.events.find(({ name }) => name === ELECTED_KILLED)?.fromMs ?? Infinity;
  // A replica that is killed has not sent its last scrapes.
  const untilMs = question.differsIn?.(asked.cluster) === true ? killedMs - run.plan.batchMs - intervalMs : Infinity;
  // The newest samples of an exporter that reports the past were still to come at the end.
  const lastMs = when === 'live' ? untilMs : Math.min(untilMs, run.endedMs - olderLiveMs);
  const answers = asked[when].filter(({ atMs }) => atMs <= lastMs);
  const found = compareAnswers(answers, { truth, intervalMs, lagMs, windowMs, slackMs, isLive: when === 'live' });
  const pauses = found.worse.filter(
    ({ kind, series }) => kind === 'lacks a series' && question.mayPause?.(series) === true,
  );
  const lasts = ({ series, atMs }: WrongAnswer): boolean =>
    pauses.some(
      (other) => other.series === series && other.atMs > atMs + intervalMs && other.atMs <= atMs + 2 * intervalMs,
    );
  const worse = found.worse.filter((wrong) => !pauses.includes(wrong) || lasts(wrong));
  found.excuses.add('an answer in the pause of a renamed job', found.worse.length - worse.length);
  const unjudged = lastMs === untilMs ? 'on which the replicas disagree' : 'whose old samples were still to come';
  found.excuses.add(`an answer ${unjudged}`, asked[when].length - answers.length);
  return { ...found, worse };
}

function transitsOf({ plan, sent, stored }: Run): Span[] {
  const singles = plan.clusters.filter((cluster) => !isPair(cluster)).map(({ name }) => `${name}/`);
  const senders = [...sent].filter(([sender]) => singles.some((prefix) => sender.startsWith(prefix)));
  const arrivalsMs = new Map<number, number>();
  for (const [series, { labels, samples }] of senders.flatMap(([, arrivals]) => [...arrivals])) {
    if (labels['__name__'] !== 'up') continue;
    const inStore = new Map(
      stored.tandem
        .get(series)
        ?.samples.toReversed()
        .map((each) => [each.timestampMs, each]),
    );
    for (const { timestampMs, arrivedAtMs } of samples) {
      const storedMs = inStore.get(timestampMs)?.arrivedAtMs;
      if (storedMs !== undefined) arrivalsMs.set(arrivedAtMs, Math.max(storedMs, arrivalsMs.get(arrivedAtMs) ?? 0));
    }
  }
  return Array.from(arrivalsMs, ([fromMs, toMs]) => ({ fromMs, toMs }));
}

/** Around a kill of Tandem, a live answer may also be as late as that outage was long. */
function liveSlack({ plan, events }: Run): (atMs: number) => number {
  const outage = outageOf(events);
  if (outage === undefined) return () => plan.slackMs;
  const { fromMs, toMs } = outage;
  const untilMs = toMs + plan.batchMs + plan.slackMs;
  return (atMs) => plan.slackMs + (atMs >= fromMs && atMs <= untilMs ? toMs - fromMs : 0);
}

function scrapeFindings(run: Run, excuses: Excuses): Finding[] {
  const groups = groupBy(scrapeFaultsOf(run, excuses), ({ series, kind }) => `${series} ${kind}`);
  return Array.from(groups, ([what, faults]) => ({
    text: `${what} at ${stretchesOf(faults, run.originMs)} s`,
    samples: samplesAround(run, faults[0].atMs, [faults[0].series]),
  }));
}

function healthyFindings(run: Run, { compared, excused, differences }: HealthyPhase): Finding[] {
  const groups = groupBy(differences, ({ series, onlyIn, sample }) => {
    const { cluster = '', job = '', __name__: name = '' } = run.stored[onlyIn].get(series)?.labels ?? {};
    const what = `${sample.stale ? 'markers' : 'samples'} of ${job === '' ? name : `job ${job}`} in ${cluster}`;
    return `${what} are only in ${onlyIn === 'tandem' ? "Tandem's" : "the plain way's"} store`;
  });
  const findings = Array.from(groups, ([what, [first, ...others]]): Finding => {
    const { series, sample } = first;
    const example = `${series} at ${secondsOf(sample.timestampMs, run.originMs)} s`;
    return {
      text: `in the healthy phase, ${others.length + 1} ${what}, first ${example}`,
      samples: samplesAround(run, sample.timestampMs, [series]),
    };
  });
  if (compared <= excused) {
    findings.push({ text: `the senders were not healthy: ${excused} samples were left out`, samples: [] });
  }
  return findings;
}

function answerFindings(run: Run, { query, cluster }: Asked, when: When, worse: readonly WrongAnswer[]): Finding[] {
  return Array.from(
    groupBy(worse, ({ kind }) => kind),
    ([kind, some]): Finding => {
      const [first] = some;
      const series = [...new Set(some.map((each) => `{${each.series}}`))].slice(0, 8).join(' ');
      const times = stretchesOf(some, run.originMs);
      const detail = first.detail.slice(0, 300);
      return {
        text: `${queryFor(query, [cluster])}, ${when}, ${kind} at ${times} s: ${series}; first ${detail}`,
        samples: samplesAround(run, first.atMs, seriesBehind(run, query, cluster, first.series)),
      };
    },
  );
}

/** Finds the stored series that one series of a query's result comes from. */
export function seriesBehind({ stored }: Run, query: string, cluster: string, result: string): string[] {
  const isBehind = ({ labels }: ArrivedSeries): boolean =>
    query.includes(`${labels['__name__'] ?? ''}{`) &&
    (labels['cluster'] === cluster || !query.includes('by (cluster')) &&
    result.split(' ').every((value) => value === '' || Object.values(labels).includes(value));
  const found = [...stored.tandem, ...stored.plain].flatMap(([key, series]) => (isBehind(series) ? [key] : []));
  return [...new Set(found)];
}

export function samplesAround(run: Run, atMs: number, series: readonly string[]): string[] {
  const { plan, originMs, sent, stored } = run;
  const sources = [...sent, ["Tandem's store", stored.tandem], ["plain way's store", stored.plain]] as const;
  const textOf = ({ timestampMs, value, stale, arrivedAtMs }: Arrival): string => {
    const shown = stale ? 'stale' : Number(value.toFixed(1));
    return `${secondsOf(timestampMs, originMs)}=${shown}@${secondsOf(arrivedAtMs, originMs)}`;
  };
  const linesOf = (key: string): string[] =>
    sources.flatMap(([source, arrivals]) => {
      const all = arrivals.get(key)?.samples ?? [];
      // The last sample before the span shows a series that was never ended.
      const first = all.findLastIndex(({ timestampMs }) => timestampMs < atMs - 4 * plan.intervalMs);
      const near = all.slice(Math.max(0, first)).filter(({ timestampMs }) => timestampMs < atMs + 3 * plan.intervalMs);
      return near.length === 0 ? [] : [`  ${source}: ${near.map(textOf).join(' ')}`];
    });
  const shown = series.map((key) => [key, ...linesOf(key)]).filter((lines) => lines.length > 1);
  return shown.slice(0, SERIES_PER_FINDING).flat();
}

/** Joins neighbouring moments, as in `12–15, 40`. */
export function stretchesOf(moments: readonly { readonly atMs: number }[], originMs: number): string {
  const stretches: { readonly from: number; to: number }[] = [];
  for (const { atMs } of moments) {
    const second = Math.round((atMs - originMs) / 1000);
    const last = stretches.at(-1);
    if (last !== undefined && second - last.to <= 3) last.to = second;
    else stretches.push({ from: second, to: second });
  }
  return stretches.map(({ from, to }) => (from === to ? from : `${from}–${to}`)).join(', ');
}

function groupBy<T>(items: readonly T[], keyOf: (item: T) => string): Map<string, [T, ...T[]]> {
  const groups = new Map<string, [T, ...T[]]>();
  for (const item of items) {
    const key = keyOf(item);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    else group.push(item);
  }
  return groups;
}
