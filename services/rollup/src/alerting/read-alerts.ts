// Reads the last snapshots of groups back from `rollups`.
import type { LogRecord, RecordHeaders, RecordReader } from '@tandem/log';
import { HEADER } from '@tandem/records';
import { z } from 'zod';

import { groupNameOf } from '../engine/plan/planned-group.ts';
import { CLOCK_SKEW_MS } from '../records/read-body.ts';
import { isTakenBack, readWentBack } from '../records/went-back.ts';
import { isSnapshot, type Snapshot, SnapshotDecoder } from './snapshot.ts';

/** The header of a progress record that lists the groups with alerting rules, each with the time of `GroupAlerts`. */
const LISTING = z.array(z.tuple([z.string(), z.number()]));

const decoder = new TextDecoder();

/** The time of each group's last snapshots (Unix ms), by the group's `file;name`. */
export type Listing = ReadonlyMap<string, number>;

export interface AlertsSource {
  readonly log: RecordReader;
  /** The full name of `rollups`. */
  readonly topic: string;
  readonly signal: AbortSignal;
  readonly unreadable: (problem: string) => void;
}

/** What `GroupAlerts` is restored from. */
export interface LastSnapshots {
  readonly name: string;
  readonly timeMs: number;
  readonly snapshots: readonly Snapshot[];
}

export function listingHeaders(listing: Listing): RecordHeaders {
  return listing.size === 0 ? {} : { [HEADER.alerts]: JSON.stringify([...listing]) };
}

export function listingOf(progress: LogRecord | undefined): Listing {
  return new Map(LISTING.parse(JSON.parse(progress?.headers[HEADER.alerts] ?? '[]')));
}

/** @param listings those of all partitions, in their order */
export function newestOf(
  listings: readonly Listing[],
  name: string,
): { readonly partition: number; readonly timeMs: number } {
  const times = listings.map((listing) => listing.get(name) ?? -Infinity);
  const timeMs = Math.max(...times);
  return { partition: times.indexOf(timeMs), timeMs };
}

export async function readSnapshots(
  { log, topic, signal, unreadable }: AlertsSource,
  partition: number,
  listing: Listing,
): Promise<readonly LastSnapshots[]> {
  if (listing.size === 0) return [];
  const from = await log.offsetAt(topic, partition, Math.min(...listing.values()) - CLOCK_SKEW_MS);
  const { end } = await log.bounds(topic, partition);
  const back = await readWentBack(log, { topic, partition, signal });
  const snapshots = new SnapshotDecoder(unreadable);
  const found = new Map([...listing.keys()].map((name): [string, Snapshot[]] => [name, []]));
  for await (const { records } of log.read({ topic, partition, from, until: end, signal })) {
    for (const record of records.filter((each) => isSnapshot(each) && !isTakenBack(each, back))) {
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
