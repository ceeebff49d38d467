// The Prometheus Operator gives the pairs of all Kubernetes clusters the same labels, unless people add `cluster`.

import { areConcurrent, type Copy, isPaired } from './copies.ts';

/**
 * Finds senders that have one cluster and replica name, but each its own address, and its own targets or labels.
 * Behind a proxy that hides their addresses, they look like a single sender. It returns a series of each of two.
 *
 * @param copies those of one tenant
 */
export function findNamesakes(copies: readonly Copy[]): readonly (readonly [Copy, Copy])[] {
  const ofOperator = copies.filter(({ sender }) => isPaired(sender) && sender.clusterLabel === 'prometheus');
  return [...Map.groupBy(ofOperator, ({ sender }) => sender.cluster ?? '').values()].flatMap(withOtherTargets);
}

/** Behind a load balancer one server can look like two, so both replicas must show the same two sets of targets. */
function withOtherTargets(copies: readonly Copy[]): readonly (readonly [Copy, Copy])[] {
  const apart = sampledApart(copies);
  const byDivision = Map.groupBy(apart, (two) => two.map(({ sampledWith }) => sampledWith).join(' '));
  return [...byDivision.values()].filter((all) => new Set(all.map(([{ sender }]) => sender.replica)).size > 1).flat();
}

/** Returns each two series that one replica name sends at the same time, each among other targets. */
function sampledApart(copies: readonly Copy[]): (readonly [Copy, Copy])[] {
  const marked = copies.filter(({ sampledWith }) => sampledWith !== undefined);
  const areApart = (one: Copy, other: Copy): boolean =>
    one.sender.replica === other.sender.replica &&
    (one.sampledWith ?? '') < (other.sampledWith ?? '') &&
    areConcurrent(one, other);
  return marked.flatMap((one) => marked.filter((other) => areApart(one, other)).map((other) => [one, other] as const));
}
