import type { Value } from '@tandem/promql';

import { MAX_SCRAPE_MS } from '../forms/form.ts';
import { addTo, countOf, growthOf, shareOf } from './values.ts';

/** A counter's age is its first value, in the growth of one scrape. It is new up to the first, and old from the second. */
const [YOUNG_SCRAPES, OLD_SCRAPES] = [2, 10];

/** What an aggregate remembers of one raw series. Times are Unix ms. */
export class Series {
  readonly high: number;
  readonly low: number;
  /** The aggregator chose this series' aggregate by the `aggregate` entries that took effect at this time. */
  versionMs = 0;
  /** The time of its last sample or stale marker. */
  timeMs = -Infinity;
  /** Its last value, which outlasts a stale marker so that a gap loses no growth. */
  value: Value | undefined;
  /** The time of that value. */
  valueMs = 0;
  /** The time between its last two samples, or 0 if a stale marker came between them. */
  stepMs = 0;
  /** When its next sample is expected. */
  dueMs = Infinity;
  /** `moved` means that another aggregate has the series now, or none. */
  state: 'raw' | 'taken' | 'ended' | 'moved' = 'ended';
  /** Whether `value` is the first of a counter, and no store has got it. */
  isFirst = false;
  /** What it contributes to a gauge. */
  held: Value | undefined;
  /** When the gauge took `held`. A series that has just left another aggregate has its last sample's time here. */
  heldMs = 0;

  /** @param high and `low` are the halves of its fingerprint */
  constructor(high: number, low: number) {
    this.high = high;
    this.low = low;
  }

  get isLive(): boolean {
    return this.state === 'raw' || this.state === 'taken';
  }

  /** Returns its scrape interval. That is the metric's, unless its steps up to a sample have twice been longer alike. */
  scrapeMsAt(timeMs: number, ofMetricMs: number): number {
    const isRepeated = this.isLive && Math.abs(timeMs - this.timeMs - this.stepMs) <= this.stepMs / 10;
    return isRepeated && this.stepMs > 1.1 * ofMetricMs && this.stepMs <= 1.1 * MAX_SCRAPE_MS
      ? this.stepMs
      : ofMetricMs;
  }

  /**
   * Returns what a counter has grown up to its next sample. The first value of a new counter counts too, up to one
   * scrape's growth, and that of a renamed one does not. The share falls gradually with the age, because a threshold
   * could divide the buckets of one histogram.
   */
  growthUpTo(timeMs: number, value: Value, scrapeMs: number): Value {
    const growth = growthOf(this.value, value);
    if (!this.isFirst || this.value === undefined) return growth;
    const perScrape = shareOf(growth, 0, Math.min(1, scrapeMs / (timeMs - this.valueMs)));
    const age = countOf(this.value) / countOf(perScrape);
    if (!(age > 0 && age < OLD_SCRAPES)) return growth;
    return addTo(growth, age <= 1 ? this.value : shareOf(perScrape, 0, youthOf(age)));
  }

  /**
   * The same for a counter that its pod has just begun to show. A first error counts even if no second one follows. A
   * large value does not, because a changed relabeling rule may have let an old counter through.
   */
  growthFromZero(value: Value): Value {
    const growth = growthOf(this.value, value);
    if (this.value === undefined) return growth;
    const youth = youthOf(countOf(this.value) / (countOf(growth) + 1));
    return youth > 0 ? addTo(growth, shareOf(this.value, 0, youth)) : growth;
  }

  /** Returns a series that goes on where this one is, for another aggregate. */
  successor(): Series {
    const { timeMs, value, valueMs, stepMs, dueMs, isFirst } = this;
    const successor = new Series(this.high, this.low);
    successor.state = this.isLive ? 'raw' : 'ended';
    if (this.state === 'taken') successor.heldMs = timeMs;
    return Object.assign(successor, { timeMs, value, valueMs, stepMs, dueMs, isFirst });
  }
}

/** Returns 1 for a counter that is new by its age, and 0 or less for an old one. */
function youthOf(age: number): number {
  return Math.min(1, (OLD_SCRAPES - age) / (OLD_SCRAPES - YOUNG_SCRAPES));
}
