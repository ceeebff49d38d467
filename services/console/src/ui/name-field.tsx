import type { JSX } from 'preact';

import { useView } from '../live/hooks.ts';
import { storage } from '../live/storage.ts';
import { Field } from './controls.tsx';

const KEY = 'tandem-name';

interface NameProps {
  /** Whether somebody who has not logged in must give a name. */
  readonly isNeeded?: boolean;
  readonly label?: string;
  /** Takes the place of the name that this browser remembers, unless somebody has logged in. */
  readonly given?: string | undefined;
}

/** The field `name` of an action. It is recorded before the login, which several people may share. */
export function NameField({ isNeeded = false, label = 'Your name', given }: NameProps): JSX.Element {
  const user = useView('session', {}).result?.user ?? null;
  return (
    <Field label={user === null ? label : `${label}, if others also log in as ${user}`}>
      <input
        name="name"
        required={isNeeded && user === null}
        maxLength={100}
        autocomplete="name"
        defaultValue={(user === null ? given : undefined) ?? storage()?.getItem(KEY) ?? ''}
        onChange={({ currentTarget: { value } }) => storage()?.setItem(KEY, value.trim())}
      />
    </Field>
  );
}
