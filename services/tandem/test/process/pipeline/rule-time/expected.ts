// What Prometheus computes from all samples of a stream, for comparing with what was recorded as they came.
import { expect } from '@jest/globals';

import type { Points, Stage } from './stage.ts';

type Oracle = (series: readonly Points[], at: number) => number;

const LOOKBACK = 300;

/** `sum(metric)` */
export const sum: Oracle = (series, at) =>
  series.reduce((total, points) => {
    const [time = -Infinity, value = NaN] = [...points].findLast(([each]) => each <= at) ?? [];
    return total + (time > at - LOOKBACK && !Number.isNaN(value) ? value : 0);
  }, 0);

/** `sum(count_over_time(metric[range]))` */
export const countOver =
  (range: number): Oracle =>
  (series, at) =>
    series
      .flatMap((points) => [...points])
      .filter(([time, value]) => time > at - range && time <= at && !Number.isNaN(value)).length;

/** Expects every evaluation in a span of time to have the result of all samples that dedup has emitted. */
export async function expectRight(
  stage: Stage,
  { rule, metric, oracle }: { readonly rule: string; readonly metric: string; readonly oracle: Oracle },
  { from, until, every }: { readonly from: number; readonly until: number; readonly every: number },
): Promise<void> {
  const series = [...(await stage.read('deduped'))].flatMap(([name, points]) =>
    name.startsWith(`${metric} `) ? [points] : [],
  );
  const recorded = (await stage.read('rollups')).get(rule);
  const times = Array.from({ length: (until - from) / every + 1 }, (_, index) => from + index * every);
  expect(times.map((at) => `${rule} at ${at}: ${recorded?.get(at)}`)).toEqual(
    times.map((at) => `${rule} at ${at}: ${oracle(series, at)}`),
  );
}
