import { SETTINGS, T0 } from '../pipeline.ts';
import { type Sample } from './prometheus.ts';
import { type Entry } from './records.ts';
import { type Reign } from './reigns.ts';
import { type Out } from './output.ts';

/** The samples of one scrape may reach the log this far apart. */
export const SKEW_MS = 10_000;
/** A counter that seems to fall is held back for this long and for two samples. */
export const HOLD_MS = 30_000;
/** A replica must be this far past an expected sample before it counts as lacking the series. */
export const PATIENCE_MS = 30_000;
/** Scrape intervals are capped at this value. */
const LONGEST_MS = 60_000;
/** A replica is live while its newest record is younger than this. */
const HEARD_MS = 130_000;
/** The previous replica's end is at most this long before its last record. */
const LONGEST_LAG_MS = 3_600_000;
const WINDOW_MS = 15_000;

/** A series that earlier epochs emitted within the seam window. */
export interface Known {
  readonly last: Out;
  /** The interval as SPEC.md defines it, or `undefined` if no source sent two samples. */
  readonly intervalMs: number | undefined;
}

/** A sample of the elected replica and its record. */
export interface Candidate {
  readonly entry: Entry;
  readonly sample: Sample;
}

/** A term with its input, its output and the output of earlier terms. */
export interface ReignView {
  readonly reign: Reign;
  /** The elected replica's samples, including those that the seam re-reads. */
  readonly candidates: readonly Candidate[];
  readonly outs: readonly Out[];
  /** The newest sample of each series before this epoch, however old. */
  readonly before: ReadonlyMap<string, Out>;
  /** The series that the seam must continue. This is empty for a first term. */
  readonly known: ReadonlyMap<string, Known>;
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

export function viewsOf(
  reigns: readonly Reign[],
  entries: readonly Entry[],
  outs: readonly Out[],
): readonly ReignView[] {
  return reigns.map((reign) => {
    const earlier = outs.filter(({ epoch }) => epoch < reign.epoch);
    const sinceMs = forerunnerEndMs(reign, entries) - SETTINGS.seamWindowMs;
    const inWindow = earlier.filter(({ stampMs }) => stampMs >= sinceMs);
    const { known, longestMs } = knownOf(inWindow);
    const highMs = Math.max(-Infinity, ...inWindow.map(({ stampMs }) => stampMs));
    return {
      reign,
      candidates: candidatesOf(reign, entries, sinceMs),
      outs: outs.filter(({ epoch }) => epoch === reign.epoch),
      before: new Map(earlier.map((out) => [out.series, out])),
      known,
      floorMs: highMs - SKEW_MS - longestMs,
      longestMs,
      seamEndOffset: seamEndOffsetOf(reign, entries),
      lastMs: entries.findLast(({ offset }) => offset < reign.untilOffset)?.atMs ?? -Infinity,
      lastOfFillMs: lastOfFillMs(reign, entries),
    };
  });
}

/** If several live standbys could be filling, this assumes the one that stopped first. */
function lastOfFillMs({ replica, untilOffset }: Reign, entries: readonly Entry[]): number {
  const heard = new Map<string, number>();
  for (const entry of entries) if (entry.offset < untilOffset) heard.set(entry.replica.name, entry.atMs);
  const own = heard.get(replica) ?? -Infinity;
  heard.delete(replica);
  const last = Math.max(own, ...heard.values());
  const others = [...heard.values()].filter((atMs) => atMs > last - HEARD_MS);
  return others.length === 0 ? own : Math.max(own, Math.min(...others));
}

/** Returns the previous replica's end (SPEC.md, "Seams"). Its lag is taken from its last health window. */
function forerunnerEndMs({ forerunner, offset }: Reign, entries: readonly Entry[]): number {
  if (forerunner === undefined) return Infinity;
  const { replica, heardAtMs } = forerunner;
  if (forerunner.highMs !== undefined) return endMs(heardAtMs, forerunner.highMs ?? heardAtMs);
  const own = entries.filter((entry) => entry.replica.name === replica && entry.offset < offset);
  const last = windowOf(own.at(-1)?.atMs ?? NaN);
  const lags = own.filter(({ atMs }) => windowOf(atMs) === last).map((entry) => entry.atMs - newestMs(entry));
  const highMs = Math.min(Math.max(-Infinity, ...own.map(newestMs)), heardAtMs - Math.min(...lags));
  return endMs(heardAtMs, highMs);
}

function endMs(heardAtMs: number, highMs: number): number {
  return Math.max(heardAtMs - LONGEST_LAG_MS, Math.min(heardAtMs, highMs));
}

function seamEndOffsetOf(reign: Reign, entries: readonly Entry[]): number {
  if (reign.forerunner === undefined) return -1;
  const last = entries.find(
    ({ replica, offset, atMs }) =>
      replica.name === reign.replica &&
      offset >= reign.offset &&
      offset < reign.untilOffset &&
      atMs >= reign.electedAtMs + SETTINGS.seamWindowMs,
  );
  return last?.offset ?? Infinity;
}

function windowOf(atMs: number): number {
  return Math.floor((T0 + atMs) / WINDOW_MS);
}

function newestMs({ samples }: Entry): number {
  return Math.max(...samples.map(({ stampMs }) => stampMs));
}

/**
 * Checks whether a series is an orphan by the given offset. The successor must be two intervals and the grace period
 * past it, or 1.5 intervals at the seam's last record.
 */
export function showsEnd(view: ReignView, known: Known, atOffset: number): boolean {
  const distanceMs = markerDistanceMs(view, known);
  const isLast = atOffset < Infinity && atOffset === view.seamEndOffset;
  const dueMs = known.last.stampMs + (isLast ? 1.5 * distanceMs : 2 * distanceMs + PATIENCE_MS);
  return view.candidates.some(({ entry, sample }) => entry.offset <= atOffset && sample.stampMs >= dueMs);
}

/**
 * Returns the last offset at which the seam could write stale markers, which it does every 15 s and when it closes.
 */
export function lastEndsOffset({ reign, candidates, seamEndOffset }: ReignView): number {
  if (seamEndOffset < Infinity) return seamEndOffset;
  let window = windowOf(reign.electedAtMs);
  let offset = -1;
  for (const { entry } of candidates) {
    if (entry.offset < reign.offset || windowOf(entry.atMs) <= window) continue;
    window = windowOf(entry.atMs);
    offset = entry.offset;
  }
  return offset;
}

/** Returns the distance from an orphan's last sample to its stale marker. */
export function markerDistanceMs({ longestMs }: ReignView, { intervalMs }: Known): number {
  return intervalMs ?? (longestMs === 0 ? LONGEST_MS : longestMs);
}

function knownOf(outs: readonly Out[]): { readonly known: ReadonlyMap<string, Known>; readonly longestMs: number } {
  const known = new Map<string, Known>();
  const distances = new Map<string, number[]>();
  for (const out of outs) {
    const last = known.get(out.series)?.last;
    const own = distances.get(out.series) ?? [];
    distances.set(out.series, own);
    if (last?.stale === false && sourceOf(last) === sourceOf(out))
      own.push(Math.min(out.stampMs - last.stampMs, LONGEST_MS));
    known.set(out.series, { last: out, intervalMs: undefined });
  }
  for (const [series, { last }] of known)
    known.set(series, { last, intervalMs: intervalOf(distances.get(series) ?? []) });
  return { known, longestMs: Math.max(0, ...[...distances.values()].flat()) };
}

function sourceOf({ epoch, fill }: Out): string {
  return `${epoch} ${fill === undefined}`;
}

function intervalOf(distances: readonly number[]): number | undefined {
  const steady = distances.filter((ms, i) => Math.abs(ms - (distances[i - 1] ?? 0)) <= 0.02 * ms);
  return distances.length === 0 ? undefined : Math.min(...(steady.length > 0 ? steady : distances));
}

function candidatesOf(reign: Reign, entries: readonly Entry[], sinceMs: number): readonly Candidate[] {
  const { fromOffset = reign.offset } = reign;
  const own = entries.filter(
    ({ replica, offset, atMs }) =>
      replica.name === reign.replica && offset < reign.untilOffset && (offset >= fromOffset || atMs >= sinceMs),
  );
  return own.flatMap((entry) => entry.samples.filter(({ late }) => late !== true).map((sample) => ({ entry, sample })));
}
