import type { LogRecord } from '@tandem/log';
import { clusterOfSeries, isFarAhead } from '@tandem/prometheus/series';
import { type Heirs, isIn, type PlacedAlert, RESOLVED_RETENTION_MS, splitSnapshot } from '@tandem/rules/alerts';
import { LOOKBACK_MS, storedNameOf } from '@tandem/rules/groups';
import {
  ALERTS_LEFT_OUT,
  bytesOfSnapshot,
  isSnapshot,
  isSummary,
  type Snapshot,
  SnapshotDecoder,
} from '@tandem/rules/snapshots';
import { FEW_ALERTS_BYTES, type MemoryAccount, type MemoryBudget } from '@tandem/runtime/memory';

import { AnnouncedAlerts, type OtherGroups, type Place, type Resolutions, type Stored } from './announced-alerts.ts';
import { fitRules } from './fit-snapshot.ts';
import { isOverdue, isPunctual, EvaluationBacklog } from './evaluation-backlog.ts';
import type { NotifierSettings } from './settings.ts';
import { Summaries } from './summaries.ts';

/** The heap that a group's lane takes without any alert. */
const LANE_BYTES = 1000;

const decoder = new TextDecoder();

interface AlertBoardOptions {
  readonly settings: () => NotifierSettings;
  /** Whether this instance's rules have a group, with alerting rules in it or with one of that key. */
  readonly isConfigured: (group: Pick<Snapshot, 'file' | 'group'>, ruleKey?: string) => boolean;
  readonly heirs: () => Heirs;
  /** Unix ms. Snapshots that the log got earlier are those of an earlier process, or of another one. */
  readonly startedAtMs: number;
  readonly unreadable: (problem: string) => void;
  /** Alerts fired and resolved while the evaluations were catching up. */
  readonly missed: (alerts: number) => void;
  /** Without one, memory has no limit. */
  readonly budget?: Pick<MemoryBudget, 'limitBytes' | 'fullBytes'> | undefined;
  /** Counts the lanes, which cannot give way. Their alerts count where they are evaluated. */
  readonly account?: Pick<MemoryAccount, 'hold'> | undefined;
  /** Alerts of a rule are left out for lack of memory. */
  readonly leftOut?: (rule: string, snapshot: Snapshot) => void;
}

interface PartitionState {
  readonly decoder: SnapshotDecoder;
  /** The offset after the last record that is not part of an unfinished snapshot. */
  settled: number;
}

/** The alerts of all rule groups and lanes, from all partitions of `rollups`, between which a group can move. */
export class AlertBoard {
  readonly #options: AlertBoardOptions;
  #startedAtMs: number;
  /** By tenant and group, and then by cluster if that has a lane. */
  readonly #groups = new Map<string, Map<string | undefined, AnnouncedAlerts>>();
  /** The keys of the groups. Without them, 40,000 new lanes would each search all others. */
  readonly #idsByTenant = new Map<string, Set<string>>();
  readonly #partitions = new Map<number, PartitionState>();
  /** By these a group with a lane for each cluster shows that it runs. */
  readonly #summaries: Summaries;

  constructor(options: AlertBoardOptions) {
    this.#options = options;
    this.#startedAtMs = options.startedAtMs;
    this.#summaries = new Summaries(() => this.#newDecoder());
  }

  get groups(): readonly AnnouncedAlerts[] {
    // Every round visits thousands of lanes, for which flatMap is too slow.
    const groups: AnnouncedAlerts[] = [];
    for (const lanes of this.#groups.values()) for (const group of lanes.values()) groups.push(group);
    return groups;
  }

  /** Takes any record of `rollups`, and returns whether it completed a snapshot with alerts. */
  add(record: LogRecord, partition: number): boolean {
    const state = this.#partitions.getOrInsertComputed(partition, () => ({
      decoder: this.#newDecoder(),
      settled: record.offset,
    }));
    if (isSnapshot(record) && isSummary(record)) this.#summaries.add(record);
    const snapshot = isSummary(record) ? undefined : state.decoder.add(record);
    const offset = Math.min(state.settled, record.offset);
    if (snapshot !== undefined || !isSnapshot(record) || isSummary(record)) state.settled = record.offset + 1;
    if (snapshot !== undefined) {
      const version = decoder.decode(record.key ?? undefined);
      this.#addSnapshot({ appendedAtMs: record.timestampMs, partition, offset, version, ...this.#fit(snapshot) });
    }
    return snapshot !== undefined && (snapshot.rules.length > 0 || snapshot.isFinal);
  }

  /** Forgets how far a partition has been read, because it is read anew. The alerts stay. */
  restart(partition: number): void {
    this.#partitions.delete(partition);
  }

  /** Returns the offset from which another process could rebuild the board, if the partition has had a record. */
  neededFrom(partition: number): number | undefined {
    const settled = this.#partitions.get(partition)?.settled;
    if (settled === undefined) return undefined;
    const earlier = (from: number, place: Place): number =>
      place.partition === partition ? Math.min(from, place.offset) : from;
    return this.groups.reduce((from, { needed }) => needed.reduce(earlier, from), settled);
  }

  /** Whether a cluster's evaluations are late only because its clock is, while the group's go on. */
  isStopped(group: AnnouncedAlerts, nowMs: number): boolean {
    const { file, group: name, cluster, intervalMs } = group.newest;
    if (cluster === undefined || !group.isLate(nowMs)) return false;
    const appendedAtMs = this.#summaries.appendedAtMs(`${file};${name}`);
    return !isOverdue({ appendedAtMs, intervalMs }, nowMs);
  }

  /** Lets time pass. Call it only once the board has read all that the log had. */
  tick(nowMs: number): void {
    const { settings, isConfigured } = this.#options;
    const startedAtMs = (this.#startedAtMs = Math.min(this.#startedAtMs, nowMs));
    const { outage_tolerance: toleranceMs, silent_cluster: silence } = settings().alerting;
    let laneCount = 0;
    let removed: ReadonlyMap<string, readonly AnnouncedAlerts[]> | undefined;
    for (const [id, lanes] of this.#groups) {
      for (const [cluster, group] of lanes) {
        const { newest } = group;
        const isLate = group.isLate(nowMs);
        const isRemoved = (isLate || group.announced.size > 0) && !isConfigured(newest);
        // A group that was removed while no instance ran has no final snapshot. After a reload it runs for a while.
        const hasEnded = isRemoved && isLate && !this.isStopped(group, nowMs);
        if (hasEnded && nowMs - newest.appendedAtMs > 2 * newest.intervalMs) {
          group.add({ ...newest, timeMs: newest.timeMs + 1, isFinal: true, rules: [], appendedAtMs: nowMs });
        }
        if (isRemoved) group.handOver((removed ??= this.#removedLanes()).get(laneIdOf(newest)) ?? []);
        group.tick(nowMs, nowMs - RESOLVED_RETENTION_MS, LOOKBACK_MS + silence.hold);
        if (newest.rules.length > 0 && this.isStopped(group, nowMs))
          group.hold(nowMs, (key) => isConfigured(newest, key));
        const quietMs = nowMs - Math.max(newest.appendedAtMs, group.heldAtMs, startedAtMs) - newest.intervalMs;
        if (quietMs > RESOLVED_RETENTION_MS + (group.isOver ? 0 : toleranceMs)) lanes.delete(cluster);
      }
      if (lanes.size === 0) this.#forget(id);
      laneCount += lanes.size;
    }
    this.#options.account?.hold(laneCount * LANE_BYTES, 0);
  }

  #forget(id: string): void {
    const [tenant = ''] = JSON.parse(id) as string[];
    const ids = this.#idsByTenant.get(tenant);
    this.#groups.delete(id);
    if (ids?.delete(id) === true && ids.size === 0) this.#idsByTenant.delete(tenant);
  }

  readonly #others: OtherGroups = {
    homesOf: (placed) => this.#homesOf(placed),
    hasVersion: (id) => this.#options.heirs().groups.some((planned) => planned.id === id),
    onResolved: (resolved) => this.#endMoved(resolved),
  };

  #endMoved(resolved: Resolutions): void {
    const { place } = resolved;
    const hasMovedThere = (placed: PlacedAlert): boolean => {
      const heirs = this.#options.heirs().of(placed);
      return heirs.length > 0 && heirs.every(({ planned }) => isIn(planned, place));
    };
    const ownId = idOf(place);
    for (const id of this.#idsByTenant.get(place.tenant) ?? []) {
      const lanes = id === ownId ? undefined : this.#groups.get(id);
      if (lanes === undefined) continue;
      const same = place.cluster === undefined ? lanes.values() : [lanes.get(place.cluster) ?? lanes.get(undefined)];
      for (const lane of same) lane?.endMoved(resolved, hasMovedThere);
    }
  }

  #homesOf(placed: PlacedAlert): ReturnType<OtherGroups['homesOf']> {
    const { heirs, settings } = this.#options;
    const { tenant } = placed.place;
    const cluster = clusterOfSeries(placed.alert.labels, settings().clusterLabelOf(tenant));
    return heirs()
      .of(placed)
      .filter(({ planned }) => !isIn(planned, placed.place))
      .map(({ planned }) => {
        const { file, name } = storedNameOf(planned.group);
        const lanes = this.#groups.get(idOf({ tenant, file, group: name }));
        const lane = lanes?.get(cluster) ?? lanes?.get(undefined);
        return {
          lane,
          lists: (key) => this.#summaries.hasFiring(`${file};${name}`, tenant, key, lane?.newest.timeMs ?? -Infinity),
          hasBegun: lanes !== undefined || this.#summaries.appendedAtMs(`${file};${name}`) > -Infinity,
          laneKind: planned.laneScheme.kind,
        };
      });
  }

  #newDecoder(): SnapshotDecoder {
    const { unreadable, budget, settings } = this.#options;
    const clusterLabelOf = (tenant: string): string => settings().clusterLabelOf(tenant);
    return new SnapshotDecoder(unreadable, budget && { limitBytes: budget.fullBytes, clusterLabelOf });
  }

  #fit(snapshot: Snapshot): Snapshot {
    const { budget, leftOut } = this.#options;
    if (budget === undefined || bytesOfSnapshot(snapshot) <= FEW_ALERTS_BYTES) return snapshot;
    const lane = this.#groups.get(idOf(snapshot))?.get(snapshot.cluster);
    const othersBytes = this.groups.reduce(
      (sum, other) => (other === lane ? sum : sum + bytesOfSnapshot(other.newest)),
      0,
    );
    const rules = fitRules(snapshot.rules, lane?.announced ?? new Map(), budget.limitBytes - othersBytes);
    for (const { name, error } of rules) if (error === ALERTS_LEFT_OUT) leftOut?.(name, snapshot);
    return { ...snapshot, rules };
  }

  /** Returns the lanes of the groups that are no longer configured, by {@link laneIdOf}. */
  #removedLanes(): ReadonlyMap<string, readonly AnnouncedAlerts[]> {
    const removed = this.groups.filter(({ newest }) => !this.#options.isConfigured(newest));
    return Map.groupBy(removed, ({ newest }) => laneIdOf(newest));
  }

  #queryOffsetOf(stored: Stored): number | undefined {
    return this.#options.heirs().groups.find((planned) => isIn(planned, stored))?.group.queryOffsetMs;
  }

  /** One late evaluation does not tell a lag from a backlog, but those of another group in the same lane do. */
  #backlogOfNew(first: Stored): EvaluationBacklog {
    for (const id of this.#idsByTenant.get(first.tenant) ?? []) {
      const lane = this.#groups.get(id)?.get(first.cluster);
      if (lane === undefined) continue;
      const backlog = lane.backlog.continuedBy(first);
      if (backlog !== undefined) return backlog;
    }
    return new EvaluationBacklog(first, false);
  }

  #addSnapshot(stored: Stored): void {
    const { tenant, cluster } = stored;
    const id = idOf(stored);
    const lanes = this.#groups.getOrInsertComputed(id, () => new Map<string | undefined, AnnouncedAlerts>());
    if (lanes.size === 0) this.#idsByTenant.getOrInsertComputed(tenant, () => new Set()).add(id);
    // A reload may have given the group the other kind of lanes. Its alerts go on.
    const whole = cluster === undefined ? undefined : lanes.get(undefined);
    const isRegrouped = whole !== undefined || (cluster === undefined && lanes.size > 0 && !lanes.has(undefined));
    if (isRegrouped) lanes.clear();
    for (const part of whole ? splitSnapshot(whole.present, this.#options.settings().clusterLabelOf(tenant)) : [])
      lanes.set(part.cluster, new AnnouncedAlerts(id, part, new EvaluationBacklog(part, true), this.#others));
    const isInherited = stored.appendedAtMs < this.#startedAtMs;
    const group = lanes.get(cluster);
    if (group === undefined) {
      const isUsual = isInherited || isRegrouped || isPunctual(stored, this.#queryOffsetOf(stored));
      const backlog = isUsual ? new EvaluationBacklog(stored, true) : this.#backlogOfNew(stored);
      lanes.set(cluster, new AnnouncedAlerts(id, stored, backlog, this.#others));
    } else if (this.#hasGoneBack(group.newest, stored)) group.goBack(stored);
    else if (stored.timeMs > group.newest.timeMs || (stored.isFinal && stored.timeMs === group.newest.timeMs)) {
      const missed = group.add(stored);
      if (missed > 0 && !isInherited) this.#options.missed(missed);
    }
  }

  /** Whether a clock was ahead. A start reads the partitions in any order, so an earlier primary's may only come last. */
  #hasGoneBack(newest: Stored, next: Stored): boolean {
    const startedAtMs = next.partition === newest.partition ? -Infinity : this.#startedAtMs;
    return isFarAhead(newest.timeMs, Math.max(next.timeMs, next.appendedAtMs, startedAtMs));
  }
}

function idOf({ tenant, file, group }: Pick<Snapshot, 'tenant' | 'file' | 'group'>): string {
  return JSON.stringify([tenant, file, group]);
}

function laneIdOf({ tenant, cluster }: Pick<Snapshot, 'tenant' | 'cluster'>): string {
  return JSON.stringify([tenant, cluster]);
}
