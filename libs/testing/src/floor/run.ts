// What the judge of the floor gets to see of a pair. Times are ms.

export interface Point {
  readonly timestampMs: number;
  /** It does not matter for a stale marker. */
  readonly value: number;
  readonly stale: boolean;
}

/** A sample that a replica has delivered. */
export interface Delivered extends Point {
  readonly replica: string;
  readonly arrivedMs: number;
  /** When it was truly scraped, for those who know it. */
  readonly scrapedMs?: number;
  /** Whether its replica was elected when it arrived, so that a plain tracker forwards it. */
  readonly isElected: boolean;
  /** When its cluster got its first election, if that was after its arrival. A tracker holds it until then too. */
  readonly electedMs?: number;
}

/** A sample that Tandem has sent to the store. */
export interface Stored extends Point {
  readonly storedMs: number;
}

export interface SeriesRun {
  readonly name: string;
  /** Series with the same text here are scraped together. */
  readonly target: string;
  readonly isCounter: boolean;
  /** What a counter truly gains per ms, for those who know it. Few samples with resets between them do not show that. */
  readonly gain?: number;
  /** An `up` always has the time of its scrape. */
  readonly isUp: boolean;
  /** The longest distance between two of its samples when nothing fails. */
  readonly intervalMs: number;
  /** True if that interval is known to stay the same. A longer distance may otherwise be a new interval. */
  readonly keepsInterval?: boolean;
  /** Both lists are in the order of arrival. */
  readonly delivered: readonly Delivered[];
  readonly stored: readonly Stored[];
}

/** One cluster, from its first request on. */
export interface PairRun {
  readonly series: readonly SeriesRun[];
  /** What has arrived after this time may still be on its way. */
  readonly untilMs: number;
  /** How long a commit and the way to the store may take, if that is not a second. */
  readonly commitMs?: number;
  /** How far the replicas' clocks differ. Two scrapes of one moment have timestamps that are this far apart. */
  readonly clocksApartMs?: number;
  /** When each outage of Tandem has ended. */
  readonly outageEndsMs?: readonly number[];
  /** Returns the time that Tandem's machine shows, if its clock can leap ahead. That looks just like an outage. */
  readonly shownMs?: (atMs: number) => number;
}

/** Prometheus refuses a sample that is further ahead of its clock (`maxAheadTime` in storage/remote). */
const MAX_AHEAD_MS = 600_000;

/** Returns what a Prometheus keeps of the samples of a series: those that are newer than all before them. */
export function keptOf<Sample extends Point>(
  samples: readonly Sample[],
  arrivalOf: (sample: Sample) => number,
): readonly Sample[] {
  const kept: Sample[] = [];
  for (const sample of samples) {
    const isInOrder = sample.timestampMs > (kept.at(-1)?.timestampMs ?? -Infinity);
    if (isInOrder && sample.timestampMs <= arrivalOf(sample) + MAX_AHEAD_MS) kept.push(sample);
  }
  return kept;
}

/** Timestamps of a series' own can be this many of their usual distances apart when nothing is missing. */
const USUAL_SPREAD = 3;

/** Reads a series' interval from its deliveries, for those who do not know it. It is 0 if they show none. */
export function intervalOf(delivered: readonly Delivered[]): number {
  const newestMs = new Map<string, number>();
  const distancesMs = delivered.flatMap(({ replica, timestampMs, stale }) => {
    const beforeMs = newestMs.get(replica) ?? Infinity;
    newestMs.set(replica, stale ? Infinity : timestampMs);
    return timestampMs > beforeMs && !stale ? timestampMs - beforeMs : [];
  });
  distancesMs.sort((a, b) => a - b);
  const usualMs = distancesMs[distancesMs.length >> 1] ?? 0;
  // A scraper's distances are all alike, so the few long ones are holes.
  const longMs = distancesMs[Math.floor(0.9 * distancesMs.length)] ?? 0;
  return Math.min(longMs, USUAL_SPREAD * usualMs);
}

/** Formats a sample as `replica@seconds=value`. */
export function pointText({ replica = '', timestampMs, value, stale }: Point & { readonly replica?: string }): string {
  return `${replica}@${timestampMs / 1000}=${stale ? 'stale' : value}`;
}
