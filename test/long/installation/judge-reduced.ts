// A series of the reduced store's answer is right if the raw store has had about that value lately.
import { Excuses } from '@tandem/testing';

import { queryFor, STEP_MS } from '../../chaos/installation/ask.ts';
import { outageOf } from '../../chaos/installation/events.ts';
import { stretchesOf } from '../../chaos/installation/judge.ts';
import type { BothAnswers } from '../../chaos/installation/reduced.ts';
import type { Run, When } from '../../chaos/installation/run.ts';
import type { Answer } from '../../harness/judge/answers.ts';
import { describeDeviation, type Deviation, steadyErrorOf } from '../../harness/judge/steady-error.ts';

export interface ReducedOutcome {
  /** The answers that were judged, and those of them that were wrong. */
  readonly counts: Readonly<Record<When, readonly [judged: number, wrong: number]>>;
  readonly findings: readonly string[];
  readonly excuses: Excuses;
}

export const TOLERANCE = 0.05;
/** An error that lasts for 12 scrapes has this closer limit. */
const STEADY = { share: 0.025, intervals: 12 };
/** The manual allows an aggregate to be one scrape and this much older. */
const DATED_AFTER_MS = 8000;
/** By then, the manual says, every metric has its form. A rate is low for one range after that. */
const HANDED_OVER_MS = 135_000;

export function judgeReduced(run: Run): ReducedOutcome {
  const findings: string[] = [];
  const excuses = new Excuses();
  const counts = { live: [0, 0] as [number, number], afterwards: [0, 0] as [number, number] };
  const keyOf = ({ question, cluster }: BothAnswers): string => queryFor(question.query, [cluster]);
  const raw = Map.groupBy([...run.reduced.live, ...run.reduced.afterwards], keyOf);
  for (const when of ['live', 'afterwards'] as const) {
    for (const [query, answers] of Map.groupBy(run.reduced[when], keyOf)) {
      const judged = answers.filter((each) => isJudged(run, each, when, excuses));
      const errors = judged.map((each) => worstErrorOf(each, raw.get(query) ?? [], when));
      const wrong = errors.filter(({ share }) => Math.abs(share) > TOLERANCE);
      counts[when][0] += judged.length;
      counts[when][1] += wrong.length;
      // An aggregate that has gone without a late pod stays in the answers until the next one.
      const intervalMs = judged[0]?.question.intervalMs ?? 0;
      const isWrongAt = (atMs: number): boolean =>
        wrong.some((each) => Math.abs(each.atMs - atMs) <= run.plan.askEveryMs);
      const stepMs = when === 'live' ? run.plan.askEveryMs : STEP_MS;
      const steady = steadyErrorOf(errors, { share: STEADY.share, answers: (STEADY.intervals * intervalMs) / stepMs });
      if (wrong.some(({ atMs }) => isWrongAt(atMs + intervalMs / 2) && isWrongAt(atMs + 1.5 * intervalMs)))
        findings.push(`${query}, ${when}, at ${stretchesOf(wrong, run.originMs)} s: ${wrong[0]?.problem ?? ''}`);
      else if (steady !== undefined) findings.push(`${query}, ${when}, is steadily ${describeDeviation(steady)}`);
      else excuses.add('an answer that is wrong for one aggregate', wrong.length);
    }
    if (counts[when][0] === 0) findings.push(`no answer was judged ${when}`);
  }
  return { counts, findings, excuses };
}

function isJudged({ beganMs, events }: Run, { atMs, question }: BothAnswers, when: When, excuses: Excuses): boolean {
  const { rangeMs, intervalMs } = question;
  const outage = outageOf(events);
  const isDown = when === 'live' && outage !== undefined && atMs >= outage.fromMs && atMs <= outage.toMs + intervalMs;
  const isEarly = rangeMs > 0 && atMs <= beganMs + HANDED_OVER_MS + rangeMs;
  if (isDown) excuses.add('a live answer while Tandem was killed');
  else if (isEarly) excuses.add('a rate across the change from raw series to aggregates');
  return !isDown && !isEarly;
}

interface AnswerError extends Deviation {
  readonly problem: string;
}

/** Finds the series that lies furthest outside what the raw store has had lately. */
function worstErrorOf({ question, atMs, reduced }: BothAnswers, all: readonly BothAnswers[], when: When): AnswerError {
  const fromMs = atMs - 2 * question.intervalMs - DATED_AFTER_MS;
  const lately = all.filter((each) => each.atMs >= fromMs && each.atMs <= atMs).map((each) => vectorOf(each.raw));
  if (when === 'live' && question.withoutDoubles !== undefined) lately.push(question.withoutDoubles);
  const own = vectorOf(reduced);
  let worst: AnswerError = { atMs, share: 0, problem: '' };
  for (const series of new Set([own, ...lately].flatMap((vector) => Object.keys(vector)))) {
    // A sum that lacks all its series is nothing.
    const values = lately.map((vector) => vector[series] ?? 0);
    const low = Math.min(...values);
    const high = Math.max(...values);
    const value = own[series] ?? 0;
    const nearest = Math.min(high, Math.max(low, value));
    const share = Number.isNaN(value) ? Infinity : (value - nearest) / Math.abs(nearest);
    const problem = `{${series}} is ${own[series] ?? 'missing'}, and was between ${low} and ${high} in the raw store`;
    if (Math.abs(share) > Math.abs(worst.share)) worst = { atMs, share, problem };
  }
  return worst;
}

function vectorOf(answer: Answer): Readonly<Record<string, number>> {
  return typeof answer === 'string' ? {} : answer;
}
