import type { PairName, SampleExplanation, SampleFate, SeriesChoice } from '@tandem/api/pairs';
import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';

import { linkWith, setQuery, useParameters } from '../../live/address.ts';
import { connection } from '../../live/connection.ts';
import { ask } from '../../live/hooks.ts';
import { useLatest } from '../../live/use-answer.ts';
import { inLocalZone } from '../../local-time.ts';
import { Field, withFields } from '../../ui/controls.tsx';
import { Badge } from '../../ui/figures.tsx';
import { Card, WhenLoaded } from '../../ui/page.tsx';
import { type Column, Table } from '../../ui/table.tsx';
import { ClockTime, Sentence } from '../../ui/times.tsx';

export const SERIES_FIELD = 'explain-series';

/** In seconds. */
const WINDOWS = ['5', '30', '120', '600'];

/** The question is kept in the address, so its answer has a link. */
export function Explain({ tenant, cluster }: PairName): JSX.Element {
  const { series = '', time = '', window = '30', offsets } = useParameters();
  const [answer, expect] = useLatest<SampleExplanation | SeriesChoice>();
  const explain = (): void => {
    if (time !== '') expect(ask('explainSample', { tenant, cluster, series, time, window, offsets }));
  };
  useEffect(explain, [tenant, cluster, series, time, window, offsets]);

  const seriesField = useRef<HTMLInputElement>(null);
  // A field that was typed in no longer follows its default, but a click on a series must show there.
  useEffect(() => {
    if (seriesField.current !== null) seriesField.current.value = series;
  }, [series]);
  const submit = withFields(({ series: chosen, time: typed = '', window: within }) => {
    const at = typed.trim() === '' ? new Date(connection.nowMs).toISOString() : inLocalZone(typed);
    if (chosen === series && typed === inLocalZone(time) && time !== '') explain();
    else setQuery({ series: chosen, time: at, window: within });
  });
  const toggle = (
    <label class="row muted">
      <input
        type="checkbox"
        checked={offsets === 'true'}
        onChange={({ currentTarget: { checked } }) => setQuery({ offsets: checked ? 'true' : undefined })}
      />
      Show offsets in the log
    </label>
  );
  const show = (result: SampleExplanation | SeriesChoice): JSX.Element =>
    'choices' in result ? <Choices {...result} /> : <Answer explanation={result} />;
  return (
    <Card title="What became of this sample?" aside={toggle}>
      <form class="explain" onSubmit={submit}>
        <Field label="Series">
          <input
            ref={seriesField}
            id={SERIES_FIELD}
            name="series"
            spellcheck={false}
            placeholder='up{job="node", instance="db-1:9100"}'
            defaultValue={series}
          />
        </Field>
        <Field label="Time (RFC 3339 or Unix seconds)">
          <input key={time} name="time" spellcheck={false} placeholder="now" defaultValue={inLocalZone(time)} />
        </Field>
        <Field label="Within">
          <select name="window" value={window} onChange={({ currentTarget: { value } }) => setQuery({ window: value })}>
            {[...new Set([...WINDOWS, window])].map((seconds) => (
              <option key={seconds} value={seconds}>
                ± {seconds} s
              </option>
            ))}
          </select>
        </Field>
        <button type="submit" class="primary">
          Explain
        </button>
      </form>
      {time !== '' && answer && <WhenLoaded view={answer}>{show}</WhenLoaded>}
    </Card>
  );
}

function Choices({ choices, hasMore }: SeriesChoice): JSX.Element {
  return (
    <>
      <p role="status">
        Several series have samples at that time. Choose one{hasMore && ', or add labels to see others'}.
      </p>
      <ul class="series-choices" aria-label="Choices">
        {choices.map(({ series, selector }) => (
          <li key={series}>
            <a href={linkWith({ series: selector })}>
              <code>{series}</code>
            </a>
          </li>
        ))}
      </ul>
    </>
  );
}

const COLUMNS: readonly Column<SampleFate>[] = [
  { name: 'Time', cell: ({ timeMs }) => <ClockTime timeMs={timeMs} isExact /> },
  { name: 'Value', cell: ({ value }) => <code>{value}</code> },
  { name: 'Replica', cell: ({ replica }) => replica ?? 'made by dedup' },
  {
    name: 'Fate',
    cell: ({ isEmitted }) => <Badge health={isEmitted ? 'ok' : 'idle'}>{isEmitted ? 'emitted' : 'not emitted'}</Badge>,
  },
  { name: 'Why', cell: ({ reason }) => <Sentence text={reason} isExact /> },
];

function Answer({ explanation }: { readonly explanation: SampleExplanation }): JSX.Element {
  const { series, conclusion, samples, notes } = explanation;

  return (
    <>
      <div class="notice idle" role="status">
        <code>{series}</code>
        <p>
          <Sentence text={conclusion} />
        </p>
      </div>
      {samples.length > 0 && <Table label="Copies of the samples" columns={COLUMNS} rows={samples} />}
      {notes.map((note) => (
        <small key={note} class="muted">
          {note}
        </small>
      ))}
    </>
  );
}
