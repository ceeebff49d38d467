// Tells whether the elected replica as a whole has stopped while a standby went on, long before an election does.
import { LONGEST_INTERVAL_MS } from '@tandem/prometheus/series';

import { goesOnUnpaired } from '../../output/unpaired-successor.ts';
import type { Moment } from '../moment.ts';
import type { OutputView } from '../output-view.ts';
import type { RecentRecords } from '../sent/recent-records.ts';
import { heldFromMs, progressOf, type Situation } from '../situation.ts';
import { BATCHES_MS, DELIVERY_MS, RECENT_MS, SILENCE_MS } from '../waits.ts';

interface Arrival {
  readonly replica: string;
  /** Log time, Unix ms. */
  readonly arrivedMs: number;
  /** The newest timestamp in the record. */
  readonly newestMs: number;
}

/** A pause is unusual if it is this many times as long as a replica's usual one. */
const UNUSUAL = 1.5;
/** A request that is due may take this much longer: Prometheus' batch deadline, and a second. */
const LATE_MS = 6000;
/** Among this many pauses, the longest is taken for an outlier. */
const ENOUGH_PAUSES = 8;

/** The longest usual time between two records of the elected replica, and of the standbys. */
interface Cadence {
  readonly electedMs: number;
  readonly standbyMs: number;
}

/** Checks whether the elected replica has stopped, or is more than the grace period behind a standby. */
export function isElectedAway(view: OutputView, recent: RecentRecords): boolean {
  const { elected, replicas, nowMs } = view.situation;
  const own = progressOf(view.situation, elected);
  if (own === undefined || replicas.length < 2) return false;
  // If all replicas stopped minutes ago, dedup must not blame the elected one. It would do so as their records expire,
  // because it learns the usual pause between requests from the few that are left.
  if (replicas.every(({ heardAtMs }) => heardAtMs < heldFromMs(view.situation))) return false;
  const leadMs = Math.max(...replicas.map(({ reachedMs }) => reachedMs)) - own.reachedMs;
  const mayLag = own.heardAtMs - own.reachedMs > DELIVERY_MS && leadMs > DELIVERY_MS;
  // Guests go on arriving under the name of a dead replica.
  const heardAtMs = recent.inventory.heardAtMs(elected, nowMs) ?? own.heardAtMs;
  const isPassed = replicas.some((other) => other !== own && other.heardAtMs > heardAtMs);
  if (!mayLag && (nowMs - heardAtMs < BATCHES_MS || !isPassed)) return false;
  const arrivals = ownArrivals(recent, nowMs);
  const cadence = cadenceOf(arrivals, elected);
  const isBehind =
    mayLag && leadMs > DELIVERY_MS + cadence.electedMs && !isCatchingUp(arrivals, view.situation, cadence);
  // A slow sender whose last request had only the late markers of a removed target looks behind too.
  if (isBehind && owesScrape(view, recent, own.reachedMs, cadence)) return true;
  const standbysMs = arrivals.map(({ arrivedMs }) => arrivedMs).filter((arrivedMs) => arrivedMs > heardAtMs);
  if (!hasStopped(heardAtMs, standbysMs, nowMs, cadence)) return false;
  return nowMs - heardAtMs > LONGEST_INTERVAL_MS || owesScrape(view, recent, heardAtMs, cadence);
}

/** Checks whether an agent has taken the pair's series beyond all replicas. A store would refuse a fill behind it. */
export function isSucceeded({ options, stream, open, view }: Moment): boolean {
  if (stream.shard !== undefined) return false;
  const arrivals = ownArrivals(open.recent, view.situation.nowMs);
  const reachedMs = arrivals.reduce((most, { newestMs }) => Math.max(most, newestMs), -Infinity);
  return goesOnUnpaired(options.state.index, stream.name, reachedMs);
}

/** Returns the recent records without the guests, unless the stream has nothing else. */
function ownArrivals(recent: RecentRecords, nowMs: number): readonly Arrival[] {
  const all = recent.since(nowMs - RECENT_MS);
  return all.every(({ isGuest }) => isGuest) ? all : all.filter(({ isGuest }) => !isGuest);
}

/** Checks whether a pause would be unusual for the elected replica. */
export function isUnusualPause(pauseMs: number, { elected, nowMs }: Situation, recent: RecentRecords): boolean {
  return pauseMs > UNUSUAL * cadenceOf(recent.since(nowMs - RECENT_MS), elected).electedMs;
}

/**
 * Checks whether a scrape has fallen due since the elected replica's last record, and has had a batch deadline to come.
 * A healthy replica with few targets sends nothing between their scrapes, and skips a turn when one is removed. For such
 * a replica, a scrape counts as due only if a standby has scraped that target since.
 */
function owesScrape(view: OutputView, { inventory }: RecentRecords, heardAtMs: number, cadence: Cadence): boolean {
  const { table, targets, situation } = view;
  // After six silent minutes, dedup has no record of the elected replica left, and takes the pause between a standby's
  // requests instead. Those may all be from one burst, so they do not show that the replica sends often.
  const isBusy = cadence.electedMs <= LATE_MS && situation.nowMs - heardAtMs < RECENT_MS;
  const wasThere = (key: number, atMs: number): boolean =>
    situation.replicas.some(({ replica }) => {
      const stock = inventory.get(replica, key, situation.nowMs);
      return stock !== undefined && stock.content !== 'markers' && stock.sent.newestMs >= atMs;
    });
  const isOwed = (key: number, row: number): boolean => {
    if (!view.isRunning(row)) return false;
    if (view.sourceOf(row) !== situation.elected) return table.seenMs(row) > heardAtMs;
    const dueMs = table.seenMs(row) + table.intervalMs(row);
    const isOverdue = dueMs > heardAtMs - BATCHES_MS && dueMs + LATE_MS < situation.nowMs;
    return isOverdue && view.hasScrapeTimes(key, row) && (isBusy || wasThere(key, dueMs));
  };
  for (const key of targets.all.keys()) if (targets.someRow(view.recent(key), (row) => isOwed(key, row))) return true;
  return false;
}

/**
 * Checks whether the elected replica is behind without having failed: an outage has just ended, or its timestamps have
 * gained on the clock in the last grace period. Merging two backlogs would cost several times as much as passing one.
 */
function isCatchingUp(arrivals: readonly Arrival[], { elected, nowMs }: Situation, cadence: Cadence): boolean {
  const own = arrivals.filter(({ replica }) => replica === elected);
  const reachedMs = (atMs: number): number =>
    own.reduce((most, { arrivedMs, newestMs }) => (arrivedMs <= atMs ? Math.max(most, newestMs) : most), -Infinity);
  const gainedMs = reachedMs(nowMs) - reachedMs(nowMs - SILENCE_MS) - SILENCE_MS;
  return gainedMs > cadence.electedMs || followsOutage(arrivals, nowMs, cadence);
}

/** Checks whether all replicas were silent until less than a grace period ago, as in an outage of Tandem. */
function followsOutage(arrivals: readonly Arrival[], nowMs: number, { standbyMs }: Cadence): boolean {
  const timesMs = [nowMs - RECENT_MS, ...arrivals.map(({ arrivedMs }) => arrivedMs)];
  const isOutage = (pauseMs: number): boolean => pauseMs > SILENCE_MS && !(pauseMs <= UNUSUAL * standbyMs);
  return timesMs.some((atMs, at) => atMs > nowMs - SILENCE_MS && isOutage(atMs - (timesMs[at - 1] ?? atMs)));
}

function cadenceOf(arrivals: readonly Arrival[], elected: string): Cadence {
  const isStandby = ({ replica }: Arrival): boolean => replica !== elected;
  // A pause since the elected replica's last record may be an outage, and must not make itself look usual.
  const earlier = arrivals.slice(0, arrivals.findLastIndex((arrival) => !isStandby(arrival)) + 1);
  const standbyMs = usualPauseMs(earlier.filter(isStandby)) || usualPauseMs(arrivals.filter(isStandby));
  const electedMs = usualPauseMs(arrivals.filter(({ replica }) => replica === elected));
  return { electedMs: Number.isNaN(electedMs) ? standbyMs : electedMs, standbyMs };
}

/**
 * Checks whether the elected replica has sent nothing for an unusual time, in which a standby had its turn and sent.
 * A pause of all replicas may be an outage of Tandem. The time counts from the end of a long one, and of a shorter one
 * only as much counts as is usual.
 *
 * @param standbysMs the arrivals of the standbys' records since the elected replica's last one, which came at `fromMs`
 */
function hasStopped(fromMs: number, standbysMs: readonly number[], untilMs: number, cadence: Cadence): boolean {
  const limitMs = Math.max(BATCHES_MS, UNUSUAL * cadence.electedMs);
  const outageMs = Math.max(limitMs, UNUSUAL * cadence.standbyMs || 0);
  let sinceMs = fromMs;
  let heardMs = fromMs;
  const isLongEnough = (atMs: number): boolean => atMs - sinceMs >= limitMs && heardMs - sinceMs >= cadence.electedMs;
  for (const arrivedMs of standbysMs) {
    if (isLongEnough(heardMs)) return true;
    if (arrivedMs - heardMs > outageMs) sinceMs = arrivedMs;
    else sinceMs += Math.max(0, arrivedMs - heardMs - UNUSUAL * cadence.standbyMs) || 0;
    heardMs = arrivedMs;
  }
  return isLongEnough(untilMs);
}

/** Returns the log time at which the elected replica last came back after it had stopped, or `-Infinity`. */
export function resumedMs(arrivals: readonly Arrival[], elected: string): number {
  let cadence: Cadence | undefined;
  let newestMs = -Infinity;
  let heardMs = NaN;
  let standbysMs: number[] = [];
  for (const { replica, arrivedMs } of arrivals) {
    if (replica !== elected) {
      standbysMs.push(arrivedMs);
      continue;
    }
    const isLong = arrivedMs - heardMs >= BATCHES_MS;
    if (isLong && hasStopped(heardMs, standbysMs, arrivedMs, (cadence ??= cadenceOf(arrivals, elected))))
      newestMs = arrivedMs;
    heardMs = arrivedMs;
    if (standbysMs.length > 0) standbysMs = [];
  }
  return newestMs;
}

/** Returns NaN if the records show no pause. */
function usualPauseMs(arrivals: readonly Arrival[]): number {
  let longestMs = 0;
  let secondMs = 0;
  for (let at = 1; at < arrivals.length; at++) {
    const pauseMs = (arrivals[at]?.arrivedMs ?? 0) - (arrivals[at - 1]?.arrivedMs ?? 0);
    // A record that comes 200 s after the last one, with samples that are only 5 s newer, has waited out an outage.
    const stepMs = (arrivals[at]?.newestMs ?? 0) - (arrivals[at - 1]?.newestMs ?? 0);
    if (Math.abs(stepMs) < pauseMs / 2 - DELIVERY_MS) continue;
    secondMs = Math.max(secondMs, Math.min(longestMs, pauseMs));
    longestMs = Math.max(longestMs, pauseMs);
  }
  if (longestMs === 0) return NaN;
  // A slow sender's burst has many short pauses, and the time that the list covers may hold only one long one.
  const spanMs = (arrivals.at(-1)?.arrivedMs ?? 0) - (arrivals[0]?.arrivedMs ?? 0);
  return spanMs - longestMs >= ENOUGH_PAUSES * secondMs && spanMs > 2 * longestMs ? secondMs : longestMs;
}
