import { RECORDED_TOP } from './stage.ts';
import { JOBS, NAMESPACES } from './targets.ts';

export const WINDOW_MS = 60_000;

/** Makes the selector of a metric in one pair. */
export type Select = (metric: string, matcher?: string) => string;

export interface Question {
  /** Questions of one topic share a row of the report. */
  readonly topic: string;
  /** `churning` selects the series of one target that come and go. */
  readonly text: (select: Select, churning: Select) => string;
  /** It extrapolates over {@link WINDOW_MS}, to a `total` that grows with the samples or to a `ratio` that does not. */
  readonly window?: 'total' | 'ratio';
  /** Only replica `b` has the target, so the store must answer as that one while it runs. */
  readonly isOnlyOnB?: true;
  /** The replicas count different things under the same labels, so the counters jump at an election. */
  readonly differsByReplica?: true;
  /** Its series show which spelling a target has, or its window is off if that changes within it. */
  readonly spelling?: 'shows' | 'spans';
}

const RANGE = `[${WINDOW_MS / 1000}s]`;
const BUCKET = 'http_request_seconds_bucket';

export const QUESTIONS: readonly Question[] = [
  ...NAMESPACES.map((namespace): Question => ({
    topic: 'pod churn',
    text: (select, churning) => {
      const info = churning('kube_pod_info', `namespace="${namespace}"`);
      return `sum by (pod_ip) (${select('pod_memory_limit_bytes')} * on (pod) group_left (pod_ip) ${info})`;
    },
  })),
  { topic: 'pod churn', text: (_, churning) => `count(${churning('kube_pod_info')})` },
  { topic: 'pod churn', text: (select) => `absent(${select('kube_pod_info', 'pod="shop-0"')})` },

  { topic: 'two spellings', text: (select) => `count(${select(BUCKET)})` },
  ...JOBS.api.map((instance): Question => ({
    topic: 'two spellings',
    text: (select) => `sum by (le, zone) (${select(BUCKET, `instance="${instance}"`)})`,
    spelling: 'shows',
  })),
  { topic: 'two spellings', text: (select) => `sum(${select('http_in_flight')})` },
  { topic: 'two spellings', text: (select) => `histogram_quantile(0.75, sum by (le) (${select(BUCKET)}))` },
  {
    topic: 'two spellings, over a window',
    text: (select) => `histogram_quantile(0.75, sum by (le) (rate(${select(BUCKET)}${RANGE})))`,
    window: 'ratio',
    spelling: 'spans',
  },
  {
    topic: 'two spellings, over a window',
    text: (select) => `sum(increase(${select('http_request_seconds_count')}${RANGE}))`,
    window: 'total',
    spelling: 'spans',
  },

  { topic: 'counters', text: (select) => `sum(${select('sent_bytes')})` },
  { topic: 'counters', text: (select) => `sum(increase(${select('sent_bytes')}${RANGE}))`, window: 'total' },
  {
    topic: 'self-scrapes',
    text: (select) => `sum(increase(${select('prometheus_engine_queries_total')}${RANGE}))`,
    window: 'total',
    differsByReplica: true,
  },

  ...['walled', 'added'].map((job): Question => ({
    topic: 'only on the standby',
    text: (select) => `count(${select('node_interrupts_total', `job="${job}"`)})`,
    isOnlyOnB: true,
  })),

  { topic: 'topk', text: (select) => `sum by (pod) (topk(3, ${select('pod_queue_seconds')}))` },
  { topic: 'topk', text: (_, churning) => `sum by (pod) (${churning(RECORDED_TOP)})` },
  { topic: 'topk', text: (_, churning) => `count(${churning(RECORDED_TOP)})` },
];

/** The same text works on the store and on a replica, which does not show its external labels. */
export function textOf({ text }: Question, cluster: string): string {
  return text(selectIn(cluster), selectIn(cluster));
}

/**
 * A Prometheus that restarts never ends the series that went away meanwhile, and shows them for five more minutes. The
 * store need not copy that, so a replica is also asked about only the series of its newest scrape.
 */
export function textWithoutLeftovers({ text }: Question, cluster: string): string {
  const select = selectIn(cluster);
  return text(select, (metric, matcher) => {
    const series = select(metric, matcher);
    return `(${series} and timestamp(${series}) == scalar(max(timestamp(${series}))))`;
  });
}

function selectIn(cluster: string): Select {
  return (metric, matcher) => `${metric}{cluster=~"${cluster}|"${matcher === undefined ? '' : `,${matcher}`}}`;
}
