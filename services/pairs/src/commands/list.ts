import type { Answer } from '@tandem/admin/operation/operation';
import { formatTable } from '@tandem/admin/terminal/output';
import { formatSpan, formatTimeAndAge, NOTHING, rfc3339 } from '@tandem/admin/text/times';
import { unreadableNote } from '@tandem/admin/text/words';
import { unpairedVerdict, type UnpairedVerdict } from '@tandem/dedup/election';
import type { RecordReader } from '@tandem/log';
import { type Sender, senderId } from '@tandem/records';

import { withSilentReplicas } from '../clusters/gone-replicas.ts';
import {
  type ClustersSnapshot,
  type ClusterState,
  hasOwnSenders,
  isStillSending,
  readClusters,
  withoutGuests,
} from '../clusters/read-clusters.ts';
import type { HaTopics } from '../topics.ts';
import { clusterJson, verdictText } from './cluster-format.ts';
import { onTopics } from './on-topics.ts';

export const haList = onTopics(listClusters);

export interface ListQuery {
  readonly tenant: string | undefined;
  /** Unix ms. */
  readonly nowMs: number;
}

const HEAD = [
  'TENANT',
  'CLUSTER',
  'ELECTED',
  'EPOCH',
  'ELECTED-SINCE',
  'LAST-HEARD',
  'FAILOVER-TIMEOUT',
  'PARTITION',
  'SENDERS',
];
const SENDERS_HEAD = ['TENANT', 'CLUSTER', 'REPLICA', 'VERDICT', 'SINCE', 'LAST-HEARD'];

/** Lists all clusters with their elected replicas, and the unpaired senders. @throws {LogError} `unknown-topic` */
export async function listClusters(reader: RecordReader, topics: HaTopics, query: ListQuery): Promise<Answer> {
  const { tenant, nowMs } = query;
  const state = await readClusters(reader, topics.clusters);
  const matchesTenant = (entry: { readonly tenant: string }): boolean =>
    tenant === undefined || entry.tenant === tenant;
  const clusters = state.clusters.filter(matchesTenant).filter(hasOwnSenders).map(withSilentReplicas);
  const senders = unpairedSenders(state, nowMs)
    .filter(matchesTenant)
    .map((sender) => ({ ...sender, verdict: unpairedVerdict(sender) }));
  const rows = clusters.map((clusterState) => clusterRow(clusterState, nowMs));
  const tables = [
    ...(clusters.length === 0 ? [] : [formatTable(HEAD, rows)]),
    ...(senders.length === 0 ? [] : [sendersText(senders, nowMs)]),
  ];
  const isEmpty = clusters.length === 0 && !state.agents.some(matchesTenant);
  return {
    result: [...clusters.map(clusterJson), ...senders.map(senderJson)],
    text: tables.join('\n\n'),
    notes: unreadableNote(topics.clusters, state.unreadable),
    nothing: isEmpty ? `no clusters${tenant === undefined ? '' : ' of this tenant'}` : undefined,
  };
}

/** Ingest's reports are minutes old, and miss a sender whose requests have guests. An agent's own state has neither fault. */
function unpairedSenders({ agents, senders }: ClustersSnapshot, nowMs: number): readonly Sender[] {
  const idOf = ({ tenant, cluster, replica }: Sender): string => senderId(tenant, cluster, replica);
  const singles = agents.map((agent) => ({ ...agent, replica: null }));
  const ids = new Set(singles.map(idOf));
  return [...singles, ...senders.filter((sender) => isStillSending(sender, nowMs) && !ids.has(idOf(sender)))];
}

function sendersText(senders: readonly SenderStatus[], nowMs: number): string {
  const rows = senders.map(({ tenant, cluster, replica, verdict, sinceMs, heardAtMs }) => {
    const times = [formatTimeAndAge(sinceMs, nowMs), formatTimeAndAge(heardAtMs, nowMs)];
    return [tenant, cluster ?? NOTHING, replica ?? NOTHING, verdict, ...times];
  });
  return `Senders whose series are not deduplicated:\n\n${formatTable(SENDERS_HEAD, rows)}`;
}

/** Names the replicas whose verdict is not ok. */
function formatVerdicts({ replicas }: ClusterState): string {
  const reported = replicas.filter(({ verdict }) => verdict !== null);
  const unhealthy = reported.filter(({ verdict }) => verdict !== 'ok');
  if (unhealthy.length === 0) return reported.length === 0 ? NOTHING : 'ok';
  return unhealthy.map((replica) => `${replica.replica}: ${verdictText(replica)}`).join(', ');
}

function electedText({ replica, pinned }: ClusterState): string {
  return replica === null ? NOTHING : `${replica}${pinned ? ' (pinned)' : ''}`;
}

function clusterRow(clusterState: ClusterState, nowMs: number): readonly string[] {
  return [
    clusterState.tenant,
    clusterState.cluster,
    electedText(clusterState),
    String(clusterState.epoch),
    formatTimeAndAge(clusterState.electedAtMs, nowMs),
    formatTimeAndAge(withoutGuests(clusterState, clusterState.receivedAtMs), nowMs),
    clusterState.failoverTimeoutMs === null ? NOTHING : formatSpan(clusterState.failoverTimeoutMs),
    String(clusterState.partition),
    formatVerdicts(clusterState),
  ];
}

/** An unpaired sender's latest recorded state. Times are log time, Unix ms. */
interface SenderStatus extends Sender {
  readonly verdict: UnpairedVerdict;
}

/** A sender in `--json` output. Times are RFC 3339, and `last_heard` may lag by a few minutes. */
function senderJson({ tenant, cluster, replica, verdict, sinceMs, heardAtMs }: SenderStatus): object {
  return { tenant, cluster, replica, verdict, since: rfc3339(sinceMs), last_heard: rfc3339(heardAtMs) };
}
