import {
  CLOCKS_APART_MS,
  HOLE_INTERVALS,
  isFarAhead,
  LONGEST_INTERVAL_MS,
  QUEUES_APART_MS,
  type SeriesTable,
} from '@tandem/prometheus/series';
import { describesScrapes, isUpKey, upKeyOf } from '@tandem/remote-write';

import { type AlikeRows, alikeRows } from '../output/alike-rows.ts';
import { type EmittedTarget, type EmittedTargets, scrapeTimeMs } from '../output/emitted-targets.ts';
import type { Sources } from '../output/sources.ts';
import type { Reach } from './reach.ts';
import { isBacklog, isOfScrape, isOwed, newReachMs, patienceMs, reachMs, type Situation } from './situation.ts';
import { BEAT_MS } from './waits.ts';

/** A cohort as the output has left it. Times are Unix ms. */
export interface Emitted {
  /** The timestamp of the newest sample that dedup has emitted for the cohort, or `-Infinity` if it has no recent one. */
  readonly lastMs: number;
  /** The replica that sent that sample, the epoch in which it was emitted, and the time that the replica had reached. */
  readonly source: string;
  readonly epoch: number;
  readonly seenMs: number;
  /** Whether its last scrape had data. */
  readonly isRunning: boolean;
  /** This is NaN while the output does not show it. */
  readonly intervalMs: number;
  /** Whether its timestamps are as regular as a scraper's, as far as they show. */
  readonly isSteady: boolean;
  /** The number of its series that have not ended. */
  readonly series: number;
}

/** A sample of a cohort's source, or of the replica that is becoming its source. */
export interface Candidate {
  readonly sent: {
    readonly replica: string;
    readonly arrivedMs: number;
    readonly receivedAtMs: number;
  };
  readonly row: number;
  readonly timestampMs: number;
  readonly isStale: boolean;
}

/** Some series of a target, with their kinds as of one revision of it. */
export interface RowList {
  readonly rows: readonly number[];
  known?: { readonly revision: number; readonly kinds: AlikeRows };
}

/** What a cohort shows of its interval, ms. */
interface CohortPace {
  /** Its interval in the output, for a series that does not show its own. It may be NaN. */
  readonly shownMs: number;
  /** The shortest distance between two scrapes of the elected replica, or ∞. */
  readonly electedStepMs: number;
}

export type Admission = 'emit' | 'wait' | 'drop';

const NEVER_UNPAIRED = (_row: number): number => -Infinity;

/** Presents the output of a stream to the rules of the merge, at one moment. */
export class OutputView {
  readonly targets: EmittedTargets;
  readonly table: SeriesTable;
  readonly sources: Sources;
  readonly situation: Situation;
  /** Returns when a single agent last sent a series (Unix ms), or −∞. The output has no hole up to then. */
  readonly unpairedMsOf: (row: number) => number;
  /** Every series that was seen since the first time is live, and none that was last seen before the second. */
  readonly #liveSinceMs: number;
  readonly #slowLiveSinceMs: number;

  constructor(targets: EmittedTargets, sources: Sources, situation: Situation, unpairedMsOf = NEVER_UNPAIRED) {
    this.unpairedMsOf = unpairedMsOf;
    this.targets = targets;
    this.table = targets.table;
    this.sources = sources;
    this.situation = situation;
    this.#liveSinceMs = situation.slowestMs - LONGEST_INTERVAL_MS - QUEUES_APART_MS;
    this.#slowLiveSinceMs = situation.slowestMs - patienceMs(LONGEST_INTERVAL_MS, situation);
  }

  /** Checks whether a series is recent enough for every takeover to know it. Any other starts anew. */
  readonly isLive = (row: number): boolean => {
    const seenMs = this.table.seenMs(row);
    if (seenMs > this.#liveSinceMs) return true;
    return seenMs > this.#slowLiveSinceMs && this.table.intervalMs(row) > 0 && this.#isAwaited(row);
  };

  /** Checks whether a series has begun, and has not ended. */
  readonly isRunning = (row: number): boolean => !this.table.hasEnded(row) && this.isLive(row);

  /** Checks whether a series was ended in the name of another replica than the one that sent its last value. */
  readonly isReplaced = (row: number): boolean =>
    this.table.hasEnded(row) && this.table.sourceChangedMs(row) === this.table.lastMs(row) && this.isLive(row);

  /** Returns a target unless all its series start anew. */
  recent(key: number): EmittedTarget | undefined {
    const target = this.targets.all.get(key);
    return target !== undefined && target.seenMs > this.#slowLiveSinceMs ? target : undefined;
  }

  liveRows(key: number): readonly number[] {
    return this.targets.rowsOf(this.recent(key), this.isLive);
  }

  /** Returns one row for each kind of a target's live series. It must not be called while a record is being filtered. */
  liveKinds(key: number): readonly number[] {
    return this.targets.kindsOf(this.recent(key)).rows.filter(this.isLive);
  }

  sourceOf(row: number): string | undefined {
    return this.sources.get(this.table.source(row))?.replica;
  }

  /** Checks whether a series has a timestamp, or would have it if it kept its interval. */
  isOnBeat(row: number, timestampMs: number): boolean {
    const { table } = this;
    const distanceMs = timestampMs - table.lastMs(row);
    const intervalMs = table.intervalMs(row);
    const offMs = Math.abs(distanceMs - Math.round(distanceMs / intervalMs) * intervalMs);
    return offMs < BEAT_MS || table.timestampsOf(row).includes(timestampMs);
  }

  /** Checks whether a series keeps an interval. The first distance of an `up` that two scrapes share is none. */
  showsInterval(key: number, row: number): boolean {
    return this.table.steadySteps(row) >= (describesScrapes(key) ? 2 : 1);
  }

  /** Returns a target's scrape interval, measured between its `up` samples, or NaN if there are too few. */
  scrapeIntervalMs(key: number): number {
    return medianOf(this.liveRows(upKeyOf(key)).map((row) => this.table.intervalMs(row)));
  }

  /**
   * Checks whether dedup may predict a target's next scrape from this series. It uses the target's `up` instead if that has
   * a regular interval, because an exporter can give other series old timestamps, or ones that look regular by chance.
   */
  hasScrapeTimes(key: number, row: number): boolean {
    if (describesScrapes(key)) return this.showsInterval(key, row);
    if (this.liveRows(upKeyOf(key)).some((up) => this.showsInterval(upKeyOf(key), up))) return false;
    const [first = NaN, second = NaN, third = NaN, fourth = NaN] = this.table.timestampsOf(row);
    const distancesMs = [first - second, second - third, third - fourth];
    return Math.max(...distancesMs) - Math.min(...distancesMs) < BEAT_MS;
  }

  /**
   * Returns the time from a series' last sample to a new one. vmagent gives a stale marker the time of the scrape, even
   * if the exporter's timestamps are minutes older. For such a marker, this returns the time since the last scrape.
   */
  distanceMs({ sent, row, timestampMs, isStale }: Candidate): number {
    const isScrapeTime = isStale && !isBacklog(timestampMs, sent.arrivedMs);
    return timestampMs - Math.max(this.table.lastMs(row), isScrapeTime ? this.table.seenMs(row) : -Infinity);
  }

  /** Checks whether a target is an `up` whose 0 a standby's 1 may replace. */
  isZeroPoor(key: number): boolean {
    return this.situation.fillsUp && isUpKey(key);
  }

  /** Checks whether a target has running series that the elected replica has yet to take over. */
  isSupplied(key: number): boolean {
    const isOthers = (row: number): boolean =>
      this.sourceOf(row) !== this.situation.elected && this.isRunning(row) && this.#isAwaited(row);
    return this.targets.someRow(this.#mixed(key), isOthers);
  }

  /**
   * Returns the newest time at which a series of a target was ended in the name of another replica than its own. If its
   * timestamps are old, the marker's is far ahead of them, and the time of its next sample counts.
   */
  replacedMs(key: number): number {
    const { table } = this;
    const rows = this.targets.rowsOf(this.#mixed(key), this.isReplaced);
    const endMs = (row: number): number => {
      const [markerMs = NaN, valueMs = -Infinity] = table.timestampsOf(row);
      const nextMs = valueMs + (table.intervalMs(row) || 0);
      return markerMs > nextMs + CLOCKS_APART_MS ? nextMs : markerMs;
    };
    return rows.reduce((newestMs, row) => Math.max(newestMs, endMs(row)), -Infinity);
  }

  /** Returns one row for each kind of series in a list. It must not be called while a record is being filtered. */
  kindsOf(key: number, list: RowList): AlikeRows {
    // The value of an `up` matters too.
    if (isUpKey(key)) return { rows: list.rows, counts: list.rows.map(() => 1) };
    const { revision } = this.targets.open(key);
    if (list.known?.revision !== revision) list.known = { revision, kinds: alikeRows(this.table, list.rows) };
    return list.known.kinds;
  }

  /** Returns which records of all replicas count for a target. */
  reachOf(key: number): Reach {
    const { table, situation } = this;
    const kinds = this.targets.kindsOf(this.recent(key));
    const rows = kinds.rows.filter(this.isLive);
    if (rows.length === 0) return { fromMs: newReachMs(situation), oldestMs: -Infinity };
    const newestMs = rows.reduce((most, row) => Math.max(most, table.seenMs(row)), -Infinity);
    const sharedMs = this.#intervalOf(kinds);
    let fromMs = Infinity;
    let delayMs = 0;
    for (const row of rows) {
      const intervalMs = table.intervalMs(row) || sharedMs;
      const seenMs = table.seenMs(row);
      const keptMs = table.hasEnded(row) ? (intervalMs || 0) + QUEUES_APART_MS : patienceMs(intervalMs, situation);
      if (seenMs < newestMs - keptMs) continue;
      fromMs = Math.min(fromMs, reachMs(table.lastMs(row), seenMs, intervalMs, situation));
      delayMs = Math.max(delayMs, seenMs - table.lastMs(row));
      // Only its earlier rounds show that several scrapes share an `up`, and that its pauses are no holes.
      if (describesScrapes(key) && !this.showsInterval(key, row))
        fromMs = Math.min(fromMs, seenMs - (table.lastMs(row) - table.oldestMs(row)) - QUEUES_APART_MS);
    }
    return { fromMs, oldestMs: fromMs - delayMs - CLOCKS_APART_MS };
  }

  /** Returns the oldest timestamp that shows the interval of some live series. */
  historyMs(): number {
    const { table, targets } = this;
    let oldestMs = Infinity;
    for (const key of targets.all.keys()) {
      const firstRow = this.recent(key)?.firstRow ?? -1;
      for (let row = firstRow, before = -1; row >= 0; before = row, row = targets.rowAfter(row)) {
        if (before >= 0 && table.isAlike(row, before)) continue;
        if (this.isLive(row)) oldestMs = Math.min(oldestMs, table.oldestMs(row));
      }
    }
    return oldestMs;
  }

  /** Sums up the series of a cohort. Among those with its newest time, the first in the list names the source. */
  describe(key: number, cohort: RowList): Emitted {
    return this.#describe(key, this.kindsOf(key, cohort));
  }

  /** Describes all series of a target together. It reports their newest epoch, because a takeover may reorder them. */
  describeTarget(key: number): Emitted {
    const kinds = this.targets.kindsOf(this.recent(key));
    const epochOf = (row: number): number => this.sources.get(this.table.source(row))?.epoch ?? 0;
    const epoch = kinds.rows.filter(this.isRunning).reduce((newest, row) => Math.max(newest, epochOf(row)), 0);
    return Object.assign(this.#describe(key, kinds), { epoch });
  }

  #describe(key: number, kinds: AlikeRows): Emitted {
    const { table } = this;
    const isZeroPoor = this.isZeroPoor(key);
    let paced = 0;
    let newest = -1;
    let lastMs = -Infinity;
    let seenMs = -Infinity;
    let dataMs = -Infinity;
    let unsteady = 0;
    let series = 0;
    for (const [kind, row] of kinds.rows.entries()) {
      if (!this.isLive(row)) continue;
      const count = kinds.counts[kind] ?? 0;
      const intervalMs = table.intervalMs(row);
      if (intervalMs > 0) paced += count;
      if (intervalMs > 0 && table.steadySteps(row) === 0) unsteady += count;
      if (!table.hasEnded(row)) series += count;
      const timeMs = scrapeTimeMs(table.lastMs(row), table.seenMs(row));
      const hasData = !table.hasEnded(row) && timeMs === table.lastMs(row) && !(isZeroPoor && table.value(row) === 0);
      if (timeMs > lastMs || (timeMs === lastMs && hasData && dataMs < lastMs)) newest = row;
      if (hasData) dataMs = Math.max(dataMs, timeMs);
      if (timeMs < lastMs) continue;
      seenMs = timeMs > lastMs ? table.seenMs(row) : Math.max(seenMs, table.seenMs(row));
      lastMs = timeMs;
    }
    const { replica: source = '', epoch = 0 } = (newest < 0 ? undefined : this.sources.get(table.source(newest))) ?? {};
    const isRunning = newest >= 0 && isOfScrape(lastMs, dataMs);
    if (isRunning) lastMs = dataMs;
    const isSteady = 2 * unsteady <= paced;
    return { lastMs, source, epoch, seenMs, isRunning, intervalMs: this.#intervalOf(kinds), isSteady, series };
  }

  /** Checks whether a standby has sent a timestamp from far ahead. A store that took it would refuse the correct ones. */
  isAheadOnStandby(sent: Candidate['sent'], timestampMs: number): boolean {
    return isFarAhead(timestampMs, sent.receivedAtMs) && !isOwed(this.situation, sent);
  }

  /**
   * Decides on a sample that is newer than the last of its series. It may have to `wait`, and then so do the later ones.
   *
   * @param mayBeFilled whether a sample before it may still come
   */
  admit(sample: Candidate, mayBeFilled: boolean, { shownMs, electedStepMs }: CohortPace): Admission {
    const { table } = this;
    const { sent, row, timestampMs, isStale } = sample;
    if (this.isAheadOnStandby(sent, timestampMs)) return 'drop';
    const isOwn = this.sourceOf(row) === sent.replica;
    if (!this.isRunning(row)) return isStale && !(isOwn && sent.replica === this.situation.elected) ? 'drop' : 'emit';
    const distanceMs = this.distanceMs(sample);
    const intervalMs = table.intervalMs(row);
    // Dedup overestimates the interval of a series that has had gaps, and would drop a sample of the elected replica as
    // a duplicate. For that replica it therefore also uses the distance between its own scrapes.
    // Jitter must not split a scrape, so a series on its cohort's beat has the interval by which that scrape was chosen.
    const ownMs = Math.abs(intervalMs - shownMs) < BEAT_MS ? shownMs : intervalMs || shownMs;
    const stepMs = Math.min(ownMs, isOwed(this.situation, sent) ? electedStepMs : Infinity);
    if (!isOwn) return !isStale && distanceMs < stepMs / 2 ? 'drop' : 'emit';
    return mayBeFilled && distanceMs > HOLE_INTERVALS * intervalMs ? 'wait' : 'emit';
  }

  /** Returns the median interval of the live series among some. */
  #intervalOf({ rows, counts }: AlikeRows): number {
    return medianOf(
      rows.map((row) => (this.isLive(row) ? this.table.intervalMs(row) : NaN)),
      counts,
    );
  }

  /** Checks whether a series may still be filled or ended. */
  #isAwaited(row: number): boolean {
    const { table, situation } = this;
    return table.seenMs(row) > situation.slowestMs - patienceMs(table.intervalMs(row), situation);
  }

  /** Returns a target unless all its live series are the elected replica's. */
  #mixed(key: number): EmittedTarget | undefined {
    const target = this.recent(key);
    return target?.source === this.situation.elected && target.changedMs <= this.#slowLiveSinceMs ? undefined : target;
  }
}

/** Intervals within this factor of each other are the same, apart from jitter. */
const SAME_INTERVAL = 1.1;

/**
 * Returns the lower median of the intervals that are known, or NaN.
 *
 * @param counts how often each occurs, if not once
 */
export function medianOf(intervals: readonly number[], counts: readonly number[] = []): number {
  let shortest = Infinity;
  let longest = 0;
  for (const intervalMs of intervals) {
    if (intervalMs < shortest) shortest = intervalMs;
    if (intervalMs > longest) longest = intervalMs;
  }
  if (longest > 0 && longest <= SAME_INTERVAL * shortest) return shortest;
  const known = intervals.flatMap((intervalMs, at) => (intervalMs > 0 ? { intervalMs, count: counts[at] ?? 1 } : []));
  let before = (known.reduce((sum, { count }) => sum + count, 0) - 1) >> 1;
  for (const { intervalMs, count } of known.sort((a, b) => a.intervalMs - b.intervalMs)) {
    if (before < count) return intervalMs;
    before -= count;
  }
  return NaN;
}
