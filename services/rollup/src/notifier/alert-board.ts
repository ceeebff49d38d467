import type { LogRecord } from '@tandem/log';

import { isSnapshot, type Snapshot, SnapshotDecoder } from '../alerting/snapshot.ts';
import { AnnouncedAlerts, type Stored } from './announced-alerts.ts';
import type { NotifierSettings } from './settings.ts';

/** Prometheus repeats a resolution for this long. */
export const RESOLVED_RETENTION_MS = 15 * 60_000;

interface AlertBoardOptions {
  readonly settings: () => NotifierSettings;
  /** Whether this instance's rules have a group, with alerting rules in it. */
  readonly isConfigured: (group: Pick<Snapshot, 'file' | 'group'>) => boolean;
  /** Unix ms. Snapshots that the log got earlier are those of an earlier process, or of another one. */
  readonly startedAtMs: number;
  readonly unreadable: (problem: string) => void;
  /** Alerts fired and resolved while the evaluations were catching up. */
  readonly missed: (alerts: number) => void;
}

interface PartitionState {
  readonly decoder: SnapshotDecoder;
  /** The offset after the last record that is not part of an unfinished snapshot. */
  settled: number;
}

/** The alerts of all rule groups and tenants, from all partitions of `rollups`, between which a group can move. */
export class AlertBoard {
  readonly #options: AlertBoardOptions;
  readonly #groups = new Map<string, AnnouncedAlerts>();
  readonly #partitions = new Map<number, PartitionState>();

  constructor(options: AlertBoardOptions) {
    this.#options = options;
  }

  get groups(): readonly AnnouncedAlerts[] {
    return [...this.#groups.values()];
  }

  /** Takes any record of `rollups`, and returns whether it completed a snapshot. */
  add(record: LogRecord, partition: number): boolean {
    const state = this.#partitions.get(partition) ?? {
      decoder: new SnapshotDecoder(this.#options.unreadable),
      settled: record.offset,
    };
    this.#partitions.set(partition, state);
    const snapshot = state.decoder.add(record);
    const offset = Math.min(state.settled, record.offset);
    if (snapshot !== undefined || !isSnapshot(record)) state.settled = record.offset + 1;
    if (snapshot !== undefined) this.#addSnapshot({ ...snapshot, appendedAtMs: record.timestampMs, partition, offset });
    return snapshot !== undefined;
  }

  /** Returns the offset from which another process could rebuild the board, if the partition has had a record. */
  neededFrom(partition: number): number | undefined {
    const settled = this.#partitions.get(partition)?.settled;
    if (settled === undefined) return undefined;
    return this.groups
      .flatMap(({ present, newest }) => [present, newest])
      .reduce((from, stored) => (stored.partition === partition ? Math.min(from, stored.offset) : from), settled);
  }

  /** Lets time pass. Call it only once the board has read all that the log had. */
  tick(nowMs: number): void {
    const { settings, isConfigured, startedAtMs } = this.#options;
    const { outage_tolerance: toleranceMs, silent_cluster: silent } = settings().alerting;
    for (const [id, group] of this.#groups) {
      const { newest } = group;
      // A group that was removed while no instance ran has no final snapshot.
      if (group.isLate(nowMs) && nowMs - newest.appendedAtMs > 2 * newest.intervalMs && !isConfigured(newest)) {
        group.add({ ...newest, timeMs: newest.timeMs + 1, isFinal: true, rules: [], appendedAtMs: nowMs });
      }
      group.tick(nowMs, nowMs - RESOLVED_RETENTION_MS - silent.hold);
      const quietMs = nowMs - Math.max(newest.appendedAtMs, startedAtMs) - newest.intervalMs;
      if (quietMs > RESOLVED_RETENTION_MS + (newest.isFinal ? 0 : toleranceMs)) this.#groups.delete(id);
    }
  }

  #addSnapshot(stored: Stored): void {
    const isInherited = stored.appendedAtMs < this.#options.startedAtMs;
    const id = JSON.stringify([stored.tenant, stored.file, stored.group]);
    const group = this.#groups.get(id);
    if (group === undefined) this.#groups.set(id, new AnnouncedAlerts(id, stored, isInherited));
    else if (stored.timeMs > group.newest.timeMs || (stored.isFinal && stored.timeMs === group.newest.timeMs)) {
      const missed = group.add(stored);
      if (missed > 0 && !isInherited) this.#options.missed(missed);
    }
  }
}
