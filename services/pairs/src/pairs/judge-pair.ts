import type { Instance } from '@tandem/admin/status/instances';
import { REPORT_INTERVAL_MS } from '@tandem/admin/status/rate-history';
import type { Pair, Replica } from '@tandem/api/pairs';
import { aliveAtMs, silentAfterMs } from '@tandem/dedup/election';

import { isGone, overdueAfterMs, quietLimitMs } from '../clusters/gone-replicas.ts';
import { type ClusterState, type ReplicaStatus, withoutGuests } from '../clusters/read-clusters.ts';
import type { SampledCluster } from '../senders/judge-senders.ts';
import type { Relabeled } from '../senders/relabeling.ts';
import { finding, type Problem } from './findings.ts';
import type { ClusterElections } from './recent-elections.ts';

interface Circumstances extends ClusterElections {
  /** The update timeout plus its jitter. */
  readonly recordedEveryMs: number;
  /** Whether the audit has found a fault within a day. */
  readonly hasFaults: boolean;
  /** What ingest's samples show, minutes before dedup's verdicts do. */
  readonly sampled: SampledCluster | undefined;
  readonly relabeled: Relabeled;
  /** How many of its samples wait in dedup. It is 0 just after a long wait, and otherwise undefined if none do. */
  readonly waitingSamples: number | undefined;
  readonly nowMs: number;
}

/** These match the alert `TandemFrequentFailovers`. */
const FLAP_WINDOW_MS = 1_800_000;
const MAX_CALM_ELECTIONS = 3;

/** Works out the roles of a cluster's replicas, and what is wrong with it. */
export function judgePair(state: ClusterState, circumstances: Circumstances): Pair {
  const { tenant, cluster, replica: elected, electedAtMs, failoverTimeoutMs } = state;
  const { recordedEveryMs } = circumstances;
  const { heardAtMs } = state;
  const absence = absenceOf(state, circumstances);
  const isSilent = absence !== undefined;
  const replicas = state.replicas.map((replica) => describeReplica(replica, state, isSilent));
  const problems: readonly Problem[] =
    elected === null
      ? [silence('vacant', circumstances.relabeled)]
      : [
          ...(isSilent
            ? [absence]
            : [
                ...backlog(state, circumstances),
                ...withSampled(liveProblems(state, replicas, circumstances), state, circumstances),
              ]),
          ...electionProblems(state, circumstances),
        ];
  const findings = [...(circumstances.hasFaults ? [{ kind: 'gaps' } as const] : []), ...problems]
    .map((problem) => finding(state, problem))
    .toSorted((a, b) => Number(b.health === 'failing') - Number(a.health === 'failing'));
  const isCountingDown = problems.some(({ kind }) => kind === 'overdue');
  return {
    tenant,
    cluster,
    elected,
    electedAtMs,
    replicas,
    recordedEveryMs,
    failoverTimeoutMs,
    findings,
    heardAtMs: withoutGuests(state, heardAtMs),
    health: findings[0]?.health ?? 'ok',
    isPinned: state.pinned,
    behindMs: isSilent || elected === null ? null : state.behindMs,
    failoverAtMs: isCountingDown ? heardAtMs + (failoverTimeoutMs ?? 0) - state.silentMs : null,
    failoversIn24h: circumstances.failoverTimesMs.length,
  };
}

/** Dedup says whether a cluster is silent. If it has long said nothing at all, the fault is Tandem's. */
function absenceOf(state: ClusterState, { recordedEveryMs, relabeled, nowMs }: Circumstances): Problem | undefined {
  if (state.unheardMs !== null) return silence('silent', relabeled);
  // Dedup may have heard more since it stored the cluster, with pauses as long as that between its records.
  const pauseMs = Math.max(recordedEveryMs, ...state.replicas.map(({ usualPauseMs }) => usualPauseMs));
  const dueMs = aliveAtMs(state.receivedAtMs, state.replicas) + 2 * silentAfterMs(pauseMs, recordedEveryMs);
  return nowMs > dueMs ? { kind: 'unwatched' } : undefined;
}

function silence(kind: 'silent' | 'vacant', relabeled: Relabeled): Problem {
  return relabeled === 'all' ? { kind: 'relabeled' } : { kind, mayBeRelabeled: relabeled === 'some' };
}

/** The second replica of a cluster shows within this time, after the first one or after a start of ingest. */
const PEER_WITHIN_MS = 45_000;

/** Whether a cluster has a second replica, or it is too early to say that it has none. */
export function mayHavePeer(state: ClusterState | undefined, instances: readonly Instance[], nowMs: number): boolean {
  if (state === undefined || nowMs - (state.electedAtMs ?? 0) < PEER_WITHIN_MS) return true;
  const ingests = instances.filter(({ isSilent, report }) => !isSilent && report.services.includes('ingest'));
  if (ingests.every(({ report }) => report.sentAtMs - report.startedAtMs < PEER_WITHIN_MS)) return true;
  return state.replicas.filter((one) => describeReplica(one, state, false).role !== 'gone').length > 1;
}

/** A shorter backlog is over before anybody has read of it. */
const REPORTED_BACKLOG_MS = 60_000;

/** Once the elected replica sends the present again, a cluster is behind only by what dedup holds of it. */
function backlog(state: ClusterState, { waitingSamples }: Circumstances): readonly Problem[] {
  const { behindMs: completeMs, heardAtMs, replicas } = state;
  if (completeMs === null || heardAtMs - completeMs < REPORTED_BACKLOG_MS) return [];
  const lagMs = replicas.find(({ replica }) => replica === state.replica)?.lagMs ?? Infinity;
  if (waitingSamples === undefined || lagMs >= REPORTED_BACKLOG_MS / 2) return [{ kind: 'behind', completeMs }];
  // The state is from before the end of the wait.
  return waitingSamples === 0 ? [] : [{ kind: 'waiting', completeMs }];
}

function describeReplica(status: ReplicaStatus, state: ClusterState, isClusterSilent: boolean): Replica {
  const { replica: name, lastRecordMs: heardAtMs, lagMs, score, completeness, targetsUp } = status;
  const isSilent = isClusterSilent || isGone(status, state);
  const standbyRole = isSilent ? 'gone' : 'standby';
  return {
    name,
    role: name === state.replica ? 'elected' : standbyRole,
    heardAtMs: withoutGuests(state, heardAtMs),
    lagMs,
    score: isSilent ? null : score,
    completeness,
    targetsUp,
  };
}

function liveProblems(
  state: ClusterState,
  replicas: readonly Replica[],
  { elections }: Circumstances,
): readonly Problem[] {
  const gone = new Set(replicas.filter(({ role }) => role === 'gone').map(({ name }) => name));
  const live = state.replicas.filter(({ replica }) => !gone.has(replica));
  const problems = [...shardProblems(live), ...live.flatMap(senderProblems)];
  const replica = state.replica ?? '';
  if (state.pinned && state.silentMs >= (state.failoverTimeoutMs ?? Infinity)) {
    return [{ kind: 'pinned and silent', replica }, ...problems];
  }
  if (replicas.some(({ role }) => role === 'standby')) {
    return !state.pinned && isOverdue(state) ? [{ kind: 'overdue', replica }, ...problems] : problems;
  }
  // The second replica of a new pair gets some time to appear.
  if (gone.size === 0 && isJustElected(state)) return problems;
  // After some minutes only the last election still has the name of a replica that has died.
  const [silent] = [...gone, elections.at(-1)?.previousReplica].filter((name) => name !== replica);
  return [...problems, { kind: 'no standby', ...(typeof silent === 'string' ? { silent } : { replica }) }];
}

const REPORTED_WITHIN_MS = 2 * REPORT_INTERVAL_MS;
/** Within this time it shows whether the uneven timestamps of a new cluster come from two senders. */
const NEW_MS = 120_000;

/** A replica that seems to be alone may be two senders, or have its peer under other labels. Those are the causes. */
function withSampled(
  problems: readonly Problem[],
  state: ClusterState,
  { sampled, nowMs }: Circumstances,
): readonly Problem[] {
  if (sampled === undefined) return problems;
  const early: readonly Problem[] = [
    ...sampled.shared.map((replica) => ({ kind: 'shared name', replica }) as const),
    ...sampled.unlike(state.replica ?? '').map((replica) => ({ kind: 'other targets', replica }) as const),
  ];
  const isNamed = (one: Problem): boolean =>
    problems.some(({ kind, replica }) => kind === one.kind && replica === one.replica);
  const all = [...early.filter((one) => !isNamed(one)), ...problems];
  const ageMs = nowMs - (state.electedAtMs ?? 0);
  // A peer that has sent is not waited for, although its end has just caused an election.
  const isTooEarly =
    state.replicas.length === 1 && ageMs < (sampled.isUneven ? NEW_MS : quietLimitMs(state) + REPORTED_WITHIN_MS);
  const isExplained = sampled.isDoubled || all.some(({ kind }) => kind === 'shared name');
  return isTooEarly || isExplained ? all.filter(({ kind }) => kind !== 'no standby') : all;
}

/** Ingest separates shards only if the cluster label has the Operator's own value. */
function shardProblems(replicas: readonly ReplicaStatus[]): readonly Problem[] {
  const shards = replicas.flatMap(({ replica }) => {
    const pod = /^(?:prometheus|prom-agent)-.+?(?:-shard-(\d+))?-\d+$/u.exec(replica);
    return pod === null ? [] : [pod[1] ?? '0'];
  });
  return new Set(shards).size > 1 ? [{ kind: 'several shards' }] : [];
}

function senderProblems({ replica, verdict, aheadMs }: ReplicaStatus): readonly Problem[] {
  if (verdict === 'shared') return [{ kind: 'shared name', replica }];
  if (verdict === 'other-targets') return [{ kind: 'other targets', replica }];
  return verdict === 'clock-ahead' ? [{ kind: 'clock ahead', replica, aheadMs }] : [];
}

/** The elected replica is overdue at the latest after this share of the timeout. */
const OVERDUE_SHARE = 0.6;

function isJustElected(state: ClusterState): boolean {
  return state.heardAtMs - (state.electedAtMs ?? 0) < quietLimitMs(state);
}

function isOverdue(state: ClusterState): boolean {
  const { replicas, replica: elected, silentMs, failoverTimeoutMs } = state;
  // Just after an election, dedup may not have seen the replica's longest pause between requests. Only the failover
  // timeout then decides whether it is overdue.
  const gapMs = isJustElected(state) ? 0 : (replicas.find(({ replica }) => replica === elected)?.usualPauseMs ?? 0);
  return silentMs > Math.min(overdueAfterMs(gapMs), OVERDUE_SHARE * (failoverTimeoutMs ?? Infinity));
}

function electionProblems({ pinned, replica }: ClusterState, { elections, nowMs }: Circumstances): readonly Problem[] {
  if (pinned) return [{ kind: 'pinned', replica: replica ?? '' }];
  const automatic = elections.filter(
    ({ reason, electedAtMs }) =>
      reason !== 'operator' && reason !== 'first-seen' && nowMs - electedAtMs < FLAP_WINDOW_MS,
  );
  return automatic.length > MAX_CALM_ELECTIONS ? [{ kind: 'flapping' }] : [];
}
