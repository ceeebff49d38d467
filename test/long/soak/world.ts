// This file makes the series that the soak's senders scrape. It never reuses the name of a pod, replica, cluster or
// tenant, so Tandem's memory grows all week if Tandem fails to forget such a name.
import { createHash } from 'node:crypto';

import type { SeriesInput } from '@tandem/remote-write';

import { REPLICA_LABEL } from '../../harness/data/samples.ts';
import { HOUR_MS, MINUTE_MS, type Period, SCRAPE_MS } from './plan.ts';

export const POD_EVERY_MS = SCRAPE_MS;
const POD_LIFE_MS = 48 * MINUTE_MS;
const METRICS = ['up', 'requests_total', 'memory_bytes', 'pod_sick'] as const;
/** One replica of the pair is replaced this often, and is away for twenty minutes. */
const ROLL_MS = 3 * HOUR_MS;
const AWAY_MS = 20 * MINUTE_MS;
/** A tenant with a cluster of one pod comes this often, and stays as long as that pod. */
const VISIT_EVERY_MS = 2 * HOUR_MS;

/** A label of this length makes the samples of half a day fill the log. */
const BALLAST = 1800;

export const HOME = 'home';

export interface Scrape {
  readonly tenant: string;
  readonly replica: string;
  /** In ms since the start. */
  readonly timeMs: number;
  readonly series: readonly SeriesInput[];
}

export function lifeOf(pod: number): Period {
  return { fromMs: pod * POD_EVERY_MS, toMs: pod * POD_EVERY_MS + POD_LIFE_MS };
}

/** Picks every fifth pod to be sick during the second quarter of its life. */
export function fallsSick(pod: number): boolean {
  return pod % 5 === 0;
}

export function isSilenced(pod: number): boolean {
  return pod > 0 && pod % 20 === 0;
}

/** Returns what all replicas scrape in the interval that begins at a time. */
export function scrapesAt(timeMs: number, startMs: number): readonly Scrape[] {
  const newest = Math.floor(timeMs / POD_EVERY_MS);
  const pods = Array.from({ length: POD_LIFE_MS / POD_EVERY_MS + 1 }, (_, age) => newest - age).filter(
    (pod) => pod >= 0 && timeMs <= lifeOf(pod).toMs,
  );
  const scrape = (tenant: string, replica: string, laterMs: number, scraped: readonly number[]): Scrape => {
    const timestampMs = startMs + timeMs + laterMs;
    const series = scraped.flatMap((pod) => {
      const ageMs = timeMs - lifeOf(pod).fromMs;
      const isSick = fallsSick(pod) && ageMs >= POD_LIFE_MS / 4 && ageMs < POD_LIFE_MS / 2;
      const values = { up: 1, requests_total: (7 * ageMs) / SCRAPE_MS, memory_bytes: 1e8 + ageMs, pod_sick: +isSick };
      const image = createHash('shake128', { outputLength: BALLAST }).update(String(pod)).digest('base64url');
      return METRICS.map((metric) => ({
        labels: Object.entries({
          __name__: metric,
          [REPLICA_LABEL]: replica,
          cluster: tenant,
          instance: `pod-${pod}`,
          job: 'shop',
          ...(metric === 'memory_bytes' && { image: image.slice(0, BALLAST) }),
        }).map(([name, value]) => ({ name, value })),
        samples: [{ timestampMs, value: values[metric], stale: ageMs === POD_LIFE_MS }],
      }));
    });
    return { tenant, replica, timeMs, series };
  };
  const pair = [0, 1].flatMap((slot) => {
    const sinceMs = timeMs + slot * ROLL_MS;
    const generation = Math.floor(sinceMs / (2 * ROLL_MS));
    const isAway = generation > 0 && sinceMs % (2 * ROLL_MS) < AWAY_MS;
    return isAway ? [] : [scrape(HOME, `prometheus-${slot}-${generation}`, slot * 1000, pods)];
  });
  const visit = Math.floor(timeMs / VISIT_EVERY_MS);
  const visitor = pods.filter((pod) => lifeOf(pod).fromMs === visit * VISIT_EVERY_MS);
  return visitor.length === 0 ? pair : [...pair, scrape(`visitor-${visit}`, 'only', 0, visitor)];
}

export function ruleFile(): object {
  const short = [
    { record: 'job:requests:rate10m', expr: 'sum by (job) (rate(requests_total[10m]))' },
    { record: 'instance:memory:max10m', expr: 'max by (instance) (max_over_time(memory_bytes[10m]))' },
    { alert: 'Sick', expr: 'pod_sick == 1', for: '4m', annotations: { summary: '{{ $labels.instance }} is sick' } },
  ];
  const longs = [
    { record: 'scrapes:count', expr: 'sum by (cluster) (count_over_time(up[1d]))' },
    { record: 'requests:increase', expr: 'sum(increase(requests_total[1d]))' },
    { record: 'requests:peak', expr: 'max_over_time(job:requests:rate10m[1d])' },
  ];
  return {
    groups: [
      { name: 'short', interval: '4m', rules: short },
      { name: 'long', interval: '30m', rules: longs },
    ],
  };
}
