import type { GraphSeries, RuleRun } from '@tandem/api/rules';

/** Places times and values in a square from 0 to 100. A margin keeps lines off its edges. */
export interface Scale {
  readonly low: number;
  readonly high: number;
  readonly x: (timeMs: number) => number;
  readonly y: (value: number) => number;
}

export function scaleOf({
  fromMs,
  toMs,
  series,
  threshold,
}: Pick<RuleRun, 'fromMs' | 'toMs' | 'series' | 'threshold'>): Scale {
  const all = series.flatMap(({ points }) => points.map(([, value]) => Number(value)));
  const values = [...all, threshold?.value ?? NaN].filter(Number.isFinite);
  const min = values.length === 0 ? 0 : Math.min(...values);
  const max = values.length === 0 ? 0 : Math.max(...values);
  const margin = min === max ? Math.abs(min) / 10 || 1 : 0;
  const low = min - margin;
  const high = max + margin;
  return {
    low,
    high,
    y: (value) => 95 - ((value - low) / (high - low)) * 90,
    x: (timeMs) => Math.min(100, Math.max(0, ((timeMs - fromMs) / Math.max(1, toMs - fromMs)) * 100)),
  };
}

/** The line breaks where a value is missing or not finite. A point on its own becomes a dot. */
export function pathOf({ points }: Pick<GraphSeries, 'points'>, { x, y }: Scale, stepMs: number): string {
  const finite = points.filter(([, value]) => Number.isFinite(Number(value)));
  return finite
    .map(([timeMs, value], index) => {
      const place = `${x(timeMs).toFixed(2)} ${y(Number(value)).toFixed(2)}`;
      const [beforeMs = -Infinity] = finite[index - 1] ?? [];
      return timeMs - beforeMs > stepMs ? `M${place}h0` : `L${place}`;
    })
    .join('');
}
