import type { Random } from './random.ts';
import type { Cluster, Job, Series } from './world.ts';

/** Each twist gives a target series that are only right together, so that mixing two replicas shows in queries. */
export const TWISTS = {
  histogram: (job) => add(job, { name: 'latency_bucket', variant: '1' }, { name: 'latency_bucket', variant: '+Inf' }),
  /** Prometheus 2 and 3 spell one bucket differently. */
  spellings: (job, { replicas: [first, ...others] }) =>
    add(
      job,
      { name: 'latency_bucket', variant: '1', only: [first.name] },
      { name: 'latency_bucket', variant: '1.0', only: others.map(({ name }) => name) },
      { name: 'latency_bucket', variant: '+Inf' },
    ),
  /** A label of an info series changes, so one series ends in the scrape in which the other begins. */
  relabeled: (job, _cluster, atMs) =>
    add(
      job,
      { name: 'pod_info', variant: 'old', absences: [{ fromMs: atMs, untilMs: Infinity }] },
      { name: 'pod_info', variant: 'new', absences: [{ fromMs: 0, untilMs: atMs }] },
    ),
  /** Each replica scrapes itself under the same labels. */
  'own-target': (job) => void (job.isOwn = true),
} satisfies Record<string, (job: Job, cluster: Cluster, atMs: number) => void>;

/** Twists one job of half of all worlds, around the time of their stories. Returns the twist's name. */
export function twist(random: Random, cluster: Cluster, beginMs: number): string | undefined {
  const job = random.pick(cluster.jobs);
  const all = Object.entries(TWISTS);
  const [name, apply] = all[random.int(0, 2 * all.length - 1)] ?? [];
  if (job.stamps !== undefined) return undefined;
  apply?.(job, cluster, beginMs + random.int(-20_000, 120_000));
  return name;
}

function add(job: Job, ...series: readonly (Pick<Series, 'name'> & Partial<Series>)[]): void {
  const cluster = job.series[0]?.cluster ?? '';
  job.series.push(...series.map((each) => ({ cluster, job: job.name, absences: [], ...each })));
}
