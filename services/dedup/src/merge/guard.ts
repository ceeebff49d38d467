// Says when the merge's assumptions do not hold, so that the stream has to go plain (SPEC.md, "The guard"). It is pure.
import type { LogRecord } from '@tandem/log';
import { CLOCKS_APART_MS, isFarAhead } from '@tandem/prometheus/series';
import { readHeader, type SamplesHeaders } from '@tandem/records';

import { type CatchUp, isCatchingUp, OVERTAKEN_MS } from '../election/catch-up.ts';
import type { ReplicaLife } from '../election/replica-life.ts';
import { setsClockBack, STEADY_MS } from '../log-time.ts';
import { BATCHES_MS, SILENCE_MS } from './waits.ts';

/**
 * The merge measures all waits in log time, which never runs backwards.
 *
 * - `clock-stalled`: the log's clock shows an earlier time than before, so no wait would end until it is back there.
 * - `clock-set-back`: ingest and the sender agree with that clock, so the times that dedup remembers are wrong.
 * - `clocks-apart`: ingest has received a request long after the log's time for it, so one of their clocks is wrong.
 * - `sender-clock-ahead`: a replica's clock has leapt ahead, so timestamps do not tell which of two scrapes came first.
 * - `senders-behind`: all replicas stay far behind Tandem's clock, so that clock would not show such a leap.
 */
export type FailedAssumption =
  | 'clock-stalled'
  | 'clock-set-back'
  | 'clocks-apart'
  | 'sender-clock-ahead'
  | 'senders-behind';

/**
 * A stream stays plain for this long after an assumption has failed. Dedup soon knows the replicas again once its own
 * clock is right. A sender's wrong timestamps stay among those that the merge looks at for longer.
 */
export const PLAIN_MS: Readonly<Record<FailedAssumption, number>> = {
  'clock-stalled': 120_000,
  'clock-set-back': 120_000,
  'clocks-apart': 120_000,
  'sender-clock-ahead': 300_000,
  'senders-behind': 300_000,
};

/** Prometheus refuses a sample that is further ahead of its clock (`maxAheadTime` in storage/remote). */
const REFUSED_AHEAD_MS = 600_000;

/** @param clockMs the partition's clock before the record, Unix ms */
export function failedAssumption(record: LogRecord, clockMs: number): FailedAssumption | undefined {
  const { timestampMs, headers } = record;
  if (timestampMs < clockMs - STEADY_MS) return setsClockBack(record, clockMs) ? 'clock-set-back' : 'clock-stalled';
  return isFarAhead(readHeader(headers, 'receivedAtMs'), timestampMs) ? 'clocks-apart' : undefined;
}

/**
 * Checks whether a timestamp is so far in the future that batching cannot have hidden that in the records before.
 *
 * @param arrivedMs its record's log time, Unix ms. An ingest whose clock is behind takes its time from the senders.
 */
export function isAhead(timestampMs: number, arrivedMs: number): boolean {
  return timestampMs > arrivedMs + BATCHES_MS;
}

/** Checks that a replica's newest timestamp was not in the future at its last record. One that always is counts as steady. */
export function wasOnTime({ highMs, heardAtMs }: ReplicaLife): boolean {
  return highMs <= heardAtMs;
}

/** Checks whether a timestamp is further in the past than the clocks of a pair may be apart. */
export function isBehind(timestampMs: number, arrivedMs: number): boolean {
  return timestampMs < arrivedMs - CLOCKS_APART_MS;
}

/**
 * Checks whether a request may have the right time, and the replica's newest one a time that the store has refused. While
 * Tandem's clock is ahead, that looks like a backlog that comes out of order, so the store has to decide.
 */
export function mayFollowWrongClock(sender: CatchUp | undefined, request: SamplesHeaders): boolean {
  const { span, receivedAtMs } = request;
  if (sender === undefined || span === undefined || sender.delayMs <= CLOCKS_APART_MS) return false;
  return receivedAtMs - span.maxTimestampMs > sender.delayMs + REFUSED_AHEAD_MS;
}

/**
 * Checks whether all replicas that are sending are behind, and not catching up. That is how a pair looks if Tandem's
 * own clock is ahead.
 */
export function stayBehind(replicas: readonly ReplicaLife[], nowMs: number): boolean {
  const sending = replicas.filter(({ silentMs }) => silentMs <= SILENCE_MS);
  const isLate = ({ catchUp }: ReplicaLife): boolean =>
    catchUp !== undefined && catchUp.delayMs > CLOCKS_APART_MS && !isCatchingUp(catchUp, nowMs);
  return replicas.length > 1 && sending.every(isLate) && sending.some(({ catchUp }) => hasNotGained(catchUp));
}

/**
 * Checks whether a sender was still as far behind when its 70 s for catching up were over. Dedup goes by its last
 * request and not by the clock, because Tandem may have been down since. If its very first request was late, the 70 s
 * count from that one.
 */
function hasNotGained(sender: CatchUp | undefined): boolean {
  if (sender === undefined) return false;
  const { reachedMs, delayMs, behindMs, untilMs, usualMs } = sender;
  const dueMs = untilMs + (usualMs > CLOCKS_APART_MS ? OVERTAKEN_MS : 0);
  return reachedMs + delayMs >= dueMs && delayMs >= behindMs - BATCHES_MS;
}
