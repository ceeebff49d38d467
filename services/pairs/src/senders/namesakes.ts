// The Prometheus Operator gives the pairs of all Kubernetes clusters one name, and their replicas the same names too.

import { areConcurrent, type Copy, isPaired } from './copies.ts';

/**
 * Finds senders that have one cluster and replica name, but each its own address, and its own label `cluster` or its
 * own targets. Behind a proxy that hides their addresses, they look like a single sender. It returns a series of each
 * of two.
 *
 * @param copies those of one tenant
 */
export function findNamesakes(copies: readonly Copy[]): readonly (readonly [Copy, Copy])[] {
  const ofOperator = copies.filter(({ sender }) => isPaired(sender) && sender.clusterLabel === 'prometheus');
  return [...Map.groupBy(ofOperator, ({ sender }) => sender.cluster ?? '').values()].flatMap((own) =>
    own.every(({ site }) => site !== undefined) ? apartBy(own, ({ site }) => site) : withOtherTargets(own),
  );
}

/** Behind a load balancer one server can look like two, so both replicas must show the same two sets of targets. */
function withOtherTargets(copies: readonly Copy[]): readonly (readonly [Copy, Copy])[] {
  const apart = apartBy(copies, ({ sampledWith }) => sampledWith);
  const byDivision = Map.groupBy(apart, (two) => two.map(({ sampledWith }) => sampledWith).join(' '));
  return [...byDivision.values()].filter((all) => new Set(all.map(([{ sender }]) => sender.replica)).size > 1).flat();
}

/** Returns each two series that one replica name sends at the same time, and that differ in a mark. */
function apartBy(copies: readonly Copy[], markOf: (copy: Copy) => string | undefined): (readonly [Copy, Copy])[] {
  const marked = copies.filter((copy) => markOf(copy) !== undefined);
  const areApart = (one: Copy, other: Copy): boolean =>
    one.sender.replica === other.sender.replica &&
    (markOf(one) ?? '') < (markOf(other) ?? '') &&
    areConcurrent(one, other);
  return marked.flatMap((one) => marked.filter((other) => areApart(one, other)).map((other) => [one, other] as const));
}
