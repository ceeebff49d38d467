// The controls that choose what a tab lists. Their state is in the address.
import { type Label, MAX_LISTED } from '@tandem/api/alerts';
import type { ComponentChildren, JSX, TargetedKeyboardEvent } from 'preact';

import { currentAddress, setQuery, useAddress } from '../../live/address.ts';
import type { Loaded } from '../../live/hooks.ts';
import { Empty, WhenLoaded } from '../../ui/page.tsx';

export function useFilters(): readonly string[] {
  return useAddress().query.getAll('filter').filter(Boolean);
}

export function addFilter(text: string): void {
  const filters = currentAddress().query.getAll('filter').filter(Boolean);
  if (text !== '' && !filters.includes(text)) setQuery({ filter: [...filters, text], cursor: undefined });
}

/** Enter turns the text into a filter, which a click removes again. */
export function FilterBox({ placeholder }: { readonly placeholder: string }): JSX.Element {
  const filters = useFilters();
  const onKeyDown = ({ key, currentTarget: input }: TargetedKeyboardEvent<HTMLInputElement>): void => {
    if (key === 'Backspace' && input.value === '') setQuery({ filter: filters.slice(0, -1) });
    if (key !== 'Enter') return;
    addFilter(input.value.trim());
    input.value = '';
  };
  const remove = (text: string, button: HTMLElement): void => {
    button.parentElement?.querySelector('input')?.focus();
    setQuery({ filter: filters.filter((other) => other !== text) });
  };
  return (
    <div class="filter-box" role="search">
      {filters.map((text) => (
        <button
          key={text}
          type="button"
          class="label"
          aria-label={`Remove the filter ${text}`}
          onClick={(event) => remove(text, event.currentTarget)}
        >
          <bdi>{text}</bdi>&nbsp;×
        </button>
      ))}
      <input
        type="search"
        aria-label="Add a filter"
        placeholder={placeholder}
        spellcheck={false}
        enterkeyhint="search"
        onKeyDown={onKeyDown}
      />
    </div>
  );
}

/** A click on a label adds it to the filters. */
export function LabelButtons({ labels }: { readonly labels: readonly Label[] }): JSX.Element {
  return (
    <>
      {labels.map(([name, value, matcher]) => (
        <button key={name} type="button" class="label" title="Filter by this label" onClick={() => addFilter(matcher)}>
          <bdi class="muted">{name}=</bdi>
          <bdi>{value}</bdi>
        </button>
      ))}
    </>
  );
}

interface ToggleProps {
  readonly isOn: boolean;
  readonly count?: number | undefined;
  readonly onClick: () => void;
  readonly children: string;
}

export function Toggle({ isOn, count, onClick, children }: ToggleProps): JSX.Element {
  return (
    <button type="button" class="toggle" aria-pressed={isOn} onClick={onClick}>
      {children} {count !== undefined && <b>{count.toLocaleString('en')}</b>}
    </button>
  );
}

interface MoreProps {
  readonly shown: number;
  readonly step: number;
  readonly onMore: (count: number) => void;
  readonly children: ComponentChildren;
}

export function More({ shown, step, onMore, children }: MoreProps): JSX.Element {
  if (shown >= MAX_LISTED)
    return <p class="muted more">These are the first {MAX_LISTED}. Add a filter to see others.</p>;
  return (
    <button type="button" class="quiet more" onClick={() => onMore(Math.min(MAX_LISTED, shown + step))}>
      {children}
    </button>
  );
}

interface ListedProps<Result> {
  readonly view: Loaded<Result | null>;
  readonly children: (result: Result) => ComponentChildren;
}

/** Shows a list, or says that there is no alerts service. */
export function Listed<Result>({ view, children }: ListedProps<Result>): JSX.Element {
  const none = (
    <Empty>
      No alerts service runs. Set <code>alerts.config_file</code> for <code>tandem up</code>, start{' '}
      <code>tandem alerts</code> on this log, or set <code>console.alerts_url</code>.
    </Empty>
  );
  return <WhenLoaded view={view}>{(result) => (result === null ? none : children(result))}</WhenLoaded>;
}
