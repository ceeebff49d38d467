import type { Answer } from '@tandem/admin/operation/operation';
import { formatFields, formatTable } from '@tandem/admin/terminal/output';
import { formatSpan, formatTime, formatTimeAndAge, NOTHING } from '@tandem/admin/text/times';
import { unreadableNote } from '@tandem/admin/text/words';
import type { RecordReader } from '@tandem/log';
import type { Election } from '@tandem/records';

import { type ClusterQuery, findCluster } from '../clusters/cluster-name.ts';
import { type ClusterState, readClusters, type ReplicaStatus, withoutGuests } from '../clusters/read-clusters.ts';
import { readElections } from '../clusters/read-elections.ts';
import type { HaTopics } from '../topics.ts';
import { withSilentReplicas } from '../clusters/gone-replicas.ts';
import { clusterJson, verdictText } from './cluster-format.ts';
import { electionJson, electionTable } from './election-format.ts';
import { onTopics } from './on-topics.ts';

export const haShow = onTopics(showCluster);

export interface ShowQuery extends ClusterQuery {
  /** Unix ms. */
  readonly nowMs: number;
}

const SHOWN_ELECTIONS = 5;

/**
 * Reports a cluster's state and its latest elections.
 *
 * @throws {CommandExit} 1 if the cluster is unknown, 2 if several tenants have it
 * @throws {LogError} `unknown-topic`
 */
export async function showCluster(reader: RecordReader, topics: HaTopics, query: ShowQuery): Promise<Answer> {
  const { nowMs } = query;
  const { clusters, unreadable } = await readClusters(reader, topics.clusters);
  const name = findCluster(clusters, query);
  const shown = clusters
    .filter(({ tenant, cluster }) => tenant === name.tenant && cluster === name.cluster)
    .map(withSilentReplicas);
  const history = await readElections(reader, topics.elections, name);
  const elections = history.elections.slice(-SHOWN_ELECTIONS);
  const notes = [
    ...unreadableNote(topics.clusters, unreadable),
    ...unreadableNote(topics.elections, history.unreadable),
  ];
  const result = { ...shown.map(clusterJson)[0], elections: elections.map(electionJson) };
  const state = shown.flatMap((clusterState) => [
    formatFields(clusterFields(clusterState, nowMs)),
    ...replicasText(clusterState, nowMs),
  ]);
  return { result, text: [...state, formatElections(elections, nowMs)].join('\n\n'), notes };
}

function clusterFields(clusterState: ClusterState, nowMs: number): readonly (readonly [name: string, value: string])[] {
  const { behindMs } = clusterState;
  return [
    ['cluster', clusterState.cluster],
    ['tenant', clusterState.tenant],
    ['elected', electedText(clusterState)],
    ['epoch', String(clusterState.epoch)],
    ['elected since', formatTimeAndAge(clusterState.electedAtMs, nowMs)],
    ['last heard', formatTimeAndAge(withoutGuests(clusterState, clusterState.receivedAtMs), nowMs)],
    [
      'failover timeout',
      clusterState.failoverTimeoutMs === null ? NOTHING : formatSpan(clusterState.failoverTimeoutMs),
    ],
    ...(behindMs === null ? [] : [['behind', `complete up to ${formatTimeAndAge(behindMs, nowMs)}`] as const]),
    ['samples from', formatTime(clusterState.fromTimestampMs)],
    ...(clusterState.shards > 1 ? [['shards', `${clusterState.shards}, elected from heartbeats`] as const] : []),
    ['partition/offset', `${clusterState.partition}/${clusterState.sourceOffset}`],
  ];
}

function electedText({ replica, pinned }: ClusterState): string {
  if (replica === null) return `${NOTHING} (vacant: it fell silent)`;
  return pinned ? `${replica} (pinned: it stays elected until it is released)` : replica;
}

const REPLICAS_HEAD = ['REPLICA', 'LAST-RECORD', 'LAG', 'SAMPLES', 'TARGETS-UP', 'SCORE', 'VERDICT'];

function replicasText({ replicas }: ClusterState, nowMs: number): readonly string[] {
  if (replicas.length === 0) return [];
  return [
    formatTable(
      REPLICAS_HEAD,
      replicas.map((replica) => replicaRow(replica, nowMs)),
    ),
  ];
}

function replicaRow(state: ReplicaStatus, nowMs: number): readonly string[] {
  const { replica, lastRecordMs, lagMs, ...scores } = state;
  return [
    replica,
    formatTimeAndAge(lastRecordMs, nowMs),
    lagMs === null ? NOTHING : formatSpan(lagMs),
    percent(scores.completeness),
    percent(scores.targetsUp),
    scores.score.toFixed(2),
    verdictText(state),
  ];
}

function percent(share: number): string {
  return `${Math.round(100 * share)} %`;
}

function formatElections(elections: readonly Election[], nowMs: number): string {
  if (elections.length === 0) return 'The log retains no elections of this cluster.';
  return `Newest elections:\n\n${electionTable(elections, nowMs)}`;
}
