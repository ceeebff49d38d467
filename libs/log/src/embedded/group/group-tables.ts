import { assignPartitions, partitionKey, type TopicPartition } from '../../assignment.ts';
import { LogError } from '../../log-error.ts';
import {
  claimKey,
  type GroupPartition,
  parseClaimKey,
  type RowReader,
  type StoredClaim,
  type StoredGroup,
  type StoredMember,
} from '../journal/tables.ts';
import type { Transaction } from '../journal/transaction.ts';
import { partitionsOf, topicOf } from '../access/topic-catalogue.ts';

const EMPTY_GROUP: StoredGroup = { version: 0, members: {}, assignment: {} };
const NO_CLAIM: StoredClaim = { fence: 0, owner: '' };

export function readGroup(rows: RowReader, group: string): StoredGroup {
  return rows.get('groups', group) ?? EMPTY_GROUP;
}

export function groupVersion(rows: RowReader, group: string): number {
  return readGroup(rows, group).version;
}

export function assignedTo(group: StoredGroup, member: string): TopicPartition[] {
  return Object.entries(group.assignment)
    .filter(([, owner]) => owner === member)
    .map(([key]) => parseClaimKey(key))
    .map(({ topic, partition }) => ({ topic, partition }));
}

/** Applies a membership change and rebalances the group. */
export function changeMembers(
  transaction: Transaction,
  group: string,
  change: (members: Record<string, StoredMember>) => void,
): void {
  const before = readGroup(transaction, group);
  const members = { ...before.members };
  change(members);
  const subscriptions = Object.entries(members).map(([id, member]) => ({ id, topics: member.topics }));
  const topics = [...new Set(subscriptions.flatMap((member) => member.topics))].sort();
  const partitions = topics.flatMap((topic) => partitionsOf(topicOf(transaction, topic)));
  const assignment = assignPartitions(subscriptions, partitions, new Map(Object.entries(before.assignment)));
  transaction.set('groups', group, {
    version: before.version + 1,
    members,
    assignment: Object.fromEntries(assignment),
  });
}

export type AcquiredClaim = Omit<StoredClaim, 'owner'>;

export function readClaim(rows: RowReader, source: GroupPartition): StoredClaim {
  return rows.get('claims', claimKey(source)) ?? NO_CLAIM;
}

/**
 * Claims a partition for a member and fences all earlier claims.
 *
 * @param force claims the partition even if another member still holds it
 * @returns `undefined` if the partition is not assigned to the member or is still held by another member
 */
export function acquireClaim(
  transaction: Transaction,
  source: GroupPartition,
  member: string,
  force: boolean,
): AcquiredClaim | undefined {
  const { members, assignment } = readGroup(transaction, source.group);
  if (assignment[partitionKey(source)] !== member) return undefined;
  const row = readClaim(transaction, source);
  const isHeld = row.owner !== '' && row.owner !== member && members[row.owner] !== undefined;
  if (isHeld && !force) return undefined;
  const claim = { ...row, fence: row.fence + 1, owner: member };
  transaction.set('claims', claimKey(source), claim);
  return claim;
}

/** @throws {LogError} `fenced` if the fencing token is no longer current */
export function commitClaim(
  transaction: Transaction,
  source: GroupPartition,
  fence: number,
  { position, progress }: Pick<StoredClaim, 'position' | 'progress'>,
): void {
  const { fence: current, owner } = readClaim(transaction, source);
  if (current !== fence) {
    const description = `partition ${source.partition} of topic "${source.topic}" in group "${source.group}"`;
    throw new LogError('fenced', `cannot commit ${description}: another member has taken it over`);
  }
  transaction.set('claims', claimKey(source), { fence, owner, position, progress });
}

/** Releases a partition so that its assignee can claim it immediately. */
export function releaseClaim(transaction: Transaction, source: GroupPartition, fence: number): void {
  const row = readClaim(transaction, source);
  if (row.fence !== fence || row.owner === '') return;
  // Advance the token now, so that the released claim cannot commit even before there is a new owner.
  transaction.set('claims', claimKey(source), { ...row, fence: fence + 1, owner: '' });
  // The new version wakes the group's members.
  const group = readGroup(transaction, source.group);
  transaction.set('groups', source.group, { ...group, version: group.version + 1 });
}
