import { partitionKey, type TopicPartition } from '../../assignment.ts';
import type { PartitionLoads } from './partition-loads.ts';

/** The ids of members, by `partitionKey`. */
type Owners = ReadonlyMap<string, string>;

interface Placement extends TopicPartition {
  readonly load: number;
  readonly previousOwner: string | undefined;
  owner: string;
}

/**
 * Swaps partitions between members so that their loads differ less. A new owner has to rebuild a partition's state, so
 * the result moves no more partitions than `assigned` does. Each member keeps its number of partitions of each topic.
 */
export function evenOut(
  partitions: readonly TopicPartition[],
  { previous, assigned }: { readonly previous: Owners; readonly assigned: Owners },
  loads: PartitionLoads,
): Owners {
  const placements = partitions.flatMap((source): Placement[] => {
    const key = partitionKey(source);
    const owner = assigned.get(key);
    if (owner === undefined) return [];
    return [{ load: loads.get(key) ?? 0, previousOwner: previous.get(key), owner, ...source }];
  });
  for (const ofTopic of Map.groupBy(placements, ({ topic }) => topic).values()) swapUntilEven(ofTopic);
  return new Map(placements.map((placement) => [partitionKey(placement), placement.owner]));
}

/** The loop ends, because it swaps two partitions only if that brings their owners' loads closer together. */
function swapUntilEven(placements: readonly Placement[]): void {
  const totals = new Map<string, number>();
  const totalOf = (member: string): number => totals.get(member) ?? 0;
  for (const { owner, load } of placements) totals.set(owner, totalOf(owner) + load);
  // The first partition of a topic does work for all the others, so it stays wherever it can.
  const movable = placements.filter(({ partition, owner, previousOwner }) => partition > 0 || owner !== previousOwner);
  for (let hasSwapped = true; hasSwapped;) {
    hasSwapped = false;
    for (const heavy of movable) {
      for (const light of movable) {
        const shifted = heavy.load - light.load;
        if (shifted <= 0 || shifted >= totalOf(heavy.owner) - totalOf(light.owner)) continue;
        if (addedMoves(heavy, light.owner) + addedMoves(light, heavy.owner) > 0) continue;
        totals.set(heavy.owner, totalOf(heavy.owner) - shifted);
        totals.set(light.owner, totalOf(light.owner) + shifted);
        [heavy.owner, light.owner] = [light.owner, heavy.owner];
        hasSwapped = true;
      }
    }
  }
}

function addedMoves({ owner, previousOwner }: Placement, newOwner: string): number {
  return Number(newOwner !== previousOwner) - Number(owner !== previousOwner);
}
