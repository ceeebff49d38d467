import type { Plan } from './plan.ts';
import { SUMMARY } from './traffic.ts';

/**
 * How the stores are asked.
 *
 * - `exact`: at the times of the aggregates, with `anchored` ranges, in which Prometheus does not extrapolate.
 * - `aligned`: at the same times, with usual ranges that have an aggregate at both ends.
 * - `any time`: at every scrape interval, as a dashboard does. An aggregate is then up to one interval old.
 */
export const VIEWS = ['exact', 'aligned', 'any time'] as const;

export type View = (typeof VIEWS)[number];

export interface Question {
  readonly topic: string;
  readonly view: View;
  /** It is 0 for a query without a range. */
  readonly windowMs: number;
  readonly stepMs: number;
  readonly text: string;
}

export const NATIVE = 'native p90';

const OVER_RANGES: Readonly<Record<string, (range: string) => string>> = {
  rate: (range) => `sum by (route, code) (rate(requests_total{job="web"}${range}))`,
  increase: (range) => `sum by (code) (increase(requests_total{job="web"}${range}))`,
  'classic p90': (range) =>
    `histogram_quantile(0.9, sum by (route, le) (rate(request_seconds_bucket{job="web"}${range})))`,
  [NATIVE]: (range) => `histogram_quantile(0.9, sum by (route) (rate(backend_seconds{job="web"}${range})))`,
};

const INSTANT: Readonly<Record<string, string>> = {
  gauge: 'sum by (route) (requests_in_flight{job="web"})',
  "summary's quantiles": `${SUMMARY}{job="web"}`,
};

export function questionsOf({ windowsMs, aggregateMs, scrapeMs }: Plan): readonly Question[] {
  return VIEWS.flatMap((view) => {
    const stepMs = view === 'any time' ? scrapeMs : aggregateMs;
    const ranged = windowsMs.flatMap((windowMs) => {
      // A range leaves out the sample at its very start.
      const range = {
        exact: `[${windowMs}ms] anchored`,
        aligned: `[${windowMs + 1}ms]`,
        'any time': `[${windowMs}ms]`,
      };
      return Object.entries(OVER_RANGES).map(([topic, textOf]) => ({ topic, windowMs, text: textOf(range[view]) }));
    });
    const instant = Object.entries(INSTANT).map(([topic, text]) => ({ topic, windowMs: 0, text }));
    return [...ranged, ...instant].map((question) => ({ ...question, view, stepMs }));
  });
}
