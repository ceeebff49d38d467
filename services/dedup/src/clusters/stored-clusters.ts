import { type LogRecord, type PartitionSource, readToBarrier, type RecordReader } from '@tandem/log';
import {
  clusterIdOf,
  forgottenRecord,
  forgottenScope,
  isSettings,
  senderId,
  senderRecord,
  settingsScope,
  type SettingsScope,
  shardCountLookup,
} from '@tandem/records';

import { vacate } from '../election/cluster-state.ts';
import { Replicas } from '../election/replicas.ts';
import { keyText } from '../replica-record.ts';
import { type UnpairedSender, UnpairedSenders } from '../senders/unpaired-senders.ts';
import type { StoredSettings } from '../settings/partition-settings.ts';
import { decodeActiveSettings } from '../settings/settings-records.ts';
import type { WorkSettings } from '../settings/settings.ts';
import { readCluster, type StoredCluster } from './cluster-records.ts';

export interface StoredClusters {
  /** The clusters by id. */
  readonly clusters: ReadonlyMap<string, StoredCluster>;
  readonly senders: UnpairedSenders;
  /** The stored settings of each input topic, oldest first. An empty list means that they are unreadable. */
  readonly changes: Readonly<Partial<Record<SettingsScope, readonly StoredSettings[]>>>;
  /** The highest epoch among the forgotten clusters of each input topic, or 0. */
  readonly forgotten: Readonly<Record<SettingsScope, number>>;
}

/** Receives each unreadable record, which is then skipped. */
type OnUnreadable = (topic: string, offset: number, problem: string) => void;

/** Loads the kinds of state that a higher layer keeps in `clusters`. */
export interface StateLoader {
  /** Sees each state record and tombstone first. Returns true if it has consumed the record. */
  load(record: LogRecord, onProblem: (problem: string) => void): boolean;
}

/** Reads a partition of `clusters` to its end. */
export async function readClusters(
  reader: RecordReader,
  source: PartitionSource,
  onUnreadable: OnUnreadable,
  loader: StateLoader,
): Promise<StoredClusters> {
  const clusters = new Map<string, StoredCluster>();
  const senders = new Map<string, UnpairedSender>();
  const changes: Partial<Record<SettingsScope, readonly StoredSettings[]>> = {};
  const forgotten = { samples: 0, heartbeats: 0 };
  const apply = (record: LogRecord): void => {
    const onProblem = (problem: string): void => onUnreadable(source.topic, record.offset, problem);
    if (isSettings(record.headers)) {
      changes[settingsScope(record.key)] = decodeActiveSettings(record, onProblem);
      return;
    }
    if (forgottenRecord.is(record.headers)) {
      const decoded = forgottenRecord.decode(record);
      if (decoded.ok) forgotten[forgottenScope(record.key)] = decoded.value.epoch;
      else onProblem(decoded.problem);
      return;
    }
    if (loader.load(record, onProblem)) return;
    const key = keyText(record.key);
    const stored = record.value === null ? undefined : readStored(record);
    if (typeof stored === 'string') onProblem(stored);
    else if (stored === undefined) {
      clusters.delete(key);
      senders.delete(key);
    } else if ('heardAtMs' in stored) senders.set(key, stored);
    else clusters.set(key, stored);
  };
  const { start } = await reader.bounds(source.topic, source.partition);
  await readToBarrier(reader, source, start, apply);
  source.signal.throwIfAborted();
  return {
    changes,
    forgotten,
    clusters: new Map(Array.from(clusters.values(), (entry) => [clusterIdOf(entry.tenant, entry.cluster), entry])),
    senders: restoreUnpaired(senders.values()),
  };
}

/** Decodes a cluster or a sender, or returns an error message. */
function readStored(record: LogRecord): StoredCluster | UnpairedSender | string {
  if (!senderRecord.is(record.headers)) return readCluster(record);
  const decoded = senderRecord.decode(record);
  return decoded.ok ? decoded.value : decoded.problem;
}

function restoreUnpaired(stored: Iterable<UnpairedSender>): UnpairedSenders {
  const senders = new UnpairedSenders();
  for (const sender of stored) senders.restore(senderId(sender.tenant, sender.cluster, sender.replica), sender);
  return senders;
}

/**
 * Selects the clusters that the configuration elects from one topic. A cluster that was stored for the other topic
 * becomes vacant and keeps only its epoch.
 */
export function electedFrom(
  topic: SettingsScope,
  clusters: ReadonlyMap<string, StoredCluster>,
  { spread = [] }: Pick<WorkSettings, 'spread'>,
): ReadonlyMap<string, StoredCluster> {
  const shardsOf = shardCountLookup(spread);
  const elected = new Map<string, StoredCluster>();
  for (const [clusterId, stored] of clusters) {
    const isSpread = shardsOf(stored.tenant, stored.cluster) > 1;
    if (isSpread !== (topic === 'heartbeats')) continue;
    // An earlier version kept a forgotten cluster, with epoch 0, until it had read its seams.
    if (!isSpread && stored.state.epoch === 0) continue;
    elected.set(clusterId, stored.shards > 1 === isSpread ? stored : vacated(stored));
  }
  return elected;
}

function vacated(stored: StoredCluster): StoredCluster {
  const replicas = new Replicas();
  const merge = { replicas, historyMs: Infinity, fill: undefined };
  return { ...stored, shards: 1, merge, state: vacate({ ...stored.state, replicas }) };
}
