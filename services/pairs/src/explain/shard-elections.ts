import type { Barrier, Election } from '@tandem/records';

import type { ClusterState } from '../clusters/read-clusters.ts';

export interface LoggedBarrier extends Barrier {
  /** Its offset in `samples`. */
  readonly offset: number;
  /** Log time, Unix ms. */
  readonly appendedMs: number;
}

/** An election within a shard. Its `sourceOffset` is the offset of its barrier in `samples`. */
interface ShardElection extends Election {
  /** The append time of the barrier, Unix ms. */
  readonly effectiveMs: number;
}

interface ShardElections {
  /** In log order. The first election may predate the range read. */
  readonly elections: readonly ShardElection[];
  /** The `samples` offsets at which the cluster became vacant. */
  readonly ends: readonly number[];
}

/** The context needed to find the election that precedes the first barrier. */
interface BeforeBarriers {
  /** The cluster's elections, sorted by log time. */
  readonly elections: readonly Election[];
  readonly state: ClusterState | undefined;
  /** Log time at which reading began, Unix ms. */
  readonly fromMs: number;
}

/** Reconstructs the elections that a shard followed from the barriers in a range of its partition. */
export function shardElections(barriers: readonly LoggedBarrier[], before: BeforeBarriers): ShardElections {
  const initial = electedBefore(barriers[0], before);
  const elections: ShardElection[] = initial === undefined ? [] : [{ ...initial, sourceOffset: -1 }];
  const ends: number[] = [];
  let epoch = initial?.epoch ?? 0;
  for (const barrier of barriers) {
    const election = toElection(barrier);
    // An end carries the epoch that it ends. An election is repeated when the cluster gets more shards.
    if (election === undefined ? barrier.epoch < epoch : barrier.epoch <= epoch) continue;
    ({ epoch } = barrier);
    if (election === undefined) ends.push(barrier.offset);
    else elections.push(election);
  }
  return { elections, ends };
}

function electedBefore(
  first: LoggedBarrier | undefined,
  { elections, state, fromMs }: BeforeBarriers,
): ShardElection | undefined {
  if (first !== undefined && first.replica !== null && first.previousReplica === null) return undefined;
  const candidates = [...currentElection(state), ...elections];
  const isBefore = ({ epoch, electedAtMs }: Election): boolean => {
    if (electedAtMs >= fromMs) return false;
    return first === undefined || epoch < first.epoch || (first.replica === null && epoch === first.epoch);
  };
  const latest = candidates
    .filter(isBefore)
    .toSorted((a, b) => a.electedAtMs - b.electedAtMs)
    .at(-1);
  return latest && { ...latest, effectiveMs: latest.electedAtMs };
}

/** Rebuilds the current election from the cluster's state, since its own record may have expired. */
function currentElection(state: ClusterState | undefined): readonly Election[] {
  if (state === undefined) return [];
  if (state.replica === null || state.electedAtMs === null) return [];
  const { tenant, cluster, epoch, replica, electedAtMs, fromTimestampMs, partition, sourceOffset } = state;
  const previous = { previousReplica: null, previousReceivedAtMs: null, previousHighTimestampMs: null };
  const location = { sourcePartition: partition, sourceOffset };
  return [
    {
      tenant,
      cluster,
      epoch,
      replica,
      electedAtMs,
      fromTimestampMs,
      reason: 'unknown',
      detail: null,
      ...previous,
      ...location,
    },
  ];
}

function toElection(barrier: LoggedBarrier): ShardElection | undefined {
  const { replica, offset: sourceOffset, appendedMs: effectiveMs, ...reported } = barrier;
  return replica === null
    ? undefined
    : { ...reported, replica, detail: null, fromTimestampMs: null, sourceOffset, effectiveMs };
}
