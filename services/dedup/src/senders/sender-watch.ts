import type { SeriesTable } from '@tandem/prometheus/series';
import { isUpKey } from '@tandem/remote-write';

import { type ElectedProgress, TargetComparison } from './target-comparison.ts';

export type SenderVerdict =
  | 'ok'
  /** No other replica of the cluster was seen recently, so none could take over. */
  | 'alone'
  /** Two senders use the same replica name (see {@link isShared}). */
  | 'shared'
  /** It is a standby and scrapes targets that the elected replica does not have. */
  | 'other-targets'
  /** Its timestamps are ahead of another replica's or of the time of receipt. */
  | 'clock-ahead';

export interface SenderReport {
  readonly replica: string;
  readonly verdict: SenderVerdict;
  /** Its clock's lead over the slowest replica or the log, or 0. */
  readonly aheadMs: number;
}

/** The fields of a record that verdicts use. All times are Unix ms. */
interface WatchedRecord {
  readonly replica: string;
  /** Log time. */
  readonly timestampMs: number;
  /** When ingest received it. */
  readonly receivedAtMs: number;
  /** Its newest sample; absent where it has none. */
  readonly maxTimestampMs?: number;
  readonly samples?: number;
  /** The checksum of its value. A retry has that of an earlier record. */
  readonly checksum: number;
}

/** A verdict is based on one to two windows of this much log time. */
export const WATCH_WINDOW_MS = 300_000;
/** Smaller clock differences are not reported. */
const CLOCK_TOLERANCE_MS = 5_000;
/** Beyond this many replicas per cluster, the least recently seen is evicted. */
const MAX_WATCHED = 16;

/** A remote-write sender retries before it continues, and by default has at most 50 requests in flight. */
const MAX_CHECKSUMS = 64;

/** Sample spacing is checked this often, on this many series. */
const CHECK_INTERVAL_MS = 60_000;
const SAMPLED_SERIES = 64;

/** A replica's statistics for one window. */
interface Tally {
  /** The least delay from a record's newest sample to its receipt, which is the latency minus the clock's lead. */
  floorMs: number;
  /** The number of samples received, excluding retries, and of repeats among them. */
  samples: number;
  repeats: number;
  /** The number of spacing checks that had enough series, and of positive ones among them. */
  checks: number;
  unevenChecks: number;
  checkedAtMs: number;
}

interface WatchedSender {
  /** This is absent until it sends in the current window. */
  current: Tally | undefined;
  before: Tally | undefined;
  /** The log time of its newest record, and whether that repeats an earlier one. */
  lastMs: number;
  isRetry: boolean;
  /** The checksums of its latest records. */
  readonly checksums: number[];
  readonly targets: TargetComparison;
}

/** Checks one cluster's senders for misconfiguration in windows of log time. Verdicts never affect the output. */
export class SenderWatch {
  readonly #senders = new Map<string, WatchedSender>();
  #nowMs = 0;
  #windowFromMs: number | undefined;
  #windows = 0;

  /** Observes a record of any replica. */
  observe(record: WatchedRecord): void {
    const { replica, timestampMs, receivedAtMs, maxTimestampMs = -Infinity, samples = 0, checksum } = record;
    this.#nowMs = timestampMs;
    this.#turn(timestampMs);
    const sender = this.#senders.get(replica) ?? this.#add(record);
    const current = (sender.current ??= { ...NOTHING });
    sender.lastMs = timestampMs;
    sender.isRetry = sender.checksums.includes(checksum);
    if (!sender.isRetry) {
      current.samples += samples;
      if (sender.checksums.push(checksum) > MAX_CHECKSUMS) sender.checksums.shift();
    }
    current.floorMs = Math.min(current.floorMs, receivedAtMs - maxTimestampMs);
  }

  /** Counts the repeats in a replica's last record, and checks the spacing of the emitted samples if that is due. */
  filtered(replica: string, repeats: number, table: Pick<SeriesTable, 'distances'>): void {
    const sender = this.#senders.get(replica);
    if (sender?.current === undefined) return;
    const { current, lastMs, isRetry } = sender;
    if (!isRetry) current.repeats += repeats;
    if (lastMs - current.checkedAtMs < CHECK_INTERVAL_MS) return;
    current.checkedAtMs = lastMs;
    const series = table.distances(SAMPLED_SERIES);
    if (series.length < ENOUGH_SERIES) return;
    current.checks++;
    if (series.filter(isUneven).length >= UNEVEN_SHARE * series.length) current.unevenChecks++;
  }

  /** Takes the keys of the targets in a record that is passed on. What its replica had as a standby is out of date. */
  sentByElected(replica: string, keys: readonly number[]): void {
    const ups = keys.filter(isUpKey);
    for (const [name, { targets }] of this.#senders) {
      if (name === replica) targets.acquitAll();
      else targets.acquit(ups);
    }
  }

  /** Takes the keys of the `up` series in a standby's record, apart from those that it ends. */
  sentByStandby(
    replica: string,
    keys: Readonly<Record<'ups' | 'ended', readonly number[]>>,
    elected: ElectedProgress,
  ): void {
    const targets = this.#senders.get(replica)?.targets;
    targets?.dropped(keys.ups, elected, this.#nowMs);
    targets?.acquit(keys.ended);
  }

  /** Returns a verdict for each replica once the first window has ended. */
  reports(): readonly SenderReport[] {
    if (this.#windows === 0) return [];
    const seen = [...this.#senders].map(([replica, { before, current, targets }]) => ({
      replica,
      hasOtherTargets: targets.hasOtherTargets(this.#nowMs),
      ...sum(before, current),
    }));
    const slowestMs = Math.max(0, ...seen.map(({ floorMs }) => floorMs).filter(Number.isFinite));
    return seen.map((tally) => {
      const aheadMs = aheadBy(tally.floorMs, slowestMs);
      return { replica: tally.replica, verdict: decideVerdict(tally, aheadMs, seen.length), aheadMs };
    });
  }

  #turn(timestampMs: number): void {
    this.#windowFromMs ??= timestampMs;
    if (timestampMs < this.#windowFromMs + WATCH_WINDOW_MS) return;
    // Statistics from before a long silence are out of date.
    const stale = timestampMs >= this.#windowFromMs + 2 * WATCH_WINDOW_MS;
    this.#windowFromMs = timestampMs;
    this.#windows = stale ? 0 : this.#windows + 1;
    for (const [replica, sender] of this.#senders) {
      if (stale || sender.current === undefined) this.#senders.delete(replica);
      sender.targets.forget(timestampMs);
      sender.before = sender.current;
      sender.current = undefined;
    }
  }

  #add({ replica, timestampMs }: WatchedRecord): WatchedSender {
    const newestFirst = [...this.#senders].toSorted(([, a], [, b]) => b.lastMs - a.lastMs);
    for (const [silent] of newestFirst.slice(MAX_WATCHED - 1)) this.#senders.delete(silent);
    const sender: WatchedSender = {
      current: undefined,
      before: undefined,
      lastMs: timestampMs,
      isRetry: false,
      checksums: [],
      targets: new TargetComparison(),
    };
    this.#senders.set(replica, sender);
    return sender;
  }
}

const NOTHING: Readonly<Tally> = {
  floorMs: Infinity,
  samples: 0,
  repeats: 0,
  checks: 0,
  unevenChecks: 0,
  checkedAtMs: -Infinity,
};

function sum(before = NOTHING, current = NOTHING): Tally {
  return {
    floorMs: Math.min(before.floorMs, current.floorMs),
    samples: before.samples + current.samples,
    repeats: before.repeats + current.repeats,
    checks: before.checks + current.checks,
    unevenChecks: before.unevenChecks + current.unevenChecks,
    checkedAtMs: current.checkedAtMs,
  };
}

/**
 * Returns the lead over the slowest replica or the time of receipt, or 0 if it is within the tolerance. A replica whose
 * samples never arrive before their time may just have the faster path.
 */
function aheadBy(floorMs: number, slowestMs: number): number {
  const aheadMs = slowestMs - floorMs;
  return floorMs < 0 && aheadMs > CLOCK_TOLERANCE_MS ? aheadMs : 0;
}

function decideVerdict(
  tally: Tally & { readonly hasOtherTargets: boolean },
  aheadMs: number,
  replicas: number,
): SenderVerdict {
  if (isShared(tally)) return 'shared';
  if (tally.hasOtherTargets) return 'other-targets';
  if (aheadMs > 0) return 'clock-ahead';
  return replicas === 1 ? 'alone' : 'ok';
}

/** The share of repeats is meaningful from this many samples on. */
const ENOUGH_SAMPLES = 100;
const REPEATED_SHARE = 0.1;
/** A check needs at least this many series. */
const ENOUGH_SERIES = 4;
/** A check is positive if this share of the series is unevenly spaced. */
const UNEVEN_SHARE = 1 / 3;
/** A verdict needs this many checks, with the following share of them positive. */
const MIN_CHECKS = 3;
const UNEVEN_CHECKS = 0.75;
/** The relative and absolute tolerance for equal distances. Prometheus aligns scrape timestamps within 2 ms. */
const TOLERANCE = 0.01;
const MIN_TOLERANCE_MS = 10;
/** Two distances differ if their ratio is at least this. */
const MIN_RATIO = 1.1;
/** The ratio must also be this far from a whole number, because a missed scrape doubles a distance. */
const MIN_FRACTION = 0.05;

/** The three newest distances between the samples of a series, ms, the newest first. */
export type Distances = readonly [number, number, number];

/**
 * Looks for evidence that two senders share a replica name. If they scrape at the same moments or one lags, many
 * samples are repeats without being retries. If they scrape at different offsets, as Prometheus does, short and long
 * distances alternate. A single sender with parallel queues shows neither, because each series stays in one queue.
 */
function isShared({ samples, repeats, checks, unevenChecks }: Tally): boolean {
  if (samples >= ENOUGH_SAMPLES && repeats / samples >= REPEATED_SHARE) return true;
  return checks >= MIN_CHECKS && unevenChecks >= UNEVEN_CHECKS * checks;
}

/** Checks whether two distances alternate in a way that missed scrapes cannot explain. */
function isUneven([newest, middle, oldest]: Distances): boolean {
  const toleranceMs = Math.max(MIN_TOLERANCE_MS, TOLERANCE * (newest + middle));
  if (Math.abs(newest - oldest) > toleranceMs) return false;
  const ratio = Math.max(newest, middle) / Math.min(newest, middle);
  return ratio >= MIN_RATIO && Math.abs(ratio - Math.round(ratio)) >= MIN_FRACTION;
}
