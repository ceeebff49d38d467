import { hasCustomBuckets } from '@tandem/prometheus/histogram';
import type { Value } from '@tandem/promql';

import type { MetricKind } from '../entries/index.ts';
import { OLD_MS } from './form.ts';

/** The sample of a series that came before another, with no stale marker between them. */
export interface Previous {
  readonly timeMs: number;
  readonly value: Value | undefined;
  /** The time since the sample before it, or 0 if there was none. */
  readonly stepMs: number;
}

const SHAPE = { float: 1, exponential: 2, custom: 4 } as const;
/** The share of samples that may be out of line, and that of an interval by which a step may be. */
const TOLERATED_SHARE = 0.1;
/** So many rises or falls are no accident. */
const FEW = 3;

/** When the samples of a metric have come, in one span of time. */
export class Timing {
  /** The number of steps between two samples of a series, by their rounded length. */
  readonly #steps = new Map<number, number>();
  /** The number of steps that followed another, by how much their lengths differ. */
  readonly #differences = new Map<number, number>();
  #samples = 0;
  #oldSamples = 0;
  #firstMs = Infinity;
  #lastMs = -Infinity;
  #shapes = 0;

  get isEmpty(): boolean {
    return this.#samples === 0;
  }

  get isOld(): boolean {
    return this.#oldSamples > TOLERATED_SHARE * this.#samples;
  }

  get isMixed(): boolean {
    return Object.values(SHAPE).filter((shape) => (this.#shapes & shape) !== 0).length > 1;
  }

  /** The step that the series take most of the time, if any has had two samples. */
  get scrapeMs(): number | undefined {
    const steps = [...this.#steps].sort(([a], [b]) => a - b);
    let remainingMs = steps.reduce((sum, [stepMs, count]) => sum + stepMs * count, 0) / 2;
    return steps.find(([stepMs, count]) => (remainingMs -= stepMs * count) <= 0)?.[0];
  }

  /** Whether most steps have the same length, as those of scrapes do even across a failover or a fill. */
  get hasBeat(): boolean {
    const counts = [...this.#steps.values()];
    const all = counts.reduce((sum, count) => sum + count, 0);
    return counts.some((count) => count > all / 2);
  }

  spansTwoSteps(scrapeMs: number): boolean {
    return this.#lastMs - this.#firstMs >= 1.9 * scrapeMs;
  }

  /** Whether each series keeps its own pace, as closely as an aggregate of some interval needs it. */
  isEven(intervalMs: number): boolean {
    let [odd, all] = [0, 0];
    for (const [differenceMs, count] of this.#differences) {
      all += count;
      if (differenceMs > TOLERATED_SHARE * intervalMs) odd += count;
    }
    return odd <= TOLERATED_SHARE * all;
  }

  note(previous: Previous | undefined, timeMs: number, value: Value, ageMs: number): void {
    this.#samples++;
    if (ageMs > OLD_MS) this.#oldSamples++;
    this.#firstMs = Math.min(this.#firstMs, timeMs);
    this.#lastMs = Math.max(this.#lastMs, timeMs);
    if (typeof value === 'number') this.#shapes |= SHAPE.float;
    else this.#shapes |= hasCustomBuckets(value) ? SHAPE.custom : SHAPE.exponential;
    if (previous === undefined) return;
    const stepMs = timeMs - previous.timeMs;
    tally(this.#steps, stepMs);
    if (previous.stepMs > 0) tally(this.#differences, Math.abs(stepMs - previous.stepMs));
  }
}

function tally(counts: Map<number, number>, durationMs: number): void {
  const key = rounded(durationMs);
  counts.set(key, (counts.get(key) ?? 0) + 1);
}

function rounded(stepMs: number): number {
  const unitMs = stepMs < 9500 ? 100 : 1000;
  return Math.max(1, Math.round(stepMs / unitMs)) * unitMs;
}

/** What the values of a metric say about its type. */
export class Movement {
  /** Native histograms say it themselves. */
  stated: MetricKind | undefined;
  #rises = 0;
  #largestRise = 0;
  #falls = 0;
  #hasFallenPartway = false;
  #isAllZero = true;

  get hasRisen(): boolean {
    return this.#rises > 0;
  }

  get isAllZero(): boolean {
    return this.#isAllZero;
  }

  /** Whether it falls in a way that restarts do not explain. */
  get goesDown(): boolean {
    return this.#hasFallenPartway || (this.#falls >= FEW && !this.mostlyRises);
  }

  get mostlyRises(): boolean {
    return this.#rises > 4 * this.#falls;
  }

  get keepsRising(): boolean {
    return this.#rises >= FEW && this.mostlyRises && !this.#hasFallenPartway;
  }

  note(before: Value | undefined, value: Value): void {
    if (typeof value !== 'number') {
      this.stated = value.resetHint === 'gauge' ? 'gauge' : 'counter';
      return;
    }
    this.stated = undefined;
    if (value !== 0) this.#isAllZero = false;
    if (typeof before !== 'number') return;
    if (value > before) {
      this.#rises++;
      this.#largestRise = Math.max(this.#largestRise, value - before);
    } else if (value < before) {
      this.#falls++;
      // After a restart, a counter has what it can grow within a scrape or so.
      if (value < 0 || (value > before / 2 && value > 2 * this.#largestRise)) this.#hasFallenPartway = true;
    }
  }
}

/** What has been seen of the series of one metric. */
export class Evidence {
  readonly movement = new Movement();
  /** Whoever reviews it begins it anew from time to time. */
  timing = new Timing();

  /** @param ageMs how much older the sample is than the newest of its cluster */
  note(previous: Previous | undefined, timeMs: number, value: Value, ageMs: number): void {
    this.timing.note(previous, timeMs, value, ageMs);
    this.movement.note(previous?.value, value);
  }
}
