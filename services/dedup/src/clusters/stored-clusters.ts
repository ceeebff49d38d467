import { type LogRecord, readToBarrier } from '@tandem/log';
import {
  agentRecord,
  clusterIdOf,
  forgottenRecord,
  forgottenScope,
  isSettings,
  senderId,
  senderRecord,
  settingsScope,
  shardCountLookup,
  shardRecord,
} from '@tandem/records';

import { type PartitionContext, skipUnreadable, sourceOf } from '../context.ts';
import { vacate } from '../election/cluster-state.ts';
import { decodeMerge } from '../merge/stored-merge.ts';
import { keyText } from '../replica-record.ts';
import { readAgent, type StoredAgent } from '../senders/agent-records.ts';
import { type UnpairedSender, UnpairedSenders } from '../senders/unpaired-senders.ts';
import type { SettingsChange } from '../settings/partition-settings.ts';
import { readActiveSettings } from '../settings/settings-records.ts';
import { readShard, type StoredShard } from '../spread/shard-records.ts';
import { readCluster, type StoredCluster } from './cluster-records.ts';

/** What `clusters` holds for a partition of one input topic. */
export interface StoredClusters {
  /** The clusters that the configuration elects from this topic, by id. */
  readonly clusters: ReadonlyMap<string, StoredCluster>;
  /** The stored settings, oldest first, unless there are none or they are unreadable. */
  readonly changes: readonly SettingsChange[] | undefined;
  /** The highest epoch among the forgotten clusters, or 0. */
  readonly forgottenEpoch: number;
  /** These three belong to `samples`. */
  readonly shards: readonly StoredShard[];
  readonly senders: UnpairedSenders;
  readonly agents: readonly StoredAgent[];
}

type Stored = StoredCluster | StoredShard | UnpairedSender | StoredAgent;

/** Reads a partition of `clusters` to its end. */
export async function readClusters(context: PartitionContext): Promise<StoredClusters> {
  const { reader, scope, settings, signal } = context;
  const states = new Map<string, Stored>();
  let changes: readonly SettingsChange[] | undefined;
  let forgottenEpoch = 0;
  const source = sourceOf(context, 'clusters');
  const { start } = await reader.bounds(source.topic, source.partition);
  await readToBarrier(reader, source, start, (record) => {
    const onProblem = (problem: string): void => skipUnreadable(context, 'clusters', record.offset, problem);
    if (isSettings(record.headers)) {
      if (settingsScope(record.key) === scope) changes = readActiveSettings(record, onProblem);
    } else if (forgottenRecord.is(record.headers)) {
      const decoded = forgottenRecord.decode(record);
      if (!decoded.ok) onProblem(decoded.problem);
      else if (forgottenScope(record.key) === scope) forgottenEpoch = decoded.value.epoch;
    } else if (record.value === null) states.delete(keyText(record.key));
    else {
      const stored = readState(record);
      if (typeof stored === 'string') onProblem(stored);
      else states.set(keyText(record.key), stored);
    }
  });
  signal.throwIfAborted();
  const shardsOf = shardCountLookup(settings.spread ?? []);
  const clusters = new Map<string, StoredCluster>();
  const shards: StoredShard[] = [];
  const senders = new UnpairedSenders();
  const agents: StoredAgent[] = [];
  for (const stored of states.values()) {
    if ('name' in stored) agents.push(stored);
    else if ('heardAtMs' in stored) senders.restore(senderId(stored.tenant, stored.cluster, stored.replica), stored);
    else if ('shard' in stored) shards.push(stored);
    else {
      const isSpread = shardsOf(stored.tenant, stored.cluster) > 1;
      if (isSpread !== (scope === 'heartbeats')) continue;
      clusters.set(
        clusterIdOf(stored.tenant, stored.cluster),
        stored.shards > 1 === isSpread ? stored : vacated(stored),
      );
    }
  }
  return { clusters, changes, forgottenEpoch, shards, senders, agents };
}

/** Decodes the state that dedup has stored in one record of `clusters`. If it cannot, it returns the reason. */
function readState(record: LogRecord): Stored | string {
  if (shardRecord.is(record.headers)) return readShard(record);
  if (agentRecord.is(record.headers)) return readAgent(record);
  if (!senderRecord.is(record.headers)) return readCluster(record);
  const decoded = senderRecord.decode(record);
  return decoded.ok ? decoded.value : decoded.problem;
}

/** A cluster that was stored for the other topic becomes vacant and keeps only its epoch. */
function vacated(stored: StoredCluster): StoredCluster {
  return { ...stored, shards: 1, merge: decodeMerge(null), state: vacate(stored.state) };
}
