// Finds a series that the output kept alive for too long. It is silent in doubt.
import { QUEUES_APART_MS } from '@tandem/prometheus/series';

import { allUps, type Evidence, type Fault, isInRange, type Stretch } from './evidence.ts';
import { type Point, WIDEST_STEP } from './point-list.ts';
import { steadyRun, type Up } from './scrapes.ts';

/** A stale marker may come out this much after it was due. */
const PROMPT_MS = 10_000;

export function judgeEnd(stretch: Stretch, shortestMs: number, evidence: Evidence): Fault | undefined {
  const { before, marker, after } = stretch;
  if (before.replica < 0 || shortestMs === Infinity) return undefined;
  const endedMs = (marker ?? after)?.atMs ?? evidence.decidedMs - QUEUES_APART_MS;
  const proof =
    outlivesItsMarker(stretch, endedMs, shortestMs, evidence) ??
    outlivesItsScrape(stretch, endedMs, shortestMs, evidence) ??
    outlivesAll(before, endedMs, shortestMs, evidence);
  if (proof === undefined || !isInRange(proof, evidence)) return undefined;
  return { kind: 'late-end', fromMs: before.timeMs, toMs: (marker ?? after)?.timeMs ?? null, proof };
}

/** The elected replica ended the series, and nothing gave dedup a reason to hold that marker back. */
function outlivesItsMarker(
  { before, marker, after }: Stretch,
  endedMs: number,
  shortestMs: number,
  evidence: Evidence,
): Point | undefined {
  const { sent, replicas } = evidence;
  const term = replicas.termAt(endedMs);
  if (term === undefined || term.fromMs > before.atMs || (after !== undefined && marker === undefined))
    return undefined;
  const own = sent[term.replica] ?? [];
  const next = own.findIndex(({ timeMs }) => timeMs > before.timeMs);
  const last = own[next - 1];
  const ending = own[next];
  if (last?.isStale !== false || ending?.isStale !== true) return undefined;
  if (ending.timeMs - last.timeMs > WIDEST_STEP * shortestMs) return undefined;
  const isSource = before.replica === ending.replica;
  // A marker cannot overtake the samples before it, which may have waited.
  const freeMs = isSource ? before.atMs : -Infinity;
  const isLate = (up: Up): boolean => {
    const dueMs = Math.max(freeMs, markerDueMs(up, ending, isSource, shortestMs, evidence)) + PROMPT_MS;
    // Log time passes for dedup only while requests come.
    return replicas.wasHeard(term.replica, dueMs, endedMs + 1);
  };
  return allUps(evidence.upsOf(last), isLate) ? ending : undefined;
}

/** A marker is due at once if its scrape succeeded. If that failed, it is due once a successor of the target has begun. */
function markerDueMs(up: Up, marker: Point, isSource: boolean, intervalMs: number, { beginnings }: Evidence): number {
  const own = up.sent[marker.replica];
  const scrape = own?.point(own.indexUpTo(marker.timeMs));
  if (scrape?.timeMs !== marker.timeMs || scrape.isStale) return Infinity;
  const knownMs = Math.max(marker.atMs, scrape.atMs);
  if (scrape.value > 0) return isSource ? knownMs : Infinity;
  const begun = beginnings.of(marker.replica, up.job, intervalMs);
  return Math.max(knownMs, begun.find((atMs) => Math.abs(atMs - knownMs) <= intervalMs) ?? Infinity);
}

/**
 * The elected replica goes on scraping without the series and never ends it, because it did not know it: it has
 * restarted, or it has taken over. No other replica sends the series either.
 */
function outlivesItsScrape(
  { before, marker, after }: Stretch,
  endedMs: number,
  shortestMs: number,
  evidence: Evidence,
): Point | undefined {
  const { sent, replicas } = evidence;
  const term = replicas.termAt(endedMs);
  if (term === undefined || marker !== undefined || after !== undefined) return undefined;
  const isEndedBy = (own: readonly Point[]): boolean => own.at(-1)?.isStale === true;
  const isSent = (own: readonly Point[]): boolean => !isEndedBy(own) && (own.at(-1)?.timeMs ?? 0) > before.timeMs;
  const own = sent[term.replica] ?? [];
  const isGone = own.length === 0 || (!isEndedBy(own) && sent.some(isEndedBy));
  if (!isGone || sent.some(isSent)) return undefined;
  const fromMs = Math.max(before.timeMs, term.fromMs) + shortestMs;
  const goesOn = (up: Up): boolean => {
    const run = steadyRun(up.sent[term.replica], fromMs, fromMs + shortestMs + QUEUES_APART_MS);
    return run?.every(({ value, atMs }) => value > 0 && atMs < endedMs) === true;
  };
  return allUps(evidence.upsOf(before), goesOn) ? before : undefined;
}

/** Every replica that was sending has ended the series. Its marker may wait for a scrape of the slowest. */
function outlivesAll(before: Point, endedMs: number, shortestMs: number, evidence: Evidence): Point | undefined {
  const { sent, replicas, seamWindowMs } = evidence;
  const markers = sent.map((own) => {
    const last = own.findLast(({ timeMs }) => timeMs <= before.timeMs + WIDEST_STEP * shortestMs);
    return last?.isStale === true ? last : undefined;
  });
  const lastMs = Math.max(before.atMs, ...markers.map((marker) => marker?.atMs ?? -Infinity));
  const dueMs = lastMs + 1.5 * (shortestMs + QUEUES_APART_MS);
  const areAll = replicas.heardMs.every(
    (_, replica) => markers[replica] !== undefined || !replicas.wasHeard(replica, before.atMs - seamWindowMs, endedMs),
  );
  // Log time passes for dedup only while requests come.
  const hadTime = replicas.heardMs.some((_, replica) => replicas.wasHeard(replica, dueMs, endedMs));
  return areAll && hadTime ? markers[before.replica] : undefined;
}
