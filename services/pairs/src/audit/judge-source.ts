// The promise that the output of a target is one replica's at any time. Like the judge of gaps, it is silent in doubt.
import { QUEUES_APART_MS } from '@tandem/prometheus/series';

import { BREAK_MS, type Evidence, type Fault, isInRange, type Point, type Stretch, WIDEST_STEP } from './judge.ts';
import type { Scrapes } from './scrapes.ts';

/** A stale marker may come out this much after it was due. */
const PROMPT_MS = 5000;
/** A scraper's steps are at most this many times its shortest. Timestamps of a target's own vary more. */
const STEADY_STEP = 1.15;
/** A query sees a series for this long after its last sample. */
const LOOKBACK_MS = 300_000;

/**
 * Returns the replica amid whose scrapes a sample came out, although that one missed none. Of two such replicas, the
 * one with fewer samples is the intruder. The queues of a dying replica end at different times, so around a change of
 * the source two replicas may overlap by a scrape, or by as much as queues are apart.
 */
export function sourceAround(sample: Point, shortestMs: number, scrapes: Scrapes): number | undefined {
  const own = scrapes.of(sample);
  if (own === undefined || own.replica < 0 || shortestMs === Infinity || scrapes.areStamped(shortestMs))
    return undefined;
  const widestMs = WIDEST_STEP * shortestMs;
  const reachMs = Math.max(QUEUES_APART_MS, 1.05 * shortestMs);
  const near = scrapes.between(own.timeMs - reachMs - widestMs, own.timeMs + reachMs + widestMs);
  const others = new Set(
    near.map(({ replica }) => replica).filter((replica) => replica >= 0 && replica !== own.replica),
  );
  return [...others].find((other) => {
    const run = near.filter(({ replica }) => replica === other);
    const times = run.map(({ timeMs }) => timeMs);
    const isAround = (times[0] ?? NaN) < own.timeMs - reachMs && (times.at(-1) ?? NaN) > own.timeMs + reachMs;
    const isUnbroken = times.every(
      (timeMs, index) => timeMs - (times[index - 1] ?? timeMs) <= STEADY_STEP * shortestMs,
    );
    return isAround && isUnbroken && run.some(({ samples }) => samples >= own.samples);
  });
}

/** Finds a counter that goes on with a standby's, in a target that differs by replica. `isApart` says that it does too. */
export function judgeSplice({ before, after }: Stretch, isApart: () => boolean, evidence: Evidence): Fault | undefined {
  const { differs, scrapes } = evidence.target;
  if (after === undefined || !differs || before.replica < 0 || before.replica === after.replica) return undefined;
  const isSpliced = after.timeMs - before.timeMs <= BREAK_MS && scrapes.of(after)?.isStandby === true && isApart();
  if (!isSpliced || !isInRange(after, evidence)) return undefined;
  return { kind: 'spliced', fromMs: before.timeMs, toMs: after.timeMs, proof: after };
}

/** Finds a series that the output kept alive when no replica that it could follow did. */
export function judgeEnd(stretch: Stretch, shortestMs: number, evidence: Evidence): Fault | undefined {
  const { before, marker, after } = stretch;
  if (before.replica < 0 || shortestMs === Infinity || evidence.target.scrapes.areStamped(shortestMs)) return undefined;
  const endedMs = (marker ?? after)?.atMs ?? evidence.decidedMs - QUEUES_APART_MS;
  const proof =
    outlivesItsSource(stretch, endedMs, shortestMs, evidence) ?? outlivesAll(before, endedMs, shortestMs, evidence);
  if (proof === undefined || !isInRange(proof, evidence)) return undefined;
  return { kind: 'late-end', fromMs: before.timeMs, toMs: (marker ?? after)?.timeMs ?? null, proof };
}

/** The target went on with a scrape of a replica that had ended the series, or that never had it. */
function outlivesItsSource(
  { before, marker, after }: Stretch,
  endedMs: number,
  shortestMs: number,
  { sent, target }: Evidence,
): Point | undefined {
  const later = target.scrapes.between(before.timeMs + 1, before.timeMs + LOOKBACK_MS);
  const next = later.find(({ isPrompt }) => isPrompt);
  if (next === undefined || next.replica < 0 || target.scrapes.of(before) === undefined) return undefined;
  if (after !== undefined && (after.timeMs <= next.timeMs || marker === undefined)) return undefined;
  const own = sent[next.replica] ?? [];
  const last = own.findLast(({ timeMs }) => timeMs <= next.timeMs);
  const isLacking = next.replica !== before.replica && own.every(({ isStale }) => isStale);
  const proof = last?.isStale === true ? last : isLacking ? before : undefined;
  const dueMs = Math.max(next.atMs, proof?.atMs ?? Infinity) + PROMPT_MS;
  // Another move before the marker was due may have led to a replica that has the series.
  const hasStayed = later.every(({ replica, atMs }) => replica === next.replica || atMs > dueMs);
  const isOfLastScrape = next.replica === before.replica || later[0]?.replica !== before.replica;
  const isNear = next.timeMs - before.timeMs <= LOOKBACK_MS - shortestMs;
  return hasStayed && isOfLastScrape && isNear && endedMs > dueMs ? proof : undefined;
}

/** Every replica that was sending has ended the series. A whole target may wait for a scrape of the slowest. */
function outlivesAll(before: Point, endedMs: number, shortestMs: number, evidence: Evidence): Point | undefined {
  const { sent, heardMs, seamWindowMs } = evidence;
  const markers = sent.map((own) => {
    const last = own.findLast(({ timeMs }) => timeMs <= before.timeMs + WIDEST_STEP * shortestMs);
    return last?.isStale === true ? last : undefined;
  });
  const lastMs = Math.max(before.atMs, ...markers.map((marker) => marker?.atMs ?? -Infinity));
  const dueMs = lastMs + 1.5 * (shortestMs + QUEUES_APART_MS);
  const wasHeard = (times: readonly number[], fromMs: number, toMs: number): boolean =>
    times.some((atMs) => atMs > fromMs && atMs < toMs);
  const areAll = heardMs.every(
    (times, replica) => markers[replica] !== undefined || !wasHeard(times, before.atMs - seamWindowMs, endedMs),
  );
  // Log time passes for dedup only while requests come.
  const hadTime = heardMs.some((times) => wasHeard(times, dueMs, endedMs));
  return areAll && hadTime ? markers[before.replica] : undefined;
}
