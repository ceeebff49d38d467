import type { Label } from '@tandem/prometheus/series';

const MAX_EXAMPLES = 61;

/** Returns the labels of a few series from all over a list. They show which label has grown. */
export function examplesOf(series: readonly { readonly labels: readonly Label[] }[]): readonly (readonly Label[])[] {
  const length = Math.min(MAX_EXAMPLES, series.length);
  return Array.from({ length }, (_, at) => series[Math.floor((at * series.length) / length)]?.labels ?? []);
}
