// A recorded value must be what its store computes from the raw series for that time, once it has them all.
import type { Span } from '../../harness/data/samples.ts';
import type { Answer } from '../../harness/judge/answers.ts';
import { ask, STEP_MS } from './ask.ts';
import type { Plan, Way } from './plan.ts';
import { recordingRulesOf } from './rules.ts';

/** One evaluation of a recording rule, with the results of one cluster or those that have none. */
export interface Recording {
  readonly way: Way;
  readonly rule: string;
  readonly cluster: string;
  readonly atMs: number;
  readonly recorded: Answer;
  readonly computed: Answer;
}

/** Sums differ by the order of their terms. */
const PRECISION = 1e-9;

/** Returns the evaluations in a span, as far as each rule has come in each cluster. */
export async function askRecordings(way: Way, url: string, plan: Plan, span: Span): Promise<Recording[]> {
  const all: Recording[] = [];
  for (const { record: rule, expr } of recordingRulesOf(plan)) {
    const clusters = clustersOf(plan, expr);
    const newestMs = await newestResultsMs(url, rule, clusters);
    for (const [index, cluster] of clusters.entries()) {
      const lastMs = newestMs[index] ?? span.toMs;
      const fromMs = lastMs - Math.floor((lastMs - span.fromMs) / plan.intervalMs) * plan.intervalMs;
      const ticks = { fromMs, toMs: Math.max(fromMs, Math.min(lastMs, span.toMs)) };
      const [recorded = []] = await ask(url, `(${rule} + 0) and timestamp(${rule}) == time()`, [cluster], ticks);
      const [computed = []] = await ask(url, expr, [cluster], ticks);
      for (let step = 0; step < computed.length; step += plan.intervalMs / STEP_MS) {
        const answers = { recorded: recorded[step] ?? {}, computed: computed[step] ?? {} };
        all.push({ way, rule, cluster, atMs: fromMs + step * STEP_MS, ...answers });
      }
    }
  }
  return all;
}

/** Whether every rule has a result after a moment, in each of its clusters. */
export async function hasRecordedPast(url: string, plan: Plan, atMs: number): Promise<boolean> {
  for (const { record, expr } of recordingRulesOf(plan)) {
    const newestMs = await newestResultsMs(url, record, clustersOf(plan, expr));
    if (newestMs.some((each) => each === undefined || each <= atMs)) return false;
  }
  return true;
}

/** The empty name stands for the results of a rule that drops the label. */
export function clustersOf({ clusters }: Plan, expr: string): string[] {
  return expr.includes('by (cluster') ? clusters.map(({ name }) => name) : [''];
}

async function newestResultsMs(
  url: string,
  rule: string,
  clusters: readonly string[],
): Promise<(number | undefined)[]> {
  const nowMs = Date.now();
  const answers = await ask(url, `max by (cluster) (timestamp(${rule}))`, clusters, { fromMs: nowMs, toMs: nowMs });
  return answers.map(([answer]) => {
    const seconds = typeof answer === 'object' ? answer[''] : undefined;
    return seconds === undefined ? undefined : Math.round(1000 * seconds);
  });
}

export function isRight({ recorded, computed }: Recording): boolean {
  if (typeof recorded === 'string' || typeof computed === 'string') return false;
  return Object.keys({ ...recorded, ...computed }).every((series) => {
    const wanted = computed[series] ?? NaN;
    return Math.abs((recorded[series] ?? NaN) - wanted) <= PRECISION * Math.abs(wanted);
  });
}
