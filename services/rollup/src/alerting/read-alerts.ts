// Reads the last snapshots of groups back from `rollups`.
import type { RecordReader } from '@tandem/log';
import { HEADER } from '@tandem/records';
import { groupNameOf } from '@tandem/rules/groups';
import type { LastSnapshots, MergeRules } from '@tandem/rules/merge';
import { isSnapshot, type Snapshot, SnapshotDecoder } from '@tandem/rules/snapshots';

import type { Checkpoint } from '../checkpoint/checkpoint.ts';
import { isTakenBack } from '../checkpoint/went-back.ts';
import { CLOCK_SKEW_MS } from '../records/read-body.ts';

const decoder = new TextDecoder();

export interface AlertsSource {
  readonly log: RecordReader;
  /** The full name of `rollups`. */
  readonly topic: string;
  readonly signal: AbortSignal;
  readonly engine: MergeRules;
  readonly unreadable: (problem: string) => void;
}

/**
 * Finds the partition with a group's newest snapshots.
 *
 * @param checkpoints those of all partitions, in their order
 */
export function newestOf(
  checkpoints: readonly Checkpoint[],
  name: string,
): { readonly partition: number; readonly timeMs: number } {
  const times = checkpoints.map(({ snapshotsMs }) => snapshotsMs.get(name) ?? -Infinity);
  const timeMs = Math.max(...times);
  return { partition: times.indexOf(timeMs), timeMs };
}

/** Reads the snapshots that a partition's checkpoint lists, of the groups whose `file;name` is wanted. */
export async function readSnapshots(
  { log, topic, signal, unreadable, engine }: AlertsSource,
  partition: number,
  { snapshotsMs, wentBack }: Checkpoint,
  isWanted: (name: string, timeMs: number) => boolean,
): Promise<readonly LastSnapshots[]> {
  const listing = new Map([...snapshotsMs].filter(([name, timeMs]) => isWanted(name, timeMs)));
  if (listing.size === 0) return [];
  const from = await log.offsetAt(topic, partition, Math.min(...listing.values()) - CLOCK_SKEW_MS);
  const { end } = await log.bounds(topic, partition);
  const snapshots = new SnapshotDecoder(unreadable, engine.readLimit);
  const found = new Map([...listing.keys()].map((name): [string, Snapshot[]] => [name, []]));
  for await (const { records } of log.read({ topic, partition, from, until: end, signal })) {
    for (const record of records.filter((each) => isSnapshot(each) && !isTakenBack(each, wentBack))) {
      const name = groupNameOf(decoder.decode(record.key ?? undefined));
      // A cluster that is behind has snapshots with earlier times after the summary.
      const isOld = Number(record.headers[HEADER.maxTimestampMs]) < (listing.get(name) ?? Infinity);
      if (!found.has(name) || (isOld && !(HEADER.cluster in record.headers))) continue;
      const snapshot = snapshots.add(record);
      if (snapshot !== undefined) found.get(name)?.push(snapshot);
    }
  }
  // An aborted read would leave alerts out, and the next evaluation would begin them anew.
  signal.throwIfAborted();
  return Array.from(listing, ([name, timeMs]) => ({ name, timeMs, snapshots: found.get(name) ?? [] }));
}
