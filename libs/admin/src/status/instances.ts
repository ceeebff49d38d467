import type { InstanceReport } from '@tandem/records';

import { HISTORY_MS, type RateHistory } from './rate-history.ts';
import type { MetricName, ReportedSeries } from './reported-metrics.ts';

export interface Instance {
  readonly report: InstanceReport;
  /** The time since its last report. */
  readonly ageMs: number;
  /** It has crashed, hangs or cannot reach the log. */
  readonly isSilent: boolean;
  /** How far its clock is ahead of the log's, less the time an append takes. Null if no report came through the log. */
  readonly clockSkewMs: number | null;
}

/** What is known about the running processes. */
export interface Instances {
  /** Sorted by services and URL. Silent instances stay for five minutes, unless another has taken their URL. */
  readonly instances: readonly Instance[];
  /** Why the reports of other processes cannot be read: the log is `away`, or the topic is `unusable`. */
  readonly problem: { readonly kind: 'away' | 'unusable'; readonly message: string } | null;
  /** Returns a counter's rates over all instances in the last minutes, oldest first. */
  readonly recent: (name: string, target?: string) => readonly number[];
}

export interface InstanceSeries extends ReportedSeries {
  readonly instance: Instance;
  /** The time since a counter grew or an info series appeared, or else infinite. No clock skew affects it. */
  readonly quietMs: number;
}

type Labels = Readonly<Record<string, string>>;

/** Lists the series of a metric that have the given labels, on all instances that are not silent. */
export function seriesOf<Reported extends string = MetricName>(
  instances: readonly Instance[],
  name: NoInfer<Reported>,
  labels: Labels = {},
): InstanceSeries[] {
  const wanted = Object.entries(labels);
  return instances.flatMap((instance) => {
    const { report, ageMs, isSilent } = instance;
    if (isSilent) return [];
    return (report.metrics.find((metric) => metric.name === name)?.series ?? [])
      .filter((series) => wanted.every(([label, value]) => series.labels[label] === value))
      .map((series) => {
        const quietMs = series.grewAtMs === 0 ? Infinity : report.sentAtMs - series.grewAtMs + ageMs;
        return { ...series, instance, quietMs };
      });
  });
}

/** Sums the rates of counters over the last minute. */
export function perSecond(series: readonly ReportedSeries[]): number {
  return series.reduce((sum, one) => sum + one.perSecond, 0);
}

/** Returns the largest value, or null if there is none. */
export function largest(series: readonly ReportedSeries[]): number | null {
  return series.reduce<number | null>((max, { value }) => Math.max(max ?? value, value), null);
}

const STEP_MS = 5000;

/** Sums the rates of instances at fixed times, from the first time at which any of them reported. */
export function recentRates(
  histories: readonly { readonly history: RateHistory; readonly nowMs: number }[],
  name: string,
  target?: string,
): readonly number[] {
  const rates: number[] = [];
  for (let agoMs = HISTORY_MS - STEP_MS; agoMs >= 0; agoMs -= STEP_MS) {
    const known = histories.flatMap(
      ({ history, nowMs }) => history.at(nowMs - (nowMs % STEP_MS) - agoMs, name, target) ?? [],
    );
    if (known.length > 0 || rates.length > 0) rates.push(known.reduce((sum, rate) => sum + rate, 0));
  }
  return rates;
}
