import type { ComponentChildren, JSX, TargetedSubmitEvent } from 'preact';
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';

import { setQuery, useAddress } from '../live/address.ts';
import { type Loaded, useMaySteer } from '../live/hooks.ts';
import { Problem } from './page.tsx';

export function Field({
  label,
  children,
}: {
  readonly label: string;
  readonly children: ComponentChildren;
}): JSX.Element {
  return (
    <label class="field">
      <span>{label}</span>
      {children}
    </label>
  );
}

/** The values of a form's named fields. */
export type Fields = Readonly<Partial<Record<string, string>>>;

/** Makes a form's `onSubmit`, which hands over the fields instead of loading another page. */
export function withFields(
  submit: (fields: Fields, form: HTMLFormElement) => unknown,
): (event: TargetedSubmitEvent<HTMLFormElement>) => void {
  return (event) => {
    event.preventDefault();
    submit(Object.fromEntries(new FormData(event.currentTarget)) as Fields, event.currentTarget);
  };
}

interface FilterProps {
  /** The parameter of the address that holds the text. */
  readonly name: string;
  readonly label: string;
  readonly placeholder: string;
}

/** A search box whose text is kept in the address. The key `/` focuses it. */
export function Filter({ name, label, placeholder }: FilterProps): JSX.Element {
  return (
    <input
      type="search"
      class="filter"
      aria-label={label}
      placeholder={placeholder}
      spellcheck={false}
      value={useAddress().query.get(name) ?? ''}
      onInput={({ currentTarget: { value } }) =>
        setQuery({ [name]: value === '' ? undefined : value, page: undefined })
      }
    />
  );
}

interface ConfirmProps {
  /** The text of the button that opens the dialog, and of the one that confirms. */
  readonly verb: string;
  readonly title: string;
  /** Runs the action with the dialog's fields. The dialog stays open if it fails. */
  readonly run: (fields: Fields) => Promise<Loaded<unknown>>;
  /** Disables the button, and says why. */
  readonly whyNot?: string | undefined;
  /** What will happen, and any fields. */
  readonly children: ComponentChildren;
}

/** A button for an action, which asks before it runs. It is disabled for users who may only read. */
export function Confirm({ verb, title, run, whyNot, children }: ConfirmProps): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  const id = useId();
  const maySteer = useMaySteer();
  const [{ isRunning, error }, setState] = useState<{ isRunning: boolean; error?: string | undefined }>({
    isRunning: false,
  });
  // A list has many of these buttons, so a dialog has its content only while it is open.
  const [isOpen, setOpen] = useState(false);
  useLayoutEffect(() => {
    if (isOpen) dialog.current?.showModal();
  }, [isOpen]);
  const submit = withFields(async (fields) => {
    if (isRunning) return;
    setState({ isRunning: true });
    const outcome = await run(fields);
    setState({ isRunning: false, error: outcome.error });
    if (outcome.error === undefined) dialog.current?.close();
  });
  const open = (): void => {
    setState({ isRunning: false });
    setOpen(true);
  };
  return (
    <>
      <button
        type="button"
        disabled={!maySteer || whyNot !== undefined}
        title={maySteer ? whyNot : 'You may only read.'}
        onClick={open}
      >
        {verb}
      </button>
      <dialog ref={dialog} aria-labelledby={id} onClose={() => setOpen(false)}>
        {isOpen && (
          <form class="stack" onSubmit={submit}>
            <h2 id={id}>{title}</h2>
            {children}
            {error !== undefined && <Problem>{error}</Problem>}
            <div class="row end">
              <button type="button" onClick={() => dialog.current?.close()}>
                Cancel
              </button>
              <button type="submit" class="primary" aria-busy={isRunning}>
                {isRunning ? 'Working…' : verb}
              </button>
            </div>
          </form>
        )}
      </dialog>
    </>
  );
}

/** Shows text to copy. Without HTTPS there is no clipboard API, so the button selects the text instead. */
export function Snippet({ label, text }: { readonly label: string; readonly text: string }): JSX.Element {
  const block = useRef<HTMLPreElement>(null);
  const [done, setDone] = useState<{ readonly text: string; readonly verb: string }>();
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(text);
      setDone({ text, verb: 'Copied' });
    } catch {
      if (block.current !== null) getSelection()?.selectAllChildren(block.current);
      setDone({ text, verb: 'Selected' });
    }
  };
  return (
    <div class="snippet" role="group" aria-label={label}>
      <pre ref={block} tabIndex={0}>
        {text}
      </pre>
      <button type="button" onClick={() => void copy()}>
        {done?.text === text ? done.verb : 'Copy'}
      </button>
    </div>
  );
}
