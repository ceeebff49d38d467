import { plural } from '@tandem/api/format';
import type { GraphSeries, RuleRun } from '@tandem/api/rules';
import type { JSX } from 'preact';

import { type Column, Table } from '../../ui/table.tsx';
import { ClockTime } from '../../ui/times.tsx';
import { pathOf, scaleOf } from './graph-shapes.ts';

const COLUMNS: readonly Column<GraphSeries & { readonly index: number }>[] = [
  {
    name: 'Series',
    cell: ({ name, index }) => (
      <code>
        <span class={`swatch series-${index}`} />
        <bdi>{name}</bdi>
      </code>
    ),
  },
  { name: 'Last', isNumeric: true, cell: ({ last }) => last },
  { name: 'Lowest', isNumeric: true, cell: ({ min }) => min },
  { name: 'Highest', isNumeric: true, cell: ({ max }) => max },
];

/** Draws a rule's series over the times in which its alerts were pending and firing. */
export function Plot(run: RuleRun): JSX.Element | null {
  const { fromMs, toMs, stepMs, series, threshold, episodes } = run;
  if (series.length === 0) return null;
  const scale = scaleOf(run);
  const band = (health: string, startMs: number | null, endMs: number | null): JSX.Element | null =>
    startMs === null ? null : (
      <rect class={health} x={scale.x(startMs)} width={scale.x(endMs ?? toMs) - scale.x(startMs)} y={0} height={100} />
    );
  return (
    <div class="graph">
      <div class="graph-values">
        {[scale.high, scale.low].map((value) => (
          <span key={value}>{Number(value.toPrecision(6))}</span>
        ))}
      </div>
      <svg viewBox="0 0 100 100" preserveAspectRatio="none" role="img" aria-label="A graph of the rule’s values">
        {episodes.map(({ activeAtMs, endedAtMs }) => band('warning', activeAtMs, endedAtMs))}
        {episodes.map(({ firedAtMs, endedAtMs }) => band('failing', firedAtMs, endedAtMs))}
        {threshold && <path class="threshold" d={`M0 ${scale.y(threshold.value)}H100`} />}
        {series.map((each, index) => (
          <path key={each.name} class={`series-${index}`} d={pathOf(each, scale, stepMs)} />
        ))}
      </svg>
      <div class="graph-times">
        <ClockTime timeMs={fromMs} />
        <ClockTime timeMs={toMs} />
      </div>
    </div>
  );
}

/** Explains the plot, and lists its values. */
export function Graph(run: RuleRun): JSX.Element | null {
  const { series, seriesCount, threshold, episodes } = run;
  if (series.length === 0) return null;
  return (
    <>
      <Plot {...run} />
      <p class="muted">
        {threshold &&
          `The values before the comparison ${threshold.operator} ${threshold.value}, which is the dashed line. `}
        {episodes.length > 0 && 'Amber is pending, and red is firing. '}
        {seriesCount > series.length && `This shows ${series.length} of ${plural(seriesCount, 'series', 'series')}.`}
      </p>
      <Table label="Series" columns={COLUMNS} rows={series.map((each, index) => ({ ...each, index }))} />
    </>
  );
}
