// The page and its filters are in the fragment, so every state has a link and the console works under any path.
import type { Query } from '@tandem/api/common';
import { useEffect, useState } from 'preact/hooks';

export interface Address {
  /** The decoded segments. `#/pairs/a/b` has three. */
  readonly path: readonly string[];
  readonly query: URLSearchParams;
}

export function queryText(query: Query): string {
  const pairs = Object.entries(query).flatMap(([name, value = []]) => [value].flat().map((one) => [name, one]));
  const text = new URLSearchParams(pairs).toString();
  return text === '' ? '' : `?${text}`;
}

export function linkTo(path: readonly string[], query: Query = {}): string {
  return `#/${path.map(encodeURIComponent).join('/')}${queryText(query)}`;
}

/** Returns a link to the current page with other parameters. `undefined` removes one. */
export function linkWith(changes: Query): string {
  const { path, query } = currentAddress();
  const kept = Object.fromEntries([...query.keys()].map((name) => [name, query.getAll(name)]));
  return linkTo(path, { ...kept, ...changes });
}

/** Changes parameters of the current page without adding to the browser's history. */
export function setQuery(changes: Query): void {
  location.replace(linkWith(changes));
}

export function useAddress(): Address {
  const [, setHash] = useState(location.hash);
  useEffect(() => {
    const update = (): void => setHash(location.hash);
    addEventListener('hashchange', update);
    return () => removeEventListener('hashchange', update);
  }, []);
  return currentAddress();
}

/** Returns the first value of each parameter. */
export function useParameters(): Readonly<Partial<Record<string, string>>> {
  return Object.fromEntries([...useAddress().query].toReversed());
}

export function currentAddress(): Address {
  const [path = '', ...rest] = location.hash.slice(1).split('?');
  return { path: path.split('/').filter(Boolean).map(decode), query: new URLSearchParams(rest.join('?')) };
}

function decode(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

/** The console of `tandem alerts` has no pages about rules. */
export function hasRulePages(): boolean {
  return document.documentElement.dataset['scope'] === 'all';
}
