// Tells how two replicas' copies of a counter stand to each other. It is pure.
import { CLOCKS_APART_MS, HOLE_INTERVALS } from '@tandem/prometheus/series';

/** A series is a gauge, whatever its name, from this many falls in a row until as many rises in a row. */
const IN_A_ROW = 2;

/** One replica's recent values of one series. */
export class Values {
  fromMs = Infinity;
  untilMs = -Infinity;
  last = NaN;
  least = Infinity;
  most = -Infinity;
  rises = 0;
  isGauge = false;
  #falls = 0;
  #risesInRow = 0;
  #gain = 0;
  #gainMs = 0;
  #newest = NaN;
  #newestMs = -Infinity;
  /** The value before its last fall, the time of that value, and the time of the fall. */
  fellFrom = NaN;
  fellFromMs = NaN;
  fellAtMs = NaN;
  /** Its first value after the limit that shows a reset. */
  resetTo = NaN;
  /** Its newest value that was surely read before the other replica's last one, and the time of that. */
  earlier = NaN;
  earlierMs = NaN;

  /** Makes it ready for another series. A new object for each would cost more than the comparison itself. */
  clear(): void {
    this.fromMs = this.least = Infinity;
    this.untilMs = this.most = this.#newestMs = -Infinity;
    this.rises = this.#falls = this.#risesInRow = this.#gain = this.#gainMs = 0;
    this.last = this.#newest = this.earlier = this.earlierMs = NaN;
    this.fellFrom = this.fellFromMs = this.fellAtMs = this.resetTo = NaN;
    this.isGauge = false;
  }

  /** A value after `limitMs` only tells the pace. */
  add(timeMs: number, value: number, limitMs: number, earlierMs: number): void {
    if (timeMs <= this.#newestMs) return;
    if (value >= this.#newest) {
      this.#gain += value - this.#newest;
      this.#gainMs += timeMs - this.#newestMs;
    }
    if (timeMs > limitMs && value < this.#newest && Number.isNaN(this.resetTo)) this.resetTo = value;
    this.#newest = value;
    this.#newestMs = timeMs;
    if (timeMs > limitMs) return;
    if (timeMs <= earlierMs) {
      this.earlier = value;
      this.earlierMs = timeMs;
    }
    if (value > this.last) this.rises++;
    this.#falls = value < this.last ? this.#falls + 1 : 0;
    this.#risesInRow = value > this.last ? this.#risesInRow + 1 : 0;
    this.isGauge = this.#falls >= IN_A_ROW || (this.isGauge && this.#risesInRow < IN_A_ROW);
    if (value < this.last) {
      this.fellFrom = this.last;
      this.fellFromMs = this.untilMs;
      this.fellAtMs = timeMs;
    }
    this.fromMs = Math.min(this.fromMs, timeMs);
    this.untilMs = timeMs;
    this.last = value;
    this.least = Math.min(this.least, value);
    this.most = Math.max(this.most, value);
  }

  get hasFallen(): boolean {
    return !Number.isNaN(this.fellFrom);
  }

  /** Per millisecond. */
  get pace(): number {
    return this.#gain / this.#gainMs || 0;
  }
}

/**
 * Checks whether one replica's values of a counter are too far below the other's for both to scrape one process.
 *
 * @param assumesReset whether a reset between the copies, which neither shows, may explain it too
 */
export function isFarBelow(low: Values, high: Values, assumesReset = true): boolean {
  const betweenMs = Math.max(0, low.fromMs - high.untilMs, high.fromMs - low.untilMs);
  const slack = (CLOCKS_APART_MS + betweenMs) * Math.max(low.pace, high.pace);
  const mayBeReset = assumesReset && low.fromMs > high.untilMs && low.least <= slack;
  return !mayBeReset && high.least > low.most + slack;
}

/**
 * Checks whether one replica has seen a reset that the other did not see, although it scraped before and after. That
 * happens if each replica scrapes itself, and one of them has restarted.
 *
 * @param leadMs by how much the other's clock seems to be ahead
 */
export function isResetAlone(one: Values, other: Values, intervalMs: number, leadMs: number): boolean {
  if (!one.hasFallen || other.rises === 0 || other.fellAtMs - leadMs >= one.fellFromMs - intervalMs) return false;
  // If the replica has missed scrapes, the reset came long before the scrape that shows it.
  const resetMs = Math.min(one.fellAtMs, one.fellFromMs + HOLE_INTERVALS * intervalMs);
  return other.fromMs - leadMs <= one.fellFromMs && other.untilMs - leadMs >= resetMs;
}

/**
 * Checks whether the new replica read a counter before the source did, so that the store would see a false reset.
 *
 * @param skewMs how far apart the two replicas' clocks can be, as far as their requests show
 */
export function isBehind(old: Values, fresh: Values, skewMs: number): boolean {
  const pace = Math.max(old.pace, fresh.pace);
  const explained = pace * (fresh.untilMs - old.untilMs + CLOCKS_APART_MS);
  if (fresh.last >= old.last) {
    const hasSeenIt = fresh.fellAtMs > old.fellAtMs - CLOCKS_APART_MS;
    const mayBeEarlier = fresh.untilMs - old.fellAtMs <= skewMs;
    return mayBeEarlier && !hasSeenIt && fresh.last > Math.max(old.last + explained, old.fellFrom / 2);
  }
  // A replica that has missed the time before a reset cannot show it, but the source's later scrapes do.
  if (fresh.fromMs > old.untilMs && fresh.least <= old.resetTo) return false;
  if (!Number.isNaN(old.resetTo) && fresh.untilMs - old.untilMs > skewMs) return false;
  // The source has shown the new replica's reset if it fell at about that time, or is nearer to the values after it.
  const fromAfter = old.last - fresh.last + pace * (fresh.untilMs - old.untilMs);
  const fromBefore = Math.abs(fresh.fellFrom - old.last + pace * (old.untilMs - fresh.fellAtMs));
  // A replica that was away when the source fell shows that reset only once it is back.
  const wasAway = fresh.fellFromMs < old.fellAtMs && old.last - fresh.last <= explained;
  // Suppose that the source fell from 9000 and is now at 40. If the new replica falls from 45, the counter was reset again.
  const isNearerToLast = Math.abs(fresh.fellFrom - old.last) < Math.abs(fresh.fellFrom - old.fellFrom);
  const isSecond = fresh.fellFrom <= old.last + explained && isNearerToLast;
  const isShown = old.hasFallen
    ? !isSecond && (wasAway || fresh.fellAtMs - old.fellAtMs <= CLOCKS_APART_MS)
    : fromAfter < fromBefore || (pace > 0 && fresh.fellFrom > old.last + explained);
  return !fresh.hasFallen || isShown;
}
