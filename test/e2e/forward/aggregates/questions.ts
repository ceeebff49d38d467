import type { Span } from '../../../harness/data/samples.ts';
import { BATCH, type Plan } from './plan.ts';
import { SUMMARY } from './traffic.ts';

/**
 * How the stores are asked.
 *
 * - `exact`: with `smoothed` ranges, in which Prometheus does not extrapolate. Tandem's stores are asked as much later
 *   as their aggregates are dated.
 * - `whole run`: the same, but once, with a range from the first aggregate to the last.
 * - `any time`: all stores for the same moments, as a dashboard asks.
 */
export const VIEWS = ['exact', 'whole run', 'any time'] as const;

/** `changes` asks about the job whose entry comes and goes. */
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
  /** How much later an aggregate of Tandem's has the answer. */
  readonly lagMs: number;
}

/** The manual says that an aggregate is dated this long after its interval, and a total one scrape more. */
export const DATED_AFTER_MS = 8000;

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
  const text = `sum(requests_in_flight${BATCH})`;
  const changes = {
    topic: 'gauge',
    view: 'changes',
    windowMs: 0,
    stepMs: commonMs,
    span: { fromMs, toMs },
    text,
  } as const;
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
      const isLagged = view !== 'any time' && !question.text.startsWith(SUMMARY);
      const lagMs = isLagged ? DATED_AFTER_MS + (question.windowMs > 0 ? scrapeMs : 0) : 0;
      return { ...question, view, span, stepMs, lagMs };
    });
  });
  return [...usual, { ...changes, lagMs: 0 }];
}

function rangeOf(view: View, windowMs: number): string {
  return view === 'any time' ? `[${windowMs}ms]` : `[${windowMs}ms] smoothed`;
}
