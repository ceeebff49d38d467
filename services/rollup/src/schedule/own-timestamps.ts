import { fingerprintOf, type Label } from '@tandem/prometheus/series';
import { copiedInto } from '@tandem/promql/window';

/** Two distances between scrapes differ by less than this share. */
const EVEN_SHARE = 0.02;
/** An uneven distance adds this to a series' score, and an even one takes 1 away. */
const UNEVEN_SCORE = 2;
/** A scrape that the standby fills makes up to four distances uneven, which must not turn the score of a series. */
const MAX_SCORE = 12;
const FAMILY_LABELS = new Set(['__name__', 'job', 'instance']);
const NO_FAMILY = 0;

/**
 * Finds the series whose exporter sets the timestamps, as cAdvisor does, by their uneven pace. They get no stale marker,
 * so only their family shows that they have ended: the series of the same metric and scrape target. If one of those has
 * a sample of 12:00:20, the target was scraped after that time, and had nothing newer of the others than they have sent.
 */
export class OwnTimestamps {
  #scores = new Int8Array(1);
  #families = new Int32Array(1);

  grow(size: number): void {
    this.#scores = copiedInto(new Int8Array(size), this.#scores);
    this.#families = copiedInto(new Int32Array(size), this.#families);
  }

  open(series: number): void {
    this.#scores[series] = 0;
    this.#families[series] = NO_FAMILY;
  }

  /** Notes the last two distances between a series' samples. */
  note(series: number, distanceMs: number, earlierMs: number): void {
    const change = Math.abs(distanceMs - earlierMs) > EVEN_SHARE * distanceMs ? UNEVEN_SCORE : -1;
    this.#scores[series] = Math.max(-MAX_SCORE, Math.min(MAX_SCORE, (this.#scores[series] ?? 0) + change));
  }

  /** One change of replica makes two distances uneven, so it takes a third. */
  areSure(series: number): boolean {
    return (this.#scores[series] ?? 0) > 2 * UNEVEN_SCORE;
  }

  /** Checks whether a series has yet to be placed, and has not shown an even pace. */
  lacksFamily(series: number): boolean {
    return this.#families[series] === NO_FAMILY && (this.#scores[series] ?? 0) >= 0;
  }

  place(series: number, cluster: string, labels: readonly Label[]): void {
    // Without an instance, nothing says which series are scraped together.
    const hasTarget = labels.some(({ name }) => name === 'instance');
    const shared = hasTarget ? labels.filter(({ name }) => FAMILY_LABELS.has(name)) : labels;
    this.#families[series] = fingerprintOf([{ name: '', value: cluster }, ...shared]).low;
  }

  /** Returns a hash that stands for a series' family, if it has been placed. */
  familyOf(series: number): number | undefined {
    const family = this.#families[series];
    return family === NO_FAMILY ? undefined : family;
  }
}
