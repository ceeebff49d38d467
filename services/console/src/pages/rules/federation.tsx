import { formatBytes, plural } from '@tandem/api/format';
import type { FederationPreview } from '@tandem/api/rules';
import type { JSX } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';

import { queryText, setQuery, useAddress } from '../../live/address.ts';
import { ask } from '../../live/hooks.ts';
import { useLatest } from '../../live/use-answer.ts';
import { Field, Snippet } from '../../ui/controls.tsx';
import { Labels } from '../../ui/figures.tsx';
import { Card, Empty, WhenLoaded } from '../../ui/page.tsx';
import { type Column, Table } from '../../ui/table.tsx';
import { RelativeTime } from '../../ui/times.tsx';
import { scrapeConfig } from './scrape-config.ts';

/** A preview is followed for an hour, so merely opening the page must not ask for every series. */
const RECORDED = '{__name__=~".+:.+"}';

const COLUMNS: readonly Column<FederationPreview['first'][number]>[] = [
  {
    name: 'Series',
    cell: ({ name, labels }) => (
      <div class="row">
        <code>{name}</code>
        <Labels labels={labels} />
      </div>
    ),
  },
  { name: 'Value', isNumeric: true, cell: ({ value }) => value },
  { name: 'Time', isNumeric: true, cell: ({ timeMs }) => <RelativeTime timeMs={timeMs} /> },
];

export function Federation(): JSX.Element {
  const { query } = useAddress();
  const match = query.has('match') ? query.getAll('match') : [RECORDED];
  const asked = { match, tenant: query.get('tenant') ?? undefined };
  const [draft, setDraft] = useState({ match: '', tenant: '' });
  const [answer, expect] = useLatest<FederationPreview>();
  useLayoutEffect(() => {
    setDraft({ match: match.join('\n'), tenant: asked.tenant ?? '' });
    expect(ask('federation', asked));
  }, [queryText(asked)]);
  const submit = (event: Event): void => {
    event.preventDefault();
    const lines = draft.match.split('\n').filter((line) => line.trim() !== '');
    const next = { match: lines.length === 0 ? [RECORDED] : lines, tenant: draft.tenant || undefined };
    if (queryText(next) === queryText(asked)) expect(ask('federation', asked));
    else setQuery(next);
  };
  return (
    <>
      <form class="card" onSubmit={submit}>
        <Field label="match[], one selector on each line (Shift+Enter)">
          <textarea
            rows={2}
            spellcheck={false}
            value={draft.match}
            onInput={({ currentTarget }) => setDraft({ ...draft, match: currentTarget.value })}
            onKeyDown={(event) => event.key === 'Enter' && !event.shiftKey && submit(event)}
          />
        </Field>
        <div class="row rule-actions">
          <Field label="Tenant">
            <input
              placeholder="default"
              spellcheck={false}
              value={draft.tenant}
              onInput={({ currentTarget }) => setDraft({ ...draft, tenant: currentTarget.value })}
            />
          </Field>
          <button type="submit" class="primary">
            Show
          </button>
        </div>
      </form>
      {answer && <WhenLoaded view={answer}>{(preview) => <Served preview={preview} match={match} />}</WhenLoaded>}
    </>
  );
}

function Served({
  preview,
  match,
}: {
  readonly preview: FederationPreview;
  readonly match: readonly string[];
}): JSX.Element {
  const { series, bytes, first, tenant } = preview;
  const size = (
    <span class="muted" role="status">
      {formatBytes(bytes)} as text, for the tenant <bdi>{tenant}</bdi>
    </span>
  );
  return (
    <>
      <Card title={plural(series, 'series', 'series')} aside={size}>
        {series === 0 ? (
          <Empty>
            Nothing matches. <code>/federate</code> serves the series that have a recent sample, and the results of
            rules.
          </Empty>
        ) : (
          <Table label="Series" columns={COLUMNS} rows={first} />
        )}
        {series > first.length && <p class="muted">These are the first {first.length}.</p>}
      </Card>
      <Card title="Scrape this">
        <Snippet label="Scrape configuration" text={scrapeConfig(preview, match, location.href)} />
      </Card>
    </>
  );
}
