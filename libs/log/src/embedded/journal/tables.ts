import { resolve } from 'node:path';

import type { ProcessIdentity } from '@tandem/runtime/lifecycle';

import { partitionKey, type TopicPartition } from '../../assignment.ts';
import type { TopicSettings } from '../../topics.ts';
import type { Checkpoint, Row } from '../files/commit.ts';
import type { Damage } from '../files/damage.ts';

export type StoredTopic = Omit<TopicSettings, 'replicationFactor'>;

export interface StoredMember {
  /** The client's session id. The member is evicted when that session stops sending heartbeats. */
  readonly session: string;
  readonly topics: readonly string[];
}

export interface StoredGroup {
  /** It increases with each membership change and each released claim. */
  readonly version: number;
  readonly members: Readonly<Record<string, StoredMember>>;
  /** Member ids by `partitionKey`. */
  readonly assignment: Readonly<Record<string, string>>;
}

export interface StoredClaim {
  /** The fencing token. It increases with each claim, and only the claim with the current token may commit. */
  readonly fence: number;
  /** The id of the member that holds the partition, or an empty string. */
  readonly owner: string;
  /** The committed offset. */
  readonly position?: number | undefined;
  readonly progress?: string | undefined;
}

/** The rows of each table. */
export interface Tables {
  /** By name. */
  readonly topics: StoredTopic;
  /** By topic. */
  readonly sealed: true;
  /** The first retained offset, by `partitionKey`. */
  readonly starts: number;
  /** The offset after the last tombstone that the cleaner has removed, by `partitionKey`. */
  readonly purged: number;
  /** One row, which tells the time that the log has run from the time that its clock shows. */
  readonly clock: { readonly seenMs: number; readonly gaps: readonly (readonly [fromMs: number, toMs: number])[] };
  /** By name. */
  readonly groups: StoredGroup;
  /** By {@link claimKey}. */
  readonly claims: StoredClaim;
  /** By id. */
  readonly sessions: { readonly beat: number; readonly process: ProcessIdentity };
  /** The complete segments, by name. */
  readonly segments: { readonly bytes: number; readonly packedMs?: number };
  /** One row, for the process that may replace segments. */
  readonly cleaner: { readonly id: string; readonly process: ProcessIdentity; readonly atMs: number };
  /** What was found since the last repair. `file` is only the file's name, because the folder may move. */
  readonly damage: Damage;
  readonly [shared: `shared/${string}`]: unknown;
}

export type TableName = keyof Tables;

export interface RowReader {
  get<N extends TableName>(table: N, key: string): Tables[N] | undefined;
  all<N extends TableName>(table: N): ReadonlyMap<string, Tables[N]>;
}

const NO_ROWS: ReadonlyMap<string, never> = new Map<string, never>();

/** The small state of the log, which every process keeps in memory. */
export class Rows implements RowReader {
  readonly #tables = new Map<string, Map<string, unknown>>();

  get<N extends TableName>(table: N, key: string): Tables[N] | undefined {
    return this.all(table).get(key);
  }

  all<N extends TableName>(table: N): ReadonlyMap<string, Tables[N]> {
    return (this.#tables.get(table) as Map<string, Tables[N]> | undefined) ?? NO_ROWS;
  }

  apply([table, key, value]: Row): void {
    const rows = this.#tables.getOrInsertComputed(table, () => new Map<string, unknown>());
    if (value === null) rows.delete(key);
    else rows.set(key, value);
  }

  list(): Row[] {
    return [...this.#tables].flatMap(([table, rows]) => [...rows].map(([key, value]): Row => [table, key, value]));
  }
}

export function storedDamage(path: string, rows: RowReader): Damage[] {
  return [...rows.all('damage').values()].map((damage) => ({ ...damage, file: resolve(path, damage.file) }));
}

export interface GroupPartition extends TopicPartition {
  readonly group: string;
}

export function claimKey({ group, topic, partition }: GroupPartition): string {
  return `${topic}/${partition}/${group}`;
}

/** Also parses a `partitionKey`, for which the group is empty. A topic's name has no slash. */
export function parseClaimKey(key: string): GroupPartition {
  const [topic = '', partition, ...group] = key.split('/');
  return { topic, partition: Number(partition), group: group.join('/') };
}

interface ContentParts {
  readonly topics: readonly StoredTopic[];
  readonly bounds: readonly (TopicPartition & Readonly<Record<'start' | 'end' | 'lastMs', number>>)[];
  readonly committed: readonly (GroupPartition & Pick<StoredClaim, 'position' | 'progress'>)[];
  readonly sealed: readonly string[];
  readonly damage?: readonly Damage[];
}

/** Returns what a log has apart from its records. */
export function logContent({ topics, bounds, committed, sealed, damage = [] }: ContentParts): Checkpoint {
  const rows = [
    ...topics.map((topic): Row => ['topics', topic.name, topic]),
    ...sealed.map((topic): Row => ['sealed', topic, true]),
    ...bounds.map((one): Row => ['starts', partitionKey(one), one.start]),
    ...committed.map(({ position, progress, ...source }): Row => {
      const claim: StoredClaim = { fence: 0, owner: '', position, progress };
      return ['claims', claimKey(source), claim];
    }),
    ...damage.map((one, i): Row => ['damage', String(i), one]),
  ];
  return { rows, ends: bounds.map((one) => [partitionKey(one), one.end, one.lastMs]) };
}
