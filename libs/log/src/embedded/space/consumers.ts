import { partitionKey } from '../../assignment.ts';
import type { Contents } from '../journal/contents.ts';
import type { Partition } from '../journal/partition.ts';
import { claimKey, type GroupPartition, parseClaimKey, type StoredTopic } from '../journal/tables.ts';
import { partitionsOf } from '../access/topic-catalogue.ts';

export interface KnownGroup {
  readonly group: string;
  readonly hasMembers: boolean;
}

/** Who needs a topic's records, and how far back from their position they read them again after a restart. */
export interface Need {
  readonly groups: readonly string[];
  readonly keepMs: number;
  /** Whether a partition's last record is a checkpoint, which stays however short space is. */
  readonly keepsLast?: boolean;
  /** Those of the groups that lose their oldest records before the log refuses new ones. */
  readonly yielding?: readonly string[];
  /** Whether the log refuses new records rather than remove undelivered ones that are past their retention time. */
  readonly keepsExpired?: boolean;
  /** What to call a group in messages, where that is not its name. */
  readonly shownAs?: ReadonlyMap<string, string>;
}

/**
 * Says whether a topic may lose delivered records before its retention when space is short. `undefined` means never.
 *
 * @param known the groups that have ever claimed a partition of the topic
 * @param share the part of the log that the topic takes, from 0 to 1
 * @param progressOf returns what a group has committed as its progress
 */
export type Needs = (
  topic: string,
  known: readonly KnownGroup[],
  share: number,
  progressOf?: (place: GroupPartition) => string | undefined,
) => Need | undefined;

/** Without other knowledge, the groups that have claimed a topic need it. */
export const KNOWN_GROUPS: Needs = (_, known) => ({ groups: known.map(({ group }) => group), keepMs: 0 });

/** How far a partition's consumers are. */
export interface Delivery {
  readonly topic: StoredTopic;
  readonly partition: Partition;
  readonly start: number;
  /** All consumers have the records below this offset. It is `undefined` if the topic never loses records early. */
  readonly delivered: number | undefined;
  /** The same for the consumers that do not yield. */
  readonly heldFrom: number | undefined;
  readonly keepMs: number;
  readonly keepsLast?: boolean | undefined;
  readonly keepsExpired?: boolean | undefined;
  /** The groups that have not reached the end, with their offsets and what messages call them. */
  readonly behind: readonly { readonly group: string; readonly shownAs: string; readonly position: number }[];
  /** The groups that once read the partition and no longer hold its records, with their committed offsets. */
  readonly retired: readonly { readonly group: string; readonly position: number }[];
}

export function deliveries(contents: Contents, needs: Needs | undefined): Delivery[] {
  const { rows, bytes: allBytes } = contents;
  const groupsByTopic = new Map<string, Set<string>>();
  for (const { topic, group } of [...rows.all('claims').keys()].map(parseClaimKey)) {
    groupsByTopic.set(topic, (groupsByTopic.get(topic) ?? new Set<string>()).add(group));
  }
  const hasMembers = (group: string): boolean => Object.keys(rows.get('groups', group)?.members ?? {}).length > 0;
  const progressOf = (place: GroupPartition): string | undefined => rows.get('claims', claimKey(place))?.progress;
  return [...rows.all('topics').values()].flatMap((topic) => {
    const known = [...(groupsByTopic.get(topic.name) ?? [])].map((group) => ({ group, hasMembers: hasMembers(group) }));
    const places = partitionsOf(topic).map((source) => {
      const partition = contents.partition(partitionKey(source));
      return { source, partition, start: contents.start(partition.key) };
    });
    const share = (): number =>
      places.reduce((sum, { partition, start }) => sum + partition.bytesFrom(start), 0) / Math.max(1, allBytes);
    const need = topic.policy === 'delete' ? needs?.(topic.name, known, share(), progressOf) : undefined;
    const { groups = [], keepMs = 0, keepsLast, keepsExpired, yielding = [], shownAs } = need ?? {};
    const unneeded = known.filter(({ group }) => !groups.includes(group));
    return places.map(({ source, partition, start }): Delivery => {
      const committedBy = (group: string): number | undefined =>
        rows.get('claims', claimKey({ topic: source.topic, partition: source.partition, group }))?.position;
      // Several watchers ask every second or two, and nobody is behind in an empty partition.
      const behind = (start < partition.end ? groups : [])
        .map((group) => ({
          group,
          shownAs: shownAs?.get(group) ?? group,
          position: Math.max(start, committedBy(group) ?? 0),
        }))
        .filter(({ position }) => position < partition.end);
      const reachedBy = (slow: typeof behind): number =>
        Math.min(partition.end, ...slow.map(({ position }) => position));
      const delivered = need && reachedBy(behind);
      const heldFrom = need && reachedBy(behind.filter(({ group }) => !yielding.includes(group)));
      const retired = unneeded.flatMap(({ group }) => {
        const position = committedBy(group);
        return position === undefined ? [] : [{ group, position }];
      });
      return { topic, partition, start, delivered, heldFrom, keepMs, keepsLast, keepsExpired, behind, retired };
    });
  });
}

/** Names the groups with at least half of the largest backlog. One that keeps up is a little behind at most times. */
export function furthestBehind(partitions: readonly Delivery[]): string[] {
  const backlogs = new Map<string, number>();
  for (const { partition, behind } of partitions) {
    for (const { shownAs, position } of behind)
      backlogs.set(shownAs, (backlogs.get(shownAs) ?? 0) + partition.bytesFrom(position));
  }
  const largest = Math.max(...backlogs.values());
  return [...backlogs].filter(([, bytes]) => bytes >= largest / 2).map(([name]) => name);
}
