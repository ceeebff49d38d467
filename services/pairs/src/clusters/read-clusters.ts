import { readTopic } from '@tandem/admin/read-topic';
import { compareText } from '@tandem/admin/text/words';
import { decodeLife, type ReplicaScore, scoresOf, UNPAIRED_SILENT_MS } from '@tandem/dedup/election';
import type { LogRecord, RecordReader } from '@tandem/log';
import { vouchedAtMs } from '@tandem/prometheus/series';
import {
  agentRecord,
  type Cluster,
  clusterRecord,
  forgottenRecord,
  isSettings,
  type Sender,
  senderRecord,
  type SettingsScope,
  type Shard,
  shardRecord,
} from '@tandem/records';

import type { ClusterName } from './cluster-name.ts';

/** A cluster's latest state in the `clusters` topic. Times are log time, Unix ms. */
export interface ClusterState extends ClusterName {
  /** The elected replica, or null if the cluster is vacant. */
  readonly replica: string | null;
  /** Whether an operator has pinned the elected replica. */
  readonly pinned: boolean;
  readonly epoch: number;
  readonly electedAtMs: number | null;
  readonly receivedAtMs: number | null;
  /** The newest record from any replica. */
  readonly heardAtMs: number;
  /** For how long the elected replica had been silent by then, while others were sending. */
  readonly silentMs: number;
  /** Null if the cluster is vacant. */
  readonly failoverTimeoutMs: number | null;
  readonly replicas: readonly ReplicaStatus[];
  /** The first sample timestamp that the epoch covers, or null if there is no lower bound. */
  readonly fromTimestampMs: number | null;
  readonly partition: number;
  /** 1 unless the cluster is spread. */
  readonly shards: number;
  /** The offset that this state reflects, in `samples` or, for a spread cluster, in `heartbeats`. */
  readonly sourceOffset: number;
  /** While its clock says that it is behind, the time up to which its samples are complete. */
  readonly behindMs: number | null;
  /** While its clock says that it is silent, for how long. */
  readonly unheardMs: number | null;
  /** When its own senders were last heard, if those of other clusters use its name too. It is 0 if only they do. */
  readonly ownHeardAtMs?: number | undefined;
  /** The log time of its last `up`, if it has sent any. */
  readonly upAtMs?: number | undefined;
}

/** A cluster whose senders have no replica label. */
export interface AgentState extends ClusterName, Pick<Sender, 'sinceMs' | 'heardAtMs'> {
  /** While its clock says that it is silent, for how long. */
  readonly unheardMs: number | null;
}

export interface ClustersSnapshot {
  /** Sorted by tenant, then by cluster. */
  readonly clusters: readonly ClusterState[];
  /** The unpaired senders, sorted by tenant. */
  readonly senders: readonly Sender[];
  /** Sorted by tenant, then by cluster. */
  readonly agents: readonly AgentState[];
  /** The number of clusters omitted because their newest record is unreadable. Older records would be out of date. */
  readonly unreadable: number;
}

/** Reads the `clusters` topic to its current end. @throws {LogError} `unknown-topic` */
export async function readClusters(reader: RecordReader, topic: string): Promise<ClustersSnapshot> {
  const table = new ClusterTable();
  await readTopic(reader, { topic, apply: (record, partition) => table.apply(record, partition) });
  return table.snapshot();
}

/** The newest record of each key in the `clusters` topic. */
export class ClusterTable {
  readonly #newest = new Map<string, ClusterState | 'unreadable'>();
  readonly #senders = new Map<string, Sender>();
  readonly #agents = new Map<string, AgentState>();
  readonly #shards = new Map<string, Shard>();

  apply(record: LogRecord, partition: number): void {
    if (isSettings(record.headers) || forgottenRecord.is(record.headers)) return;
    const key = `${partition}/${keyText(record.key)}`;
    if (record.value === null) {
      this.#newest.delete(key);
      this.#senders.delete(key);
      this.#agents.delete(key);
      this.#shards.delete(key);
    } else if (shardRecord.is(record.headers)) {
      const decoded = shardRecord.decode(record);
      if (decoded.ok) this.#shards.set(key, decoded.value);
    } else if (senderRecord.is(record.headers)) {
      const decoded = senderRecord.decode(record);
      if (decoded.ok) this.#senders.set(key, decoded.value);
    } else if (agentRecord.is(record.headers)) {
      const decoded = agentRecord.decode(record);
      if (!decoded.ok) return;
      const { tenant, cluster, sinceMs, heardAtMs, unheardMs } = decoded.value;
      this.#agents.set(key, { tenant, cluster, sinceMs, heardAtMs, unheardMs });
    } else this.#newest.set(key, decodeState(record, partition) ?? 'unreadable');
  }

  snapshot(): ClustersSnapshot {
    const readable = [...this.#newest.values()].filter((state) => state !== 'unreadable');
    const clusters = readable.map((state) => withShards(state, this.#shards.values()));
    const senders = [...this.#senders.values()].toSorted((a, b) => compareText(a.tenant, b.tenant));
    const agents = [...this.#agents.values()].toSorted(byName);
    return { clusters: clusters.toSorted(byName), senders, agents, unreadable: this.#newest.size - readable.length };
  }
}

function decodeState(record: LogRecord, partition: number): ClusterState | undefined {
  const decoded = clusterRecord.decode(record);
  if (!decoded.ok) return undefined;
  const { tenant, cluster, replica, pinned, epoch, electedAtMs, receivedAtMs, ...rest }: Cluster = decoded.value;
  const { fromTimestampMs, sourceOffset, shards, failoverTimeoutMs, heardAtMs, silentMs } = rest;
  return {
    tenant,
    cluster,
    replica,
    pinned,
    epoch,
    electedAtMs,
    receivedAtMs,
    heardAtMs,
    silentMs,
    failoverTimeoutMs,
    fromTimestampMs,
    partition,
    shards,
    sourceOffset,
    replicas: replicaStatuses(decoded.value),
    behindMs: rest.behindMs,
    unheardMs: rest.unheardMs,
    ownHeardAtMs: rest.hasSenders ? rest.own?.heardAtMs : 0,
    upAtMs: rest.upAtMs ?? undefined,
  };
}

/** Checks that a cluster is more than a label on series that the senders of other clusters scrape. */
export function hasOwnSenders({ ownHeardAtMs }: ClusterState): boolean {
  return ownHeardAtMs !== 0;
}

/** Returns the earlier of a log time and that at which the cluster's own senders were last heard. */
export function withoutGuests<Time extends number | null>(state: ClusterState, timeMs: Time): Time | number {
  if (timeMs === null || !hasOwnSenders(state)) return timeMs;
  return vouchedAtMs(Math.min(timeMs, state.ownHeardAtMs ?? Infinity), state.upAtMs);
}

/** A spread cluster's clocks are stored with its shards. */
function withShards(state: ClusterState, shards: Iterable<Shard>): ClusterState {
  if (state.shards === 1) return state;
  const { tenant, cluster, epoch } = state;
  const own = Array.from(shards).filter(
    (shard) => shard.tenant === tenant && shard.cluster === cluster && shard.epoch === epoch,
  );
  const behind = own.flatMap(({ shard, behindMs }) => (shard < state.shards ? (behindMs ?? []) : []));
  return { ...state, behindMs: behind.length === 0 ? null : Math.min(...behind) };
}

const latin1 = new TextDecoder('latin1');

/** Latin-1 maps each byte to one character, so distinct keys never collide. */
function keyText(key: Uint8Array | null): string {
  return key === null ? '' : latin1.decode(key);
}

function byName(a: ClusterName, b: ClusterName): number {
  return compareText(a.tenant, b.tenant) || compareText(a.cluster, b.cluster);
}

/** The topic and partition whose records decide a cluster's elections. */
export interface ClusterLocation {
  /** `samples`, or `heartbeats` for a spread cluster. */
  readonly of: SettingsScope;
  readonly partition: number;
  /** 1 unless the cluster is spread. */
  readonly shards: number;
}

/** Returns the location of the cluster's most recent state. */
export function locateCluster(clusters: readonly ClusterState[], { tenant, cluster }: ClusterName): ClusterLocation {
  const states = clusters.filter((state) => state.tenant === tenant && state.cluster === cluster);
  const newest = states.reduce<ClusterState | undefined>(
    (latest, state) => ((state.receivedAtMs ?? 0) > (latest?.receivedAtMs ?? -1) ? state : latest),
    undefined,
  );
  const { partition, shards } = newest ?? { partition: 0, shards: 1 };
  return { of: shards > 1 ? 'heartbeats' : 'samples', partition, shards };
}

/** A replica's latest recorded health. */
export interface ReplicaStatus extends ReplicaScore {
  readonly replica: string;
  /** Log time of its newest record, Unix ms. */
  readonly lastRecordMs: number;
  /** The sender verdict, or null if the replica has not been observed for long enough. */
  readonly verdict: string | null;
  /** The clock skew in ms, or 0 if its clock is not ahead. */
  readonly aheadMs: number;
  /** For how long it usually sends nothing, or 0 if unknown. */
  readonly usualPauseMs: number;
}

/** Scores a cluster's replicas and sorts them by name. */
function replicaStatuses({ replicas, heardAtMs, verdicts }: Cluster): readonly ReplicaStatus[] {
  const seen = replicas.map(decodeLife);
  const scores = scoresOf(seen, heardAtMs);
  return seen
    .map((life) => {
      const { replica, lastRecordMs } = life;
      const { verdict = null, aheadMs = 0 } = verdicts.find((entry) => entry.replica === replica) ?? {};
      return { replica, lastRecordMs, ...scores(replica), verdict, aheadMs, usualPauseMs: life.expectedPauseMs };
    })
    .toSorted((a, b) => (a.replica < b.replica ? -1 : 1));
}

/** Whether an unpaired sender still sends. Dedup does not expire a silent one while its partition is idle. */
export function isStillSending({ heardAtMs }: Sender, nowMs: number): boolean {
  // The limit is doubled because the stored time can itself be a few minutes old.
  return nowMs - heardAtMs <= 2 * UNPAIRED_SILENT_MS;
}
