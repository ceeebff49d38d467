import { SETTINGS } from '../../support/pipeline.ts';
import type { EmittedSample } from '../output.ts';
import type { Sample } from '../world/prometheus.ts';
import type { Entry } from '../world/records.ts';
import type { Cluster } from '../world/world.ts';
import { windowOf } from './health.ts';
import type { Term } from './terms.ts';

/** The samples of one scrape may reach the log this far apart. */
export const SKEW_MS = 10_000;
/** A counter that seems to fall is held back for this long and for two samples. */
export const HOLD_MS = 30_000;
/** A replica must be this far past an expected sample before it counts as lacking the series. */
export const GRACE_MS = 30_000;
/** Scrape intervals are capped at this value. */
const LONGEST_MS = 60_000;
/** A replica is live while its newest record is younger than this. */
const LIVE_MS = 130_000;
/** The previous replica's end is at most this long before its last record. */
const LONGEST_LAG_MS = 3_600_000;

/** A series that earlier epochs emitted within the seam window. */
export interface KnownSeries {
  readonly last: EmittedSample;
  /** The interval as SPEC.md defines it, or `undefined` if no source sent two samples. */
  readonly intervalMs: number | undefined;
}

/** A sample of the elected replica and its record. */
export interface Candidate {
  readonly entry: Entry;
  readonly sample: Sample;
}

/** A term with its input, its output and the output of earlier terms. */
export interface TermView {
  readonly term: Term;
  /** The elected replica's samples, including those that the seam re-reads. */
  readonly candidates: readonly Candidate[];
  readonly emitted: readonly EmittedSample[];
  /** The newest sample of each series before this epoch, however old. */
  readonly before: ReadonlyMap<string, EmittedSample>;
  /** The series that the seam must continue. This is empty for a first term. */
  readonly known: ReadonlyMap<string, KnownSeries>;
  /** A series that the previous replica lacked starts only after this time. */
  readonly floorMs: number;
  /** The interval that is assumed for a series whose own is unknown. */
  readonly longestMs: number;
  /** The offset of the seam's last record. It is -1 without a seam and `Infinity` if the seam never closed. */
  readonly seamEndOffset: number;
  /** The time of the cluster's last record in this term. */
  readonly lastMs: number;
  /** Like `lastMs`, but only for the elected replica and the filling standby, because a fill reads no others. */
  readonly lastOfFillMs: number;
}

/** The input and output of one record key. */
export interface KeyRun {
  readonly key: string;
  readonly cluster: Cluster;
  readonly entries: readonly Entry[];
  readonly emitted: readonly EmittedSample[];
  readonly views: readonly TermView[];
}

export function viewsOf(
  terms: readonly Term[],
  entries: readonly Entry[],
  emitted: readonly EmittedSample[],
): readonly TermView[] {
  return terms.map((term) => {
    const earlier = emitted.filter(({ epoch }) => epoch < term.epoch);
    const sinceMs = previousEndMs(term, entries) - SETTINGS.seamWindowMs;
    const inWindow = earlier.filter(({ timestampMs }) => timestampMs >= sinceMs);
    const { known, longestMs } = knownOf(inWindow);
    const highMs = Math.max(-Infinity, ...inWindow.map(({ timestampMs }) => timestampMs));
    return {
      term,
      candidates: candidatesOf(term, entries, sinceMs),
      emitted: emitted.filter(({ epoch }) => epoch === term.epoch),
      before: new Map(earlier.map((out) => [out.series, out])),
      known,
      floorMs: highMs - SKEW_MS - longestMs,
      longestMs,
      seamEndOffset: seamEndOffsetOf(term, entries),
      lastMs: entries.findLast(({ offset }) => offset < term.untilOffset)?.atMs ?? -Infinity,
      lastOfFillMs: lastOfFillMs(term, entries),
    };
  });
}

/** If several live standbys could be filling, this assumes the one that stopped first. */
function lastOfFillMs({ replica, untilOffset }: Term, entries: readonly Entry[]): number {
  const seen = new Map<string, number>();
  for (const entry of entries) if (entry.offset < untilOffset) seen.set(entry.replica.name, entry.atMs);
  const own = seen.get(replica) ?? -Infinity;
  seen.delete(replica);
  const last = Math.max(own, ...seen.values());
  const others = [...seen.values()].filter((atMs) => atMs > last - LIVE_MS);
  return others.length === 0 ? own : Math.max(own, Math.min(...others));
}

/** Returns the previous replica's end (SPEC.md, "Seams"). Its lag is taken from its last health window. */
function previousEndMs({ previous, offset }: Term, entries: readonly Entry[]): number {
  if (previous === undefined) return Infinity;
  const { replica, seenAtMs } = previous;
  if (previous.highMs !== undefined) return endMs(seenAtMs, previous.highMs ?? seenAtMs);
  const own = entries.filter((entry) => entry.replica.name === replica && entry.offset < offset);
  const last = windowOf(own.at(-1)?.atMs ?? NaN);
  const lags = own.filter(({ atMs }) => windowOf(atMs) === last).map((entry) => entry.atMs - newestMs(entry));
  const highMs = Math.min(Math.max(-Infinity, ...own.map(newestMs)), seenAtMs - Math.min(...lags));
  return endMs(seenAtMs, highMs);
}

function endMs(seenAtMs: number, highMs: number): number {
  return Math.max(seenAtMs - LONGEST_LAG_MS, Math.min(seenAtMs, highMs));
}

function seamEndOffsetOf(term: Term, entries: readonly Entry[]): number {
  if (term.previous === undefined) return -1;
  const last = entries.find(
    ({ replica, offset, atMs }) =>
      replica.name === term.replica &&
      offset >= term.offset &&
      offset < term.untilOffset &&
      atMs >= term.electedAtMs + SETTINGS.seamWindowMs,
  );
  return last?.offset ?? Infinity;
}

function newestMs({ samples }: Entry): number {
  return Math.max(...samples.map(({ timestampMs }) => timestampMs));
}

/**
 * Checks whether a series is an orphan by the given offset. The successor must be two intervals and the grace period
 * past it, or 1.5 intervals at the seam's last record.
 */
export function isOrphanAt(view: TermView, known: KnownSeries, atOffset: number): boolean {
  const distanceMs = markerDistanceMs(view, known);
  const isLast = atOffset < Infinity && atOffset === view.seamEndOffset;
  const dueMs = known.last.timestampMs + (isLast ? 1.5 * distanceMs : 2 * distanceMs + GRACE_MS);
  return view.candidates.some(({ entry, sample }) => entry.offset <= atOffset && sample.timestampMs >= dueMs);
}

/**
 * Returns the last offset at which the seam could write stale markers, which it does every 15 s and when it closes.
 */
export function lastMarkerOffset({ term, candidates, seamEndOffset }: TermView): number {
  if (seamEndOffset < Infinity) return seamEndOffset;
  let window = windowOf(term.electedAtMs);
  let offset = -1;
  for (const { entry } of candidates) {
    if (entry.offset < term.offset || windowOf(entry.atMs) <= window) continue;
    window = windowOf(entry.atMs);
    offset = entry.offset;
  }
  return offset;
}

/** Returns the distance from an orphan's last sample to its stale marker. */
export function markerDistanceMs({ longestMs }: TermView, { intervalMs }: KnownSeries): number {
  return intervalMs ?? (longestMs === 0 ? LONGEST_MS : longestMs);
}

function knownOf(emitted: readonly EmittedSample[]): {
  readonly known: ReadonlyMap<string, KnownSeries>;
  readonly longestMs: number;
} {
  const known = new Map<string, KnownSeries>();
  const distances = new Map<string, number[]>();
  for (const out of emitted) {
    const last = known.get(out.series)?.last;
    const own = distances.get(out.series) ?? [];
    distances.set(out.series, own);
    if (last?.stale === false && sourceOf(last) === sourceOf(out))
      own.push(Math.min(out.timestampMs - last.timestampMs, LONGEST_MS));
    known.set(out.series, { last: out, intervalMs: undefined });
  }
  for (const [series, { last }] of known)
    known.set(series, { last, intervalMs: intervalOf(distances.get(series) ?? []) });
  return { known, longestMs: Math.max(0, ...[...distances.values()].flat()) };
}

function sourceOf({ epoch, fill }: EmittedSample): string {
  return `${epoch} ${fill === undefined}`;
}

function intervalOf(distances: readonly number[]): number | undefined {
  const steady = distances.filter((ms, i) => Math.abs(ms - (distances[i - 1] ?? 0)) <= 0.02 * ms);
  return distances.length === 0 ? undefined : Math.min(...(steady.length > 0 ? steady : distances));
}

function candidatesOf(term: Term, entries: readonly Entry[], sinceMs: number): readonly Candidate[] {
  const { fromOffset = term.offset } = term;
  const own = entries.filter(
    ({ replica, offset, atMs }) =>
      replica.name === term.replica && offset < term.untilOffset && (offset >= fromOffset || atMs >= sinceMs),
  );
  return own.flatMap((entry) => entry.samples.filter(({ late }) => late !== true).map((sample) => ({ entry, sample })));
}

/** A shard waits this long for an election after a hole (P15). */
const DOUBT_MS = 5000;
const LEAST_HOLE_MS = 1500;

/**
 * Returns the offset from which a shard was in doubt until the next election or the end of the log, or `Infinity`.
 * Those records follow a hole and were never emitted.
 *
 * @param entries the shard's records in log order
 */
export function doubtFromOffset({ term, emitted, lastMs }: TermView, entries: readonly Entry[]): number {
  const lastOut = Math.max(-Infinity, ...emitted.map(({ sourceOffset }) => sourceOffset));
  let highMs = Infinity;
  for (const { replica, offset, atMs, samples } of entries) {
    if (replica.name !== term.replica || offset >= term.untilOffset) continue;
    const stepMs = Math.min(...samples.map(({ timestampMs }) => timestampMs)) - highMs;
    highMs = Math.max(highMs === Infinity ? -Infinity : highMs, ...samples.map(({ timestampMs }) => timestampMs));
    const isLast = offset > lastOut && offset >= term.offset && lastMs - atMs < DOUBT_MS;
    if (isLast && stepMs >= LEAST_HOLE_MS) return offset;
  }
  return Infinity;
}
