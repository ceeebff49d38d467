import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import type { RuleTrial as Trial, TriedRule } from '../../api/rules.ts';
import { formatBytes, formatCount, plural } from '../../format.ts';
import { useAddress } from '../../live/address.ts';
import { ask } from '../../live/hooks.ts';
import { Field } from '../../ui/controls.tsx';
import { Badge } from '../../ui/figures.tsx';
import { Card, Empty, Problem, WhenLoaded } from '../../ui/page.tsx';
import { type Column, Table } from '../../ui/table.tsx';
import { useLatest } from './use-latest.ts';

const VERDICTS = {
  streamed: <Badge health="ok">runs</Badge>,
  refused: <Badge health="failing">refused</Badge>,
  alerting: <Badge health="ok">runs if alerting is enabled</Badge>,
} as const;

const COLUMNS: readonly Column<TriedRule>[] = [
  { name: 'Rule', cell: (rule) => <Remarks {...rule} /> },
  { name: 'Verdict', isNumeric: true, cell: ({ verdict }) => VERDICTS[verdict] },
  { name: 'Line', isNumeric: true, cell: ({ line }) => line },
  { name: 'Memory', isNumeric: true, cell: ({ cost }) => cost && formatBytes(cost.memoryBytes) },
  { name: 'In the log', isNumeric: true, cell: ({ cost }) => cost && formatBytes(cost.logBytes) },
];

export function RuleTrial(): JSX.Element {
  const [text, setText] = useState(useAddress().query.get('text') ?? '');
  const [scrapeInterval, setScrapeInterval] = useState('15s');
  const [answer, expect] = useLatest<Trial>();
  const submit = (event: Event): void => {
    event.preventDefault();
    expect(ask('ruleTrial', { text, scrapeInterval }));
  };
  return (
    <>
      <form class="card" onSubmit={submit}>
        <Field label="A rule file, a rule or an expression">
          <textarea
            rows={10}
            required
            spellcheck={false}
            placeholder={'- record: job:http_requests:rate5m\n  expr: sum by (job) (rate(http_requests_total[5m]))'}
            value={text}
            onInput={({ currentTarget }) => setText(currentTarget.value)}
            onKeyDown={(event) => event.key === 'Enter' && (event.ctrlKey || event.metaKey) && submit(event)}
          />
        </Field>
        <div class="row rule-actions">
          <Field label="Scrape interval">
            <input
              size={8}
              value={scrapeInterval}
              onInput={({ currentTarget }) => setScrapeInterval(currentTarget.value)}
            />
          </Field>
          <button type="submit" class="primary" aria-keyshortcuts="Control+Enter" title="Ctrl+Enter">
            Check
          </button>
          <p class="muted">Nothing is saved or started.</p>
        </div>
      </form>
      <div class="stack" aria-live="polite">
        {answer && <WhenLoaded view={answer}>{(trial) => <Verdicts {...trial} />}</WhenLoaded>}
      </div>
    </>
  );
}

function Verdicts({ problems, warnings, rules, plannedWith }: Trial): JSX.Element {
  if (problems.length > 0) return <Problem>{['Prometheus would reject this too:', ...problems].join('\n')}</Problem>;
  const running = rules.filter(({ verdict }) => verdict !== 'refused').length;
  const costSeries = rules.find(({ cost }) => cost !== undefined)?.cost?.series;
  return (
    <Card title={`${formatCount(running)} of ${plural(rules.length, 'rule')} would run`}>
      {warnings.length > 0 && <p class="notice warning">{warnings.join('\n')}</p>}
      {rules.length === 0 ? (
        <Empty>The text has no rules.</Empty>
      ) : (
        <div class="rules">
          <Table label="Verdicts" columns={COLUMNS} rows={rules} keyOf={(rule) => String(rules.indexOf(rule))} />
        </div>
      )}
      <p class="muted">
        {costSeries !== undefined && `Costs are estimates for ${formatCount(costSeries)} series that a rule reads. `}
        {plannedWith > 0 &&
          `Planned together with ${plural(plannedWith, 'running rule')}. A group takes the place of a running one with its name.`}
      </p>
    </Card>
  );
}

function Remarks({ name, refusal, warnings }: TriedRule): JSX.Element {
  return (
    <div class="rule">
      <strong>
        <bdi>{name}</bdi>
      </strong>
      {refusal && <Marked {...refusal.at} />}
      {refusal && <p class="rule-note failing">{refusal.reason}</p>}
      {warnings.map((warning) => (
        <p key={warning} class="rule-note warning">
          Warning: {warning}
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
