import { QUEUES_APART_MS, SLOWEST_SCRAPE_MS } from '@tandem/prometheus/series';

import { type Arrival, expectedPauseMs, LONGEST_GAP_MS, withPause } from './pauses.ts';

/** What a record says about its replica. It all comes from its headers and append time. Times are Unix ms. */
export interface ObservedRecord {
  readonly replica: string;
  /** Log time. */
  readonly timestampMs: number;
  /** Its oldest and newest sample; both absent when it has none. */
  readonly minTimestampMs?: number;
  readonly maxTimestampMs?: number;
  /** The number of samples, of `up` samples, and of those that are 0. The default of 0 does not affect the score. */
  readonly samples?: number;
  readonly upSamples?: number;
  readonly downSamples?: number;
  /** Ingest had just started or recovered when it received the record. */
  readonly isResumed?: boolean;
  /** The sender of another cluster has scraped its series. */
  readonly isGuest?: boolean;
  /** Whether `dedup.names` says that this record's cluster label names no cluster, so that its silence pages nobody. */
  readonly isLabel?: boolean;
  /** Its header `targets`. Few records need it parsed. */
  readonly targets?: string | undefined;
}

/** The state of a cluster at a record. */
export interface Beat {
  /** The time during which any replica was sending. */
  readonly activeMs: number;
  /** The cluster's samples per ms. */
  readonly rate: number;
  readonly timeoutMs: number;
}

/** A gap between signs of life of this share of the failover timeout shows a large and slow job. */
const SLOW_SHARE = 0.75;

/** Samples are averaged over about this much sample time, which is far longer than any scrape interval. */
const WEIGHED_SPAN_MS = 600_000;
/** The density is unknown until it covers this much time. */
const ENOUGH_SPAN_MS = 360_000;
/** The `up` counts decay by this factor after each window with samples, and are unknown below the least count. */
const TARGETS_KEPT = 0.9;
const MIN_UP_SAMPLES = 0.001;

/** The shares of the cluster's rate that keep a replica alive, and that make it a healthy peer of the others. */
const LIFE_SHARE = 0.1;
const HEALTHY_SHARE = 0.5;
/** A shortfall covers at most this many failover timeouts, so that a replica that returns soon makes it up. */
const SHORTFALL_TIMEOUTS = 2;
/** A replica's recent rate is averaged over about this much log time, and over at least the shorter one. */
const RECENT_MS = 120_000;
const LEAST_RECENT_MS = 15_000;
/**
 * Replicas scrape each target at independent moments, so the odds that one gets this many scrapes ahead by chance are
 * about 2 to the power of minus this. A replica's own scrapes count double, because batches shift them.
 */
const MOST_MISSED_SCRAPES = 16;
const OWN_SCRAPES = 2;

/**
 * All that is known of one replica (README.md). Its fields are stored under these names, and only basic arithmetic
 * changes them, so that every replay gets the same bits. Points in time are Unix ms.
 */
export class ReplicaLife {
  readonly replica: string;

  /** Its newest sample, stray or not. */
  highMs = -Infinity;

  // Whether it is alive. Another sender's series can arrive under its name, so a record alone does not show that.
  /** It has been found dead. Until its next sign of life, its records are strays. */
  isLapsed = false;
  /** Log time of its first and of its newest record, stray or not. */
  firstMs = -Infinity;
  lastMs = -Infinity;
  /** Log time of its newest record that was not a stray. */
  lastRecordMs = -Infinity;
  /** Log time and active time of its last sign of life. */
  signMs = -Infinity;
  signActiveMs = 0;
  /** The decayed count of its samples, and those that it lacks for a sign of life and for being healthy. */
  samples = 0;
  lifeShortfall = 0;
  healthShortfall = 0;
  /** The longest active time between its signs of life, in the current period and in the one before. */
  gapMs = 0;
  earlierGapMs = 0;
  /** The longest log time between its signs of life that ended lately, and when it ended. */
  pauseMs = 0;
  resumedMs = -Infinity;
  /** Since its last sign of life: whether it has sent `up`, and a peer's decayed `up` samples less twice its own. */
  hasTargets = false;
  missedScrapes = 0;

  // How good a source it is. Strays do not count. What is `open` belongs to the current window.
  /** The least delay from newest sample to append time. It is negative for a fast clock. */
  lagMs: number | null = null;
  openLagMs: number | null = null;
  /** The longest pause between its records in each recent window, newest last. */
  pausesMs: readonly number[] = [];
  /** The decayed sample count, the decayed sample time that it covers, and where that ends. */
  weighedSamples = 0;
  weighedSpanMs = 0;
  weighedToMs: number | null = null;
  openSamples = 0;
  /** The decayed counts of all `up` samples and of the ones that were 0. */
  upSamples = 0;
  downSamples = 0;
  /** The number of consecutive evaluations in which it outscored the elected replica by the margin. */
  better = 0;

  constructor(replica: string) {
    this.replica = replica;
  }

  /** Its newest sample, but no later than the arrival of its newest record. */
  get reachedMs(): number {
    return Math.min(this.highMs, this.lastMs);
  }

  /** Its latest lag, unless it has sent no samples or only strays. */
  get delayMs(): number | undefined {
    return this.openLagMs ?? this.lagMs ?? undefined;
  }

  /** For how long it usually sends nothing. */
  get expectedPauseMs(): number {
    return expectedPauseMs(this.pausesMs);
  }

  /** Samples per ms of sample time, once enough was seen. */
  get density(): number | undefined {
    // A replica that had samples and has no lag now sends only strays.
    if (this.delayMs === undefined && this.weighedToMs !== null) return 0;
    const isKnown = this.weighedSpanMs >= ENOUGH_SPAN_MS && this.weighedSamples > 0;
    return isKnown ? this.weighedSamples / this.weighedSpanMs : undefined;
  }

  /** Samples per ms. A backlog does not inflate the rate in sample time, and the one in log time shrinks sooner. */
  get rate(): number {
    if (this.weighedSpanMs === 0) return 0;
    const recentMs = Math.max(LEAST_RECENT_MS, Math.min(this.lastMs - this.firstMs, RECENT_MS));
    return Math.min(this.weighedSamples / this.weighedSpanMs, this.samples / recentMs);
  }

  /** The share of its targets that are up, or 1 if it has reported none. */
  get targetsUp(): number {
    return this.upSamples < MIN_UP_SAMPLES ? 1 : Math.max(0, 1 - this.downSamples / this.upSamples);
  }

  /** Relates a record to its previous one. Returns `undefined` unless both have samples. */
  arrivalOf({ timestampMs, maxTimestampMs }: ObservedRecord): Arrival | undefined {
    if (maxTimestampMs === undefined || this.highMs === -Infinity) return undefined;
    const reachedMs = Math.min(Math.max(this.highMs, maxTimestampMs), timestampMs);
    const advanceMs = reachedMs - Math.min(this.highMs, this.lastRecordMs);
    return { beforeMs: this.lastRecordMs, nowMs: timestampMs, advanceMs };
  }

  /** Begins its life, in which it counts as alive at this moment. */
  begin(timestampMs: number, activeMs: number): void {
    this.firstMs = this.lastMs = this.lastRecordMs = this.signMs = this.resumedMs = timestampMs;
    this.signActiveMs = activeMs;
  }

  /** Counts a record towards its signs of life and, unless that is a stray, towards its health. */
  count(record: ObservedRecord, beat: Beat): void {
    const { timestampMs, maxTimestampMs, samples = 0, upSamples = 0, downSamples = 0 } = record;
    if (this.firstMs === -Infinity) this.begin(timestampMs, beat.activeMs);
    const arrival = this.arrivalOf(record);
    this.highMs = Math.max(this.highMs, maxTimestampMs ?? -Infinity);
    this.#pay(record, beat);
    if (this.isLapsed) {
      this.#disbelieve();
      return;
    }
    if (arrival !== undefined) this.pausesMs = withPause(this.pausesMs, arrival);
    this.lastRecordMs = timestampMs;
    if (maxTimestampMs === undefined) return;
    const lagMs = timestampMs - maxTimestampMs;
    // The first records may have had only old timestamps. The empty time since would make the replica look incomplete.
    const hasStartedEarly =
      this.weighedSpanMs < 2 * QUEUES_APART_MS && (this.delayMs ?? lagMs) - Math.max(0, lagMs) > QUEUES_APART_MS;
    this.openLagMs = Math.min(this.openLagMs ?? Infinity, lagMs);
    if (this.weighedToMs === null || hasStartedEarly) {
      // This record's samples belong to the time before the measurement starts.
      this.weighedToMs = Math.min(maxTimestampMs, timestampMs);
      this.weighedSamples = this.weighedSpanMs = this.openSamples = 0;
    } else this.openSamples += samples;
    this.upSamples += upSamples;
    this.downSamples += downSamples;
  }

  closeWindow(): void {
    // Capping at log time keeps a far-ahead sample from suspending the average until the log reaches it.
    const untilMs = Math.min(this.highMs, this.lastRecordMs);
    const spanMs = untilMs - (this.weighedToMs ?? Infinity);
    if (spanMs > 0) {
      if (spanMs <= SLOWEST_SCRAPE_MS) {
        const decay = WEIGHED_SPAN_MS / (WEIGHED_SPAN_MS + spanMs);
        this.weighedSamples = this.weighedSamples * decay + this.openSamples;
        this.weighedSpanMs = this.weighedSpanMs * decay + spanMs;
      }
      this.weighedToMs = untilMs;
      this.openSamples = 0;
    }
    if (this.openLagMs !== null) {
      this.lagMs = this.openLagMs;
      this.upSamples *= TARGETS_KEPT;
      this.downSamples *= TARGETS_KEPT;
    }
    this.openLagMs = null;
  }

  /** Lapses if the record that another replica has just counted shows that this one is dead. */
  compareWith(peer: ReplicaLife, { activeMs, timeoutMs }: Beat): void {
    const overdueMs = activeMs - this.signActiveMs - timeoutMs;
    if (overdueMs < 0 || this.isLapsed || peer.healthShortfall > 0) return;
    // A new replica may have large and slow targets whose turn has not come, unless it misses too many scrapes for that.
    const isNew = this.signMs - this.firstMs < LONGEST_GAP_MS;
    if (isNew && this.hasTargets && this.missedScrapes < MOST_MISSED_SCRAPES && overdueMs < LONGEST_GAP_MS) return;
    // If the peer has just paused too, the cause is a slow job or an outage of Tandem.
    const gapMs = Math.max(this.gapMs, this.earlierGapMs, peer.pauseMs);
    const usualMs = gapMs >= SLOW_SHARE * timeoutMs ? gapMs : 0;
    this.isLapsed = overdueMs >= usualMs && peer.lastMs - peer.firstMs >= usualMs + timeoutMs;
    if (this.isLapsed && this.lastRecordMs > this.signMs) this.#disbelieve();
  }

  /** Takes back what strays have made of it, so that it scores like a replica without samples. */
  #disbelieve(): void {
    this.lastRecordMs = this.signMs;
    this.lagMs = this.openLagMs = null;
    this.weighedSamples = this.weighedSpanMs = this.openSamples = 0;
  }

  /** Makes up its shortfalls with a record's samples. Clearing the first is a sign of life. */
  #pay({ timestampMs, samples = 0, upSamples = 0, downSamples = 0 }: ObservedRecord, beat: Beat): void {
    const elapsedMs = Math.max(0, timestampMs - this.lastMs);
    const decayed = (count: number): number => (count * RECENT_MS) / (RECENT_MS + elapsedMs);
    const lacking = (shortfall: number, rate: number): number =>
      Math.max(0, Math.min(shortfall + rate * elapsedMs, rate * SHORTFALL_TIMEOUTS * beat.timeoutMs) - samples);
    // A lapsed replica may only lack a large and slow job, but then it goes on scraping its other targets. Otherwise it
    // is down, and `gapMs` must not learn from that.
    if (this.isLapsed && (elapsedMs >= beat.timeoutMs || !this.hasTargets)) this.signActiveMs = beat.activeMs;
    this.lastMs = timestampMs;
    this.samples = decayed(this.samples) + samples;
    this.missedScrapes = decayed(this.missedScrapes) - OWN_SCRAPES * upSamples;
    this.hasTargets ||= upSamples > 0;
    // A replica that keeps scraping and reports targets as down explains why it sends little. Its score deals with that.
    const isExcused = downSamples > 0 && this.missedScrapes <= 0;
    this.lifeShortfall = isExcused ? 0 : lacking(this.lifeShortfall, LIFE_SHARE * beat.rate);
    this.healthShortfall = lacking(this.healthShortfall, HEALTHY_SHARE * beat.rate);
    if (this.lifeShortfall === 0) this.#noteSign(timestampMs, beat);
  }

  #noteSign(timestampMs: number, { activeMs, timeoutMs }: Beat): void {
    if (Math.floor(activeMs / LONGEST_GAP_MS) > Math.floor(this.signActiveMs / LONGEST_GAP_MS)) {
      this.earlierGapMs = this.gapMs;
      this.gapMs = 0;
    }
    const gapMs = activeMs - this.signActiveMs;
    if (gapMs <= LONGEST_GAP_MS) this.gapMs = Math.max(this.gapMs, gapMs);
    const pauseMs = timestampMs - this.signMs;
    if (pauseMs >= this.pauseMs || timestampMs - this.resumedMs >= timeoutMs) {
      this.pauseMs = pauseMs;
      this.resumedMs = timestampMs;
    }
    this.signMs = timestampMs;
    this.signActiveMs = activeMs;
    this.isLapsed = this.hasTargets = false;
    this.missedScrapes = 0;
  }
}
