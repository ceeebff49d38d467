/** All times of a world are milliseconds since it began. */
export interface World {
  readonly seed: number;
  /** The names of the stories that happen in it. A healthy world has none. */
  readonly stories: readonly string[];
  readonly twist: string | undefined;
  readonly durationMs: number;
  readonly partitions: number;
  readonly clusters: readonly Cluster[];
  /** The times at which Tandem takes no requests. */
  readonly outages: readonly TimeRange[];
  readonly jump: Jump | undefined;
}

/** A time for which a clock of Tandem is `byMs` ahead. */
export interface Jump extends TimeRange {
  /** The embedded log has the clock of ingest, and a broker has its own. */
  readonly clock: 'log' | 'ingest' | 'both';
  readonly byMs: number;
  /** Whether Tandem is stopped when the clock jumps, and when it is put right. */
  readonly isRestarted: boolean;
}

export const TENANT = 't';

export interface TimeRange {
  readonly fromMs: number;
  readonly untilMs: number;
}

export interface Cluster {
  readonly name: string;
  /** A cluster with more than one shard is spread. */
  readonly shards: number;
  readonly allowsOutOfOrder: boolean;
  readonly jobs: readonly [Job, ...Job[]];
  /** A single sender is the only one, and has no name. */
  readonly replicas: readonly [Replica, ...Replica[]];
  readonly commands: Command[];
}

export interface Command {
  readonly atMs: number;
  readonly command: 'failover' | 'pin' | 'release';
  readonly replica: string | null;
}

/** A scrape job with one target. */
export interface Job {
  readonly name: string;
  readonly intervalMs: number;
  /** This is set if the target stamps its samples itself. */
  readonly stamps: OwnStamps | undefined;
  /** The series that it exposes. Scrapers add `up`. */
  readonly series: Series[];
  /** The times at which its counters restart from zero, ascending. */
  readonly resetsAtMs: readonly number[];
  /** Whether each replica finds another process there, with other counters. */
  isOwn?: boolean;
}

export interface OwnStamps {
  /** The target takes a reading this often, and shows it until the next one. With 0 it takes one at each scrape. */
  readonly everyMs: number;
  /** The most that is added to the time between two readings. */
  readonly jitterMs: number;
  /** The age of a reading when it first shows. */
  readonly delayMs: number;
}

export interface Series {
  readonly name: string;
  /** Its `cluster` label. That of a stray series names another pair than the one that scrapes it. */
  readonly cluster: string;
  readonly job: string;
  /** A further label, and the only replicas that have the series. */
  readonly variant?: string;
  readonly only?: readonly string[];
  /** The times at which the target does not expose it. */
  readonly absences: TimeRange[];
}

export interface Replica {
  readonly name: string;
  /**
   * A vmagent sends repeated and older timestamps, ends series that have their own timestamps too, and sends stale
   * markers apart from `up`. Prometheus does none of that.
   */
  readonly agent: 'prometheus' | 'vmagent';
  readonly protocol: 'v1' | 'v2';
  readonly queues: number;
  /**
   * Whether its queues take turns at one backlog, as those of vmagent do, so that a series' samples can overtake each
   * other. Otherwise each series keeps to one queue, as in Prometheus, and only different series do.
   */
  readonly sharesBacklog: boolean;
  /** Whether series with their own timestamps have one more queue to themselves. */
  readonly hasDelayedQueue: boolean;
  /** The longest that a sample waits for its request to fill. */
  readonly deadlineMs: number;
  readonly maxSamples: number;
  /** The probability that a request reaches the log twice. */
  readonly retries: number;
  readonly faults: Fault[];
}

export interface Fault extends TimeRange {
  /**
   * - `down`: the process does not run, and has lost its queues.
   * - `cut`: it cannot reach Tandem, and keeps a backlog.
   * - `lag`: its requests take `byMs` longer.
   * - `clock`: its clock is `byMs` ahead.
   * - `failed`: scrapes fail, which gives stale markers and an `up` of 0.
   * - `skipped`: scrapes do not happen.
   */
  readonly kind: 'down' | 'cut' | 'lag' | 'clock' | 'failed' | 'skipped';
  readonly byMs?: number;
  /** The only job that it affects. */
  readonly job?: string;
}

export function isSingle({ replicas }: Cluster): boolean {
  return replicas.length === 1;
}

export function isWithin({ fromMs, untilMs }: TimeRange, atMs: number): boolean {
  return fromMs <= atMs && atMs < untilMs;
}

/** Adds up `byMs` of the faults that last at a time. */
export function shiftAt(faults: readonly Fault[], atMs: number): number {
  return faults.reduce((sum, fault) => sum + (isWithin(fault, atMs) ? (fault.byMs ?? 0) : 0), 0);
}

export function idOf({
  cluster,
  name,
  job,
  variant = '',
}: Pick<Series, 'cluster' | 'name' | 'job' | 'variant'>): string {
  return `${cluster}/${name}{${job}${variant === '' ? '' : `,${variant}`}}`;
}
