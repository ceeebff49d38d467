// Finds two senders of the same series that dedup does not take for a pair.

import { areConcurrent, comparable, type Copy, isPaired, isReplicaLike, isUp } from './copies.ts';

/** Two copies of a series, which stand for all series of their senders. */
export interface Twins {
  readonly copies: readonly [Copy, Copy];
  /** The labels whose values differ. The replica label is among them only if no other is. */
  readonly labels: readonly string[];
}

export type MayHavePeer = (sender: Copy['sender']) => boolean;

type Copies = ReadonlyMap<string, readonly Copy[]>;

/** Two senders are a pair if they have this share of their series in common. */
const SAME_SHARE = 0.75;
const MAX_LABELS = 2;
/** Without `up`, any label can be an ordinary one, so this many metrics have to agree. */
const MIN_METRICS = 3;
/** Many servers scrape themselves, or an exporter on their own machine, at the same usual port. */
const LOCAL_TARGET = /^(?:localhost|127\.0\.0\.1|\[::1\]):(?:9\d{3}|8080|8429|8888)$/u;

/** @param copies those of one tenant */
export function findTwins(copies: readonly Copy[], mayHavePeer: MayHavePeer): readonly Twins[] {
  const candidates = new Map<string, Twins>();
  for (const alike of Map.groupBy(copies, ({ hash }) => String(hash)).values()) {
    for (const [at, one] of alike.entries()) {
      for (const other of alike.slice(at + 1)) {
        const labels = differingLabels(one, other);
        if (labels.length === 0 || !areConcurrent(one, other)) continue;
        const isInOrder = sideOf(one, labels) < sideOf(other, labels);
        const twins: Twins = { labels, copies: isInOrder ? [one, other] : [other, one] };
        candidates.set(JSON.stringify([labels, twins.copies.map((copy) => sideOf(copy, labels))]), twins);
      }
    }
  }
  // The copies are grouped once, because a hundred clusters with the same targets make thousands of pairs to check.
  const replicas = Map.groupBy(
    copies.filter(({ sender }) => isPaired(sender)),
    ({ sender }) => sender.cluster ?? '',
  );
  const hasPeer = ({ sender }: Copy): boolean =>
    isPaired(sender) &&
    (replicas.get(sender.cluster ?? '')?.some((other) => other.sender.replica !== sender.replica) === true ||
      mayHavePeer(sender));
  const byLabels = Map.groupBy([...candidates.values()], ({ labels }) => JSON.stringify(labels));
  return [...byLabels.values()].flatMap((alike) => {
    const sides = Map.groupBy(copies, (copy) => sideOf(copy, alike[0]?.labels ?? []));
    return alike.filter((twins) => haveSameSeries(twins, sides, hasPeer));
  });
}

/** Returns a label's value as dedup sees it, which may come from the URL. */
export function valueOf({ sender, labels }: Copy, label: string): string | undefined {
  if (label === sender.clusterLabel) return sender.cluster ?? undefined;
  return label === sender.replicaLabel ? (sender.replica ?? undefined) : labels[label];
}

/** Returns nothing for the copies of a proper pair, and for series that are not copies of each other. */
function differingLabels(one: Copy, other: Copy): readonly string[] {
  const { clusterLabel, replicaLabel } = one.sender;
  const names = new Set([clusterLabel, replicaLabel, ...Object.keys({ ...one.labels, ...other.labels })]);
  const differing = [...names].filter((name) => valueOf(one, name) !== valueOf(other, name));
  const labels = differing.filter((name) => name !== replicaLabel).sort();
  if (labels.length === 0) return isPaired(one.sender) && isPaired(other.sender) ? [] : differing;
  const isExternal = (name: string): boolean =>
    name === clusterLabel || [one, other].every((copy) => !(name in copy.labels) || copy.senderLabels.has(name));
  // The Operator's label `prometheus` names a resource, and those of two resources are meant to be apart.
  const isOneSender = labels.length === 1 || (labels.length <= MAX_LABELS && !labels.includes(clusterLabel));
  const areResources = labels.includes('prometheus') && differing.includes('prometheus_replica');
  // Two senders that both have a label are what a pair looks like. A label that only one has may be a job's.
  const haveAll = labels.every(
    (name) => name === clusterLabel || isReplicaLike(name) || (name in one.labels && name in other.labels),
  );
  return isOneSender && !areResources && haveAll && labels.every(isExternal) ? labels : [];
}

function sideOf(copy: Copy, labels: readonly string[]): string {
  return JSON.stringify([copy.sender.cluster, copy.sender.replica, labels.map((label) => valueOf(copy, label))]);
}

function haveSameSeries({ copies: pair, labels }: Twins, bySide: Copies, hasPeer: (copy: Copy) => boolean): boolean {
  const [first, second] = pair;
  const { clusterLabel, replicaLabel } = first.sender;
  // A cluster that has both of its replicas may well watch the same targets as another.
  if (labels.includes(clusterLabel) && pair.some(hasPeer)) return false;
  const sideWith = (member: Copy): readonly Copy[] => bySide.get(sideOf(member, labels)) ?? [];
  const [ones, others] = comparable(sideWith(first), sideWith(second));
  const restOf = (copy: Copy): string =>
    JSON.stringify(Object.entries(copy.labels).filter(([name]) => name !== replicaLabel && !labels.includes(name)));
  const byRest = new Map(others.map((copy) => [restOf(copy), copy]));
  const matches = ones.flatMap((one) => {
    const other = byRest.get(restOf(one));
    return other === undefined ? [] : [[one, other] as const];
  });
  if (labels.every(isReplicaLike)) {
    // The label's name says what it is for, but servers of other pairs can have the same value of it.
    const sizeOf = matches.every(([one]) => isLocal(one)) ? Math.max : Math.min;
    return matches.length >= Math.max(1, SAME_SHARE * sizeOf(ones.length, others.length));
  }
  const proven = matches.filter(([one, other]) => isOneTarget(one, other));
  const counted = Math.max(ones.length, others.length) - (matches.length - proven.length);
  const metrics = new Set(proven.map(([one]) => one.labels['__name__'])).size;
  const needed = isUp(first) || labels.includes(clusterLabel) ? 1 : MIN_METRICS;
  const hasOthers = matches.some(([one, other]) => !isOneTarget(one, other) && !isLocal(one));
  return metrics >= needed && !hasOthers && proven.length >= SAME_SHARE * counted;
}

/** Servers in different networks can have different targets with one address, but those did not start together. */
function isOneTarget(one: Copy, other: Copy): boolean {
  if (one.starts.length === 0 || other.starts.length === 0) return !isLocal(one);
  return one.starts.some((seconds) => other.starts.includes(seconds));
}

/** Whether the labels leave open which machine the series is about. */
function isLocal({ labels }: Copy): boolean {
  const { instance } = labels;
  return instance === undefined || LOCAL_TARGET.test(instance);
}
