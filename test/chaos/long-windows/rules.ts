import { type FedSeries, STEP_MS } from './feed.ts';

/** The empty name stands for series that belong to no HA pair. */
export const CLUSTERS = ['', 'a', 'b', 'c', 'd', 'e', 'f'];
const SERIES_PER_CLUSTER = 6;

/** Counters with resets. The first of each cluster ends early, so that only parts have it afterwards. */
export const SERIES: readonly FedSeries[] = CLUSTERS.flatMap((cluster, at) =>
  Array.from({ length: SERIES_PER_CLUSTER }, (_, id) => ({
    labels: { __name__: 'requests_total', ...(cluster === '' ? {} : { cluster }), id: String(id) },
    valueAt: (step: number) => (id === 0 && step > 20 ? undefined : (step % (17 + id)) * (at + 1) + id),
  })),
);

export const RULES = [
  { record: 'raw', expr: 'sum(sum_over_time(requests_total[9h]))' },
  { record: 'total', expr: 'sum(last_over_time(requests_total[10m]))' },
  { record: 'recorded', expr: 'sum_over_time(total[9h])' },
  { record: 'subquery', expr: 'sum_over_time(sum(last_over_time(requests_total[10m]))[5h:20m])' },
  { record: 'evaluations', expr: '(sum(last_over_time(evaluations[15m])) + 1) or vector(1)' },
];

/** Results as `name step`, with every value that was recorded for it. */
export type Results = Record<string, number[]>;

/** Computes what {@link RULES} record in the first steps. Step 0 is at `startMs`. */
export function expectedResults(startMs: number, steps: number): Results {
  const all = Array.from({ length: steps }, (_, step) => step);
  const total = (step: number): number => SERIES.reduce((sum, { valueAt }) => sum + (valueAt(step) ?? 0), 0);
  const sumOf = (chosen: readonly number[]): number => chosen.reduce((sum, step) => sum + total(step), 0);
  const results: Results = {};
  for (const step of all) {
    const last = (hours: number): number[] => all.filter((other) => other <= step && other > step - hours * 6);
    const inner = last(5).filter((other) => (startMs + other * STEP_MS) % (2 * STEP_MS) === 0);
    results[`raw ${step}`] = [sumOf(last(9))];
    results[`total ${step}`] = [total(step)];
    results[`recorded ${step}`] = [sumOf(last(9))];
    if (inner.length > 0) results[`subquery ${step}`] = [sumOf(inner)];
    results[`evaluations ${step}`] = [step + 1];
  }
  return results;
}
