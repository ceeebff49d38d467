import type { InstanceReport } from '@tandem/records';

/** An instance reports this often. */
export const REPORT_INTERVAL_MS = 3000;
/** An instance that has not reported for this long is silent, and its figures no longer count. */
export const SILENT_AFTER_MS = 15_000;
/** Rates and silent instances are remembered for this long. */
export const HISTORY_MS = 5 * 60_000;

const MAX_POINTS = HISTORY_MS / REPORT_INTERVAL_MS + 1;

/** The recent rates of one instance's counters, summed over all labels except `target`. */
export class RateHistory {
  readonly #points: { readonly atMs: number; readonly rates: ReadonlyMap<string, number> }[] = [];

  add(atMs: number, { metrics }: InstanceReport): void {
    const rates = new Map<string, number>();
    for (const { name, series } of metrics) {
      for (const { labels, perSecond } of series) {
        const key = keyOf(name, labels['target']);
        if (perSecond > 0) rates.set(key, (rates.get(key) ?? 0) + perSecond);
      }
    }
    if (this.#points.push({ atMs, rates }) > MAX_POINTS) this.#points.shift();
  }

  /** Returns `undefined` if the instance did not report around that time. */
  at(atMs: number, name: string, target?: string): number | undefined {
    const point = this.#points.findLast((one) => one.atMs <= atMs);
    if (point === undefined || atMs - point.atMs > SILENT_AFTER_MS) return undefined;
    return point.rates.get(keyOf(name, target)) ?? 0;
  }
}

function keyOf(name: string, target = ''): string {
  return `${name} ${target}`;
}
