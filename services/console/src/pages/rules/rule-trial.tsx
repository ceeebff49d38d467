import { formatBytes, formatCount, plural } from '@tandem/api/format';
import type { RuleTrial as Trial, TriedRule } from '@tandem/api/rules';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { useAddress } from '../../live/address.ts';
import { ask } from '../../live/hooks.ts';
import { useLatest } from '../../live/use-answer.ts';
import { Field, withFields } from '../../ui/controls.tsx';
import { Badge } from '../../ui/figures.tsx';
import { Card, Empty, Problem, WhenLoaded } from '../../ui/page.tsx';
import { type Column, Table } from '../../ui/table.tsx';
import { Sentence } from '../../ui/times.tsx';
import { Episodes } from './episodes.tsx';
import { Graph } from './graph.tsx';
import { RuleField } from './rule-field.tsx';

const VERDICTS = {
  streamed: <Badge health="ok">runs</Badge>,
  refused: <Badge health="failing">refused</Badge>,
  alerting: <Badge health="ok">runs if alerting is enabled</Badge>,
} as const;

const UNMATCHED = <Badge health="warning">runs, but misses series</Badge>;

const COLUMNS: readonly Column<TriedRule>[] = [
  { name: 'Rule', cell: (rule) => <Remarks {...rule} /> },
  {
    name: 'Verdict',
    isNumeric: true,
    cell: ({ verdict, run }) => (run?.hasUnmatched === true ? UNMATCHED : VERDICTS[verdict]),
  },
  { name: 'Line', isNumeric: true, cell: ({ line }) => line },
  { name: 'Memory', isNumeric: true, cell: ({ cost }) => cost && formatBytes(cost.memoryBytes) },
  { name: 'In the log', isNumeric: true, cell: ({ cost }) => cost && formatBytes(cost.logBytes) },
];

const RANGES = ['5m', '15m', '1h', '6h', '24h'];

export function RuleTrial(): JSX.Element {
  const { query } = useAddress();
  const [text, setText] = useState(query.get('text') ?? '');
  const [tenant, setTenant] = useState(query.get('tenant') ?? '');
  const [range, setRange] = useState('1h');
  const [answer, expect] = useLatest<Trial>();
  const submit = withFields((fields) => expect(ask('ruleTrial', { ...fields, text, tenant, range })));
  return (
    <>
      <form class="card" onSubmit={submit}>
        <RuleField text={text} tenant={tenant} onInput={setText} />
        <div class="row rule-actions">
          <Field label="Over the last">
            <select value={range} onChange={({ currentTarget }) => setRange(currentTarget.value)}>
              {RANGES.map((each) => (
                <option key={each}>{each}</option>
              ))}
            </select>
          </Field>
          <Field label="Tenant">
            <input
              size={12}
              placeholder="your own"
              value={tenant}
              onInput={({ currentTarget }) => setTenant(currentTarget.value)}
            />
          </Field>
          <Field label="Scrape interval">
            <input name="scrapeInterval" size={8} defaultValue="15s" />
          </Field>
          <label class="row">
            <input type="checkbox" name="perCluster" value="true" /> For each cluster
          </label>
          <button type="submit" class="primary" aria-keyshortcuts="Control+Enter" title="Ctrl+Enter">
            Check
          </button>
          <p class="muted">Nothing is saved or started.</p>
        </div>
      </form>
      <div class="stack" aria-live="polite">
        {answer && <WhenLoaded view={answer}>{(trial) => <Outcome {...trial} />}</WhenLoaded>}
      </div>
    </>
  );
}

function Outcome(trial: Trial): JSX.Element {
  return (
    <>
      <Verdicts {...trial} />
      {trial.rules.map(
        ({ name, run }, index) =>
          run &&
          run.series.length + run.episodeCount > 0 && (
            <Card key={index} title={name} aside={<span class="muted">{run.summary}</span>}>
              <Graph {...run} />
              <Episodes episodes={run.episodes} count={run.episodeCount} />
            </Card>
          ),
      )}
    </>
  );
}

function Verdicts({ problems, warnings, rules, plannedWith, evaluated }: Trial): JSX.Element {
  if (problems.length > 0) return <Problem>{['Prometheus would reject this too:', ...problems].join('\n')}</Problem>;
  const running = rules.filter(({ verdict }) => verdict !== 'refused').length;
  const costSeries = rules.find(({ cost }) => cost !== undefined)?.cost?.series;
  return (
    <Card title={`${formatCount(running)} of ${plural(rules.length, 'rule')} would run`}>
      {warnings.length > 0 && (
        <p class="notice warning">
          <Sentence text={warnings.join('\n')} />
        </p>
      )}
      {rules.length === 0 ? (
        <Empty>The text has no rules.</Empty>
      ) : (
        <div class="rules">
          <Table label="Verdicts" columns={COLUMNS} rows={rules} />
        </div>
      )}
      <p class="muted">
        {evaluated && `Evaluated on ${plural(evaluated.samples, 'sample')} of the tenant ${evaluated.tenant}. `}
        {costSeries !== undefined && `Costs are estimates for ${formatCount(costSeries)} series that a rule reads. `}
        {plannedWith > 0 &&
          `Planned together with ${plural(plannedWith, 'running rule')}. A group takes the place of a running one with its name.`}
      </p>
    </Card>
  );
}

function Remarks({ name, perCluster, refusal, warnings, run }: TriedRule): JSX.Element {
  return (
    <div class="rule">
      <strong>
        <bdi>{name}</bdi>
      </strong>
      {run && (
        <p class="rule-note idle">
          {run.summary}
          {perCluster && ', for each cluster'}
        </p>
      )}
      {refusal && <Marked {...refusal.at} />}
      {refusal && <p class="rule-note failing">{refusal.reason}</p>}
      {warnings.map((warning) => (
        <p key={warning} class="rule-note warning">
          Warning: <Sentence text={warning} />
        </p>
      ))}
    </div>
  );
}

function Marked({ lineText, column, length }: NonNullable<TriedRule['refusal']>['at']): JSX.Element {
  const characters = Array.from(lineText);
  const part = (from: number, to?: number): string => characters.slice(from, to).join('');
  return (
    <code>
      {part(0, column - 1)}
      <mark class="failing">{part(column - 1, column - 1 + length)}</mark>
      {part(column - 1 + length)}
    </code>
  );
}
