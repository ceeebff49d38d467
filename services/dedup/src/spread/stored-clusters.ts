import { UnpairedSenders, type UnpairedSender } from '../election/unpaired-senders.ts';
import { type VacantState } from '../election/cluster-state.ts';
import {
  clusterId,
  forgottenRecord,
  forgottenScope,
  isSettings,
  senderId,
  senderRecord,
  settingsScope,
  shardId,
  shardRecord,
  spreadTable,
  type SettingsScope,
} from '@tandem/records';
import { type LogRecord, type PartitionSource, readToBarrier, type RecordReader } from '@tandem/log';

import { keyText } from '../bytes.ts';
import { readCluster, type StoredCluster } from '../cluster-records.ts';
import { type StoredSettings } from '../in-force/partition-settings.ts';
import { readInForce } from '../in-force/settings-records.ts';
import { type WorkSettings } from '../settings.ts';
import { readShard, type StoredShard } from './shard-records.ts';

export interface StoredClusters {
  /** The clusters by id. */
  readonly clusters: ReadonlyMap<string, StoredCluster>;
  readonly shards: ReadonlyMap<string, StoredShard>;
  readonly senders: UnpairedSenders;
  /** The stored settings of each input topic, oldest first. An empty list means that they are unreadable. */
  readonly changes: Readonly<Partial<Record<SettingsScope, readonly StoredSettings[]>>>;
  /** The highest epoch among the forgotten clusters of each input topic, or 0. */
  readonly forgotten: Readonly<Record<SettingsScope, number>>;
}

/** Receives each unreadable record, which is then skipped. */
export type OnUnreadable = (topic: string, offset: number, problem: string) => void;

/**
 * Reads a partition of `clusters` to its end.
 *
 * @param intercept sees each state record first, and returns true if it has consumed the record
 */
export async function readClusters(
  reader: RecordReader,
  source: PartitionSource,
  onUnreadable: OnUnreadable,
): Promise<StoredClusters> {
  const clusters = new Map<string, StoredCluster>();
  const shards = new Map<string, StoredShard>();
  const senders = new Map<string, UnpairedSender>();
  const changes: Partial<Record<SettingsScope, readonly StoredSettings[]>> = {};
  const forgotten = { samples: 0, heartbeats: 0 };
  const apply = (record: LogRecord): void => {
    if (isSettings(record.headers)) {
      const onProblem = (problem: string): void => onUnreadable(source.topic, record.offset, problem);
      changes[settingsScope(record.key)] = readInForce(record, onProblem);
      return;
    }
    if (forgottenRecord.is(record.headers)) {
      const decoded = forgottenRecord.decode(record);
      if (decoded.ok) forgotten[forgottenScope(record.key)] = decoded.value.epoch;
      else onUnreadable(source.topic, record.offset, decoded.problem);
      return;
    }
    const key = keyText(record.key);
    const stored = record.value === null ? undefined : readStored(record);
    if (typeof stored === 'string') onUnreadable(source.topic, record.offset, stored);
    else if (stored === undefined) {
      clusters.delete(key);
      shards.delete(key);
      senders.delete(key);
    } else if ('heardAtMs' in stored) senders.set(key, stored);
    else if ('shard' in stored) shards.set(key, stored);
    else clusters.set(key, stored);
  };
  const { start } = await reader.bounds(source.topic, source.partition);
  await readToBarrier(reader, source, start, apply);
  source.signal.throwIfAborted();
  return {
    changes,
    forgotten,
    clusters: new Map(Array.from(clusters.values(), (each) => [clusterId(each.tenant, each.cluster), each])),
    shards: new Map(Array.from(shards.values(), (each) => [shardId(each.tenant, each.cluster, each.shard), each])),
    senders: unpairedOf(senders.values()),
  };
}

/** Decodes a cluster or a sender, or returns an error message. */
function readStored(record: LogRecord): StoredCluster | StoredShard | UnpairedSender | string {
  if (shardRecord.is(record.headers)) return readShard(record);
  if (!senderRecord.is(record.headers)) return readCluster(record);
  const decoded = senderRecord.decode(record);
  return decoded.ok ? decoded.value : decoded.problem;
}

function unpairedOf(stored: Iterable<UnpairedSender>): UnpairedSenders {
  const senders = new UnpairedSenders();
  for (const sender of stored) senders.restore(senderId(sender.tenant, sender.cluster, sender.replica), sender);
  return senders;
}

/**
 * Selects the clusters that the configuration elects from one topic. A cluster that was stored for the other topic
 * becomes vacant and keeps only its epoch.
 */
export function electedFrom(
  topic: 'samples' | 'heartbeats',
  clusters: ReadonlyMap<string, StoredCluster>,
  { spread = [] }: Pick<WorkSettings, 'spread'>,
): ReadonlyMap<string, StoredCluster> {
  const shardsOf = spreadTable(spread);
  const own = new Map<string, StoredCluster>();
  for (const [id, stored] of clusters) {
    const isSpread = shardsOf(stored.tenant, stored.cluster) > 1;
    if (isSpread !== (topic === 'heartbeats')) continue;
    own.set(id, stored.shards > 1 === isSpread ? stored : vacated(stored));
  }
  return own;
}

function vacated(stored: StoredCluster): StoredCluster {
  const { epoch, fromTimestampMs, heardAtMs } = stored.state;
  const state: VacantState = { kind: 'vacant', epoch, fromTimestampMs, heardAtMs };
  return { ...stored, shards: 1, seams: [], fills: [], watch: null, state };
}
