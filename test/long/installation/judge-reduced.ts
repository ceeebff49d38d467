// A series of the reduced store's answer is right if the raw store has had about that value lately.
import { groupBy } from '@tandem/runtime/maps';

import { queryFor } from '../../chaos/installation/ask.ts';
import { TANDEM_KILLED } from '../../chaos/installation/events.ts';
import { stretchesOf } from '../../chaos/installation/judge.ts';
import type { BothAnswers } from '../../chaos/installation/reduced.ts';
import type { Run, When } from '../../chaos/installation/run.ts';
import type { Answer } from '../../harness/judge/answers.ts';

export interface ReducedOutcome {
  /** The answers that were judged, and those of them that were wrong. */
  readonly counts: Readonly<Record<When, readonly [judged: number, wrong: number]>>;
  readonly findings: readonly string[];
}

export const TOLERANCE = 0.05;
/** The manual allows an aggregate to be one scrape and this much older. */
const DATED_AFTER_MS = 8000;
/** By then, the manual says, every metric has its form. A rate is low for one range after that. */
const HANDED_OVER_MS = 135_000;

export function judgeReduced(run: Run): ReducedOutcome {
  const findings: string[] = [];
  const counts = { live: [0, 0] as [number, number], afterwards: [0, 0] as [number, number] };
  const keyOf = ({ question, cluster }: BothAnswers): string => queryFor(question.query, [cluster]);
  const raw = groupBy([...run.reduced.live, ...run.reduced.afterwards], keyOf);
  for (const when of ['live', 'afterwards'] as const) {
    for (const [query, answers] of groupBy(run.reduced[when], keyOf)) {
      const judged = answers.filter((each) => isJudged(run, each, when));
      const wrong = judged.flatMap((each) => {
        const problem = problemOf(each, raw.get(query) ?? []);
        return problem === undefined ? [] : { atMs: each.atMs, problem };
      });
      counts[when][0] += judged.length;
      counts[when][1] += wrong.length;
      // An aggregate that has gone without a late pod stays in the answers until the next one.
      const intervalMs = judged[0]?.question.intervalMs ?? 0;
      const isWrongAt = (atMs: number): boolean =>
        wrong.some((each) => Math.abs(each.atMs - atMs) <= run.plan.askEveryMs);
      if (wrong.some(({ atMs }) => isWrongAt(atMs + intervalMs / 2) && isWrongAt(atMs + 1.5 * intervalMs)))
        findings.push(`${query}, ${when}, at ${stretchesOf(wrong, run.originMs)} s: ${wrong[0]?.problem ?? ''}`);
    }
  }
  return { counts, findings };
}

function isJudged(
  { beganMs, events }: Run,
  { atMs, question: { rangeMs, intervalMs } }: BothAnswers,
  when: When,
): boolean {
  const killed = events.find(({ name }) => name === TANDEM_KILLED);
  const isDown = when === 'live' && killed !== undefined && atMs >= killed.fromMs && atMs <= killed.toMs + intervalMs;
  return !isDown && (rangeMs === 0 || atMs > beganMs + HANDED_OVER_MS + rangeMs);
}

function problemOf({ question, atMs, reduced }: BothAnswers, all: readonly BothAnswers[]): string | undefined {
  const fromMs = atMs - 2 * question.intervalMs - DATED_AFTER_MS;
  const lately = all.filter((each) => each.atMs >= fromMs && each.atMs <= atMs).map((each) => vectorOf(each.raw));
  const own = vectorOf(reduced);
  for (const series of new Set([own, ...lately].flatMap((vector) => Object.keys(vector)))) {
    // A sum that lacks all its series is nothing.
    const values = lately.map((vector) => vector[series] ?? 0);
    const [low, high, value] = [Math.min(...values), Math.max(...values), own[series] ?? 0];
    if (value < low - TOLERANCE * Math.abs(low) || value > high + TOLERANCE * Math.abs(high))
      return `{${series}} is ${own[series] ?? 'missing'}, and was between ${low} and ${high} in the raw store`;
  }
  return undefined;
}

function vectorOf(answer: Answer): Readonly<Record<string, number>> {
  return typeof answer === 'string' ? {} : answer;
}
