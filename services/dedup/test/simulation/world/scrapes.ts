import type { Random } from './random.ts';
import { type Cluster, isWithin, type Job, type Replica, type Series, shiftAt } from './world.ts';

/** A sample as a replica queues it. */
export interface Scraped {
  readonly series: Series;
  readonly timestampMs: number;
  readonly value: number;
  readonly stale: boolean;
  /** The true time of the scrape. */
  readonly scrapedMs: number;
  /** Whether the replica's clock had jumped ahead, and stamped it. */
  readonly hasJumped: boolean;
  /** The number of times that the target had really reset its counters. */
  readonly resets: number;
}

/** The distances between the samples of a series when nothing fails. They differ if its timestamps are irregular. */
export interface Interval {
  readonly shortestMs: number;
  readonly longestMs: number;
}

export interface Scrapes {
  /** The samples of each replica in the order of their scrapes. */
  readonly samples: ReadonlyMap<Replica, readonly Scraped[]>;
  readonly intervals: ReadonlyMap<Series, Interval>;
}

/** No counter gains more per millisecond. */
export const COUNTER_GAIN = 1;
/** The counters of a target that differs by replica are this far apart. */
const OWN_COUNT = 100_000_000;

/** One scrape that is due, and the time of the reading that it would find. */
interface Visit {
  readonly atMs: number;
  readonly readingMs: number;
}

/** Lets all replicas of a cluster scrape all its jobs. */
export function scrapeCluster(cluster: Cluster, durationMs: number, random: Random): Scrapes {
  const samples = new Map<Replica, Scraped[]>(cluster.replicas.map((replica) => [replica, []]));
  const intervals = new Map<Series, Interval>();
  for (const job of cluster.jobs) {
    const up: Series = { name: 'up', cluster: cluster.name, job: job.name, absences: [] };
    const readings = readingsOf(job, durationMs, random);
    const schedules = [...samples].map(([replica, scraped]) => {
      const visits = visitsOf(job, readings, durationMs, random);
      scrapeJob(replica, job, up, visits, scraped);
      return visits;
    });
    const regular = { shortestMs: job.intervalMs, longestMs: job.intervalMs };
    intervals.set(up, regular);
    for (const series of job.series) intervals.set(series, readings.length === 0 ? regular : intervalOf(schedules));
  }
  for (const scraped of samples.values()) scraped.sort((x, y) => x.scrapedMs - y.scrapedMs);
  return { samples, intervals };
}

/** Returns the times at which a target takes readings, unless it takes one at each scrape. */
function readingsOf({ stamps }: Job, durationMs: number, random: Random): readonly number[] {
  const readings: number[] = [];
  if (stamps === undefined || stamps.everyMs === 0) return readings;
  const { everyMs, jitterMs } = stamps;
  for (let atMs = -random.int(0, everyMs); atMs < durationMs; atMs += everyMs + random.int(0, jitterMs)) {
    readings.push(atMs);
  }
  return readings;
}

function visitsOf({ intervalMs }: Job, readings: readonly number[], durationMs: number, random: Random): Visit[] {
  const visits: Visit[] = [];
  const jitterMs = random.pick([0, 2, Math.min(100, intervalMs / 100)]);
  let reading = 0;
  for (let dueMs = random.int(0, intervalMs - 1); dueMs < durationMs; dueMs += intervalMs) {
    const atMs = dueMs + random.int(0, jitterMs);
    while ((readings[reading + 1] ?? Infinity) <= atMs) reading++;
    visits.push({ atMs, readingMs: readings[reading] ?? atMs });
  }
  return visits;
}

function intervalOf(schedules: readonly (readonly Visit[])[]): Interval {
  const distances = schedules
    .flatMap((visits) => visits.map(({ readingMs }, i) => readingMs - (visits[i - 1]?.readingMs ?? readingMs)))
    .filter((distanceMs) => distanceMs > 0);
  return { shortestMs: Math.min(...distances), longestMs: Math.max(...distances) };
}

function scrapeJob(replica: Replica, job: Job, up: Series, visits: readonly Visit[], into: Scraped[]): void {
  const faults = replica.faults.filter((fault) => (fault.job ?? job.name) === job.name);
  const clock = faults.filter(({ kind }) => kind === 'clock');
  const isVmagent = replica.agent === 'vmagent';
  const newestMs = new Map<Series, number>();
  const exposed = new Set<Series>();
  let previousMs = 0;
  for (const { atMs, readingMs } of visits) {
    const has = (kind: string): boolean => faults.some((fault) => fault.kind === kind && isWithin(fault, atMs));
    if (has('down') || has('skipped')) continue;
    // A new process does not know which series the old one had, so it cannot end them.
    if (faults.some(({ kind, fromMs }) => kind === 'down' && previousMs < fromMs && fromMs <= atMs)) exposed.clear();
    previousMs = atMs;
    const clockMs = atMs + shiftAt(clock, atMs);
    const resets = job.resetsAtMs.filter((resetMs) => resetMs <= readingMs);
    const queue = (series: Series, timestampMs: number, value: number): void => {
      if (!isVmagent && timestampMs <= (newestMs.get(series) ?? -Infinity)) return;
      newestMs.set(series, timestampMs);
      const hasJumped = timestampMs === clockMs && shiftAt(clock, atMs) > shiftAt(clock, 0);
      into.push({
        series,
        timestampMs,
        value,
        stale: Number.isNaN(value),
        scrapedMs: atMs,
        hasJumped,
        resets: resets.length,
      });
    };
    const hasFailed = has('failed');
    for (const series of job.series) {
      if (series.only?.includes(replica.name) === false) continue;
      if (!hasFailed && !series.absences.some((absence) => isWithin(absence, atMs))) {
        const count = readingMs - (resets.at(-1) ?? -1_000_000);
        const value = valueOf(series, count + (job.isOwn === true ? OWN_COUNT * replica.name.charCodeAt(0) : 0));
        queue(series, job.stamps === undefined ? clockMs : readingMs - job.stamps.delayMs, value);
        exposed.add(series);
      } else if (exposed.delete(series) && (isVmagent || job.stamps === undefined)) {
        queue(series, clockMs, NaN);
      }
    }
    queue(up, clockMs, hasFailed ? 0 : 1);
  }
}

/** Counters gain one per millisecond, and the lowest bucket three quarters of that. */
function valueOf({ name, variant }: Series, count: number): number {
  if (name.endsWith('_bucket')) return variant === '+Inf' ? count : 0.75 * count;
  return name.endsWith('_total') ? count : (count * 7919) % 1009;
}
