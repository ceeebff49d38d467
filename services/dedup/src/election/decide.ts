import { standbyWithRightClock } from './clock-ahead.ts';
import { type ClusterState, type ElectedState, type Hosting, hostingOf, type VacantState } from './cluster-state.ts';
import { successionOf } from './failover-rules.ts';
import { hostingAfter } from './guests.ts';
import { admitRecord, count, observeRecord } from './observe-record.ts';
import type { ObservedRecord } from './replica-life.ts';
import { Replicas } from './replicas.ts';
import type { ScoreDetail } from './score.ts';
import type { ElectionSettings } from './settings.ts';

/** The fields of a record that an election uses. */
export interface RecordInput extends ObservedRecord {
  /** This only seeds the jitter. */
  readonly clusterId: string;
  /** Counts the tenant's other clusters. */
  readonly tenantClusters: () => number;
  /** The highest epoch among the partition's forgotten clusters, which may include this one, or 0. */
  readonly forgottenEpoch: number;
}

export type OperatorCommand =
  /** Elects the replica now. */
  | { readonly kind: 'failover'; readonly replica: string }
  /** Elects the replica and keeps it elected regardless of its health. */
  | { readonly kind: 'pin'; readonly replica: string }
  /** Removes the pin. */
  | { readonly kind: 'release' }
  /** Forgets a silent cluster now. */
  | { readonly kind: 'retire' }
  /** Says that the cluster's pair, or its single agent, goes on under another name. Nobody misses it under this one. */
  | { readonly kind: 'dismiss-pair' }
  | { readonly kind: 'dismiss-agent' };

/** Metrics, logs and the `elections` topic use these reasons verbatim. */
type AcceptReason = 'elected' | 'first-seen' | 'failover' | 'score';
export type DropReason = 'standby' | 'too-many-clusters' | 'no-samples';
/** The `commands` topic stores these outcomes verbatim. */
export type CommandOutcome =
  | 'elected'
  | 'pinned'
  | 'released'
  | 'retired'
  /** The cluster was not retired because it was heard too recently. */
  | 'not-silent'
  /** The cluster was already in the requested state. */
  | 'unchanged'
  /** The command was rejected because the cluster has no elected replica. */
  | 'no-cluster'
  /** The command was rejected because another replica is pinned. */
  | 'other-pinned';

/** An election starts a new epoch's interval in sample time and ends the previous one. */
export interface Election {
  readonly epoch: number;
  readonly replica: string;
  readonly reason: Exclude<AcceptReason, 'elected'> | 'operator';
  /** The previous replica's main weakness, if the reason is `score`. */
  readonly detail?: ScoreDetail;
  /** Log time, Unix ms. */
  readonly electedAtMs: number;
  /** See {@link ElectedState.fromTimestampMs}. */
  readonly fromTimestampMs: number | null;
  /** The previous replica, the log time of its last record and its newest sample if any, Unix ms. */
  readonly previous?: { readonly replica: string; readonly receivedAtMs: number; readonly highTimestampMs?: number };
}

/** The change that the caller must store after a decision. */
export type ElectionEffect =
  | { readonly kind: 'elect'; readonly election: Election }
  /** The state is due for another announcement. */
  | { readonly kind: 'announce' };

export type Decision =
  | {
      readonly verdict: 'accept';
      readonly reason: AcceptReason;
      readonly state: ElectedState;
      readonly effect?: ElectionEffect;
    }
  | {
      readonly verdict: 'drop';
      readonly reason: DropReason;
      readonly state: ClusterState | undefined;
      /** A dropped record can also cause an election, when it shows that the elected replica's clock is wrong. */
      readonly effect?: ElectionEffect;
    };

/** Applies the election rules of README.md to one record. It changes nothing but the lives of the cluster's replicas. */
export function decide(state: ClusterState | undefined, input: RecordInput, settings: ElectionSettings): Decision {
  if (settings.maxClusters > 0 && needsSlot(state, input) && input.tenantClusters() >= settings.maxClusters)
    return { verdict: 'drop', reason: 'too-many-clusters', state };
  if (state?.kind !== 'elected') return firstSeen(state, input, settings);
  if (!admitRecord(state, input, settings)) return { verdict: 'drop', reason: 'standby', state };
  if (input.replica === state.replica) return fromElected(state, input, settings);
  const next = observeRecord(state, input, settings);
  const succession = successionOf(next, input, settings);
  return succession === undefined
    ? { verdict: 'drop', reason: 'standby', ...announced(next, input, settings) }
    : { verdict: 'accept', reason: succession.reason, ...elect(next, input, succession, previousOf(next)) };
}

/**
 * Checks whether a record makes a cluster of a name. Under a name of guests, one without `up` needs no slot, because
 * ingest may only have failed to recognise it.
 */
export function needsSlot(
  state: ClusterState | undefined,
  { isGuest, isLabel, upSamples = 0 }: ObservedRecord,
): boolean {
  if (isLabel === true) return false;
  if (state?.kind === 'elected') return state.own === null && upSamples > 0;
  return isGuest !== true || (state !== undefined && state.own !== null);
}

/** Accepts a record of the elected replica, unless it shows a wrong clock and a standby has a right one. */
function fromElected(state: ElectedState, input: RecordInput, settings: ElectionSettings): Decision {
  const standby = standbyWithRightClock(state, input, settings);
  const previous = previousOf(state);
  const next = observeRecord(state, input, settings);
  // A stray says nothing about the clock of the replica whose name it bears.
  if (standby === undefined || state.replicas.open(input.replica).isLapsed) {
    return { verdict: 'accept', reason: 'elected', ...announced(next, input, settings) };
  }
  const candidate = { replica: standby.replica, timestampMs: next.heardAtMs, minTimestampMs: previous.highTimestampMs };
  const why: Why = { reason: 'score', detail: 'clock-ahead' };
  return { verdict: 'drop', reason: 'standby', ...elect(next, candidate, why, previous) };
}

interface StateChange {
  readonly state: ElectedState;
  readonly effect?: ElectionEffect;
}

/** Returns the state after a record that causes no election, with an announcement if one is due. */
function announced(
  state: ElectedState,
  { clusterId, timestampMs }: RecordInput,
  settings: ElectionSettings,
): StateChange {
  const dueMs = settings.updateTimeoutMs + jitterMs(clusterId, state.epoch, settings.updateTimeoutJitterMs);
  if (timestampMs - state.announcedAtMs < dueMs) return { state };
  return { state: { ...state, announcedAtMs: timestampMs }, effect: { kind: 'announce' } };
}

export interface CommandResult {
  readonly outcome: CommandOutcome;
  readonly state: ClusterState | undefined;
  readonly effect?: ElectionEffect;
}

/**
 * Applies an operator's command to a cluster that has an elected replica. It ignores timeouts and needs no samples.
 *
 * @param timestampMs log time of the command, Unix ms
 */
export function applyOperatorCommand(
  state: ClusterState | undefined,
  command: Extract<OperatorCommand, { readonly kind: 'failover' | 'pin' | 'release' }>,
  timestampMs: number,
): CommandResult {
  if (state?.kind !== 'elected') return { outcome: 'no-cluster', state };
  if (command.kind === 'release') {
    if (!state.pinned) return { outcome: 'unchanged', state };
    return { outcome: 'released', state: { ...state, pinned: false }, effect: { kind: 'announce' } };
  }
  const pinned = command.kind === 'pin';
  if (command.replica === state.replica) {
    if (!pinned || state.pinned) return { outcome: 'unchanged', state };
    return { outcome: 'pinned', state: { ...state, pinned }, effect: { kind: 'announce' } };
  }
  if (state.pinned) return { outcome: 'other-pinned', state };
  const candidate = { replica: command.replica, timestampMs, minTimestampMs: timestampMs };
  const { state: next, effect } = elect(state, candidate, { reason: 'operator' }, previousOf(state));
  return { outcome: pinned ? 'pinned' : 'elected', state: { ...next, pinned }, effect };
}

function firstSeen(state: VacantState | undefined, input: RecordInput, settings: ElectionSettings): Decision {
  if (input.minTimestampMs === undefined) return { verdict: 'drop', reason: 'no-samples', state };
  const { epoch, replicas = new Replicas() } = state ?? { epoch: input.forgottenEpoch };
  const before = { epoch, fromTimestampMs: state?.fromTimestampMs, replicas, activeMs: 0, handedOverAtMs: null };
  const hosting = hostingAfter(state, input, settings.forgetAfterMs);
  const first = elect({ ...before, ...hosting }, input, { reason: 'first-seen' });
  count(first.state, input, { activeMs: 0, rate: 0, timeoutMs: 0 });
  return { verdict: 'accept', reason: 'first-seen', ...first };
}

type Why = Pick<Election, 'reason' | 'detail'>;

/** What an election takes over from the state before it. Only an unknown cluster lacks `fromTimestampMs`. */
interface Before extends Hosting, Pick<ElectedState, 'epoch' | 'replicas' | 'activeMs' | 'handedOverAtMs'> {
  readonly fromTimestampMs: number | null | undefined;
}

interface Candidate extends Pick<RecordInput, 'replica' | 'timestampMs'> {
  readonly minTimestampMs?: number | undefined;
}

function elect(before: Before, candidate: Candidate, why: Why, previous?: Election['previous']): Required<StateChange> {
  const { replica, timestampMs: nowMs, minTimestampMs } = candidate;
  const { replicas, activeMs, fromTimestampMs: fromMs } = before;
  // The first interval has no lower bound. Each later one starts at its first sample, but never before the previous.
  const isBounded = fromMs !== undefined && minTimestampMs !== undefined;
  const fromTimestampMs = isBounded ? Math.max(fromMs ?? -Infinity, minTimestampMs) : null;
  const opened = { epoch: before.epoch + 1, replica, fromTimestampMs, electedAtMs: nowMs };
  // Standbys now have to outscore the new replica.
  for (const life of replicas.all) life.better = 0;
  const state: ElectedState = {
    ...opened,
    ...hostingOf(before),
    kind: 'elected',
    receivedAtMs: nowMs,
    heardAtMs: nowMs,
    announcedAtMs: nowMs,
    silentMs: 0,
    pinned: false,
    handedOverAtMs: why.reason === 'score' || why.reason === 'operator' ? nowMs : before.handedOverAtMs,
    activeMs,
    replicas,
  };
  return { state, effect: { kind: 'elect', election: { ...opened, ...why, ...(previous && { previous }) } } };
}

/** The elected replica's newest sample is capped by its recent lag, so that an old stray timestamp does not count. */
function previousOf({ replica, receivedAtMs, replicas }: ElectedState): NonNullable<Election['previous']> {
  const { highMs = -Infinity, delayMs = 0 } = replicas.get(replica) ?? {};
  const highTimestampMs = Math.min(highMs, receivedAtMs - delayMs);
  return { replica, receivedAtMs, ...(highMs === -Infinity ? {} : { highTimestampMs }) };
}

/** Returns the jitter for a cluster's update timeout, in [-max, max]. It is an FNV-1a hash, so replays agree. */
export function jitterMs(clusterId: string, epoch: number, maxMs: number): number {
  let hash = 0x811c9dc5 ^ epoch;
  for (let i = 0; i < clusterId.length; i++) hash = Math.imul(hash ^ clusterId.charCodeAt(i), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d);
  const unit = ((hash ^ (hash >>> 13)) >>> 0) / 0xffff_ffff;
  return Math.round((2 * unit - 1) * maxMs);
}
