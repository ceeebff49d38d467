// Finds a standby's samples in the output where the plain way would have been right. It is silent in doubt.
import { CLOCKS_APART_MS, QUEUES_APART_MS } from '@tandem/prometheus/series';

import { allUps, BREAK_MS, type Evidence, type Fault, isInRange, originOf, type Stretch } from './evidence.ts';
import type { Point } from './point-list.ts';
import { absentSinceMs, overlapMs, steadyRun, type Up } from './scrapes.ts';

/** The elected replica's scrapes are on time if they take at most this much longer to arrive than the standby's. */
const ON_TIME_MS = 5000;

/** Judges an output sample. `sinceMs` is the timestamp from which its replica has supplied the series. */
export function judgeSource(output: Point, sinceMs: number, evidence: Evidence): Fault | undefined {
  const sample = originOf(output, evidence.sent);
  const term = evidence.replicas.termAt(output.atMs);
  if (sample === undefined || term === undefined || term.replica === sample.replica) return undefined;
  if (!isInRange(sample, evidence) || term.fromMs > sample.atMs - CLOCKS_APART_MS) return undefined;
  const elected = term.replica;
  const ups = evidence.upsOf(sample);
  const place = { fromMs: sample.timeMs, toMs: null, proof: sample };
  if (allUps(ups, (up) => isSecondVersion(up, sample, sinceMs, elected, evidence))) {
    return { kind: 'two-spellings', ...place };
  }
  if (allUps(ups, (up) => wasRemoved(up, sample, elected))) return { kind: 'late-end', ...place };
  const own = evidence.sent[elected] ?? [];
  const last = own.findLast(({ timeMs }) => timeMs <= sample.timeMs);
  const isLacking = last === undefined ? own.length === 0 : last.isStale;
  if (!isLacking || !allUps(ups, (up) => wasScrapedWell(up, sample, elected))) return undefined;
  if (evidence.group.hasMoved(sample, elected)) return undefined;
  const isSpelling = own.length === 0 && evidence.group.hasMore(elected, sample.replica);
  return { kind: isSpelling ? 'two-spellings' : 'mixed', ...place };
}

/** The elected replica lacks the target, and the standby has lacked one of the elected replica's from the start. */
function isSecondVersion(up: Up, sample: Point, sinceMs: number, elected: number, { scrapes }: Evidence): boolean {
  const intervalMs = up.sent[sample.replica]?.usualStepMs() ?? Infinity;
  const fromMs = sample.timeMs - overlapMs(intervalMs);
  if (sinceMs > fromMs || absentSinceMs(up, elected, fromMs, sample.timeMs) === undefined) return false;
  return scrapes.lacksSinceMs(sample.replica, elected, sample.timeMs) <= sinceMs + 1.5 * intervalMs;
}

/** The elected replica's marker for `up` had arrived long before the sample, and the target has not come back. */
function wasRemoved(up: Up, sample: Point, elected: number): boolean {
  const own = up.sent[elected];
  const last = own?.point(own.indexUpTo(sample.timeMs + CLOCKS_APART_MS));
  if (own === undefined || last?.isStale !== true) return false;
  return last.atMs + QUEUES_APART_MS < sample.atMs && last.timeMs + overlapMs(own.usualStepMs()) < sample.timeMs;
}

/** A target may stay with a standby for as long as clocks differ, so the scrapes must have succeeded for that long. */
function wasScrapedWell(up: Up, sample: Point, elected: number): boolean {
  const own = up.sent[elected];
  const reachMs = CLOCKS_APART_MS + (own?.usualStepMs() ?? Infinity);
  const lagMs = sample.atMs - sample.timeMs + ON_TIME_MS;
  const run = steadyRun(own, sample.timeMs - reachMs, sample.timeMs);
  return run?.every(({ value, atMs, timeMs }) => value > 0 && atMs - timeMs <= lagMs) === true;
}

/** Finds a counter that goes on with a standby's, in a target that differs by replica. `isApart` says that it does too. */
export function judgeSplice({ before, after }: Stretch, isApart: () => boolean, evidence: Evidence): Fault | undefined {
  if (after === undefined || !evidence.group.differs || before.replica === after.replica) return undefined;
  // Until the election, the standby of a replica that has stopped goes out as a fill.
  const { replicas } = evidence;
  const isElected = (atMs: number): boolean => replicas.termAt(atMs)?.replica === before.replica;
  const isFill = isElected(after.atMs) && isElected(after.atMs + CLOCKS_APART_MS);
  if (!isFill || after.timeMs - before.timeMs > BREAK_MS || !isInRange(after, evidence) || !isApart()) return undefined;
  return { kind: 'spliced', fromMs: before.timeMs, toMs: after.timeMs, proof: after };
}
