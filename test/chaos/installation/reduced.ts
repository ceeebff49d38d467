// What a user asks the reduced store by the labels that it keeps. The oracle is Tandem's other store.
import type { Span } from '../../harness/data/samples.ts';
import type { Answer, Vector } from '../../harness/judge/answers.ts';
import { ask, STEP_MS } from './ask.ts';
import { CORES } from './exporters.ts';
import { type Plan, renamedTargets } from './plan.ts';
import { SOME } from './questions.ts';
import type { Stage } from './stage.ts';

export interface ReducedQuestion {
  readonly query: string;
  /** The scrape interval of its series. */
  readonly intervalMs: number;
  /** Its range, or 0. */
  readonly rangeMs: number;
  /**
   * The true answer, if the raw store counts a renamed target twice. An aggregate may still be waiting for the old name
   * then, and has it once.
   */
  readonly withoutDoubles?: Vector;
}

/** The answers of both stores about one cluster and moment. */
export interface BothAnswers {
  readonly question: ReducedQuestion;
  readonly cluster: string;
  readonly atMs: number;
  readonly raw: Answer;
  readonly reduced: Answer;
}

export function reducedQuestionsOf(plan: Plan): readonly ReducedQuestion[] {
  const { intervalMs } = plan;
  const [fastMs, slowMs] = plan.otherIntervalsMs;
  const allCores = Object.fromEntries(CORES.map((cores, socket) => [socket, cores * renamedTargets(plan).length]));
  const sum = (selector: string, by = 'job', everyMs = intervalMs): ReducedQuestion => ({
    query: `sum by (cluster, ${by}) (${selector})`,
    intervalMs: everyMs,
    rangeMs: 0,
  });
  const rate = (name: string, by = 'job', rangeMs = 4 * intervalMs): ReducedQuestion => ({
    ...sum(`rate(${name}{${SOME}}[${rangeMs}ms])`, by),
    rangeMs,
  });
  return [
    rate('app_requests_total'),
    rate('app_sent_bytes'),
    rate('app_request_seconds_count'),
    rate('app_request_seconds_bucket', 'le'),
    rate('container_cpu_usage_seconds_total', 'container', 8 * intervalMs),
    ...['app_free_count', 'app:scraped:seconds', 'cloud_clock_seconds', 'node_time_seconds', 'probe_success', 'up'].map(
      (name) => sum(`${name}{${SOME}}`),
    ),
    sum(`pod_cpu_limit{${SOME}}`, 'namespace'),
    sum(`kube_pod_info{${SOME}}`, 'namespace'),
    { ...sum(`renamed_cores{${SOME}}`, 'socket'), withoutDoubles: allCores },
    sum(`worker_clock_seconds{${SOME}}`),
    sum(`batch_records{${SOME}}`),
    sum(`fast_clock_seconds{${SOME}}`, 'job', fastMs),
    sum(`slow_clock_seconds{${SOME}}`, 'job', slowMs),
  ];
}

/** Asks both stores every question about the same moments. */
export async function askReduced({ world, stores, reduced }: Stage, span: () => Span): Promise<BothAnswers[]> {
  if (reduced === undefined) return [];
  const clusters = world.plan.clusters.map(({ name }) => name);
  const answers: BothAnswers[][] = [];
  for (const question of reducedQuestionsOf(world.plan)) {
    const own = span();
    const ofRaw = await ask(stores.tandem.url, question.query, clusters, own);
    const ofReduced = await ask(reduced.url, question.query, clusters, own);
    for (const [index, cluster] of clusters.entries()) {
      const answerAt = (raw: Answer, step: number): BothAnswers => {
        return { question, cluster, atMs: own.fromMs + step * STEP_MS, raw, reduced: ofReduced[index]?.[step] ?? {} };
      };
      answers.push(ofRaw[index]?.map(answerAt) ?? []);
    }
  }
  return answers.flat();
}
