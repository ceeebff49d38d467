import { formatCount, plural, UNKNOWN } from '@tandem/api/format';
import type { Cardinality, PairName, Ranked } from '@tandem/api/pairs';
import type { JSX } from 'preact';

import { ask } from '../../live/hooks.ts';
import { useLatest } from '../../live/use-answer.ts';
import { Snippet } from '../../ui/controls.tsx';
import { Card, Empty, WhenLoaded } from '../../ui/page.tsx';
import { type Column, Table } from '../../ui/table.tsx';

/** Counting decodes minutes of the log, so it waits for a click. */
export function SeriesCount({ tenant, cluster }: PairName): JSX.Element {
  const [answer, expect] = useLatest<Cardinality>();
  const button = (
    <button type="button" onClick={() => expect(ask('cardinality', { tenant, cluster }))}>
      Count series
    </button>
  );
  return (
    <Card title="Cardinality" aside={button}>
      {answer === undefined ? (
        <Empty>Shows the metrics and labels with the most series, and those that grew most in the last hour.</Empty>
      ) : (
        <WhenLoaded view={answer}>{(found) => <Counts found={found} />}</WhenLoaded>
      )}
    </Card>
  );
}

function Counts({ found }: { readonly found: Cardinality }): JSX.Element {
  const { series, growth, blame, notes } = found;
  return (
    <>
      <p role="status">
        {formatCount(series)} series in the last five minutes{growth === null ? '' : `, ${signed(growth)} in an hour`}.{' '}
        <small class="muted">{notes.join('; ')}</small>
      </p>
      <Ranking label="Metrics that grew" unit="Series" rows={found.grownMetrics} />
      <Ranking label="Labels that grew" unit="Values" rows={found.grownLabels} />
      <Ranking label="Largest metrics" unit="Series" rows={found.metrics} />
      <Ranking label="Largest labels" unit="Values" rows={found.labels} />
      {blame && (
        <>
          <p>
            In <code>ingest.overrides</code>, this rule in the <code>relabel_configs</code> of the tenant{' '}
            <bdi>{blame.tenant}</bdi> drops the series of {plural(blame.metrics.length, 'metric')} that have the label{' '}
            <bdi>{blame.label}</bdi>:
          </p>
          <Snippet label="Relabeling rule" text={blame.rule} />
        </>
      )}
    </>
  );
}

interface RankingProps {
  readonly label: string;
  readonly unit: string;
  readonly rows: readonly Ranked[];
}

function Ranking({ label, unit, rows }: RankingProps): JSX.Element | null {
  const columns: readonly Column<Ranked>[] = [
    { name: label, cell: ({ name }) => <bdi>{name}</bdi> },
    { name: unit, isNumeric: true, cell: ({ count }) => formatCount(count) },
    { name: 'In an hour', isNumeric: true, cell: ({ growth }) => (growth === null ? UNKNOWN : signed(growth)) },
  ];
  return rows.length === 0 ? null : <Table label={label} columns={columns} rows={rows} />;
}

function signed(growth: number): string {
  return `${growth < 0 ? '−' : '+'}${formatCount(Math.abs(growth))}`;
}
