import type { Silence } from '@tandem/api/alerts';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { linkTo } from '../../live/address.ts';
import { act, useView } from '../../live/hooks.ts';
import { localInput } from '../../local-time.ts';
import { Field, type Fields, withFields } from '../../ui/controls.tsx';
import { NameField } from '../../ui/name-field.tsx';
import { Card, Empty, Problem, WhenLoaded } from '../../ui/page.tsx';
import { Toggle } from './filters.tsx';
import { filterOf, Preview } from './silence-parts.tsx';

const DURATIONS = ['1h', '2h', '8h', '1d', '1w'];

export function EditSilence({ id }: { readonly id: string }): JSX.Element {
  return (
    <WhenLoaded view={useView('silence', { id })}>
      {(silence) => <SilenceForm filter={filterOf(silence)} comment={silence.comment} old={silence} />}
    </WhenLoaded>
  );
}

interface FormProps {
  readonly filter: string;
  readonly comment: string;
  readonly old?: Silence;
}

export function SilenceForm({ old, comment, ...given }: FormProps): JSX.Element {
  const [filter, setFilter] = useState(given.filter);
  const [{ isRunning, error }, setState] = useState<{ isRunning: boolean; error?: string | undefined }>({
    isRunning: false,
  });
  const { maySteer } = useView('session', {}).result ?? {};
  const isChange = old !== undefined && old.state !== 'expired';
  const submit = withFields(async (fields) => {
    if (isRunning) return;
    setState({ isRunning: true });
    setState({ isRunning: false, error: await save(fields, old?.id ?? null) });
  });
  return (
    <div class="silence-page">
      <Card title={isChange ? 'Edit the silence' : 'New silence'}>
        <form class="stack" onSubmit={submit}>
          <Field label="Matchers">
            <textarea
              name="filter"
              rows={3}
              required
              spellcheck={false}
              placeholder='alertname="DiskFull", instance=~"db-.*"'
              value={filter}
              onInput={({ currentTarget }) => setFilter(currentTarget.value)}
            />
          </Field>
          <Times old={isChange ? old : undefined} />
          <NameField isNeeded label="Author" given={old?.createdBy} />
          <Field label="Comment">
            <input name="comment" required placeholder="Why, or a link to the ticket" defaultValue={comment} />
          </Field>
          {error !== undefined && <Problem>{error}</Problem>}
          <div class="row end">
            {maySteer === false && <span class="muted">You may only read.</span>}
            <a class="button" href={linkTo(old === undefined ? ['silences'] : ['silences', old.id])}>
              Cancel
            </a>
            <button type="submit" class="primary" disabled={maySteer !== true} aria-busy={isRunning}>
              {isChange ? 'Save' : 'Silence'}
            </button>
          </div>
        </form>
      </Card>
      {/^[\s{}]*$/u.test(filter) ? (
        <Empty>Write a matcher to see the alerts that it covers.</Empty>
      ) : (
        <Preview filter={filter} />
      )}
    </div>
  );
}

/** Saves the silence and opens its page, or returns why it cannot. */
async function save(fields: Fields, id: string | null): Promise<string | undefined> {
  const { filter = '', start = '', duration = '', name = '', comment = '' } = fields;
  const startsAtMs = start === '' ? null : new Date(start).getTime();
  const { result, error } = await act('saveSilence', { id, filter, startsAtMs, duration, name, comment });
  if (result !== undefined) location.hash = linkTo(['silences', result.id]);
  return error;
}

function Times({ old }: { readonly old: Silence | undefined }): JSX.Element {
  const [duration, setDuration] = useState(old === undefined ? '2h' : '');
  return (
    <>
      <div class="toggles duration">
        <Field label="Duration">
          <input
            name="duration"
            size={10}
            required={old === undefined}
            placeholder={old && 'unchanged'}
            value={duration}
            onInput={({ currentTarget }) => setDuration(currentTarget.value)}
          />
        </Field>
        {DURATIONS.map((text) => (
          <Toggle key={text} isOn={text === duration} onClick={() => setDuration(text)}>
            {text}
          </Toggle>
        ))}
      </div>
      {old?.state !== 'active' && (
        <Field label={old === undefined ? 'Start (empty for now)' : 'Start'}>
          <input
            name="start"
            type="datetime-local"
            step={old === undefined ? 60 : 1}
            defaultValue={old === undefined ? '' : localInput(old.startsAtMs)}
          />
        </Field>
      )}
    </>
  );
}
