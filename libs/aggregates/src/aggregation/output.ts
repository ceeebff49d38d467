import type { Label } from '@tandem/prometheus/series';
import type { Value } from '@tandem/promql';

import type { GaugeOperator, MetricKind } from '../entries/index.ts';
import { type Aggregated, cutOf, DATED_AFTER_MS, LATE_MS } from '../forms/form.ts';
import { LOOKBACK_MS } from '../forms/schedule.ts';
import type { Series } from './series.ts';
import { combine, shareOf, sumOf, totalOf, zeroLike } from './values.ts';

/** A sample of an aggregate. Without a value it is a stale marker. */
export interface Point {
  readonly timeMs: number;
  readonly value: Value | undefined;
}

/** What has come for one sample of an aggregate. Times are Unix ms. */
export interface Slot {
  /** The date of that sample. */
  readonly timeMs: number;
  /** The end of its interval. A slot without one takes series out of a gauge that the store has raw again. */
  readonly cutMs: number | undefined;
  /** The append time of its first sample. */
  readonly openedMs: number;
  /** That of its first sample which came after the interval was due, or 0. */
  lateMs: number;
  growth: Value | undefined;
  /** Whether the total starts anew with it. */
  isReset: boolean;
  /** The new values of a gauge's series. One that has ended has none. */
  values: Map<Series, Value | undefined> | undefined;
}

/** A raw sample that the target does not get. Without a value it is a stale marker. */
export interface Taken extends Point {
  readonly form: Aggregated;
  /** That of its own series. */
  readonly scrapeMs: number;
  readonly appendedMs: number;
  /** Whether the store may have counted the time since the series' last sample already. */
  readonly followsRestore: boolean;
}

/** The time between two samples of a counter. */
interface Step {
  readonly fromMs: number;
  readonly toMs: number;
  readonly scrapeMs: number;
  readonly appendedMs: number;
}

/** What decides whether an aggregate still waits for samples. Times are Unix ms. */
export interface Present {
  /** Log time. */
  readonly nowMs: number;
  /** The time of the cluster's newest sample. */
  readonly clusterMs: number;
  /** When the cluster last began to send a backlog. */
  readonly resumedMs: number;
  /** When the last sample of that backlog came. */
  readonly backlogMs: number;
  /** When series may last have gone raw, or will. */
  readonly changeMs: number;
}

/** A step that is longer than this many scrapes is a gap. One across a failover is shorter. */
export const GAP_SCRAPES = 1.9;
/** Prometheus sends a sample within five seconds. */
const DELIVERY_MS = 6000;
/** A fill comes within this time, and a request on a dead connection times out after it. */
const BACKLOG_MS = 30_000;
/** A hole that is longer than this is an outage. One at a failover is shorter. */
const OUTAGE_MS = 45_000;
/** After an outage, a sender's queues resume up to this far apart, because each may try several dead connections. */
const RESUMING_MS = 300_000;
/** The last samples of a cluster that stays silent are sent before a store finds them too old. */
const SILENT_MS = 1_800_000;
/** Series that go raw leave a gauge in groups that span at most this time. */
const MAX_LEAVING_MS = 1000;

/** One series that stands for several raw ones. */
export class Output {
  readonly labels: readonly Label[];
  members: Series[] = [];
  /** Oldest first. */
  slots: Slot[] = [];
  /** It is known from its first sample on. */
  kind: MetricKind | undefined;
  operator: GaugeOperator = 'sum';
  intervalMs = 0;
  total: Value | undefined;
  /** The end of the last interval that it has closed. A late sample counts in the next one. */
  cutMs = 0;
  /** The date of its last sample. */
  timeMs = 0;
  /** The total that it has begun with had the samples up to this time. */
  countedMs = 0;
  /** Whether the store has no sample of it, or a stale marker last. */
  isStale = true;

  constructor(labels: readonly Label[]) {
    this.labels = labels;
  }

  /** Counts a sample, before the series moves on to it. */
  take(series: Series, { timeMs, value, form, scrapeMs, appendedMs, followsRestore }: Taken): void {
    this.intervalMs = form.intervalMs;
    if (value !== undefined) this.#become(typeof value === 'number' ? form.kind : kindOfHistogram(value.resetHint));
    if (this.kind === 'gauge' || value === undefined) this.#set(series, value, this.#slotFor(timeMs, appendedMs));
    else if (timeMs <= this.countedMs) return;
    else if (series.value === undefined || followsRestore) {
      const slot = this.#slotFor(timeMs + scrapeMs, appendedMs);
      slot.isReset ||= followsRestore;
      slot.growth ??= zeroLike(value);
    } else {
      const step = { fromMs: series.timeMs, toMs: timeMs, scrapeMs, appendedMs };
      this.#spread(series.growthUpTo(timeMs, value, scrapeMs), step);
    }
  }

  /** Ends a series that another aggregate has from a time on. */
  passOn(series: Series, timeMs: number, appendedMs: number): void {
    this.#set(series, undefined, this.#slotFor(timeMs, appendedMs));
  }

  /** Ends a series that the store has raw from a time on. A gauge lacks it from that very time. */
  release(series: Series, timeMs: number, appendedMs: number): void {
    if (this.kind !== 'gauge') {
      this.passOn(series, timeMs, appendedMs);
      return;
    }
    // Each group costs a pass over all series, so the groups get wider with their number.
    const groupMs = Math.min(MAX_LEAVING_MS, this.members.length);
    const slot = this.#slotAt(Math.floor(timeMs / groupMs) * groupMs, undefined, appendedMs);
    for (const later of this.slots) if (later.timeMs >= slot.timeMs) later.values?.delete(series);
    this.#set(series, undefined, slot);
  }

  /** Returns the samples that wait for nothing more. */
  close(present: Present): readonly Point[] {
    const points: Point[] = [];
    let overdue = this.slots.findLastIndex(({ cutMs }) => cutMs === undefined) + 1;
    for (let slot = this.slots[0]; slot !== undefined; slot = this.slots[0]) {
      if (overdue-- <= 0 && !this.#isReady(slot, present)) break;
      this.slots.shift();
      this.cutMs = Math.max(this.cutMs, slot.cutMs ?? 0);
      if (this.kind === 'gauge') this.#closeGauge(slot, points);
      else this.#closeTotal(slot, points);
    }
    return points;
  }

  #become(kind: MetricKind): void {
    const before = this.kind;
    this.kind = kind;
    if (before === undefined || before === kind) return;
    this.total = undefined;
    this.slots = [];
    for (const series of this.members) series.held = undefined;
  }

  /** A total needs only the slot, to find out that its last series has ended. */
  #set(series: Series, value: Value | undefined, slot: Slot): void {
    if (this.kind === 'gauge') (slot.values ??= new Map()).set(series, value);
  }

  /**
   * Divides a step's growth among the intervals by time, as `rate` does. An interval's total is what the counters had one
   * scrape before its end, because each has a later sample by then. Its rate is therefore right wherever the scrapes
   * fall, also when a failover moves them. The growth of a gap comes where the gap ends.
   */
  #spread(growth: Value, { fromMs, toMs, scrapeMs, appendedMs }: Step): void {
    const isGap = toMs - fromMs > GAP_SCRAPES * scrapeMs;
    let done = 0;
    for (let cutMs = cutOf(isGap ? toMs : fromMs + scrapeMs + 1, this.intervalMs); done < 1; cutMs += this.intervalMs) {
      const reached = Math.min(1, (cutMs - scrapeMs - fromMs) / (toMs - fromMs));
      const share = shareOf(growth, done, reached);
      const slot = this.#slotFor(cutMs, appendedMs);
      slot.growth = slot.growth === undefined ? share : (sumOf(slot.growth, share) ?? slot.growth);
      done = reached;
    }
  }

  #slotFor(timeMs: number, appendedMs: number): Slot {
    const cutMs = cutOf(Math.max(timeMs, this.cutMs + 1), this.intervalMs);
    const slot = this.#slotAt(cutMs + DATED_AFTER_MS, cutMs, appendedMs);
    if (appendedMs > cutMs + DELIVERY_MS) slot.lateMs ||= appendedMs;
    return slot;
  }

  #slotAt(timeMs: number, cutMs: number | undefined, openedMs: number): Slot {
    let at = this.slots.length;
    for (let last = this.slots[at - 1]; last !== undefined && last.timeMs >= timeMs; last = this.slots[at - 1]) {
      if (last.timeMs === timeMs && last.cutMs === cutMs) return last;
      at--;
    }
    const slot = { timeMs, cutMs, openedMs, lateMs: 0, growth: undefined, isReset: false, values: undefined };
    this.slots.splice(at, 0, slot);
    return slot;
  }

  /** An interval waits for its own series alone, and for none that has missed the one before. */
  #isReady({ timeMs, cutMs = 0, openedMs, lateMs }: Slot, present: Present): boolean {
    const { nowMs, clusterMs, changeMs } = present;
    // Series that it has never heard of may be on their way.
    if (nowMs < cutMs + (this.isStale ? DELIVERY_MS : 0)) return false;
    // A series that goes raw before the sample's date must not be in it.
    const isNearChange = timeMs >= changeMs - DELIVERY_MS && cutMs <= changeMs + this.intervalMs;
    if (this.kind === 'gauge' && !this.isStale && isNearChange && nowMs < timeMs + DELIVERY_MS) return false;
    const fromMs = cutMs - this.intervalMs;
    if (!this.members.some(({ dueMs }) => dueMs <= cutMs && dueMs > fromMs)) return true;
    if (nowMs >= openedMs + SILENT_MS) return true;
    // If all its series are missing, dedup may be about to fill them in, and an answer now would gain nothing.
    const hasAny = this.members.some(({ dueMs }) => dueMs > cutMs && dueMs < Infinity);
    const deadlineMs = Math.max(
      cutMs + (hasAny ? DELIVERY_MS : BACKLOG_MS),
      lateMs + (lateMs > cutMs + LATE_MS ? BACKLOG_MS : DELIVERY_MS),
      endOfBacklog(cutMs, present),
    );
    return clusterMs > cutMs && nowMs >= deadlineMs;
  }

  #closeGauge({ timeMs, values }: Slot, points: Point[]): void {
    for (const [series, value] of values ?? []) {
      series.held = value;
      series.heldMs = timeMs;
    }
    const live: Value[] = [];
    for (const series of this.members) {
      if (series.heldMs <= timeMs - LOOKBACK_MS) series.held = undefined;
      if (series.held !== undefined) live.push(series.held);
    }
    this.#write(timeMs, combine(this.operator, live), points);
  }

  #closeTotal({ timeMs, growth, isReset, openedMs }: Slot, points: Point[]): void {
    const isLive = (series: Series): boolean => series.state === 'taken' && series.timeMs > timeMs - LOOKBACK_MS;
    const hasEnded = this.slots.length === 0 && !this.members.some(isLive);
    if (growth === undefined) {
      if (hasEnded) this.#write(timeMs, undefined, points);
      return;
    }
    const total = isReset ? undefined : totalOf(this.total, growth);
    // `rate` needs two samples to see growth, and a lower value to see a reset.
    if (total === undefined) this.#write(timeMs - this.intervalMs, zeroLike(growth), points);
    this.total = total ?? growth;
    this.#write(timeMs, this.total, points);
    if (hasEnded) this.#slotFor(this.cutMs + 1, openedMs);
  }

  #write(timeMs: number, value: Value | undefined, points: Point[]): void {
    if (value === undefined && this.isStale) return;
    this.timeMs = Math.max(timeMs, this.timeMs + 1);
    this.isStale = value === undefined;
    points.push({ timeMs: this.timeMs, value });
  }
}

/** Returns until when the cluster's last backlog may still bring samples of an interval. */
function endOfBacklog(cutMs: number, { resumedMs, backlogMs }: Present): number {
  const lastMs = resumedMs + RESUMING_MS;
  return resumedMs - cutMs > OUTAGE_MS ? lastMs : Math.min(lastMs, backlogMs + BACKLOG_MS);
}

function kindOfHistogram(resetHint: string): MetricKind {
  return resetHint === 'gauge' ? 'gauge' : 'counter';
}
