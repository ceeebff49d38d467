import type { Health } from '@tandem/api/common';
import { formatCount, formatSeconds, UNKNOWN } from '@tandem/api/format';
import { type AlertWhy, CAUSES, type KnownEpisode, type WhyEvaluation, type WhySupplier } from '@tandem/api/why';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { linkTo, setQuery, useAddress } from '../../live/address.ts';
import { useAnswer } from '../../live/use-answer.ts';
import { localInput } from '../../local-time.ts';
import { Field, withFields } from '../../ui/controls.tsx';
import { Badge, Labels } from '../../ui/figures.tsx';
import { Card, WhenLoaded } from '../../ui/page.tsx';
import { type Column, Table } from '../../ui/table.tsx';
import { ClockTime, Sentence } from '../../ui/times.tsx';
import { Episodes } from './episodes.tsx';
import { Graph } from './graph.tsx';

const STATES: Readonly<Record<WhyEvaluation['state'], Health>> = {
  pending: 'warning',
  firing: 'failing',
  'kept firing': 'failing',
  ended: 'ok',
};

const EVALUATIONS: readonly Column<WhyEvaluation>[] = [
  { name: 'Evaluation', cell: ({ timeMs }) => <ClockTime timeMs={timeMs} /> },
  {
    name: 'State',
    cell: ({ state, error }) => (
      <>
        <Badge health={STATES[state]}>{state}</Badge> <bdi>{error}</bdi>
      </>
    ),
  },
  { name: 'Value', isNumeric: true, cell: ({ value }) => value ?? UNKNOWN },
  {
    name: 'Recorded after',
    isNumeric: true,
    cell: ({ timeMs, recordedAtMs }) => formatSeconds((recordedAtMs - timeMs) / 1000),
  },
];

const iso = (timeMs: number): string => new Date(timeMs).toISOString();

/** The question is kept in the address, which is also the link in a notification. */
export function Why(): JSX.Element {
  const question = Object.fromEntries(useAddress().query);
  const { alert = '', labels = '', tenant = '', at = '' } = question;
  // A question about now has a new answer each time it is asked.
  const [asked, setAsked] = useState(0);
  const submit = withFields(({ time = '', ...fields }) => {
    const before = location.hash;
    const filled = Object.entries(fields).map(([name, value = '']) => [name, value.trim() || undefined] as const);
    setQuery({ ...Object.fromEntries(filled), id: undefined, at: time === '' ? undefined : iso(Date.parse(time)) });
    if (location.hash === before) setAsked(asked + 1);
  });
  const key = JSON.stringify(question);
  return (
    <>
      <Card title="Why did an alert fire, or not?">
        <form key={key} class="row rule-actions" onSubmit={submit}>
          <Field label="Alert">
            <input name="alert" spellcheck={false} placeholder="TargetDown" defaultValue={alert} />
          </Field>
          <Field label="Labels">
            <input name="labels" spellcheck={false} placeholder='instance="a", job="node"' defaultValue={labels} />
          </Field>
          <Field label="Tenant">
            <input name="tenant" size={12} placeholder="the default" defaultValue={tenant} />
          </Field>
          <Field label="Local time (empty for now)">
            <input
              name="time"
              type="datetime-local"
              step={1}
              defaultValue={Number.isNaN(Date.parse(at)) ? '' : localInput(Date.parse(at))}
            />
          </Field>
          <button type="submit" class="primary">
            Explain
          </button>
        </form>
      </Card>
      {alert + labels !== '' && <Answer key={`${asked}${key}`} question={question} />}
    </>
  );
}

function Answer({ question }: { readonly question: Readonly<Record<string, string>> }): JSX.Element {
  return <WhenLoaded view={useAnswer('whyAlert', question)}>{(why) => <Steps {...why} />}</WhenLoaded>;
}

export function Steps(why: AlertWhy): JSX.Element {
  const { name, tenant, cause, verdict, rules, alert, others, otherCount, runs, delivery, notes } = why;
  // That somebody was told is no good news about the alert.
  const health = cause === 'told' ? 'idle' : CAUSES[cause];
  const linkOf = ({ id, activeAtMs }: KnownEpisode): string =>
    linkTo(['rules', 'why'], { alert: name, id, tenant, at: iso(activeAtMs) });
  return (
    <>
      <Card title={name} aside={<Badge health={health}>{cause === 'told' ? 'notified' : cause}</Badge>}>
        {alert && <Labels labels={alert.labels} />}
        {alert && alert.summary !== '' && <bdi>{alert.summary}</bdi>}
        <p class={`notice ${health}`} role="status">
          <Sentence text={verdict} />
        </p>
        {rules.map(({ expression, forSeconds, group, file }, index) => (
          <div key={index} class="rule">
            <code>{expression}</code>
            <p class="muted">
              {forSeconds > 0 && `For ${formatSeconds(forSeconds)}. `}In the group <bdi title={file}>{group}</bdi>.{' '}
              <a href={linkTo(['rules', 'try'], { text: expression, tenant })}>Try the expression</a>
            </p>
          </div>
        ))}
        <Lines lines={notes} isMuted />
      </Card>
      {delivery && delivery.steps.length > 0 && (
        <Card
          title="Notifications"
          aside={
            delivery.filter !== null && (
              <a href={linkTo(['notifications'], { filter: delivery.filter, at: iso(delivery.atMs) })}>All decisions</a>
            )
          }
        >
          <Lines lines={delivery.steps} />
        </Card>
      )}
      {alert && (
        <Card title="Evaluations">
          <Table label="Evaluations" columns={EVALUATIONS} rows={alert.evaluations} />
          {alert.count > alert.evaluations.length && (
            <p class="muted">These are the first and the last of each state.</p>
          )}
        </Card>
      )}
      {runs.some(({ series }) => series.length > 0) && (
        <Card title="Values">
          {runs.map((run, index) => (
            <Graph key={index} {...run} />
          ))}
        </Card>
      )}
      {why.suppliers.length > 0 && <Suppliers {...why} />}
      {otherCount > 0 && (
        <Card title="Other alerts around that time">
          <Episodes episodes={others} count={otherCount} linkOf={linkOf} />
        </Card>
      )}
    </>
  );
}

function Suppliers({ tenant, suppliers, elections }: AlertWhy): JSX.Element {
  const columns: readonly Column<WhySupplier>[] = [
    { name: 'Cluster', cell: ({ cluster }) => (cluster === '' ? 'not from a pair' : <bdi>{cluster}</bdi>) },
    { name: 'Replica', cell: ({ replica }) => <bdi>{replica || UNKNOWN}</bdi> },
    { name: 'Samples', isNumeric: true, cell: ({ samples }) => formatCount(samples) },
    { name: 'First', isNumeric: true, cell: ({ firstMs }) => <ClockTime timeMs={firstMs} /> },
    { name: 'Last', isNumeric: true, cell: ({ lastMs }) => <ClockTime timeMs={lastMs} /> },
    {
      name: 'Last sample',
      isNumeric: true,
      cell: ({ cluster, series, lastMs }) =>
        cluster !== '' && <a href={linkTo(['pairs', tenant, cluster], { series, time: iso(lastMs) })}>Trace</a>,
    },
  ];
  return (
    <Card title="Who sent the samples">
      <Table label="Replicas" columns={columns} rows={suppliers} />
      <Lines lines={elections} />
    </Card>
  );
}

function Lines({
  lines,
  isMuted = false,
}: {
  readonly lines: readonly string[];
  readonly isMuted?: boolean;
}): JSX.Element {
  return (
    <>
      {lines.map((line) => (
        <p key={line} class={isMuted ? 'muted' : undefined}>
          <bdi>
            <Sentence text={line} />
          </bdi>
        </p>
      ))}
    </>
  );
}
