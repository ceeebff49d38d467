import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

import { ask } from '../../live/hooks.ts';
import { Field } from '../../ui/controls.tsx';
import type * as Editor from './editor.ts';

const LABEL = 'A rule file, a rule or an expression';
const EXAMPLE = '- record: job:http_requests:rate5m\n  expr: sum by (job) (rate(http_requests_total[5m]))';

interface RuleFieldProps {
  readonly text: string;
  /** The tenant whose names are offered. */
  readonly tenant: string;
  readonly onInput: (text: string) => void;
}

/** The editor is larger than the rest of the console, so a plain field stands in until it has been loaded. */
export function RuleField(props: RuleFieldProps): JSX.Element {
  const host = useRef<HTMLDivElement>(null);
  const plain = useRef<HTMLTextAreaElement>(null);
  const latest = useRef(props);
  latest.current = props;
  const [hasEditor, setHasEditor] = useState(false);
  const submit = (): void => host.current?.closest('form')?.requestSubmit();
  useEffect(() => {
    let close: (() => void) | undefined;
    const open = ({ openEditor }: typeof Editor): void => {
      if (host.current === null) return;
      host.current.hidden = false;
      close = openEditor(host.current, {
        ...latest.current,
        label: LABEL,
        example: EXAMPLE,
        submit,
        cursor: document.activeElement === plain.current ? plain.current?.selectionEnd : undefined,
        namesOf: async (query) => [
          ...((await ask('seriesNames', { ...query, tenant: latest.current.tenant })).result ?? []),
        ],
      });
      setHasEditor(true);
    };
    import('./editor.ts').then(open, () => undefined);
    return () => close?.();
  }, []);
  return (
    <Field label={LABEL}>
      <div ref={host} class="editor" hidden={!hasEditor} />
      {!hasEditor && (
        <textarea
          ref={plain}
          rows={10}
          required
          spellcheck={false}
          placeholder={EXAMPLE}
          value={props.text}
          onInput={({ currentTarget }) => props.onInput(currentTarget.value)}
          onKeyDown={({ key, ctrlKey, metaKey }) => key === 'Enter' && (ctrlKey || metaKey) && submit()}
        />
      )}
    </Field>
  );
}
