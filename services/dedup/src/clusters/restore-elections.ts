import { type Claim, lastRecordBefore, type LogRecord, type RecordReader } from '@tandem/log';
import type { SettingsScope } from '@tandem/records';
import { type Clock, inTurn } from '@tandem/runtime/time';

import { ClusterSilences } from '../election/cluster-silences.ts';
import { ElectionTable } from '../election/election-table.ts';
import type { ClusterName } from '../replica-record.ts';
import { type OfferedSettings, PartitionSettings } from '../settings/partition-settings.ts';
import type { DecisionSettings, DedupTopics, WorkSettings } from '../settings/settings.ts';
import { electedFrom, readClusters, type StateLoader, type StoredClusters } from './stored-clusters.ts';

/** The state that every claimed partition has. */
export interface ClaimState {
  /** The input topic. */
  readonly scope: SettingsScope;
  readonly activeSettings: PartitionSettings;
  /** This is false for a new partition, which starts with the configured settings. */
  readonly settingsAreWritten: boolean;
  readonly elections: ElectionTable;
  readonly silences: ClusterSilences;
  /** The names of the clusters by id. */
  readonly names: Map<string, ClusterName>;
}

export interface TakeOverOptions {
  readonly reader: RecordReader;
  readonly claim: Claim;
  readonly clock: Clock;
  readonly topics: DedupTopics;
  readonly settings: WorkSettings;
  /** The initial settings for a partition that has none. */
  readonly configured: OfferedSettings;
  /** Counts a tenant's clusters in other partitions. */
  readonly clustersElsewhere: (tenant: string, clusterId: string) => number;
  /** Receives each unreadable record, which is then skipped. */
  readonly onUnreadable: (topic: string, offset: number, problem: string) => void;
}

interface RestoredElections extends Pick<StoredClusters, 'clusters' | 'senders'> {
  readonly state: ClaimState;
  readonly checkpoints: readonly Checkpoint[];
}

/**
 * Restores the settings and the elections of one input topic as they were last stored in `clusters`. `HeaderReplay`
 * then brings them up to the committed position.
 */
export async function restoreElections(
  { reader, claim, topics, settings, configured, clustersElsewhere, onUnreadable }: TakeOverOptions,
  scope: SettingsScope,
  loader: StateLoader,
): Promise<RestoredElections> {
  const source = { topic: topics.clusters, partition: claim.partition, signal: claim.signal };
  const { changes, forgotten, senders, clusters: all } = await readClusters(reader, source, onUnreadable, loader);
  const activeSettings = PartitionSettings.restore(changes[scope], { ...configured, fromOffset: claim.position });
  const { elections: general, overrides = [] } = activeSettings.current;
  const elections = new ElectionTable(general, { clustersElsewhere, overrides, forgottenEpoch: forgotten[scope] });
  const clusters = electedFrom(scope, all, settings);
  const names = new Map<string, ClusterName>();
  const checkpoints: Checkpoint[] = [];
  const silences = new ClusterSilences();
  for (const [clusterId, { tenant, cluster, state, sourceOffset, unheardMs }] of clusters) {
    silences.restore(clusterId, state, unheardMs);
    names.set(clusterId, { tenant, cluster });
    elections.restore({ tenant, clusterId, state });
    if (state.kind === 'elected') checkpoints.push({ streamId: clusterId, sourceOffset, atMs: state.heardAtMs });
  }
  const settingsAreWritten = changes[scope] !== undefined;
  const state = { scope, activeSettings, settingsAreWritten, elections, silences, names };
  return { state, clusters, senders, checkpoints };
}

/** A range of the input that may hold records newer than a stream's stored state. */
interface ReplayRange {
  readonly streamId: string;
  /** The offset after the record at which the state was stored. */
  readonly from: number;
  /** The clock at that record, Unix ms. */
  readonly clockMs: number;
  /** Any record of the stream from this time on would have stored its state again, Unix ms. */
  readonly untilMs: number;
}

interface HeaderReplayOptions extends Pick<TakeOverOptions, 'reader' | 'claim' | 'clock'> {
  readonly state: ClaimState;
  readonly recall: RecordReplayer;
}

/**
 * Applies an already processed record to the restored state.
 *
 * @param clockMs the partition's clock at the record, Unix ms
 * @param isOpen checks whether the record is newer than a stream's stored state
 */
export type RecordReplayer = (record: LogRecord, clockMs: number, isOpen: (streamId: string) => boolean) => void;

/** Replays the records between each stream's checkpoint and the committed position. */
export class HeaderReplay {
  readonly #options: HeaderReplayOptions;
  readonly #ranges: readonly ReplayRange[];
  /** The streams whose range has begun. */
  readonly #open = new Set<string>();
  readonly #isOpen = (streamId: string): boolean => this.#open.has(streamId);
  #at = 0;
  #untilMs = 0;
  #clockMs = 0;

  constructor(options: HeaderReplayOptions, checkpoints: readonly Checkpoint[]) {
    this.#options = options;
    // A settings change stores every stream, so the whole replay runs under the latest settings.
    this.#ranges = replayRanges(checkpoints, options.state.activeSettings.current);
  }

  async run(): Promise<void> {
    const { reader, claim } = this.#options;
    for (let range = this.#ranges[0]; range !== undefined; range = this.#ranges[this.#at]) {
      this.#clockMs = range.clockMs;
      this.#untilMs = range.untilMs;
      await this.#read(range.from);
    }
    const last = await lastRecordBefore(reader, claim, claim.position);
    if (last !== undefined) this.#options.state.elections.recallTime(Math.max(this.#clockMs, last.timestampMs));
  }

  /** Reads from an offset until every range that began along the way has ended. */
  async #read(from: number): Promise<void> {
    const { reader, claim, clock, recall } = this.#options;
    const { topic, partition, signal, position } = claim;
    this.#openRanges(from);
    for await (const batch of reader.read({ topic, partition, from, until: position, signal })) {
      for (const record of batch.records) {
        this.#clockMs = Math.max(this.#clockMs, record.timestampMs);
        this.#openRanges(record.offset);
        if (this.#clockMs >= this.#untilMs) return;
        await inTurn(() => recall(record, this.#clockMs, this.#isOpen), clock);
      }
    }
    signal.throwIfAborted();
    this.#openRanges(Infinity);
  }

  #openRanges(offset: number): void {
    for (let next = this.#ranges[this.#at]; next !== undefined && next.from <= offset;) {
      this.#open.add(next.streamId);
      this.#untilMs = Math.max(this.#untilMs, next.untilMs);
      next = this.#ranges[++this.#at];
    }
  }
}

/** The point at which a stream's state was last stored. */
export interface Checkpoint {
  readonly streamId: string;
  /** The offset of the record at which it was stored. `atMs` is that record's log time. */
  readonly sourceOffset: number;
  readonly atMs: number;
}

function replayRanges(
  checkpoints: readonly Checkpoint[],
  { elections, overrides = [] }: DecisionSettings,
): readonly ReplayRange[] {
  const { updateTimeoutMs, updateTimeoutJitterMs, failoverTimeoutMs } = elections;
  const timeoutsMs = overrides.map(({ settings }) => settings.failoverTimeoutMs ?? 0);
  // Earlier settings may have spaced announcements further apart.
  const rangeMs = Math.max(updateTimeoutMs + updateTimeoutJitterMs, failoverTimeoutMs, ...timeoutsMs);
  const ranges = checkpoints.map(({ streamId, sourceOffset, atMs }): ReplayRange => {
    return { streamId, from: sourceOffset + 1, clockMs: atMs, untilMs: atMs + rangeMs };
  });
  return ranges.sort((a, b) => a.from - b.from);
}
