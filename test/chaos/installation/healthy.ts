// While nothing fails, Tandem's store gets exactly the samples and markers that the plain way's gets.
import type { Span } from '../../harness/data/samples.ts';
import type { Arrival, Arrivals } from './arrivals.ts';
import type { Run } from './run.ts';
import type { Way } from './plan.ts';

export interface Difference {
  readonly series: string;
  readonly onlyIn: Way;
  readonly sample: Arrival;
}

export interface HealthyPhase {
  /** The plain way's samples and markers that were looked up in Tandem's store. */
  readonly compared: number;
  /** Those that arrived around a hiccup of their sender, and were left out. */
  readonly excused: number;
  readonly differences: readonly Difference[];
}

type Seen = Pick<Run, 'plan' | 'healthyUntilMs' | 'sent' | 'stored'>;

export function compareHealthyPhase(run: Seen): HealthyPhase {
  const { plan, stored, sent, healthyUntilMs } = run;
  const elected = plan.clusters.flatMap(({ name, replicas }) => {
    const [replica = ''] = Object.keys(replicas);
    const arrivals = sent.get(`${name}/${replica}`);
    return arrivals === undefined ? [] : [{ name, replica, arrivals, hiccups: hiccupsOf(arrivals, run) }];
  });
  const differences: Difference[] = [];
  let compared = 0;
  let excused = 0;
  for (const [onlyIn, other] of [
    ['plain', 'tandem'],
    ['tandem', 'plain'],
  ] as const) {
    for (const [series, { labels, samples }] of stored[onlyIn]) {
      const theirs = new Set(stored[other].get(series)?.samples.map(identityOf));
      const sender =
        elected.find(({ arrivals }) => arrivals.has(series)) ?? elected.find(({ name }) => name === labels['cluster']);
      // Guests have an election of their own where the cluster that they name has other replicas than their sender.
      const named = plan.clusters.find(({ name }) => name === labels['cluster']);
      if (sender !== undefined && named !== undefined && !(sender.replica in named.replicas)) continue;
      // A series without an `up` of its job can suffer from any hiccup of its sender.
      const hiccups = sender?.hiccups.get(labels['job'] ?? '') ?? [...(sender?.hiccups.values() ?? [])].flat();
      for (const sample of samples.filter(({ arrivedAtMs }) => arrivedAtMs < healthyUntilMs)) {
        const isExcused = hiccups.some(
          ({ fromMs, toMs }) => sample.arrivedAtMs >= fromMs && sample.arrivedAtMs <= toMs,
        );
        if (onlyIn === 'plain' && isExcused) excused++;
        else if (onlyIn === 'plain') compared++;
        if (!isExcused && !theirs.has(identityOf(sample))) differences.push({ series, onlyIn, sample });
      }
    }
  }
  return { compared, excused, differences };
}

function identityOf({ timestampMs, value, stale }: Arrival): string {
  return `${timestampMs} ${stale ? 'stale' : value}`;
}

/** On an overloaded machine a sender can fail, skip or delay a scrape. Returns by job when it was thus not healthy. */
function hiccupsOf(arrivals: Arrivals, { plan, healthyUntilMs }: Seen): Map<string, Span[]> {
  const [fast, slow, rare] = plan.otherIntervalsMs;
  const intervalsMs: Readonly<Record<string, number>> = { fast, slow, rare };
  const byJob = new Map<string, Span[]>();
  for (const { labels, samples } of arrivals.values()) {
    const { __name__: name, job = '' } = labels;
    if (name !== 'up') continue;
    const intervalMs = intervalsMs[job] ?? plan.intervalMs;
    const hiccups = samples.flatMap(({ timestampMs, arrivedAtMs, value, stale }, at): Span[] => {
      const previousMs = samples[at - 1]?.timestampMs ?? timestampMs;
      // A pod that ends fails its last scrape, on any machine.
      const hasFailed = value === 0 && (job !== 'worker' || samples[at + 1]?.value === 1);
      const hasSkipped = timestampMs - previousMs > 1.5 * intervalMs;
      const isLate = arrivedAtMs - timestampMs > plan.batchMs + plan.intervalMs;
      if (stale || timestampMs >= healthyUntilMs || !(hasFailed || hasSkipped || isLate)) return [];
      return [{ fromMs: previousMs, toMs: arrivedAtMs + 2 * intervalMs + plan.slackMs }];
    });
    byJob.set(job, [...(byJob.get(job) ?? []), ...hiccups]);
  }
  return byJob;
}
