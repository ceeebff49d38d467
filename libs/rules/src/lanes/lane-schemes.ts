import { clusterOf, joinPositions, type Lane, laneOf, levelAt, type Position, slowestOf } from './lanes.ts';

/** How a group divides its series into lanes. */
export interface LaneScheme {
  readonly kind: 'tenant' | 'cluster';
  /** Returns the lane that has the series of a cluster. */
  laneOf(tenant: string, cluster: string | undefined): Lane;
  /** Returns the lanes of a tenant with some clusters. */
  lanesOf(tenant: string, clusters: () => Iterable<string>): readonly Lane[];
  /** A reload may change a group's scheme. This removes the lanes of the old scheme from a stored position. */
  adopt(position: Position): Position;
  /** Returns how far the group counts as having come, Unix ms. */
  reachedMs(position: Position): number;
  /** Returns the position after which no source lacks a tick, given where each of them has begun. */
  commonStart(starts: readonly Position[]): Position;
}

/** A tenant's clusters are evaluated together. Every source has every tenant's lane. */
export const PER_TENANT: LaneScheme = {
  kind: 'tenant',
  laneOf: (tenant) => tenant,
  lanesOf: (tenant) => [tenant],
  adopt: (position) => (kindOf(position) === 'cluster' ? levelAt(position.atMs) : position),
  reachedMs: slowestOf,
  commonStart: (starts) => starts.reduce((a, b) => joinPositions(a, b, Math.max)),
};

/** Each cluster is evaluated on its own clock, and is only in the sources that name it. The group waits for none. */
export const PER_CLUSTER: LaneScheme = {
  kind: 'cluster',
  laneOf,
  lanesOf: (tenant, clusters) => Array.from(clusters(), (cluster) => laneOf(tenant, cluster)),
  adopt: (position) => (kindOf(position) === 'tenant' ? levelAt(position.atMs) : position),
  reachedMs: ({ atMs }) => atMs,
  commonStart(starts) {
    const behind = new Map<Lane, number>();
    for (const [lane, lastMs] of starts.flatMap((start) => [...start.behind]))
      behind.set(lane, Math.max(lastMs, behind.get(lane) ?? lastMs));
    return { atMs: Math.max(...starts.map(({ atMs }) => atMs)), behind };
  },
};

/** A position in which no lane is behind fits both schemes. */
function kindOf({ behind }: Position): LaneScheme['kind'] | undefined {
  const [first] = behind.keys();
  if (first === undefined) return undefined;
  return clusterOf(first) === undefined ? 'tenant' : 'cluster';
}
