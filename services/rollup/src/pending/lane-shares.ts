// Sorts the partials of one tick by lane, and joins those of all sources for each pass.
import { labelValue } from '@tandem/promql';
import type { GroupPartial, PartialsByLeaf } from '@tandem/promql/aggregate';
import { CLUSTER, hasLanePerCluster, type PlannedGroup } from '@tandem/rules/groups';
import { type Lane, laneOf, type Pass, passIn, recordingLaneOf } from '@tandem/rules/lanes';

/** A source's partials of one lane. */
export interface Share {
  readonly source: number;
  readonly leaves: Map<number, readonly GroupPartial[]>;
  readonly pass: Pass;
}

interface Taken {
  /** The partials of the whole and the provisional passes. */
  readonly first: ReadonlyMap<Lane, PartialsByLeaf>;
  /** Those of the recording passes. */
  readonly second: ReadonlyMap<Lane, PartialsByLeaf>;
  /** The lanes for which any source has separate partials for alerts. */
  readonly twice: ReadonlySet<Lane>;
  /** Returns what the first pass does in a lane. */
  readonly passOf: (lane: Lane) => Pass;
  /** Checks whether a lane has the second pass. */
  readonly isRecordedApart: (lane: Lane) => boolean;
}

/** Removes the shares of the lanes that are due, except those that a recording lane will still need. */
export function takeShares(all: Map<Lane, Share[]>, isDue: (lane: Lane) => boolean): Taken {
  const twice = new Set([...all].filter(([, shares]) => shares.some(isHalf)).map(([lane]) => lane));
  const passOf = (lane: Lane): Pass => (passIn(lane, isDue) === 'whole' && !twice.has(lane) ? 'whole' : 'provisional');
  const isRecordedApart = (lane: Lane): boolean => isDue(recordingLaneOf(lane)) && passOf(lane) !== 'whole';
  const first = new Map<Lane, PartialsByLeaf>();
  const second = new Map<Lane, PartialsByLeaf>();
  for (const [lane, shares] of all) {
    const ofAlerts = shares.filter(({ pass }) => pass !== 'recording');
    const ofRecords = shares.filter(({ pass }) => pass !== 'provisional');
    if (isDue(lane) && ofAlerts.length > 0) first.set(lane, combine(ofAlerts));
    if (isRecordedApart(lane) && ofRecords.length > 0) second.set(lane, combine(ofRecords));
    if (isDue(recordingLaneOf(lane))) all.delete(lane);
    else if (isDue(lane)) all.set(lane, ofRecords);
  }
  return { first, second, twice, passOf, isRecordedApart };
}

/** Sorts the partials of a record by the lanes of their group. */
export function byLane(
  planned: PlannedGroup,
  tenants: ReadonlyMap<string, PartialsByLeaf>,
): ReadonlyMap<Lane, Share['leaves']> {
  if (!hasLanePerCluster(planned)) return new Map(Array.from(tenants, ([tenant, leaves]) => [tenant, new Map(leaves)]));
  const lanes = new Map<Lane, Map<number, GroupPartial[]>>();
  for (const [tenant, leaves] of tenants) {
    for (const [leaf, partials] of leaves) {
      let cluster: string | undefined;
      let list: GroupPartial[] = [];
      for (const partial of partials) {
        // The partials of a cluster follow each other.
        if (cluster !== (cluster = labelValue(partial.labels, CLUSTER))) {
          const own = lanes.get(laneOf(tenant, cluster)) ?? new Map<number, GroupPartial[]>();
          lanes.set(laneOf(tenant, cluster), own.set(leaf, (list = own.get(leaf) ?? [])));
        }
        list.push(partial);
      }
    }
  }
  return lanes;
}

function isHalf({ pass }: Share): boolean {
  return pass !== 'whole';
}

function combine(shares: readonly Share[]): PartialsByLeaf {
  const byLeaf = new Map<number, GroupPartial[]>();
  for (const [leaf, groups] of shares.toSorted((a, b) => a.source - b.source).flatMap(({ leaves }) => [...leaves])) {
    const all = byLeaf.get(leaf) ?? [];
    byLeaf.set(leaf, all);
    for (const group of groups) all.push(group);
  }
  return byLeaf;
}
