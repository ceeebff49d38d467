import { formatSpan, formatTime } from '@tandem/admin/text/times';
import { shorten } from '@tandem/admin/text/words';
import type { Finding } from '@tandem/api/common';
import type { Pair, PairFinding } from '@tandem/api/pairs';
import type { Sender } from '@tandem/records';

import type { ClusterName } from '../clusters/cluster-name.ts';
import type { AgentState } from '../clusters/read-clusters.ts';
import { CHECK_RELABELING } from '../senders/relabeling.ts';

const DECLARE = 'If the name is only a label of some scrape targets, add it to dedup.names.labels.';
const RETIRE = `If it was renamed, is gone for good or goes on without "up", run "tandem ha retire CLUSTER", or retire it in the console. ${DECLARE}`;
const MAYBE_RELABELED =
  'Also check that ingest.relabel_configs, which are dropping samples, keep those of this cluster.';

/** For each verdict: what it says of one cluster or of several, and what to do. The worst come first. */
const VERDICTS = {
  silent: {
    health: 'failing',
    says: 'gone silent',
    remedy: `Check that the replicas run and can reach Tandem. ${RETIRE}`,
  },
  vacant: {
    health: 'failing',
    says: 'been silent for so long that no replica is elected',
    remedy: `Start the replicas. ${RETIRE}`,
  },
  'pinned and silent': {
    health: 'failing',
    says: 'a pinned replica that is silent, so no failover can happen',
    remedy: 'Release the pin, so that a standby takes over.',
  },
  relabeled: {
    health: 'failing',
    says: 'no samples left, because ingest.relabel_configs drop all that arrive',
    remedy: CHECK_RELABELING,
  },
  unwatched: {
    health: 'failing',
    says: 'not been heard since Tandem stopped or fell behind',
    remedy: 'Check that ingest and dedup run and keep up. Its replicas may well be sending.',
  },
  'shared name': {
    health: 'failing',
    says: 'two senders with the same replica name',
    remedy:
      'Their samples are mixed in each series. Give each sender its own value of the replica label, and check that a variable in it is expanded. Servers that are not a pair need different values of the cluster label. If there is only one sender, two of its scrape jobs write the same series: give them different labels.',
  },
  'several shards': {
    health: 'failing',
    says: 'replicas from different shards of the Prometheus Operator, of which only one is elected',
    remedy: 'The other shards lose samples. Put $(SHARD) into the value of the cluster label in externalLabels.',
  },
  gaps: {
    health: 'failing',
    says: 'had gaps or other faults in its output within 24 hours',
    remedy: 'The pair’s page lists the series that the audit found. Run "tandem ha audit" to check all of them.',
  },
  behind: {
    health: 'warning',
    says: 'fallen behind',
    remedy:
      'A backlog is being sent, and later samples follow. If it does not shrink, check the link and queue_config.',
  },
  waiting: {
    health: 'warning',
    says: 'samples that wait in dedup for a late request',
    remedy: 'Its backlog has arrived. Dedup passes them on by itself, within 70 seconds.',
  },
  overdue: {
    health: 'warning',
    says: 'an elected replica that is overdue',
    remedy: 'Check that replica. If it stays silent, a standby takes over and fills the gap.',
  },
  'other targets': {
    health: 'warning',
    says: 'replicas with different targets, which only one of them scrapes',
    remedy:
      'Give each pair, and each Prometheus shard, its own value of the cluster label. If they are one pair, compare their service discovery. The targets that only a standby has are left out.',
  },
  'clock ahead': { health: 'warning', says: 'a replica whose clock is ahead', remedy: 'Fix the sender’s clock.' },
  flapping: {
    health: 'warning',
    says: 'failed over more than three times in 30 minutes',
    remedy: 'Check the replicas for restarts, or try a longer timeout with "tandem ha whatif".',
  },
  'no standby': {
    health: 'warning',
    says: 'only one replica that sends',
    remedy:
      'Check that the other server runs and writes to Tandem, with the same tenant and cluster label and a replica label of its own.',
  },
  pinned: {
    health: 'warning',
    says: 'a pin, which prevents failovers',
    remedy: 'Release the pin when it is no longer needed.',
  },
} as const;

export const VERDICTS_WORST_FIRST: readonly string[] = Object.keys(VERDICTS);

export interface Problem {
  readonly kind: keyof typeof VERDICTS;
  /** The replica that it concerns, if any. */
  readonly replica?: string;
  /** A replica that has stopped sending. */
  readonly silent?: string;
  readonly aheadMs?: number;
  readonly completeMs?: number;
  /** Whether relabeling at the door could explain a silence. */
  readonly mayBeRelabeled?: boolean;
}

export function finding(
  { tenant, cluster }: ClusterName,
  { kind, replica, silent, aheadMs, completeMs, mayBeRelabeled = false }: Problem,
): PairFinding {
  const { health, says, remedy } = VERDICTS[kind];
  const ahead = aheadMs === undefined ? '' : `, by ${formatSpan(aheadMs)}`;
  const detail = replica === undefined ? '' : ` (${shorten(replica)}${ahead})`;
  const complete = completeMs === undefined ? '' : `, and is complete up to ${formatTime(completeMs)}`;
  const lost = silent === undefined ? '' : `, and ${shorten(silent)} is silent`;
  const problem = `Cluster ${shorten(tenant)}/${shorten(cluster)} has ${says}${detail}${lost}${complete}.`;
  const link = `#/pairs/${encodeURIComponent(tenant)}/${encodeURIComponent(cluster)}`;
  return { verdict: kind, health, problem, remedy: mayBeRelabeled ? `${remedy} ${MAYBE_RELABELED}` : remedy, link };
}

/** More findings of one kind than this become a single one. */
export const MAX_LISTED = 3;

/** Lists what is wrong with all clusters, worst first. The length does not grow with their number. */
export function pairFindings(pairs: readonly Pair[]): readonly Finding[] {
  return Object.entries(VERDICTS).flatMap(([kind, { health, says }]): readonly Finding[] => {
    const isOfKind = ({ verdict }: PairFinding): boolean => verdict === kind;
    const found = pairs.flatMap(({ findings }) => findings.find(isOfKind) ?? []);
    const [first] = found;
    const harm = kind === 'gaps' ? { isLimited: true } : {};
    if (first === undefined || found.length <= MAX_LISTED) {
      return found.map(({ verdict: _verdict, ...rest }) => ({ ...rest, ...harm }));
    }
    const link = `#/pairs?verdict=${encodeURIComponent(kind)}`;
    return [{ health, problem: `${found.length} clusters have ${says}.`, remedy: first.remedy, link, ...harm }];
  });
}

/**
 * Lists the senders that lack the replica label or the cluster label.
 *
 * @param isCluster whether a sender's name is that of a pair or an agent, whose silence pages
 */
export function senderFindings(senders: readonly Sender[], isCluster: (sender: Sender) => boolean): readonly Finding[] {
  const named = senders.filter(({ replica }) => replica === null);
  const nameless = senders.filter(({ cluster }) => cluster === null);
  const unwatched = named.filter((sender) => !isCluster(sender));
  return [
    ...lackingFindings(named.filter(isCluster), 'replica'),
    ...lackingFindings(unwatched, 'replica').map((lacking) => ({
      ...lacking,
      problem: `${lacking.problem} Such a name is not known as a cluster, so nobody is paged if it falls silent.`,
      remedy: `${lacking.remedy} If it is a single agent, keep its "up" instead, or add ?cluster=NAME to its remote-write URL. If dedup.names.clusters is set, list it there.`,
    })),
    ...lackingFindings(nameless, 'cluster'),
  ];
}

function lackingFindings(senders: readonly Sender[], label: 'replica' | 'cluster'): readonly Finding[] {
  const subjects = senders.length > MAX_LISTED ? [`${senders.length} senders lack`] : senders.map(senderLacks);
  return subjects.map((subject): Finding => ({
    health: 'warning',
    problem: `${subject} the ${label} label, so those series are not deduplicated.`,
    remedy: `Add the ${label} label to the sender’s external_labels, and check that its write_relabel_configs keep it.`,
    link: '#/pairs',
  }));
}

export function agentFindings(agents: readonly AgentState[]): readonly Finding[] {
  const silent = agents.filter(({ unheardMs }) => unheardMs !== null);
  const subjectOf = ({ tenant, cluster }: AgentState): string =>
    `The agent of cluster ${shorten(tenant)}/${shorten(cluster)} has`;
  const subjects =
    silent.length > MAX_LISTED ? [`The agents of ${silent.length} clusters have`] : silent.map(subjectOf);
  return subjects.map((subject): Finding => ({
    health: 'failing',
    problem: `${subject} gone silent.`,
    remedy: `Check that it runs and can reach Tandem. If it was renamed, is gone for good or goes on without "up", run "tandem ha retire CLUSTER". ${DECLARE}`,
    link: '#/pairs',
  }));
}

function senderLacks({ tenant, cluster, replica }: Sender): string {
  return cluster === null
    ? `Sender ${shorten(replica ?? '')} of tenant ${shorten(tenant)} lacks`
    : `A sender of cluster ${shorten(tenant)}/${shorten(cluster)} lacks`;
}
