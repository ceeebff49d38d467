import { vouchedAtMs } from '@tandem/prometheus/series';

import { pauseOfSenders, silentAfterMs } from './cluster-silences.ts';
import { type ClusterState, failoverTimeoutMs, isCluster, restarted, vacate } from './cluster-state.ts';
import {
  applyOperatorCommand,
  type CommandResult,
  decide,
  type Decision,
  needsSlot,
  type OperatorCommand,
  type RecordInput,
} from './decide.ts';
import { admitRecord, observeRecord } from './observe-record.ts';
import { type SettingsOf, settingsResolver } from './overrides.ts';
import { type ElectionOverride, type ElectionSettings, keptUnmissedMs } from './settings.ts';

/** Idle clusters are swept whenever log time passes a multiple of this. */
export const SWEEP_INTERVAL_MS = 60_000;

/** The input of {@link ElectionTable.judge}. */
export type JudgedRecord = Omit<RecordInput, 'tenantClusters' | 'forgottenEpoch'> & {
  readonly tenant: string;
};

interface ClusterEntry {
  readonly tenant: string;
  readonly clusterId: string;
  readonly state: ClusterState;
}

/** A cluster that has released its slot, or was deleted after being vacant for too long. */
interface SilentCluster {
  readonly clusterId: string;
  readonly epoch: number;
  /** The last elected replica of a cluster that has become vacant. A forgotten one has none. */
  readonly replica?: string;
}

interface ElectionTableOptions {
  /** Counts the tenant's clusters in other partitions and the reservations ahead of this one. Default: 0. */
  readonly clustersElsewhere?: (tenant: string, clusterId: string) => number;
  readonly overrides?: readonly ElectionOverride[];
  /** The highest epoch among previously forgotten clusters. Default: 0. */
  readonly forgottenEpoch?: number;
}

/**
 * Holds one partition's clock, its clusters and their number per tenant. Its state depends only on the records it is
 * given and their order.
 */
export class ElectionTable {
  #settings: ElectionSettings;
  #resolveSettings: SettingsOf<ElectionSettings>;
  readonly #clustersElsewhere: (tenant: string, clusterId: string) => number;
  readonly #entries = new Map<string, ClusterEntry>();
  readonly #occupied = new Map<string, number>();
  /** The number of each tenant's names that have no senders, or whose senders have sent no `up`. */
  readonly #withoutUp = new Map<string, number>();
  #nowMs = -Infinity;
  #forgottenEpoch: number;

  constructor(settings: ElectionSettings, options: ElectionTableOptions = {}) {
    this.#settings = settings;
    this.#resolveSettings = settingsResolver(settings, options.overrides ?? []);
    this.#clustersElsewhere = options.clustersElsewhere ?? (() => 0);
    this.#forgottenEpoch = options.forgottenEpoch ?? 0;
  }

  /** Applies new settings from the next record on, keeping the clusters' state. */
  configure(settings: ElectionSettings, overrides: readonly ElectionOverride[] = []): void {
    this.#settings = settings;
    this.#resolveSettings = settingsResolver(settings, overrides);
  }

  /** Returns the newest log time that dedup has read in this partition, Unix ms. Only `restart` lowers it. */
  get nowMs(): number {
    return this.#nowMs;
  }

  /** The highest epoch among forgotten clusters, or 0. New clusters start above it, so no epoch is reused. */
  get forgottenEpoch(): number {
    return this.#forgottenEpoch;
  }

  get(clusterId: string): ClusterState | undefined {
    return this.#entries.get(clusterId)?.state;
  }

  /** Returns the cluster's current failover timeout, or `null` if it is vacant. */
  failoverTimeoutMs({ tenant, clusterId, state }: ClusterEntry): number | null {
    return state.kind === 'elected' ? failoverTimeoutMs(state, this.#resolveSettings(tenant, clusterId)) : null;
  }

  /** All clusters that are known, vacant ones included. */
  entries(): IterableIterator<ClusterEntry> {
    return this.#entries.values();
  }

  /** Counts the slots that a tenant's clusters take in this partition. */
  occupied(tenant: string): number {
    return this.#occupied.get(tenant) ?? 0;
  }

  /** Adds a cluster from its stored state. */
  restore(entry: ClusterEntry): void {
    this.#put(entry);
    if (entry.state.kind === 'elected') this.#nowMs = Math.max(this.#nowMs, entry.state.heardAtMs);
  }

  /** Moves the clock to the append time of a record that was processed before. */
  recallTime(timestampMs: number): void {
    this.#nowMs = Math.max(this.#nowMs, timestampMs);
  }

  /** Replays an already processed record at its original log time. It updates the state but decides nothing. */
  recall(record: JudgedRecord): void {
    this.recallTime(record.timestampMs);
    const entry = this.#entries.get(record.clusterId);
    if (entry?.state.kind !== 'elected') return;
    const settings = this.#resolveSettings(entry.tenant, entry.clusterId);
    if (!admitRecord(entry.state, record, settings)) return;
    this.#put({ ...entry, state: observeRecord(entry.state, record, settings) });
  }

  /** Moves the clock to the next record's append time. Returns the clusters that became vacant or were forgotten. */
  advance(timestampMs: number): readonly SilentCluster[] {
    const beforeMs = this.#nowMs;
    this.#nowMs = Math.max(beforeMs, timestampMs);
    const mark = (ms: number): number => Math.floor(ms / SWEEP_INTERVAL_MS);
    return beforeMs !== -Infinity && mark(this.#nowMs) > mark(beforeMs) ? this.#sweep() : [];
  }

  /** Follows a log whose clock has been set back. Call it before `advance`. */
  restart(timestampMs: number): void {
    this.#nowMs = timestampMs;
    for (const entry of this.#entries.values()) this.#put({ ...entry, state: restarted(entry.state, timestampMs) });
  }

  /** Accepts or drops a replica's record. Call `advance` first. */
  judge(record: JudgedRecord): Decision {
    const { tenant, clusterId } = record;
    const tenantClusters = (): number => this.#slotsTaken(record);
    const input = { ...record, timestampMs: this.#nowMs, tenantClusters, forgottenEpoch: this.#forgottenEpoch };
    const decision = decide(this.get(clusterId), input, this.#resolveSettings(tenant, clusterId));
    if (decision.state !== undefined) this.#put({ tenant, clusterId, state: decision.state });
    return decision;
  }

  /** Checks whether judging this record would take one of a limited number of slots. */
  wouldTakeSlot(record: JudgedRecord): boolean {
    if (!needsSlot(this.get(record.clusterId), record) || record.minTimestampMs === undefined) return false;
    const { maxClusters } = this.#resolveSettings(record.tenant, record.clusterId);
    return maxClusters > 0 && this.#slotsTaken(record) < maxClusters;
  }

  /** Checks whether a record has a new name without an `up`, and its tenant has a number of those already. */
  isBeyond(maxNames: number, record: JudgedRecord): boolean {
    const { tenant, clusterId, upSamples = 0, isLabel } = record;
    if (this.#entries.has(clusterId) || (upSamples > 0 && isLabel !== true)) return false;
    // An operator's limit bounds the names that need a slot, and says what happens to further ones.
    const isLimited = needsSlot(undefined, record) && this.#resolveSettings(tenant, clusterId).maxClusters > 0;
    return !isLimited && (this.#withoutUp.get(tenant) ?? 0) >= maxNames;
  }

  #slotsTaken({ tenant, clusterId }: JudgedRecord): number {
    return this.occupied(tenant) + this.#clustersElsewhere(tenant, clusterId);
  }

  /**
   * Applies an operator's command. Call `advance` first.
   *
   * @param heldMs how long samples may wait after their record, during which their cluster cannot be retired
   */
  applyOperatorCommand(
    { tenant, clusterId }: Pick<ClusterEntry, 'tenant' | 'clusterId'>,
    command: OperatorCommand,
    heldMs = 0,
  ): CommandResult {
    if (command.kind === 'retire') return this.#retire(clusterId, heldMs);
    if (command.kind === 'dismiss-pair') return this.dismissSenders(clusterId);
    if (command.kind === 'dismiss-agent') return { outcome: 'no-cluster', state: this.get(clusterId) };
    const result = applyOperatorCommand(this.#entries.get(clusterId)?.state, command, this.#nowMs);
    if (result.state !== undefined) this.#put({ tenant, clusterId, state: result.state });
    return result;
  }

  #retire(clusterId: string, heldMs: number): CommandResult {
    const entry = this.#entries.get(clusterId);
    if (entry === undefined) return { outcome: 'no-cluster', state: undefined };
    const { tenant, state } = entry;
    if (state.kind === 'elected') {
      const { updateTimeoutMs, updateTimeoutJitterMs } = this.#resolveSettings(tenant, clusterId);
      const pauseMs = silentAfterMs(pauseOfSenders(state), updateTimeoutMs + updateTimeoutJitterMs);
      const isQuiet = (sinceMs: number): boolean => this.#nowMs - sinceMs > Math.max(pauseMs, heldMs);
      if (!isQuiet(vouchedAtMs((state.own ?? state).heardAtMs, state.upAtMs))) return { outcome: 'not-silent', state };
      // Its guests go on, and still need their election.
      if (!isQuiet(state.heardAtMs)) return this.dismissSenders(clusterId);
      this.#put({ ...entry, state: vacate(state) });
    }
    this.#forget(clusterId, state.epoch);
    return { outcome: 'retired', state: undefined };
  }

  /** Notes that a cluster's own senders will not come back. Its name keeps its election. */
  dismissSenders(clusterId: string): CommandResult {
    const entry = this.#entries.get(clusterId);
    if (entry === undefined) return { outcome: 'no-cluster', state: undefined };
    const { lastTarget: _lastTarget, upAtMs: _upAtMs, ...rest } = entry.state;
    const state = { ...rest, own: null };
    this.#put({ ...entry, state });
    return { outcome: 'retired', state, effect: { kind: 'announce' } };
  }

  /** Returns the log time from which the next record makes a cluster vacant or forgets one, Unix ms, or `Infinity`. */
  nextSweepMs(): number {
    let dueMs = Infinity;
    for (const { state } of this.#entries.values()) dueMs = Math.min(dueMs, this.#expiryMs(state));
    return Math.ceil(Math.max(dueMs, this.#nowMs + 1) / SWEEP_INTERVAL_MS) * SWEEP_INTERVAL_MS;
  }

  /** Returns the log time at which a cluster that stays silent is due for its next state. */
  #expiryMs(state: ClusterState): number {
    const { idleTimeoutMs, forgetAfterMs } = this.#settings;
    if (state.kind === 'elected') return state.receivedAtMs + idleTimeoutMs;
    if (state.own === null) return state.heardAtMs + keptUnmissedMs(this.#settings);
    return forgetAfterMs > 0 ? state.heardAtMs + forgetAfterMs : Infinity;
  }

  #forget(clusterId: string, epoch: number): void {
    const entry = this.#entries.get(clusterId);
    if (entry !== undefined) addTo(this.#withoutUp, entry.tenant, -Number(lacksUp(entry.state)));
    this.#entries.delete(clusterId);
    this.#forgottenEpoch = Math.max(this.#forgottenEpoch, epoch);
  }

  #sweep(): readonly SilentCluster[] {
    const silent: SilentCluster[] = [];
    for (const { tenant, clusterId, state } of this.#entries.values()) {
      const { epoch } = state;
      if (this.#nowMs < this.#expiryMs(state)) continue;
      if (state.kind === 'elected') {
        this.#put({ tenant, clusterId, state: vacate(state) });
        silent.push({ clusterId, epoch, replica: state.replica });
      } else {
        this.#forget(clusterId, epoch);
        silent.push({ clusterId, epoch });
      }
    }
    return silent;
  }

  #put(entry: ClusterEntry): void {
    const { tenant } = entry;
    const before = this.get(entry.clusterId);
    this.#entries.set(entry.clusterId, entry);
    addTo(this.#occupied, tenant, Number(isCluster(entry.state)) - Number(isCluster(before)));
    addTo(this.#withoutUp, tenant, Number(lacksUp(entry.state)) - Number(lacksUp(before)));
  }
}

function lacksUp(state: ClusterState | undefined): boolean {
  return state !== undefined && state.upAtMs === undefined;
}

function addTo(counts: Map<string, number>, tenant: string, change: number): void {
  if (change === 0) return;
  const count = (counts.get(tenant) ?? 0) + change;
  if (count === 0) counts.delete(tenant);
  else counts.set(tenant, count);
}
