import type { Sample, Samples } from '../../data/samples.ts';
import { CLOCK_SERIES } from '../../servers/clock-target.ts';
import { Findings } from '../findings.ts';
import { clip } from './copies.ts';
import { fallsFalsely, isTwice, type Measure } from './figures.ts';

export interface StoreCase {
  /** The stored samples, including duplicates. */
  readonly stored: Samples;
  /** The timestamps of stored NaNs, such as stale markers, by series. */
  readonly markers: ReadonlyMap<string, readonly number[]>;
  readonly sentMarkers: ReadonlyMap<string, ReadonlySet<number>>;
  /** The samples that each replica delivered to ingest. */
  readonly replicas: readonly Samples[];
  readonly measure: Measure;
  /** The difference between the replicas' clocks. */
  readonly offsetMs: number;
  /** Reports whether the target ever served this value of its clock gauge. */
  readonly wasServed: (clockSeconds: number) => boolean;
}

/**
 * Lists the violations of these rules in the store:
 * - No step exceeds 1.5 intervals, or one interval plus the clock offset, if a replica had a sample in between.
 * - No step is below half an interval, unless one replica scraped that way.
 * - No counter falls unless the target's did.
 * - Every sample was sent by a replica, and each run of one replica's samples is complete.
 * - Every stale marker was sent by a replica. The target is always up, but a scrape may time out.
 */
export function judgeStore(given: StoreCase): Findings {
  const { fromMs, toMs } = given.measure;
  const findings = new Findings();
  const replicas = given.replicas.map((copy) => clip(copy, fromMs, toMs));
  const keys = new Set([...replicas, given.stored].flatMap((copy) => [...copy.keys()]));
  const stored = clip(given.stored, fromMs, toMs);
  for (const key of keys) {
    const own = replicas.map((copy) => copy.get(key) ?? []);
    judgeSeries({ given, key, points: stored.get(key) ?? [], replicas: own }, findings);
  }
  for (const [key, timestamps] of given.markers) {
    const sent = given.sentMarkers.get(key);
    for (const timestamp of timestamps)
      if (sent?.has(timestamp) !== true) findings.add('a stale marker', `${nameOf(key)} at ${timestamp}`);
  }
  return findings;
}

interface OneSeries {
  readonly given: StoreCase;
  readonly key: string;
  readonly points: readonly Sample[];
  readonly replicas: readonly (readonly Sample[])[];
}

function judgeSeries(series: OneSeries, findings: Findings): void {
  const { key, points, replicas } = series;
  if (points.length === 0) findings.add('no sample at all', nameOf(key));
  judgeEnds(series, findings);
  let ownerAt = -1;
  let before: Sample | undefined;
  for (const [at, point] of points.entries()) {
    judgePoint(series, at, point, findings);
    const sameOwner = ownerAt >= 0 && indexOf(replicas[ownerAt] ?? [], point) >= 0;
    if (before !== undefined) judgePair(series, [before, point], sameOwner ? ownerAt : -1, findings);
    if (!sameOwner) ownerAt = replicas.findIndex((own) => indexOf(own, point) >= 0);
    before = point;
  }
}

function judgePoint({ given, key, points, replicas }: OneSeries, at: number, point: Sample, findings: Findings): void {
  const where = `${nameOf(key)} at ${point.timestampMs}`;
  if (replicas.every((own) => indexOf(own, point) < 0)) findings.add('a sample that no replica sent', where);
  if (key.includes(`"${CLOCK_SERIES}"`) && !given.wasServed(point.value)) findings.add('never served', where);
  if (fallsFalsely(key, points, at, given.measure)) findings.add('a counter falls', where);
}

/** Checks two adjacent samples. `owner` is negative if they come from different replicas. */
function judgePair(
  series: OneSeries,
  [before, after]: readonly [Sample, Sample],
  owner: number,
  findings: Findings,
): void {
  const { given, key, replicas } = series;
  const distanceMs = after.timestampMs - before.timestampMs;
  const where = `${nameOf(key)} from ${before.timestampMs} to ${after.timestampMs}`;
  const own = replicas[owner] ?? [];
  const areNext = owner >= 0 && indexOf(own, after) - indexOf(own, before) === 1;
  if (owner >= 0 && !areNext && distanceMs > 0) findings.add('a scrape of the replica itself is missing', where);
  if (distanceMs === 0) findings.add('a sample stored twice', where);
  else if (!areNext && isTwice(distanceMs, given.measure)) findings.add('two samples within half an interval', where);
  if (isHole(before.timestampMs, after.timestampMs, series, findings))
    findings.add('a hole', `${where} (${distanceMs} ms)`);
}

function judgeEnds({ given, key, points, replicas }: OneSeries, findings: Findings): void {
  const { fromMs, toMs } = given.measure;
  const series = { given, key, points, replicas };
  const first = points[0]?.timestampMs ?? toMs;
  const last = points.at(-1)?.timestampMs ?? fromMs;
  if (isHole(fromMs, first, series, findings)) findings.add('nothing at the beginning', `${nameOf(key)} to ${first}`);
  if (isHole(last, toMs, series, findings)) findings.add('nothing at the end', `${nameOf(key)} from ${last}`);
}

/** A step is a hole if it is too wide and a replica had a sample at least half an interval from both ends. */
function isHole(fromMs: number, toMs: number, { given, replicas }: OneSeries, { excuses }: Findings): boolean {
  const { intervalMs, toleranceMs } = given.measure;
  if (toMs - fromMs <= 1.5 * intervalMs + toleranceMs) return false;
  const seamMs = given.offsetMs === 0 ? fromMs : (tornScrapeAfter(fromMs, given, replicas) ?? fromMs);
  if (toMs - seamMs <= intervalMs + Math.abs(given.offsetMs) + toleranceMs) {
    excuses.add("a hole within the offset of the replicas' clocks");
    return false;
  }
  const least = fromMs + intervalMs / 2;
  const most = toMs - intervalMs / 2;
  const isFillable = replicas.some((own) => own.some(({ timestampMs }) => timestampMs >= least && timestampMs <= most));
  if (!isFillable) excuses.add('a hole that every replica has');
  return isFillable;
}

/**
 * Returns the time of the next scrape if a replica died after sending only its other series. A standby's scrapes are
 * taken whole, so those that would make the other series' counters fall are left out for this one too.
 */
function tornScrapeAfter(
  fromMs: number,
  { stored, measure }: StoreCase,
  replicas: OneSeries['replicas'],
): number | undefined {
  const sentMs = new Set(replicas.flat().map(({ timestampMs }) => timestampMs));
  const isTorn = ({ timestampMs }: Sample): boolean =>
    Math.abs(timestampMs - fromMs - measure.intervalMs) <= measure.toleranceMs && !sentMs.has(timestampMs);
  for (const points of stored.values()) {
    const torn = points.find(isTorn);
    if (torn !== undefined) return torn.timestampMs;
  }
  return undefined;
}

/** Finds a sample by binary search, or returns −1. */
function indexOf(own: readonly Sample[], { timestampMs, value }: Sample): number {
  let low = 0;
  let high = own.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((own[middle]?.timestampMs ?? Infinity) < timestampMs) low = middle + 1;
    else high = middle;
  }
  const found = own[low];
  return found?.timestampMs === timestampMs && found.value === value ? low : -1;
}

function nameOf(key: string): string {
  const labels = JSON.parse(key) as Readonly<Record<string, string>>;
  return [labels['__name__'], labels['series']].filter((part) => part !== undefined).join(' ');
}
