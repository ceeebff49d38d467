// While nothing fails, Tandem's store gets exactly the samples and markers that the plain way's gets.
import type { Excuses } from '@tandem/testing';

import type { Span } from '../../harness/data/samples.ts';
import type { Arrival, Arrivals, ArrivedSeries } from './arrivals.ts';
import type { Run } from './run.ts';
import type { Plan, Way } from './plan.ts';

export interface Difference {
  readonly series: string;
  readonly onlyIn: Way;
  readonly sample: Arrival;
}

export interface HealthyPhase {
  /** The plain way's samples and markers that were looked up in Tandem's store. */
  readonly compared: number;
  /** Those that a standby's scrape has replaced around a hiccup of their sender. */
  readonly excused: number;
  readonly differences: readonly Difference[];
}

type Seen = Pick<Run, 'plan' | 'healthyUntilMs' | 'sent' | 'stored'>;

export function compareHealthyPhase(run: Seen, excuses: Excuses): HealthyPhase {
  const { plan, stored, sent, healthyUntilMs } = run;
  const elected = plan.clusters.flatMap(({ name, replicas }) => {
    const [replica = '', standbyName = ''] = Object.keys(replicas);
    const arrivals = sent.get(`${name}/${replica}`);
    const standby = sent.get(`${name}/${standbyName}`);
    return arrivals === undefined ? [] : [{ name, replica, arrivals, standby, hiccups: hiccupsOf(arrivals, run) }];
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
      const isGuest = sender !== undefined && named !== undefined && !(sender.replica in named.replicas);
      // A series without an `up` of its job can suffer from any hiccup of its sender.
      const hiccups = sender?.hiccups.get(labels['job'] ?? '') ?? [...(sender?.hiccups.values() ?? [])].flat();
      for (const sample of samples.filter(({ arrivedAtMs }) => arrivedAtMs < healthyUntilMs)) {
        if (theirs.has(identityOf(sample))) {
          if (onlyIn === 'plain') compared++;
          continue;
        }
        const difference = { series, onlyIn, sample };
        // At the start, the guests of either replica can arrive before the cluster that they name has an election.
        const isFirstOfGuest =
          sample === samples[0] && sender !== undefined && named !== undefined && named.name !== sender.name;
        const mayDiffer =
          isGuest ||
          isFirstOfGuest ||
          hiccups.some(({ fromMs, toMs }) => sample.arrivedAtMs >= fromMs && sample.arrivedAtMs <= toMs);
        const isExcused = mayDiffer && sender?.standby !== undefined && isDueToStandby(run, difference, sender.standby);
        if (!isExcused) differences.push(difference);
        else if (isGuest || isFirstOfGuest) excuses.add("a sample of a guest's other replica");
        else excuses.add('a sample in which the stores differ because a standby stood in for a slow sender');
        if (onlyIn === 'plain' && isExcused) excused++;
        else if (onlyIn === 'plain') compared++;
      }
    }
  }
  return { compared, excused, differences };
}

/** A standby's scrape may fill or replace one of the elected replica. Nothing may be made up, or lost without that. */
function isDueToStandby({ plan, stored }: Seen, { series, onlyIn, sample }: Difference, standby: Arrivals): boolean {
  // The scrapes of two replicas can have different series, so a change between them adds and spares markers.
  if (sample.stale) return true;
  if (has(standby, series, sample)) return onlyIn === 'tandem';
  if (onlyIn === 'tandem') return false;
  const labels = stored.plain.get(series)?.labels ?? {};
  const isOfTarget = (other: ArrivedSeries): boolean =>
    ['cluster', 'job', 'instance'].every((name) => other.labels[name] === labels[name]);
  const nearMs = 1.5 * intervalOf(plan, labels['job'] ?? '');
  const isNear = ({ timestampMs, stale }: Arrival): boolean =>
    !stale && Math.abs(timestampMs - sample.timestampMs) <= nearMs;
  return [...standby].some(
    ([key, other]) => isOfTarget(other) && other.samples.some((each) => isNear(each) && has(stored.tandem, key, each)),
  );
}

function has(arrivals: Arrivals, series: string, { timestampMs, value }: Arrival): boolean {
  const samples = arrivals.get(series)?.samples ?? [];
  return samples.some((each) => each.timestampMs === timestampMs && Object.is(each.value, value));
}

function intervalOf({ intervalMs, otherIntervalsMs: [fast, slow, rare] }: Plan, job: string): number {
  const intervalsMs: Readonly<Record<string, number>> = { fast, slow, rare };
  return intervalsMs[job] ?? intervalMs;
}

function identityOf({ timestampMs, value, stale }: Arrival): string {
  return `${timestampMs} ${stale ? 'stale' : value}`;
}

/** On an overloaded machine a sender can fail, skip or delay a scrape. Returns by job when it was thus not healthy. */
function hiccupsOf(arrivals: Arrivals, { plan, healthyUntilMs }: Seen): Map<string, Span[]> {
  const byJob = new Map<string, Span[]>();
  for (const { labels, samples } of arrivals.values()) {
    const { __name__: name, job = '' } = labels;
    if (name !== 'up') continue;
    const intervalMs = intervalOf(plan, job);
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
