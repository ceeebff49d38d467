// Updates a cluster's state with a record without deciding anything. The result depends only on the stored state and
// the records since, so a new owner can rebuild it.
import { ActiveTime } from '@tandem/prometheus/series';

import { type ElectedState, failoverTimeoutMs } from './cluster-state.ts';
import { hostingAfter } from './guests.ts';
import { LONGEST_GAP_MS } from './pauses.ts';
import type { Beat, ObservedRecord } from './replica-life.ts';
import { COMPARED_WITHIN_MS, scoresOf } from './score.ts';
import type { ElectionSettings } from './settings.ts';
import { silenceAfter } from './silence.ts';

/** A cluster's first record after each multiple of this log time closes a window. */
export const EVALUATION_INTERVAL_MS = 15_000;

/** Prepares the replicas for `observeRecord`. Returns false, and changes nothing, if the record's replica gets no slot. */
export function admitRecord(state: ElectedState, record: ObservedRecord, settings: ElectionSettings): boolean {
  if (state.replicas.get(record.replica) === undefined && !freeSlot(state, record, settings)) return false;
  const windowOf = (timeMs: number): number => Math.floor(timeMs / EVALUATION_INTERVAL_MS);
  if (windowOf(record.timestampMs) > windowOf(state.heardAtMs)) evaluate(state, settings);
  return true;
}

/** Counts an admitted record into the lives of the replicas, and returns the state after it. */
export function observeRecord(state: ElectedState, record: ObservedRecord, settings: ElectionSettings): ElectedState {
  const { replicas } = state;
  const timeoutMs = failoverTimeoutMs(state, settings);
  const heardAtMs = Math.max(state.heardAtMs, record.timestampMs);
  const activeMs = state.activeMs + ActiveTime.counted(heardAtMs - state.heardAtMs);
  const elected = replicas.get(state.replica);
  const believedMs = elected?.lastRecordMs ?? -Infinity;
  let silentMs = silenceAfter(state, record, timeoutMs);
  let { receivedAtMs } = state;
  const hosting = hostingAfter(state, record, settings.forgetAfterMs);
  // However many the guests are, they do not make up for the samples that a replica lacks.
  const counted = record.isGuest === true && hosting.own !== null ? { ...record, samples: 0 } : record;
  count(state, counted, { activeMs, rate: clusterRate(state), timeoutMs });
  if (record.replica === state.replica && elected?.isLapsed !== true) {
    receivedAtMs = Math.max(receivedAtMs, record.timestampMs);
    silentMs = 0;
  } else if (elected !== undefined && elected.lastRecordMs < believedMs) {
    // It has just lapsed, so its latest records were strays and it has been silent all along.
    receivedAtMs = Math.max(elected.lastRecordMs, state.electedAtMs);
    silentMs = Math.max(silentMs, timeoutMs);
  }
  const { lastTarget: _lastTarget, upAtMs: _upAtMs, ...rest } = state;
  return { ...rest, ...hosting, receivedAtMs, heardAtMs, silentMs, activeMs };
}

/** Counts a record for its sender and against the other replicas, each of which gets the average of its peers' scrapes. */
export function count({ replicas }: ElectedState, record: ObservedRecord, beat: Beat): void {
  const sender = replicas.open(record.replica);
  sender.count(record, beat);
  const others = replicas.all.filter((life) => life !== sender);
  for (const life of others) {
    life.missedScrapes += (record.upSamples ?? 0) / others.length;
    life.compareWith(sender, beat);
  }
}

/** Closes every replica's window and counts for how long each has outscored the elected replica. */
function evaluate(
  { replicas: { all: lives }, replica, heardAtMs }: ElectedState,
  { handover }: ElectionSettings,
): void {
  for (const life of lives) life.closeWindow();
  const scores = scoresOf(lives, heardAtMs);
  const threshold = scores(replica).score + handover.margin;
  for (const life of lives) {
    const isBetter = heardAtMs - life.lastRecordMs <= COMPARED_WITHIN_MS && scores(life.replica).score >= threshold;
    life.better = isBetter ? Math.min(life.better + 1, handover.evaluations) : 0;
  }
}

/**
 * Makes room for a new replica if it can. The longest-silent standby loses its slot once it has been silent for the
 * failover timeout. It loses it at once to an unseen replica that an operator has elected.
 */
function freeSlot(state: ElectedState, record: ObservedRecord, settings: ElectionSettings): boolean {
  const lives = state.replicas.all;
  const excess = lives.length + 1 - settings.maxReplicas;
  if (excess <= 0) return true;
  // The elected replica keeps its slot unless that is the only one, in which case it could never be replaced.
  const standbys = lives.filter(({ replica }) => replica !== state.replica || settings.maxReplicas === 1);
  const leaving = standbys.sort((a, b) => a.lastRecordMs - b.lastRecordMs).slice(0, excess);
  const timeoutMs = failoverTimeoutMs(state, settings);
  const untilMs = record.timestampMs - timeoutMs;
  // A relay's backlog brings the replicas of hours within seconds, so there silence counts in the time of the samples.
  const { minTimestampMs = -Infinity, maxTimestampMs = Infinity } = record;
  const endedMs = maxTimestampMs <= untilMs ? minTimestampMs - timeoutMs : -Infinity;
  const isFree =
    record.replica === state.replica ||
    leaving.every(({ lastRecordMs, highMs }) => lastRecordMs <= untilMs || highMs < endedMs);
  if (isFree) state.replicas.release(leaving);
  return isFree;
}

/** Returns the highest rate among the elected replica and the live standbys, in samples per ms. */
function clusterRate({ replicas, replica: elected, heardAtMs }: ElectedState): number {
  let highest = 0;
  for (const { replica, isLapsed, lastMs, rate } of replicas.all) {
    if (!isLapsed && (replica === elected || heardAtMs - lastMs <= LONGEST_GAP_MS)) highest = Math.max(highest, rate);
  }
  return highest;
}
