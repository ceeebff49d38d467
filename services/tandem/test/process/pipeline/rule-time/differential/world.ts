// Random clusters that die, lag, fail over, are renamed and retired. Each sample's value is the second of its scrape.
import type { Random } from '@tandem/testing';

import { type Agent, homeOf, scraped } from '../agents.ts';
import { batched, targets } from '../pairs.ts';
import type { Queue, Target } from '../senders.ts';

export const END = 600;
export const STEP = 3;
/** An operator retires a cluster this many seconds after it has stopped. */
export const RETIRED_AFTER = 150;
/** Dedup refuses that while it may still have samples of the standby, so the operator tries once more. */
export const RETIRED_AGAIN_AFTER = 210;

const AGENT = 'edge';
const TROUBLES = ['is calm', 'fails over', 'lags', 'is cut off', 'dies', 'is renamed', 'is retired'] as const;

export interface Cluster {
  readonly name: string;
  readonly partition: number;
  readonly trouble: (typeof TROUBLES)[number];
  /** The second in which the trouble begins. */
  readonly from: number;
  /** The length of a cut, or twice that of a lag, in seconds. */
  readonly length: number;
  readonly offsets: readonly number[];
}

/** The cluster `prod` is always calm, and alone has the metric `wave`. The cluster `edge` is a single agent. */
export function clustersOf(random: Random): readonly Cluster[] {
  return ['prod', 'east', 'west', AGENT].map((name) => ({
    name,
    partition: name === AGENT ? homeOf(name) : random.between(0, 2),
    trouble: name === 'prod' ? 'is calm' : random.pick(TROUBLES),
    from: random.between(100, 300),
    length: random.chance(0.7) ? random.between(30, 90) : random.between(90, 200),
    offsets: [random.between(0, 6), random.between(7, 13)],
  }));
}

export function queuesOf(cluster: Cluster, furtherOfProd: readonly Target[]): readonly Queue[] {
  const { name, partition, trouble, from, offsets } = cluster;
  if (name === AGENT) return [];
  const own = [
    ...targets('x', 15, ...offsets),
    ...(name === 'prod' ? [...targets('wave', 15, 1), ...furtherOfProd] : []),
  ];
  const pair = ['a', 'b'].map((replica): Queue => {
    const stops = hasStopped(cluster) || (trouble === 'fails over' && replica === 'a');
    const until = stops ? from : END + 60;
    return { cluster: name, partition, replica, targets: own, until, arrival: (at) => batched(linkOf(cluster, at)) };
  });
  if (trouble !== 'is renamed') return pair;
  const arrival = (at: number): number => (at < from ? Infinity : batched(at));
  return [...pair, ...pair.map((queue) => ({ ...queue, cluster: `${name}-2`, until: END + 60, arrival }))];
}

export function agentsOf(cluster: Cluster): readonly Agent[] {
  const { name, trouble, from, offsets } = cluster;
  if (name !== AGENT) return [];
  const scrape: Agent['scrape'] = (at) => {
    const hasEnded = hasStopped(cluster) && at >= from;
    if (hasEnded && trouble !== 'is renamed') return [];
    const labels = { cluster: hasEnded ? `${name}-2` : name };
    return [['a', 'b', 'c'].flatMap((instance) => scraped(at, { ...labels, instance }, ['up', 'x']))];
  };
  return [{ from: 1 + (offsets[0] ?? 0), scrape, arrival: (at) => linkOf(cluster, at) }];
}

/** Whether nothing is sent under its name once the trouble has begun. */
export function hasStopped({ trouble }: Cluster): boolean {
  return ['dies', 'is renamed', 'is retired'].includes(trouble);
}

/** Returns when a scrape leaves its cluster. A backlog is sent ten times as fast as it was scraped. */
export function linkOf({ trouble, from, length }: Cluster, at: number): number {
  if (at < from) return at;
  if (trouble === 'lags') return at + Math.min(length / 2, (at - from) / 2);
  return trouble === 'is cut off' ? Math.max(at, from + length + (at - from) / 10) : at;
}

/** Returns when a cluster that was cut off has sent its backlog. After a cut of 90 s, that takes 10 s. */
export function backAt({ from, length }: Cluster): number {
  return from + (length * 10) / 9;
}
