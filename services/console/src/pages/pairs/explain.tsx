import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import type { PairName, SampleExplanation, SampleFate } from '../../api/pairs.ts';
import { setQuery, useAddress } from '../../live/address.ts';
import { connection } from '../../live/connection.ts';
import { ask, type Loaded } from '../../live/hooks.ts';
import { Field } from '../../ui/controls.tsx';
import { Badge } from '../../ui/figures.tsx';
import { Card, WhenLoaded } from '../../ui/page.tsx';
import { type Column, Table } from '../../ui/table.tsx';

export const SERIES_FIELD = 'explain-series';

/** In seconds. */
const WINDOWS = ['5', '30', '120', '600'];

/** The question is kept in the address, so its answer has a link. */
export function Explain({ tenant, cluster }: PairName): JSX.Element {
  const { query } = useAddress();
  const [series = '', time = '', window = '30'] = ['series', 'time', 'window'].map(
    (name) => query.get(name) ?? undefined,
  );
  const [answer, setAnswer] = useState<Loaded<SampleExplanation>>();
  const [repeats, setRepeats] = useState(0);
  useEffect(() => {
    let isCurrent = true;
    const isAsked = series !== '' && time !== '';
    setAnswer(isAsked ? {} : undefined);
    if (isAsked)
      void ask('explainSample', { tenant, cluster, series, time, window }).then(
        (loaded) => isCurrent && setAnswer(loaded),
      );
    return () => void (isCurrent = false);
  }, [tenant, cluster, series, time, window, repeats]);
  const submit = (form: HTMLFormElement): void => {
    const fields = Object.fromEntries(new FormData(form)) as Record<'series' | 'time' | 'window', string>;
    if (fields.series === series && fields.time === time) setRepeats(repeats + 1);
    else
      setQuery({ ...fields, time: fields.time.trim() === '' ? new Date(connection.nowMs).toISOString() : fields.time });
  };
  return (
    <Card title="What became of this sample?">
      <form
        class="explain"
        onSubmit={(event) => {
          event.preventDefault();
          submit(event.currentTarget);
        }}
      >
        <Field label="Series">
          <input
            id={SERIES_FIELD}
            name="series"
            required
            spellcheck={false}
            placeholder='up{job="node", instance="db-1:9100"}'
            defaultValue={series}
          />
        </Field>
        <Field label="Time (RFC 3339 or Unix seconds)">
          <input key={time} name="time" spellcheck={false} placeholder="now" defaultValue={time} />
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
      {answer && <WhenLoaded view={answer}>{(result) => <Answer explanation={result} />}</WhenLoaded>}
    </Card>
  );
}

const COLUMNS: readonly Column<SampleFate>[] = [
  {
    name: 'Time (UTC)',
    cell: ({ timeMs }) => (
      <time dateTime={new Date(timeMs).toISOString()}>{new Date(timeMs).toISOString().slice(11, -1)}</time>
    ),
  },
  { name: 'Value', cell: ({ value }) => <code>{value}</code> },
  { name: 'Replica', cell: ({ replica }) => replica ?? 'made by dedup' },
  {
    name: 'Fate',
    cell: ({ isEmitted }) => <Badge health={isEmitted ? 'ok' : 'idle'}>{isEmitted ? 'emitted' : 'not emitted'}</Badge>,
  },
  { name: 'Why', cell: ({ reason }) => reason },
];

function Answer({ explanation }: { readonly explanation: SampleExplanation }): JSX.Element {
  const { series, conclusion, samples, notes } = explanation;
  const rows = samples.map((sample, index) => ({ ...sample, key: String(index) }));
  return (
    <>
      <div class="notice idle" role="status">
        <code>{series}</code>
        <p>{conclusion}</p>
      </div>
      {rows.length > 0 && (
        <Table<(typeof rows)[number]>
          label="Copies of the samples"
          columns={COLUMNS}
          rows={rows}
          keyOf={({ key }) => key}
        />
      )}
      {notes.map((note) => (
        <small key={note} class="muted">
          {note}
        </small>
      ))}
    </>
  );
}
