// The replicas scrape an imaginary shop, so that every sample and the rule's result are known in advance.
import type { Label } from '@tandem/prometheus/series';

const PER_SECOND_BY_PATH = { '/': 60, '/search': 30, '/checkout': 10 };
/** They share the requests evenly. */
const INSTANCES = 50;

export const RULE = {
  record: 'cluster:shop_requests:irate',
  expr: 'sum by (cluster) (irate(shop_requests_total[10s]))',
  /** It would be twice as much if both replicas' samples were counted. */
  value: Object.values(PER_SECOND_BY_PATH).reduce((sum, rate) => sum + rate, 0),
  intervalMs: 1000,
} as const;

/** It fires a second after the shop has opened, and goes on through every failover. */
export const ALERT = {
  alert: 'CheckoutIsBusy',
  expr: 'sum by (cluster) (irate(shop_requests_total{path="/checkout"}[10s])) > 5',
  for: '1s',
  labels: { severity: 'warning' },
  annotations: { summary: 'The checkout of {{ $labels.cluster }} gets {{ $value | humanize }} requests a second.' },
} as const;

/** Returns the shop's counters some time after it opened. */
export function shopSamples(elapsedMs: number): readonly { labels: readonly Label[]; value: number }[] {
  return Object.entries(PER_SECOND_BY_PATH).flatMap(([path, perSecond]) =>
    Array.from({ length: INSTANCES }, (_, index) => ({
      labels: [
        { name: '__name__', value: 'shop_requests_total' },
        { name: 'instance', value: `shop-${index + 1}` },
        { name: 'job', value: 'shop' },
        { name: 'path', value: path },
      ],
      value: (perSecond * elapsedMs) / 1000 / INSTANCES,
    })),
  );
}

/** Checks the rule's results as they reach the sink. */
export class RuleResults {
  count = 0;
  /** Results with another value, and places where one is missing. */
  faults = 0;
  /** The samples of `ALERTS` and `ALERTS_FOR_STATE`. */
  ofAlerts = 0;
  /** The timestamp of the last result, Unix ms. */
  lastMs = -Infinity;

  add(timestampMs: number, value: number): void {
    const isNext = this.count === 0 || timestampMs === this.lastMs + RULE.intervalMs;
    const isRight = Math.abs(value - RULE.value) < 1e-6;
    if (!isNext || !isRight) this.faults++;
    this.count++;
    this.lastMs = timestampMs;
  }
}
