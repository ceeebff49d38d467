import { firstRecordFrom, lastRecordBefore, type OutgoingRecord, partitionOf, type TopicId } from '@tandem/log';
import {
  type Agent,
  agentRecord,
  type Cluster,
  clusterIdOf,
  clusterKey,
  clusterRecord,
  COMMAND_KIND,
  commandRecord,
  HEADER,
} from '@tandem/records';

import { appendAll, latestRecords } from '../../step/compacted.ts';
import { AUTHOR, type MigrationContext, type MigrationStep } from '../../step/step.ts';
import { findRenamed, type Renaming, type Renamings } from './find-renamed.ts';

interface Located<State> {
  readonly state: State;
  readonly partition: number;
}

/**
 * Gives the Prometheus Operator's pairs their elections and pins under the names that ingest now gives them. The old
 * names keep theirs for the samples that dedup has not read yet. A command behind those says that nobody misses them.
 */
export const operatorNamesStep: MigrationStep = {
  name: 'names of the Operator’s pairs',
  async run(context) {
    const { pairs, agents } = await readStates(context);
    const renamed = await renamingsOf(context, { pairs, agents });
    if (renamed === undefined) return;
    const elections: OutgoingRecord[] = [];
    const commands: OutgoingRecord[] = [];
    for (const [clusterId, renaming] of renamed.pairs) {
      const pair = pairs.get(clusterId);
      if (pair === undefined) continue;
      const { tenant, replica } = pair.state;
      for (const [cluster, replicas] of renaming.replicasByName) {
        // Of two pairs that have shared an election, only that of the elected replica can keep it.
        const isElected = replica !== null && replicas.has(replica);
        if (isElected && !pairs.has(clusterIdOf(tenant, cluster)))
          elections.push(await electionUnder(context, cluster, pair.state));
      }
      const input = pair.state.shards > 1 ? 'heartbeats' : 'samples';
      if (!renaming.isKept) commands.push(dismissal(context, 'dismiss-pair', pair, renaming, input));
    }
    for (const [clusterId, renaming] of renamed.agents) {
      const agent = agents.get(clusterId);
      if (agent !== undefined && !renaming.isKept)
        commands.push(dismissal(context, 'dismiss-agent', agent, renaming, 'samples'));
    }
    await appendAll(context, [...elections, ...(await withoutAppended(context, commands))]);
    context.report(`moved ${elections.length} elections, and gave up ${commands.length} old names`);
  },
};

export async function hasRenamedPairs(context: MigrationContext): Promise<boolean> {
  const renamed = await renamingsOf(context, await readStates(context));
  return renamed?.pairs.values().some(({ replicasByName }) => replicasByName.size > 0) === true;
}

/** Returns `undefined` if the log knows no sender. */
async function renamingsOf(context: MigrationContext, { pairs, agents }: States): Promise<Renamings | undefined> {
  const all = [...pairs.values(), ...agents.values()];
  const newestMs = all.reduce((atMs, { state }) => Math.max(atMs, state.heardAtMs), 0);
  return all.length === 0 ? undefined : findRenamed(context, newestMs);
}

interface States {
  /** Both are by cluster id. */
  readonly pairs: ReadonlyMap<string, Located<Cluster>>;
  readonly agents: ReadonlyMap<string, Located<Agent>>;
}

async function readStates(context: MigrationContext): Promise<States> {
  const pairs = new Map<string, Located<Cluster>>();
  const agents = new Map<string, Located<Agent>>();
  for (let partition = 0; partition < (await context.log.partitions(context.topic('clusters'))); partition++) {
    for (const record of await latestRecords(context, 'clusters', partition)) {
      const pair = clusterRecord.decode(record);
      if (pair.ok) pairs.set(clusterIdOf(pair.value.tenant, pair.value.cluster), { state: pair.value, partition });
      const agent = agentRecord.decode(record);
      if (agent.ok) agents.set(clusterIdOf(agent.value.tenant, agent.value.cluster), { state: agent.value, partition });
    }
  }
  return { pairs, agents };
}

/**
 * Returns the record of an election under a new name, whose replicas dedup has yet to hear there. If that name is
 * spread, dedup keeps only the epoch, because the shards need an election to follow.
 */
async function electionUnder(context: MigrationContext, cluster: string, old: Cluster): Promise<OutgoingRecord> {
  const { log, prefix, layout, signal } = context;
  const { tenant } = old;
  const key = clusterKey(tenant, cluster);
  const partition = partitionOf(key, layout.partitions);
  const topic = context.topic('samples');
  const { start, end } = await log.bounds(topic, partition);
  const position = Math.max(start, (await log.committed(`${prefix}dedup`, topic, partition)) ?? start);
  // A later time than that of the partition's next record would look like a clock that has been set back.
  const next = await firstRecordFrom(log, { topic, partition, signal }, { from: position, until: end });
  const atMs = Math.min(old.heardAtMs, next?.timestampMs ?? Infinity);
  const times = { heardAtMs: atMs, receivedAtMs: atMs, silentMs: 0, unheardMs: null, behindMs: null };
  const unheard = { replicas: [], verdicts: [], merge: null };
  const state = { ...old, ...times, ...unheard, cluster, shards: 1, sourceOffset: position - 1 };
  return { topic: context.topic('clusters'), partition, key, ...clusterRecord.encode(state) };
}

function dismissal(
  context: MigrationContext,
  command: 'dismiss-pair' | 'dismiss-agent',
  { state: { tenant, cluster, heardAtMs }, partition }: Located<Cluster | Agent>,
  { replicasByName }: Renaming,
  input: TopicId,
): OutgoingRecord {
  const why = `it is now called ${[...replicasByName.keys()].join(' and ')}`;
  const pending = { outcome: null, epoch: null, sourcePartition: null, sourceOffset: null };
  const fields = { id: command, tenant, cluster, command, replica: null, by: AUTHOR, why, atMs: heardAtMs };
  const { value } = commandRecord.encode({ ...fields, ...pending });
  const headers = { [HEADER.kind]: COMMAND_KIND };
  return { topic: context.topic(input), partition, key: clusterKey(tenant, cluster), value, headers };
}

/** Leaves out the commands that an earlier run has appended, which are the last records of their partitions. */
async function withoutAppended(
  { log, signal }: MigrationContext,
  commands: readonly OutgoingRecord[],
): Promise<readonly OutgoingRecord[]> {
  const missing: OutgoingRecord[] = [];
  for (const own of Map.groupBy(commands, ({ topic, partition }) => `${topic} ${partition}`).values()) {
    const { topic = '', partition = 0, value = null } = own.at(-1) ?? {};
    const last = await lastRecordBefore(log, { topic, partition, signal }, (await log.bounds(topic, partition)).end);
    if (!Buffer.from(last?.value ?? []).equals(Buffer.from(value ?? []))) missing.push(...own);
  }
  return missing;
}
