import { randomUUID } from 'node:crypto';

import { CommandExit } from '@tandem/admin/command-exit';
import { type LogRecord, partitionOf, type RecordAppender, type RecordReader } from '@tandem/log';
import {
  clusterIdOf,
  clusterKey,
  type Command,
  COMMAND_KIND,
  commandRecord,
  decodeSamplesHeaders,
  HEADER,
  heartbeatRecord,
} from '@tandem/records';

import { type ClusterName, type ClusterQuery, findCluster } from '../clusters/cluster-name.ts';
import { locateCluster, readClusters } from '../clusters/read-clusters.ts';
import type { HaTopics } from '../topics.ts';

export const COMMAND_TIMEOUT_MS = 15_000;

const OUTCOME_TEXTS: Readonly<Record<string, string>> = {
  elected: 'is elected',
  pinned: 'is pinned: it stays elected until it is released',
  released: 'released: automatic elections resume',
  retired: 'retired: it is forgotten, and counts as new if it sends again',
  'not-silent': 'refused: it was heard too recently; stop its senders, and wait a few minutes',
  unchanged: 'nothing to do: already in the requested state',
  'no-cluster': 'refused: the cluster has no elected replica',
  'other-pinned': 'refused: another replica is pinned; release it first',
};
const REFUSED = new Set(['no-cluster', 'other-pinned', 'not-silent']);

/**
 * Sends an operator's command to dedup, and returns it with its outcome.
 *
 * @throws {CommandExit} if the cluster is unknown, the replica was not seen recently or the wait times out
 */
export async function steerCluster(
  log: CommandLog,
  topics: HaTopics,
  order: ClusterQuery & Omit<CommandRequest, 'tenant' | 'spread'>,
): Promise<Command> {
  const { clusters, agents } = await readClusters(log, topics.clusters);
  // A single agent has no election, so it can only be retired.
  const retirable = order.command === 'retire' ? agents : [];
  const name = findCluster([...clusters, ...retirable], order);
  const isSilentAgent = retirable.some(
    ({ tenant, cluster, unheardMs }) => tenant === name.tenant && cluster === name.cluster && unheardMs !== null,
  );
  const spread = !isSilentAgent && locateCluster(clusters, name).of === 'heartbeats';
  return submitCommand(log, topics, { ...order, ...name, spread });
}

export function isRefused({ outcome }: Pick<Command, 'outcome'>): boolean {
  return REFUSED.has(outcome ?? '');
}

export function formatOutcome({ cluster, replica, outcome, epoch }: Command): string {
  const words = OUTCOME_TEXTS[outcome ?? ''] ?? outcome ?? '';
  const subject =
    replica === null || REFUSED.has(outcome ?? '') || outcome === 'unchanged' ? '' : `replica ${replica} `;
  return `cluster ${cluster}: ${subject}${words}${epoch === null ? '' : ` (epoch ${epoch})`}`;
}

export interface CommandRequest extends ClusterName {
  readonly command: 'failover' | 'pin' | 'release' | 'retire';
  /** Absent for `release` and `retire`. */
  readonly replica: string | undefined;
  readonly by: string;
  readonly why: string;
  /** Unix ms. */
  readonly nowMs: number;
  /** Skips the check that the replica was seen recently. */
  readonly force: boolean;
  /** Tells the user how to skip that check. */
  readonly forceHint: string;
  /** The longest wait for the outcome. */
  readonly timeoutMs: number;
  /** Commands for a spread cluster go to `heartbeats`, where its elections are decided. */
  readonly spread: boolean;
}

interface CommandTopics {
  readonly samples: string;
  readonly heartbeats: string;
  readonly commands: string;
}

type CommandLog = RecordAppender & Pick<RecordReader, 'read' | 'bounds' | 'partitions' | 'offsetAt'>;

/** A replica must have been seen within this time to be elected manually. */
const SEEN_WITHIN_MS = 60_000;

/**
 * Appends a command to the cluster's partition, which orders it after all samples received so far. Then waits for the
 * partition's owner to record the outcome.
 *
 * @throws {CommandExit} 1 if the replica was not seen recently or the wait times out
 */
async function submitCommand(log: CommandLog, topics: CommandTopics, request: CommandRequest): Promise<Command> {
  const streamKey = clusterKey(request.tenant, request.cluster);
  const topic = request.spread ? topics.heartbeats : topics.samples;
  const partition = partitionOf(streamKey, await log.partitions(topic));
  const source = { topic, partition };
  if (request.replica !== undefined && !request.force) await requireRecentlySeen(log, source, request);
  const { end } = await log.bounds(topics.commands, partition);
  const command = createCommand(request);
  const { value, headers } = commandRecord.encode(command);
  await log.append([{ ...source, key: streamKey, value, headers: { ...headers, [HEADER.kind]: COMMAND_KIND } }]);
  const outcome = await waitForOutcome(
    log,
    { topic: topics.commands, partition, from: end },
    command,
    request.timeoutMs,
  );
  if (outcome !== undefined) return outcome;
  const unless = request.command === 'retire' ? ', unless that dedup is of an older version, which rejects it' : '';
  throw CommandExit.failed(
    `dedup has not processed the command within ${request.timeoutMs / 1000} s: it is in the log, and takes effect when dedup reaches it${unless}`,
  );
}

function createCommand({ tenant, cluster, command, replica, by, why, nowMs }: CommandRequest): Command {
  const pending = { outcome: null, epoch: null, sourcePartition: null, sourceOffset: null };
  return { id: randomUUID(), tenant, cluster, command, replica: replica ?? null, by, why, atMs: nowMs, ...pending };
}

/** Electing a silent replica would leave the cluster without samples. */
async function requireRecentlySeen(
  log: CommandLog,
  source: { readonly topic: string; readonly partition: number },
  { tenant, cluster, replica, nowMs, forceHint }: CommandRequest,
): Promise<void> {
  const seen = await replicasSeenSince(log, source, {
    clusterId: clusterIdOf(tenant, cluster),
    sinceMs: nowMs - SEEN_WITHIN_MS,
  });
  if (replica === undefined || seen.has(replica)) return;
  const others = [...seen].toSorted().map((name) => JSON.stringify(name));
  const hint = others.length === 0 ? '' : ` (seen: ${others.join(', ')})`;
  throw CommandExit.failed(
    `replica ${JSON.stringify(replica)} was not seen in the last ${SEEN_WITHIN_MS / 1000} s${hint}; ${forceHint}`,
  );
}

async function replicasSeenSince(
  log: CommandLog,
  { topic, partition }: { readonly topic: string; readonly partition: number },
  { clusterId, sinceMs }: { readonly clusterId: string; readonly sinceMs: number },
): Promise<ReadonlySet<string>> {
  const from = await log.offsetAt(topic, partition, sinceMs);
  const { end } = await log.bounds(topic, partition);
  const seen = new Set<string>();
  for await (const { records } of log.read({ topic, partition, from, until: end })) {
    for (const record of records) {
      const sender = decodeSender(record);
      if (sender?.clusterId === clusterId) seen.add(sender.replica);
    }
  }
  return seen;
}

/** Returns the cluster and replica of a samples record or heartbeat. */
function decodeSender(record: LogRecord): { readonly clusterId: string; readonly replica: string } | undefined {
  const body = decodeSamplesHeaders(record.headers);
  if (body.ok) {
    const { tenant, pair } = body.headers;
    return pair && { clusterId: clusterIdOf(tenant, pair.cluster), replica: pair.replica };
  }
  const heartbeat = heartbeatRecord.decode(record);
  return heartbeat.ok
    ? { clusterId: clusterIdOf(heartbeat.value.tenant, heartbeat.value.cluster), replica: heartbeat.value.replica }
    : undefined;
}

async function waitForOutcome(
  log: CommandLog,
  source: { readonly topic: string; readonly partition: number; readonly from: number },
  { id }: Command,
  timeoutMs: number,
): Promise<Command | undefined> {
  for await (const { records } of log.read({ ...source, signal: AbortSignal.timeout(timeoutMs) })) {
    for (const record of records) {
      const decoded = commandRecord.decode(record);
      if (decoded.ok && decoded.value.id === id) return decoded.value;
    }
  }
  return undefined;
}
