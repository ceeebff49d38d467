// A query shows neither one lost scrape nor the scrapes of both replicas side by side, so this looks at the samples.
import type { Excuses } from '@tandem/testing';

import { neighbours } from '../../harness/judge/promise.ts';
import type { Arrivals } from './arrivals.ts';
import type { Run } from './run.ts';

export interface ScrapeFault {
  readonly kind: 'lacks a scrape that the plain way has' | 'has a scrape of each replica';
  readonly series: string;
  readonly atMs: number;
}

type Seen = Pick<Run, 'plan' | 'beganMs' | 'endedMs' | 'sent' | 'stored'>;

/** Their targets keep their names and the plan's interval throughout, and the sender stamps their samples. */
const STEADY_METRICS = new Set(['app_clock_seconds', 'kubelet_clock_seconds', 'node_time_seconds']);
/** The promise is a step of 0.5 to 1.5 intervals. A sender's timestamps are not exact, so these have a margin. */
const STEP_INTERVALS = { least: 0.4, most: 1.6 };

export function scrapeFaultsOf(run: Seen, excuses: Excuses): ScrapeFault[] {
  const steady = [...run.stored.plain].filter(([, { labels }]) => STEADY_METRICS.has(labels['__name__'] ?? ''));
  return steady.flatMap(([series]) => [...lostScrapesOf(run, series, excuses), ...doubledScrapesOf(run, series)]);
}

function lostScrapesOf({ plan, beganMs, endedMs, stored }: Seen, series: string, excuses: Excuses): ScrapeFault[] {
  const { intervalMs } = plan;
  const theirs = timesOf(stored.plain, series);
  const ours = timesOf(stored.tandem, series).filter((atMs) => atMs > beganMs && atMs < endedMs);
  return neighbours([beganMs, ...ours, endedMs]).flatMap(([fromMs, toMs]): ScrapeFault[] => {
    if (toMs - fromMs <= STEP_INTERVALS.most * intervalMs) return [];
    const marginMs = (1 - STEP_INTERVALS.least) * intervalMs;
    const atMs = theirs.find((each) => each >= fromMs + marginMs && each <= toMs - marginMs);
    if (atMs !== undefined) return [{ kind: 'lacks a scrape that the plain way has', series, atMs }];
    excuses.add('a gap in which the plain way has no scrape either');
    return [];
  });
}

/** A sender that has stalled may itself scrape twice in quick succession. */
function doubledScrapesOf({ plan, sent, stored }: Seen, series: string): ScrapeFault[] {
  const senders = Array.from(sent.values(), (arrivals) => timesOf(arrivals, series));
  return neighbours(timesOf(stored.tandem, series))
    .filter(([fromMs, toMs]) => toMs - fromMs < STEP_INTERVALS.least * plan.intervalMs)
    .filter(([fromMs, toMs]) => !senders.some((own) => own.includes(fromMs) && own.includes(toMs)))
    .map(([, atMs]) => ({ kind: 'has a scrape of each replica', series, atMs }));
}

function timesOf(arrivals: Arrivals, series: string): number[] {
  const real = arrivals.get(series)?.samples.filter(({ stale }) => !stale) ?? [];
  return real.map(({ timestampMs }) => timestampMs).toSorted((a, b) => a - b);
}
