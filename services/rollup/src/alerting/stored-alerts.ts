import type { LogRecord, OutgoingRecord, RecordHeaders, RecordReader } from '@tandem/log';
import { HEADER } from '@tandem/records';
import { z } from 'zod';

import { entryOf } from '../engine/maps.ts';
import { groupNameOf, hasAlertingRules, type PlannedGroup } from '../engine/plan/planned-group.ts';
import { readAllLast, readLast } from '../records/last-records.ts';
import { CLOCK_SKEW_MS } from '../records/read-body.ts';
import { encodeRecorded } from '../records/rollups.ts';
import { isTakenBack, readWentBack } from '../records/went-back.ts';
import { GroupAlerts } from './evaluation/group-alerts.ts';
import { encodeSnapshot, isSnapshot, type Snapshot, SnapshotDecoder } from './snapshot.ts';
import type { External } from './templates/data.ts';

/** The header of a progress record that lists the groups with alerting rules, each with the time of `GroupAlerts`. */
const LISTING = z.array(z.tuple([z.string(), z.number()]));

const decoder = new TextDecoder();

/** The time of each group's last snapshots (Unix ms), by the group's `file;name`. */
type Listing = ReadonlyMap<string, number>;

interface StoredAlertsOptions {
  readonly log: RecordReader;
  /** The merge partition's own partition of `rollups`. */
  readonly topic: string;
  readonly partition: number;
  readonly signal: AbortSignal;
  readonly unreadable: (problem: string) => void;
}

/** Keeps the alerts of a merge partition's groups equal to their last snapshots (see "Alerting rules" in SPEC.md). */
export class StoredAlerts {
  readonly #options: StoredAlertsOptions;
  readonly #byName = new Map<string, GroupAlerts>();
  #external: External | undefined;

  constructor(options: StoredAlertsOptions) {
    this.#options = options;
  }

  /** The headers for the partition's progress record, by which the next owner or primary finds the snapshots. */
  get headers(): RecordHeaders {
    const listing = [...this.#byName].flatMap(([name, { timeMs }]) => (timeMs === -Infinity ? [] : [[name, timeMs]]));
    return listing.length === 0 ? {} : { [HEADER.alerts]: JSON.stringify(listing) };
  }

  /** Returns the alerts that all versions of a group share. */
  of({ id }: Pick<PlannedGroup, 'id'>): GroupAlerts {
    return this.#named(groupNameOf(id));
  }

  /** Reads this partition's last snapshots back, except those of groups that another primary has continued. */
  async restore(external: External): Promise<void> {
    this.#external = external;
    const { log, topic, partition, signal } = this.#options;
    this.#byName.clear();
    const own = listingOf(await readLast(log, { topic, partition, signal }));
    if (own.size === 0) return;
    const all = await this.#readListings();
    await this.#load(partition, new Map([...own].filter(([name, timeMs]) => newestOf(all, name).timeMs <= timeMs)));
  }

  /** Prepares the first tick of a group's version. If another partition has newer alerts, a primary takes them over. */
  async follow(planned: PlannedGroup, isPrimary: boolean): Promise<void> {
    const alerts = this.of(planned);
    const isNeeded = isPrimary && hasAlertingRules(planned);
    if (!isNeeded && alerts.timeMs === -Infinity) return;
    const name = groupNameOf(planned.id);
    const { partition, timeMs } = newestOf(await this.#readListings(), name);
    if (timeMs <= alerts.timeMs) return;
    if (isNeeded) await this.#load(partition, new Map([[name, timeMs]]));
    else alerts.restore(-Infinity, []);
  }

  encode({ id }: PlannedGroup, snapshot: Snapshot): readonly OutgoingRecord[] {
    return encodeSnapshot(snapshot, { group: id, topic: this.#options.topic, partition: this.#options.partition });
  }

  /** Resolves the alerts of the groups that are gone. Returns the records that say so, or nothing if none is gone. */
  retire(running: readonly PlannedGroup[]): readonly OutgoingRecord[] | undefined {
    const { topic, partition } = this.#options;
    const names = new Set(running.map(({ id }) => groupNameOf(id)));
    const gone = [...this.#byName].filter(([name, { timeMs }]) => !names.has(name) && timeMs > -Infinity);
    if (gone.length === 0) return undefined;
    return gone.flatMap(([name, alerts]) =>
      alerts.retire().flatMap(({ snapshot, ended }) => {
        const address = { group: `${name};`, topic, partition, kind: undefined };
        return [...encodeRecorded({ ...snapshot, elements: [], ended }, address), ...encodeSnapshot(snapshot, address)];
      }),
    );
  }

  /** Takes the alerts back to a time. Returns the records that keep them so. */
  goBack(timeMs: number): readonly OutgoingRecord[] {
    const { topic, partition } = this.#options;
    return [...this.#byName].flatMap(([name, alerts]) =>
      alerts.goBack(timeMs).flatMap((summary) => encodeSnapshot(summary, { group: `${name};`, topic, partition })),
    );
  }

  #named(name: string): GroupAlerts {
    return entryOf(this.#byName, name, () => new GroupAlerts(this.#external));
  }

  async #load(partition: number, listing: Listing): Promise<void> {
    if (listing.size === 0) return;
    const { log, topic, signal, unreadable } = this.#options;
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
    for (const [name, timeMs] of listing) this.#named(name).restore(timeMs, found.get(name) ?? []);
  }

  async #readListings(): Promise<readonly Listing[]> {
    return (await readAllLast(this.#options.log, this.#options)).map(listingOf);
  }
}

function listingOf(progress: LogRecord | undefined): Listing {
  return new Map(LISTING.parse(JSON.parse(progress?.headers[HEADER.alerts] ?? '[]')));
}

function newestOf(listings: readonly Listing[], name: string): { readonly partition: number; readonly timeMs: number } {
  const times = listings.map((listing) => listing.get(name) ?? -Infinity);
  const timeMs = Math.max(...times);
  return { partition: times.indexOf(timeMs), timeMs };
}
