// What a user asks the store, and the true answer to each question.
import type { Vector } from '../../harness/judge/answers.ts';
import { BUCKETS, CLOCKS, CORES } from './exporters.ts';
import { type ClusterPlan, evaluatesRules, isPair, PROD, renamedTargets, UPGRADE } from './plan.ts';
import { APP_INSTANCES, DISCOVERY_MS, PROBES } from './shapes.ts';
import { CONTAINERS, NAMESPACES, type World } from './world.ts';

export interface Question {
  /** Questions of one topic share a row of the report. */
  readonly topic: string;
  /** The result keeps the label `cluster`. {@link SOME} stands for the matcher of the clusters that are asked. */
  readonly query: string;
  /** A series' key is the values of its other labels, in the order of their names and with spaces between them. */
  readonly truth: (atMs: number) => Vector;
  /** The interval of the series, if it is not the plan's. */
  readonly intervalMs?: number;
  /** How much older than one interval the newest sample can be. */
  readonly olderMs?: number;
  /** The same, but only for a live answer. */
  readonly olderLiveMs?: number;
  /** The query extrapolates over this window. */
  readonly windowMs?: number;
  /** Selects the clusters that have the series. The default is all. */
  readonly of?: (cluster: ClusterPlan) => boolean;
  /** Selects the clusters whose replicas disagree. Any failover makes their answer wrong, so it ends with the first. */
  readonly differsIn?: (cluster: string) => boolean;
  /**
   * Selects the series that may be missing for one interval. No replica ends the old name of a renamed job, so the plain
   * way has both names for five minutes, where Tandem ends the old one.
   */
  readonly mayPause?: (series: string) => boolean;
}

export const SOME = 'cluster=~"…"';
/** The jobs that push to the Pushgateway, with the value of each. */
export const PUSHED = { backup: 7, export: 12 };

/** These two also show how well a failover is hidden. */
export const APP_CLOCK = `min by (cluster, instance) (app_clock_seconds{${SOME}})`;

export function appRate(windowMs: number): string {
  return `sum by (cluster, instance) (rate(app_requests_total{${SOME}}[${windowMs / 1000}s]))`;
}

type Traits = Omit<Question, 'topic' | 'query' | 'truth'>;

export function questionsOf(world: World): readonly Question[] {
  const { intervalMs, otherIntervalsMs, pastMs } = world.plan;
  const [fastMs, slowMs] = otherIntervalsMs;
  return [
    ...aboutApps(world),
    ...aboutContainers(world),
    ...aboutClocks(world, 'one job and instance', 'kubelet_clock_seconds'),
    ...aboutClocks(world, 'old timestamps', 'cloud_clock_seconds', { olderLiveMs: pastMs }),
    ...aboutClocks(world, 'no job, instance or up', 'bare_clock_seconds'),
    ...aboutClocks(world, 'no job, instance or up', 'kept_clock_seconds'),
    ...aboutClocks(world, 'other intervals', 'fast_clock_seconds', { intervalMs: fastMs }),
    ...aboutClocks(world, 'other intervals', 'slow_clock_seconds', { intervalMs: slowMs }),
    ...aboutClocks(world, 'federation', 'leaf_clock_seconds', { olderLiveMs: intervalMs }),
    ...aboutPods(world),
    ...aboutRollouts(world),
    ...aboutRules(world),
    ...aboutRealExporters(),
    ...aboutOwnClusterLabels(world),
  ];
}

/** Asks whether all series of a page of clocks are there, and whether the oldest is current. */
function aboutClocks(world: World, topic: string, name: string, traits: Traits = {}): Question[] {
  return [
    { topic, query: `count by (cluster) (${name}{${SOME}})`, truth: () => ({ '': CLOCKS }), ...traits },
    { topic, query: `min by (cluster) (${name}{${SOME}})`, truth: (atMs) => ({ '': world.clock(atMs) }), ...traits },
  ];
}

function aboutApps(world: World): Question[] {
  const { windowMs } = world.plan;
  const range = `[${windowMs / 1000}s]`;
  const apps = APP_INSTANCES.length;
  const bucket = `app_request_seconds_bucket{${SOME}}`;
  const quantile = (): Vector => ({ '': 0.875 });
  return [
    { topic: 'applications', query: APP_CLOCK, truth: (atMs) => each(APP_INSTANCES, world.clock(atMs)) },
    { topic: 'applications', query: appRate(windowMs), truth: () => each(APP_INSTANCES, 1), windowMs },
    {
      topic: 'applications',
      query: `max by (cluster, code) (app_errors_total{${SOME}})`,
      truth: (atMs) => each(world.errors(atMs), 1),
    },
    {
      topic: 'applications',
      query: `sum by (cluster) (rate(self_queries_total{${SOME}}${range}))`,
      truth: () => ({ '': 1 }),
      windowMs,
      differsIn: () => true,
    },
    { topic: 'histograms', query: `count by (cluster) (${bucket})`, truth: () => ({ '': apps * BUCKETS.length }) },
    { topic: 'histograms', query: `histogram_quantile(0.75, sum by (cluster, le) (${bucket}))`, truth: quantile },
    {
      topic: 'histograms',
      query: `histogram_quantile(0.75, sum by (cluster, le) (rate(${bucket}${range})))`,
      truth: quantile,
      windowMs,
      // Prometheus 2 and 3 spell the bounds of buckets differently.
      differsIn: (cluster) => cluster === UPGRADE.name,
    },
    {
      topic: 'misleading names',
      query: `count by (cluster, instance) (app:scraped:seconds{${SOME}})`,
      truth: () => each(APP_INSTANCES, CLOCKS),
    },
    {
      topic: 'misleading names',
      query: `min by (cluster, instance) (app:scraped:seconds{${SOME}})`,
      truth: (atMs) => each(APP_INSTANCES, world.clock(atMs)),
    },
    {
      topic: 'misleading names',
      query: `max by (cluster, instance) (app_free_count{${SOME}})`,
      truth: (atMs) => each(APP_INSTANCES, -world.clock(atMs)),
    },
    {
      topic: 'misleading names',
      query: `sum by (cluster) (increase(app_sent_bytes{${SOME}}${range}))`,
      truth: () => ({ '': (apps * windowMs) / 1000 }),
      windowMs,
    },
  ];
}

function aboutContainers(world: World): Question[] {
  const { intervalMs } = world.plan;
  const topic = 'own timestamps';
  const containers = Array.from({ length: CONTAINERS }, (_, container) => `c${container}`);
  const usage = `container_cpu_usage_seconds_total{${SOME}}`;
  const olderMs = 1.5 * intervalMs;
  const windowMs = 2 * world.plan.windowMs;
  return [
    { topic, query: `count by (cluster) (${usage})`, truth: () => ({ '': CONTAINERS }) },
    {
      topic,
      query: `sum by (cluster, container) (${usage})`,
      truth: (atMs) => each(containers, world.clock(atMs)),
      olderMs,
    },
    {
      topic,
      query: `sum by (cluster, container) (rate(${usage}[${windowMs / 1000}s]))`,
      truth: () => each(containers, 1),
      olderMs,
      windowMs,
    },
  ];
}

function aboutPods(world: World): Question[] {
  const olderMs = DISCOVERY_MS;
  const addresses = (atMs: number, only?: string): string[] =>
    world.pods(atMs).flatMap(({ namespace, pod, ip }) => ((only ?? namespace) === namespace ? [`${ip} ${pod}`] : []));
  return [
    {
      topic: 'short-lived pods',
      query: `count by (cluster, instance) (up{${SOME},job="worker"})`,
      truth: (atMs) => each(world.workers(atMs), 1),
      olderMs,
    },
    {
      topic: 'short-lived pods',
      query: `count by (cluster, instance) (worker_clock_seconds{${SOME}})`,
      truth: (atMs) => each(world.workers(atMs), 1),
      olderMs,
    },
    {
      topic: 'info series and joins',
      query: `count by (cluster, ip, pod) (kube_pod_info{${SOME}})`,
      truth: (atMs) => each(addresses(atMs), 1),
    },
    ...NAMESPACES.map((namespace): Question => {
      const info = `kube_pod_info{${SOME},namespace="${namespace}"}`;
      return {
        topic: 'info series and joins',
        query: `sum by (cluster, ip, pod) (pod_cpu_limit{${SOME}} * on (cluster, pod) group_left (ip) ${info})`,
        truth: (atMs) => each(addresses(atMs, namespace), 2),
      };
    }),
  ];
}

function aboutRollouts(world: World): Question[] {
  const topic = 'renamed targets';
  const ids = renamedTargets(world.plan).map(({ id }) => id);
  const cores = each(
    ids,
    CORES.reduce((sum, some) => sum + some),
  );
  return [
    { topic, query: `sum by (cluster, id) (renamed_cores{${SOME}})`, truth: () => cores },
    {
      topic,
      query: `max by (cluster, id) (renamed_clock_seconds{${SOME}})`,
      truth: (atMs) => each(ids, world.clock(atMs)),
      mayPause: (series) => series.endsWith('/job_name'),
    },
  ];
}

function aboutRules({ plan }: World): Question[] {
  const topic = 'recorded series';
  return [
    ...Object.entries({ first: plan.intervalMs, second: 2 * plan.intervalMs }).map(([group, intervalMs]): Question => ({
      topic,
      query: `sum by (cluster) (group:time:seconds{${SOME},group="${group}"})`,
      truth: (atMs) => ({ '': atMs / 1000 }),
      intervalMs,
      of: evaluatesRules,
    })),
    {
      topic,
      query: `count by (cluster) (pod:queue_seconds:top3{${SOME}})`,
      truth: () => ({ '': 3 }),
      of: evaluatesRules,
    },
  ];
}

function aboutRealExporters(): Question[] {
  const topic = 'node, blackbox, Pushgateway';
  return [
    {
      topic,
      query: `sum by (cluster) (node_time_seconds{${SOME}} * on (cluster, instance) node_uname_info{${SOME}})`,
      truth: (atMs) => ({ '': atMs / 1000 }),
    },
    { topic, query: `sum by (cluster, instance) (probe_success{${SOME}})`, truth: () => PROBES },
    { topic, query: `sum by (cluster, job) (batch_records{${SOME}})`, truth: () => PUSHED },
  ];
}

/** These results have no label `cluster`, so they count for the only cluster that is asked. */
function aboutOwnClusterLabels(world: World): Question[] {
  const topic = 'own cluster label';
  const of = ({ name }: ClusterPlan): boolean => name === PROD.name;
  const pairs = world.plan.clusters.filter(isPair).map(({ name }) => name);
  const aboutPairs = `tandem_ha_tracker_elected_replica_timestamp_seconds{job="tandem",cluster=~"${pairs.join('|')}"}`;
  return [
    { topic, query: 'count(database_clock_seconds{cluster="orders"})', truth: () => ({ '': CLOCKS }), of },
    {
      topic,
      query: 'min(database_clock_seconds{cluster="orders"})',
      truth: (atMs) => ({ '': world.clock(atMs) }),
      of,
    },
    {
      topic,
      query: `max by (about) (label_replace(timestamp(${aboutPairs}), "about", "$1", "cluster", "(.*)"))`,
      truth: (atMs) => each(pairs, atMs / 1000),
      of,
    },
  ];
}

function each(series: readonly string[], value: number): Vector {
  return Object.fromEntries(series.map((key) => [key, value]));
}
