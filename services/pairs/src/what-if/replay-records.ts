import { readTopic } from '@tandem/admin/read-topic';
import { judgedHeartbeat, judgedRecord, readCommand } from '@tandem/dedup';
import {
  type ElectionSettings,
  isElectable,
  type JudgedRecord,
  logTimeOf,
  type OperatorCommand,
  setsClockBack,
} from '@tandem/dedup/election';
import type { LogRecord, RecordReader } from '@tandem/log';
import { MAX_SHARDS } from '@tandem/prometheus/series';
import {
  clusterIdOf,
  type Command,
  commandRecord,
  decodeSamplesHeaders,
  heartbeatRecord,
  isBody,
  isCommand,
  isSettings,
  type SettingsScope,
} from '@tandem/records';

import type { ClusterName } from '../clusters/cluster-name.ts';
import type { ElectionReplay } from './election-replay.ts';
import type { SettingsTimeline } from './settings-timeline.ts';

/** Receives the completed fraction, from 0 to 1. */
export type ProgressListener = (done: number) => void;

interface ReplayRequest extends ClusterName {
  /** Whether `samples` or `heartbeats` is replayed. */
  readonly of: SettingsScope;
  /** The full name of that topic. */
  readonly topic: string;
  readonly partition: number;
  /** The first offset read. Records before `judgedFrom` only warm up the state. */
  readonly from: number;
  readonly judgedFrom: number;
  readonly until: number;
  /** The replays must start with the settings active at `from`. */
  readonly replays: readonly ElectionReplay[];
  readonly timeline: SettingsTimeline;
  readonly onProgress: ProgressListener;
}

export interface ReplayRead {
  /** The number of the cluster's records in the range. */
  readonly judged: number;
  /** The append times of the partition's first and last record in the range, Unix ms. */
  readonly firstMs: number | null;
  readonly lastMs: number | null;
  /** The number of records skipped because they are unreadable. */
  readonly unreadable: number;
  /** An upper bound on the records that retention deleted during the read. */
  readonly lost: number;
}

/**
 * Feeds a range of `samples` or `heartbeats` to all replays in one pass, without decoding remote-write bodies. Each
 * record is judged with the settings active at its offset.
 */
export async function replayRecords(reader: RecordReader, request: ReplayRequest): Promise<ReplayRead> {
  const { topic, partition, from, until, onProgress } = request;
  const run = new ReplayRun(request);
  if (from >= until) return run.read;
  for await (const batch of reader.read({ topic, partition, from, until })) {
    const { lostFrom, records, nextOffset } = batch;
    if (lostFrom !== undefined) run.lost((records[0]?.offset ?? nextOffset) - lostFrom);
    for (const record of records) run.process({ ...record, timestampMs: logTimeOf(record) });
    onProgress((nextOffset - from) / (until - from));
  }
  return run.read;
}

class ReplayRun {
  readonly #request: ReplayRequest;
  readonly #clusterId: string;
  #active: ElectionSettings;
  #clockMs = -Infinity;
  #judged = 0;
  #firstMs: number | null = null;
  #lastMs: number | null = null;
  #unreadable = 0;
  #lost = 0;

  constructor(request: ReplayRequest) {
    this.#request = request;
    this.#clusterId = clusterIdOf(request.tenant, request.cluster);
    this.#active = request.timeline.at(request.from);
  }

  get read(): ReplayRead {
    return {
      judged: this.#judged,
      firstMs: this.#firstMs,
      lastMs: this.#lastMs,
      unreadable: this.#unreadable,
      lost: this.#lost,
    };
  }

  lost(count: number): void {
    this.#lost += count;
  }

  process(record: LogRecord): void {
    if (setsClockBack(record, this.#clockMs)) {
      this.#clockMs = record.timestampMs;
      for (const replay of this.#request.replays) replay.setBack(this.#clockMs);
    }
    this.#clockMs = Math.max(this.#clockMs, record.timestampMs);
    const isJudged = record.offset >= this.#request.judgedFrom;
    this.#configure(record.offset);
    if (isJudged) this.#advance();
    if (isSettings(record.headers)) this.#request.timeline.observe(record);
    else if (!isCommand(record.headers)) this.#observe(record, isJudged);
    else if (isJudged) this.#applyCommand(record);
  }

  #configure(offset: number): void {
    const active = this.#request.timeline.at(offset);
    if (active === this.#active) return;
    this.#active = active;
    for (const replay of this.#request.replays) replay.configure(active);
  }

  #observe(record: LogRecord, isJudged: boolean): void {
    const seen = this.#recordOfCluster(record);
    if (seen === undefined) return;
    for (const replay of this.#request.replays) {
      if (isJudged) replay.judge(seen, record.offset);
      else replay.recall(seen);
    }
    if (isJudged) this.#judged++;
  }

  #advance(): void {
    this.#firstMs ??= this.#clockMs;
    this.#lastMs = this.#clockMs;
    for (const replay of this.#request.replays) replay.advance(this.#clockMs);
  }

  /** Only commands within the range are applied. The initial state already reflects earlier ones. */
  #applyCommand(record: LogRecord): void {
    const decoded = decodeCommand(record);
    if (decoded === undefined) {
      this.#unreadable++;
      return;
    }
    const { tenant, cluster } = this.#request;
    if (decoded.tenant !== tenant || decoded.cluster !== cluster) return;
    for (const replay of this.#request.replays) {
      replay.applyOperatorCommand({ tenant, clusterId: this.#clusterId }, decoded.command, record.offset);
    }
  }

  #recordOfCluster(record: LogRecord): JudgedRecord | undefined {
    const judged =
      this.#request.of === 'samples' ? sampleRecord(record, this.#clockMs) : heartbeat(record, this.#clockMs);
    if (judged === 'unreadable') {
      this.#unreadable++;
      return undefined;
    }
    return judged?.clusterId === this.#clusterId ? judged : undefined;
  }
}

/** Undefined for a record that plays no part in elections. */
type ElectionInput = JudgedRecord | 'unreadable' | undefined;

function sampleRecord(record: LogRecord, clockMs: number): ElectionInput {
  if (!isBody(record.headers)) return undefined;
  const decoded = decodeSamplesHeaders(record.headers);
  if (!decoded.ok) return 'unreadable';
  // The shards of a spread cluster follow its heartbeats.
  return decoded.headers.shard === undefined ? judgedRecord(decoded.headers, clockMs) : undefined;
}

function heartbeat(record: LogRecord, clockMs: number): ElectionInput {
  const decoded = heartbeatRecord.decode(record);
  if (!decoded.ok) return 'unreadable';
  const { replica, shards } = decoded.value;
  if (shards < 1 || shards > MAX_SHARDS) return 'unreadable';
  return isElectable(replica) ? judgedHeartbeat(record, decoded.value, clockMs) : undefined;
}

interface DecodedCommand extends ClusterName {
  readonly command: OperatorCommand;
}

/** Decodes an operator command. Returns undefined if the record is unreadable. */
function decodeCommand(record: LogRecord): DecodedCommand | undefined {
  const received = readCommand(record);
  if (typeof received === 'string') return undefined;
  const { tenant, cluster } = received.stored;
  return { tenant, cluster, command: received.command };
}

interface PinQuery extends ClusterName {
  /** A pin ends with its epoch. */
  readonly epoch: number;
  /** Commands at or after this offset of `samples` are ignored. */
  readonly beforeOffset: number;
}

/** Looks up in `commands` whether an epoch's replica was pinned. @throws {LogError} `unknown-topic` */
export async function wasPinned(reader: RecordReader, topic: string, query: PinQuery): Promise<boolean> {
  let newestOffset = -1;
  let pinned = false;
  const apply = (record: LogRecord): void => {
    if (isSettings(record.headers)) return;
    const decoded = commandRecord.decode(record);
    if (!decoded.ok || !matchesEpoch(decoded.value, query)) return;
    const { outcome, sourceOffset } = decoded.value;
    const offset = sourceOffset ?? Infinity;
    if ((outcome !== 'pinned' && outcome !== 'released') || offset >= query.beforeOffset || offset < newestOffset)
      return;
    newestOffset = offset;
    pinned = outcome === 'pinned';
  };
  await readTopic(reader, { topic, apply });
  return pinned;
}

function matchesEpoch({ tenant, cluster, epoch }: Command, query: PinQuery): boolean {
  return tenant === query.tenant && cluster === query.cluster && epoch === query.epoch;
}
