// The page of one alert. What somebody on call needs comes first, so that it fits a phone's first screen.
import { type AlertChoice, type AlertDetail, type Annotation, ruleQuestionOf } from '@tandem/api/alerts';
import type { Health } from '@tandem/api/common';
import type { Episode } from '@tandem/api/history';
import type { AlertWhy } from '@tandem/api/why';
import type { ComponentChildren, JSX } from 'preact';

import { hasRulePages, linkTo } from '../../live/address.ts';
import { type Loaded, useView } from '../../live/hooks.ts';
import { useAnswer } from '../../live/use-answer.ts';
import { Labels } from '../../ui/figures.tsx';
import { Card, Page, Problem, WhenLoaded } from '../../ui/page.tsx';
import { Table } from '../../ui/table.tsx';
import { RelativeTime } from '../../ui/times.tsx';
import { Plot } from '../rules/graph.tsx';
import { Steps } from '../rules/why.tsx';
import { Acknowledge, Holder, TakeBack } from './acknowledge.tsx';
import { StateOf } from './alert-group.tsx';
import { EPISODE_COLUMNS, Notes } from './episodes.tsx';
import { DecisionRow } from './notifications-tab.tsx';
import { Annotations, isLink, isWebAddress, LinkedText, WebLink } from './texts.tsx';

type Question = Readonly<Record<string, string>>;
type Pairs = readonly (readonly [name: string, value: string, ...unknown[]])[];

const REPEAT_MS = 3000;
/** Longer texts would push the buttons off the first screen. They are shown whole further down. */
const MAX_TITLE = 60;
const MAX_SUMMARY = 240;

/** The link of a rule's alert has the question about its rule, and any other has the alert's fingerprint. */
export function AlertPage({ choice }: { readonly choice: AlertChoice }): JSX.Element {
  const view = useView('alert', choice);
  const alert = view.result ?? undefined;
  const fromLink = choice.fingerprint === undefined ? (choice as Question) : undefined;
  const question = hasRulePages() ? (fromLink ?? ruleQuestionOf(alert?.source ?? '')) : undefined;
  const isLoading = view.result === undefined && view.error === undefined;
  const why = useAnswer('whyAlert', question ?? null);
  const sentAs = why.result?.delivery?.filter ?? undefined;
  const fingerprint = alert?.fingerprint ?? choice.fingerprint;
  const isNamed = fingerprint !== undefined || sentAs !== undefined;
  const search = { fingerprint, filter: fingerprint === undefined ? [sentAs ?? ''] : [], limit: '10' };
  const history = useAnswer('episodes', isNamed ? search : null, REPEAT_MS);
  const [latest] = history.result?.episodes ?? [];
  const labels: Pairs = alert?.labels ?? latest?.labels ?? why.result?.alert?.labels ?? [];
  const filter = alert?.filter ?? (latest && `{${latest.labels.map(([, , matcher]) => matcher).join(', ')}}`);
  const name = labels.find(([label]) => label === 'alertname')?.[1] ?? fromLink?.['alert'] ?? 'Alert';
  const isKnown = !isLoading && (isNamed ? isSettled(history) : question === undefined || isSettled(why));
  return (
    <Page title={cut(name, MAX_TITLE)}>
      {view.error !== undefined && <Problem>Whether it still fires is not known: {view.error}</Problem>}
      {alert !== undefined && <Firing alert={alert} />}
      {alert === undefined && view.error === undefined && (
        <WhenLoaded view={isKnown ? { result: true } : {}}>
          {() => <Past latest={latest} why={why.result} />}
        </WhenLoaded>
      )}
      {why.result?.runs.map((run, index) => (
        <Plot key={index} {...run} />
      ))}
      {labels.length > 0 && <Details labels={labels} alert={alert} />}
      {filter !== undefined && <Told filter={filter} />}
      {history.error !== undefined && <Problem>{history.error}</Problem>}
      {history.result && filter !== undefined && (
        <Card title="Episodes" aside={<a href={linkTo(['history'], { filter })}>All episodes</a>}>
          <Notes notes={history.result.notes} />
          <Table label="Episodes" columns={EPISODE_COLUMNS} rows={history.result.episodes} />
        </Card>
      )}
      {question && <WhenLoaded view={why}>{(answer) => <Steps {...answer} />}</WhenLoaded>}
    </Page>
  );
}

function cut(text: string, length: number): string {
  return text.length <= length ? text : `${text.slice(0, length).replace(/\s\S*$/u, '')}…`;
}

function runbookOf({ annotations }: AlertDetail): Annotation | undefined {
  return annotations.find(([name, value]) => /^runbook/iu.test(name) && isLink(value));
}

function isSettled({ result, error }: Loaded<unknown>): boolean {
  return result !== undefined || error !== undefined;
}

interface BannerProps {
  readonly health: Health;
  readonly state: ComponentChildren;
  readonly summary?: string | undefined;
  readonly children?: ComponentChildren;
}

function Banner({ health, state, summary = '', children }: BannerProps): JSX.Element {
  return (
    <section class={`alert-banner ${health}`} aria-label="State">
      <p class="alert-state">{state}</p>
      {summary !== '' && (
        <p class="annotation">
          <LinkedText text={cut(summary, MAX_SUMMARY)} />
        </p>
      )}
      {children}
    </section>
  );
}

function Firing({ alert }: { readonly alert: AlertDetail }): JSX.Element {
  const { severity, startsAtMs, annotations, acknowledgement, fingerprint, filter, group } = alert;
  const texts = new Map(annotations);
  const runbook = runbookOf(alert)?.[1];
  const state = (
    <>
      Firing{severity.label !== null && <bdi>, {severity.label[1]}</bdi>}{' '}
      <small>
        began <RelativeTime timeMs={startsAtMs} />
      </small>
    </>
  );
  return (
    <Banner health={severity.health} state={state} summary={texts.get('summary') ?? texts.get('description')}>
      {acknowledgement !== null && <Holder {...acknowledgement} />}
      {alert.state !== 'active' && (
        <div class="flowing">
          <StateOf alert={{ ...alert, acknowledgement: null }} />
        </div>
      )}
      <div class="row">
        {acknowledgement === null && <Acknowledge verb="Acknowledge" chosen={{ fingerprint }} />}
        {acknowledgement !== null && <TakeBack fingerprint={fingerprint} />}
        {runbook !== undefined && (
          <WebLink to={runbook} isButton>
            Runbook
          </WebLink>
        )}
        <a class="button" href={linkTo(['silences', 'new'], { filter })}>
          Silence
        </a>
        {group !== null && <Acknowledge verb={`Acknowledge all ${group.free}`} chosen={{ group: group.id }} />}
      </div>
    </Banner>
  );
}

/** An alert that the service does not list is called resolved only if its end is on record. */
function Past({
  latest,
  why,
}: {
  readonly latest: Episode | undefined;
  readonly why: AlertWhy | undefined;
}): JSX.Element {
  const ofRule = why?.alert ?? undefined;
  const summary = latest?.summary ?? ofRule?.summary;
  const endedAtMs =
    latest === undefined ? (ofRule?.endedAtMs ?? null) : latest.state === 'resolved' ? latest.endsAtMs : null;
  if (endedAtMs !== null) {
    const state = (
      <>
        Resolved{' '}
        <small>
          <RelativeTime timeMs={endedAtMs} />
        </small>
      </>
    );
    return <Banner health="ok" state={state} summary={summary} />;
  }
  if (latest !== undefined) {
    return (
      <Banner health="warning" state="No longer reported" summary={summary}>
        <p>Its sender has not repeated it, and its end is not confirmed.</p>
      </Banner>
    );
  }
  if (ofRule === undefined) {
    return (
      <Banner health="idle" state="Not known">
        <p>No such alert fires, and the history has none.</p>
      </Banner>
    );
  }
  return (
    <Banner health="warning" state={ofRule.firedAtMs === null ? 'Pending' : 'Fired'} summary={summary}>
      <p>Tandem’s alerts service does not have this alert, so it cannot be acknowledged or silenced here.</p>
    </Banner>
  );
}

function Details({ labels, alert }: { readonly labels: Pairs; readonly alert: AlertDetail | undefined }): JSX.Element {
  const source = alert?.source ?? '';
  const runbook = alert && runbookOf(alert);
  const isAbove = ([name, value]: Pairs[number]): boolean =>
    (name === 'alertname' && value.length <= MAX_TITLE) || (name === 'summary' && value.length <= MAX_SUMMARY);
  return (
    <div class="flowing">
      <Labels labels={labels.filter((label) => !isAbove(label)).map(([name, value]) => [name, value] as const)} />
      <Annotations annotations={alert?.annotations.filter((one) => one !== runbook && !isAbove(one)) ?? []} />
      {isWebAddress(source) && ruleQuestionOf(source) === undefined && <WebLink to={source}>Source</WebLink>}
    </div>
  );
}

function Told({ filter }: { readonly filter: string }): JSX.Element {
  const view = useAnswer('notifications', { filter: [filter], limit: '5' }, REPEAT_MS);
  return (
    <Card title="Who was notified, and why" aside={<a href={linkTo(['notifications'], { filter })}>All decisions</a>}>
      <WhenLoaded view={view}>
        {(list) =>
          list === null || list.decisions.length === 0 ? (
            <p class="muted">No decision names this alert yet.</p>
          ) : (
            <ol class="decisions of-alert">
              {list.decisions.map((decision, index) => (
                <DecisionRow key={index} decision={{ ...decision, groupLabels: [] }} />
              ))}
            </ol>
          )
        }
      </WhenLoaded>
    </Card>
  );
}
