import { ElectionTable } from './election/election-table.ts';
import { ScrapeSteps } from './election/scrape-steps.ts';
import { type FillStep } from './election/fill/fill-plan.ts';
import { clusterKey, decodeSamplesHeaders, shardId, shardKey } from '@tandem/records';
import { type Claim, lastRecordBefore, type LogRecord, type RecordReader } from '@tandem/log';

import { keyText } from './bytes.ts';
import { type ClusterName, type StoredCluster } from './cluster-records.ts';
import { DedupedHistory } from './deduped-history.ts';
import { EmittedSamples } from './emitted-samples.ts';
import { ClusterFills } from './fill/cluster-fills.ts';
import { targetRecordOf } from './fill/target-record.ts';
import { PartitionSettings, type OfferedSettings } from './in-force/partition-settings.ts';
import { judgedRecord } from './judged-record.ts';
import { readOpenLedger } from './ledger/open-ledger.ts';
import { type PartitionState } from './partition-state.ts';
import { type OpenSeam } from './seam/open-seam.ts';
import { type DecisionSettings, type DedupTopics, type WorkSettings } from './settings.ts';
import { type FollowedShard } from './spread/shard-followers.ts';
import { electedFrom, readClusters, type StoredClusters } from './spread/stored-clusters.ts';

export interface TakeOverOptions {
  readonly reader: RecordReader;
  readonly claim: Claim;
  readonly topics: DedupTopics;
  readonly settings: WorkSettings;
  /** The initial settings for a partition that has none. */
  readonly configured: OfferedSettings;
  /** Counts a tenant's clusters in other partitions. */
  readonly clustersElsewhere: (tenant: string, cluster: string) => number;
  /** Receives each unreadable record, which is then skipped. */
  readonly onUnreadable: (topic: string, offset: number, problem: string) => void;
}

/**
 * Rebuilds a partition's state as of its committed position. Elections come from `clusters` and the later headers in
 * `samples`, and the series index comes from `deduped`. The claim has fenced the previous owner, so nothing is missed.
 */
export async function takeOver(options: TakeOverOptions): Promise<PartitionState> {
  const { reader, claim, topics, settings, onUnreadable } = options;
  const { partition, signal } = claim;
  const { changes, forgotten, ...read } = await readClusters(
    reader,
    { topic: topics.clusters, partition, signal },
    onUnreadable,
  );
  const stored = electedFrom('samples', read.clusters, settings);
  const begun = { ...options.configured, fromOffset: claim.position };
  const inForce = PartitionSettings.takenOver(changes.samples, begun);
  const elections = electionsOf(options, inForce.current, forgotten.samples);
  const names = new Map<string, ClusterName>();
  const seams = new Map<string, readonly OpenSeam[]>();
  const fills = new ClusterFills(() => inForce.current);
  const fillSteps = new Map<string, readonly FillStep[]>();
  for (const [id, { tenant, cluster, state, seams: open, ...watched }] of stored) {
    names.set(id, { tenant, cluster });
    // A forgotten cluster only has its catch-ups left to finish.
    if (state.epoch > 0) elections.restore({ tenant, cluster: id, state });
    if (open.length > 0) seams.set(id, open);
    // Fill steps of past epochs are still caught up, but they are not part of the plan.
    const current = watched.fills.filter(({ epoch }) => epoch === state.epoch);
    if (state.kind === 'elected') fills.restore(id, { ...watched, fills: current });
    if (watched.fills.length > 0) fillSteps.set(id, watched.fills);
  }
  const shards = followedOf(read.shards);
  for (const [id, { seams: open, state, ...watched }] of read.shards) {
    if (open.length > 0) seams.set(id, open);
    const current = state.kind === 'following' ? watched.fills.filter(({ epoch }) => epoch === state.epoch) : [];
    fills.restore(id, { ...watched, fills: current });
    if (watched.fills.length > 0) fillSteps.set(id, watched.fills);
  }
  const recall = samplesRecaller({ elections, fills, shards });
  const heard = [...heardOf(stored), ...heardOfShards(read.shards)];
  await new Recollection({ reader, claim, decisions: inForce.current, elections, recall }, heard).run();
  const history = new DedupedHistory({
    reader,
    source: { topic: topics.deduped, partition, signal },
    replayWindowMs: settings.replayWindowMs,
    watermark: settings.watermark,
    maxDecodedBytes: settings.maxDecodedBytes,
    onUnreadable: (offset, problem) => onUnreadable(topics.deduped, offset, problem),
  });
  const replayed = await history.replay();
  expectKeys(
    replayed.watermark,
    { clusters: stored, shards: read.shards },
    elections.nowMs - settings.watermark.patienceMs,
  );
  const settingsAreWritten = changes.samples !== undefined;
  const tallies = { topic: topics.tallies, partition, signal };
  const ledger = await readOpenLedger(reader, tallies, claim.position, (offset, problem) =>
    onUnreadable(topics.tallies, offset, problem),
  );
  const decided = { inForce, settingsAreWritten, elections, names, shards, senders: read.senders };
  return { ...decided, ledger, seams, fills, fillSteps, history, emitted: new EmittedSamples(history), ...replayed };
}

function electionsOf(
  { clustersElsewhere }: TakeOverOptions,
  { elections, overrides = [] }: DecisionSettings,
  forgottenEpoch: number,
): ElectionTable {
  return new ElectionTable(elections, { clustersElsewhere, overrides, forgottenEpoch });
}

function followedOf(stored: StoredClusters['shards']): Map<string, FollowedShard> {
  const shards = new Map<string, FollowedShard>();
  for (const [id, { tenant, cluster, shard, state, steps, atMs }] of stored) {
    shards.set(id, { name: { tenant, cluster, shard }, state, steps: ScrapeSteps.restore(steps), writtenAtMs: atMs });
  }
  return shards;
}

/** Who was let through so long ago that it is not in the replay may have most to come. Shards are not told apart by time. */
function expectKeys(
  watermark: PartitionState['watermark'],
  { clusters, shards }: Pick<StoredClusters, 'clusters' | 'shards'>,
  sinceMs: number,
): void {
  for (const { tenant, cluster, state } of clusters.values()) {
    const isWaitedFor = state.kind === 'elected' && state.receivedAtMs > sinceMs;
    if (isWaitedFor) watermark.expect(keyText(clusterKey(tenant, cluster)), state.epoch);
  }
  for (const { tenant, cluster, shard, state } of shards.values()) {
    watermark.expect(keyText(shardKey(tenant, cluster, shard)), state.epoch);
  }
}

/** A range of the input that may hold records newer than a stream's stored state. */
interface Stretch {
  readonly cluster: string;
  /** The offset after the record at which the state was stored. */
  readonly from: number;
  /** The clock at that record, Unix ms. */
  readonly clockMs: number;
  /** Any record of the stream from this time on would have stored its state again, Unix ms. */
  readonly untilMs: number;
}

/** A settings change stores every stream, so the whole replay runs under the latest settings. */
export interface RecollectionOptions extends Pick<TakeOverOptions, 'reader' | 'claim'> {
  readonly decisions: DecisionSettings;
  readonly elections: Pick<ElectionTable, 'recallTime'>;
  readonly recall: Recaller;
}

/**
 * Applies an already processed record to the restored state.
 *
 * @param clockMs the partition's clock at the record, Unix ms
 * @param isOpen checks whether the record is newer than a stream's stored state
 */
export type Recaller = (record: LogRecord, clockMs: number, isOpen: (cluster: string) => boolean) => void;

function samplesRecaller({
  elections,
  fills,
  shards,
}: Pick<PartitionState, 'elections' | 'fills' | 'shards'>): Recaller {
  return (record, clockMs, isOpen) => {
    const decoded = decodeSamplesHeaders(record.headers);
    const { headers } = decoded.ok ? decoded : {};
    if (headers?.pair === undefined) return;
    const judged = judgedRecord(record, headers, clockMs);
    if (judged === undefined) return;
    const { tenant, pair, shard } = headers;
    const id = shard === undefined ? judged.cluster : shardId(tenant, pair.cluster, shard);
    if (!isOpen(id)) return;
    // In a shard nobody is elected by its records.
    if (shard === undefined) elections.recall(judged);
    else shards.get(id)?.steps.heard({ replica: pair.replica, timestampMs: clockMs, ...headers.span });
    fills.heard({ tenant, cluster: pair.cluster }, id, targetRecordOf(headers, clockMs));
  };
}

/** Replays the records between each stream's checkpoint and the committed position. */
export class Recollection {
  readonly #options: RecollectionOptions;
  readonly #stretches: readonly Stretch[];
  /** The streams whose range has begun. */
  readonly #open = new Set<string>();
  readonly #isOpen = (cluster: string): boolean => this.#open.has(cluster);
  #at = 0;
  #untilMs = 0;
  #clockMs = 0;

  constructor(options: RecollectionOptions, heard: readonly LastHeard[]) {
    this.#options = options;
    this.#stretches = stretchesOf(heard, options.decisions);
  }

  async run(): Promise<void> {
    const { reader, claim } = this.#options;
    for (let stretch = this.#stretches[0]; stretch !== undefined; stretch = this.#stretches[this.#at]) {
      this.#clockMs = stretch.clockMs;
      this.#untilMs = stretch.untilMs;
      await this.#read(stretch.from);
    }
    const last = await lastRecordBefore(reader, claim, claim.position);
    if (last !== undefined) this.#options.elections.recallTime(last.timestampMs);
  }

  /** Reads from an offset until every range that began along the way has ended. */
  async #read(from: number): Promise<void> {
    const { reader, claim } = this.#options;
    const { topic, partition, signal, position } = claim;
    this.#begin(from);
    for await (const batch of reader.read({ topic, partition, from, until: position, signal })) {
      for (const record of batch.records) {
        this.#clockMs = Math.max(this.#clockMs, record.timestampMs);
        this.#begin(record.offset);
        if (this.#clockMs >= this.#untilMs) return;
        this.#options.recall(record, this.#clockMs, this.#isOpen);
      }
    }
    signal.throwIfAborted();
    this.#begin(Infinity);
  }

  #begin(offset: number): void {
    for (let next = this.#stretches[this.#at]; next !== undefined && next.from <= offset;) {
      this.#open.add(next.cluster);
      this.#untilMs = Math.max(this.#untilMs, next.untilMs);
      next = this.#stretches[++this.#at];
    }
  }
}

/** The point at which a stream's state was last stored. */
export interface LastHeard {
  readonly cluster: string;
  /** The offset of the record at which it was stored. `atMs` is that record's log time. */
  readonly sourceOffset: number;
  readonly atMs: number;
}

/** Returns the checkpoints of the clusters that have an elected replica. */
export function heardOf(stored: ReadonlyMap<string, StoredCluster>): readonly LastHeard[] {
  return Array.from(stored).flatMap(([cluster, { state, sourceOffset }]) =>
    state.kind === 'elected' ? [{ cluster, sourceOffset, atMs: state.heardAtMs }] : [],
  );
}

function heardOfShards(stored: StoredClusters['shards']): readonly LastHeard[] {
  return Array.from(stored, ([cluster, { sourceOffset, atMs }]) => ({ cluster, sourceOffset, atMs })).filter(
    ({ atMs }) => Number.isFinite(atMs),
  );
}

function stretchesOf(heard: readonly LastHeard[], { elections, overrides = [] }: DecisionSettings): readonly Stretch[] {
  const { updateTimeoutMs, updateTimeoutJitterMs, failoverTimeoutMs } = elections;
  const timeoutsMs = overrides.map(({ settings }) => settings.failoverTimeoutMs ?? 0);
  // Earlier settings may have spaced announcements further apart.
  const stretchMs = Math.max(updateTimeoutMs + updateTimeoutJitterMs, failoverTimeoutMs, ...timeoutsMs);
  const stretches = heard.map(({ cluster, sourceOffset, atMs }): Stretch => {
    return { cluster, from: sourceOffset + 1, clockMs: atMs, untilMs: atMs + stretchMs };
  });
  return stretches.sort((a, b) => a.from - b.from);
}
