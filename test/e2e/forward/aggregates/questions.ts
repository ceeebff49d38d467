import type { Span } from '../../../harness/data/samples.ts';
import { BATCH, type Plan } from './plan.ts';
import { SUMMARY } from './traffic.ts';

/**
 * How the stores are asked.
 *
 * - `exact`: at the times of the aggregates, with `anchored` ranges, in which Prometheus does not extrapolate.
 * - `whole run`: the same, but once, with a range from the first aggregate to the last.
 * - `any time`: at every scrape interval, as a dashboard does. An aggregate is then up to one interval old.
 */
export const VIEWS = ['exact', 'whole run', 'any time'] as const;

/** `changes` asks about the job whose entry comes and goes, with an aggregate at both ends of each range. */
export type View = (typeof VIEWS)[number] | 'changes';

export interface Question {
  readonly topic: string;
  readonly view: View;
  /** It is 0 for a query without a range. */
  readonly windowMs: number;
  /** It is asked at every multiple of the step within this span. */
  readonly span: Span;
  readonly stepMs: number;
  readonly text: string;
}

/** It is shorter than the life of an entry. A range across all of it also finds the growth of the raw series' gap. */
export const CHANGES_MS = 16_000;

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

/** No range reaches back before the run, when the reduced store still got raw series. */
export function questionsOf({ windowsMs, commonMs, scrapeMs }: Plan, { fromMs, toMs }: Span): readonly Question[] {
  const firstMs = Math.ceil(fromMs / commonMs) * commonMs;
  const lastMs = Math.floor(toMs / commonMs) * commonMs;
  // Nothing is extrapolated, and that job never restarts.
  const batch = `requests_total${BATCH}[${CHANGES_MS + 1}ms]`;
  const changes: Question = {
    topic: 'increase',
    view: 'changes',
    windowMs: CHANGES_MS,
    stepMs: commonMs,
    span: { fromMs: fromMs + CHANGES_MS, toMs },
    text: `sum(max_over_time(${batch}) - min_over_time(${batch}))`,
  };
  const usual = VIEWS.flatMap((view) => {
    const isWhole = view === 'whole run';
    const ranged = (isWhole ? [lastMs - firstMs] : windowsMs).flatMap((windowMs) =>
      Object.entries(OVER_RANGES).map(([topic, textOf]) => ({
        topic,
        windowMs,
        text: textOf(rangeOf(view, windowMs)),
      })),
    );
    const instant = Object.entries(INSTANT).map(([topic, text]) => ({ topic, windowMs: 0, text }));
    const stepMs = view === 'any time' ? scrapeMs : commonMs;
    return [...ranged, ...instant].map((question) => {
      const span = { fromMs: isWhole ? lastMs : fromMs + question.windowMs, toMs };
      return { ...question, view, span, stepMs };
    });
  });
  return [...usual, changes, { ...changes, topic: 'gauge', text: `sum(requests_in_flight${BATCH})` }];
}

function rangeOf(view: View, windowMs: number): string {
  return view === 'any time' ? `[${windowMs}ms]` : `[${windowMs}ms] anchored`;
}
