import { formatCount, UNKNOWN } from '@tandem/api/format';
import type { AlertEpisode } from '@tandem/api/rules';
import type { JSX } from 'preact';

import { Labels } from '../../ui/figures.tsx';
import { type Column, Table } from '../../ui/table.tsx';
import { ClockTime } from '../../ui/times.tsx';

const timeOf = (timeMs: number | null): JSX.Element | string =>
  timeMs === null ? UNKNOWN : <ClockTime timeMs={timeMs} />;

const COLUMNS: readonly Column<AlertEpisode>[] = [
  {
    name: 'Alert',
    cell: ({ labels, summary }) => (
      <div class="rule">
        <Labels labels={labels} />
        <bdi>{summary}</bdi>
      </div>
    ),
  },
  { name: 'Pending', isNumeric: true, cell: ({ activeAtMs }) => timeOf(activeAtMs) },
  { name: 'Firing', isNumeric: true, cell: ({ firedAtMs }) => timeOf(firedAtMs) },
  { name: 'Ended', isNumeric: true, cell: ({ endedAtMs }) => timeOf(endedAtMs) },
  { name: 'Value', isNumeric: true, cell: ({ value }) => value },
];

interface EpisodesProps<Episode> {
  readonly episodes: readonly Episode[];
  /** The number of all, of which only some may be listed. */
  readonly count: number;
  /** Returns the address that explains one. */
  readonly linkOf?: (episode: Episode) => string;
}

/** Lists when alerts were pending and firing. */
export function Episodes<Episode extends AlertEpisode>({
  episodes,
  count,
  linkOf,
}: EpisodesProps<Episode>): JSX.Element | null {
  if (count === 0) return null;
  const why: readonly Column<Episode>[] =
    linkOf === undefined ? [] : [{ name: 'Details', isNumeric: true, cell: (each) => <a href={linkOf(each)}>Why?</a> }];
  return (
    <>
      <Table label="Alerts" columns={[...COLUMNS, ...why]} rows={episodes} />
      {count > episodes.length && <p class="muted">And {formatCount(count - episodes.length)} more.</p>}
    </>
  );
}
