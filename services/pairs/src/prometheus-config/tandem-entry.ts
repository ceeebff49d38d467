// The entry of `remote_write` with which the base already writes to Tandem.
import type { Emitted } from '@tandem/go/yaml';

import { at, itemsOf, textOf } from './yaml-tree.ts';

/** The name of the entry that is added if the base has none. */
export const ENTRY_NAME = 'tandem';
/** The default ports of `tandem up`, `tandem ingest` and `tandem rollup`. */
const PORTS = { up: '9460', ingest: '9461', rollup: '9463' };
const WRITE_PATH = '/api/v1/write';

export function urlOfEntry(entry: Emitted): URL | undefined {
  return URL.parse(textOf(at(entry, 'url'))) ?? undefined;
}

/** Whether an entry has Tandem's name, or writes to an address below its base URL. */
export function isForTandem(entry: Emitted, url: string): boolean {
  return textOf(at(entry, 'name')) === ENTRY_NAME || writesBelow(entry, url);
}

export function writesBelow(entry: Emitted, url: string): boolean {
  const own = urlOfEntry(entry);
  const { origin, pathname } = new URL(url);
  return own?.origin === origin && own.pathname.startsWith(pathname.replace(/\/?$/u, '/'));
}

export function entriesOf(base: Emitted): readonly Emitted[] {
  return itemsOf(at(base, 'remote_write'));
}

/** Returns Tandem's base URL, if an entry has its name or its port. */
export function urlInBase(base: Emitted): string | undefined {
  const entry = entriesOf(base).find(
    (each) =>
      textOf(at(each, 'name')) === ENTRY_NAME || [PORTS.up, PORTS.ingest].includes(urlOfEntry(each)?.port ?? ''),
  );
  const url = entry && urlOfEntry(entry);
  if (url === undefined) return undefined;
  return url.origin + (url.pathname.endsWith(WRITE_PATH) ? url.pathname.slice(0, -WRITE_PATH.length) : '');
}

export function writeUrlOf(url: string): URL {
  return new URL(url + WRITE_PATH);
}

/**
 * Returns the base URL that serves `/federate`. A separate ingest does not, so `tandem-ingest:9461` becomes
 * `tandem-rollup:9463`, as the chart and the Compose files name it.
 */
export function federateUrlOf(url: string): string {
  const moved = new URL(url);
  if (moved.port !== PORTS.ingest) return url;
  moved.port = PORTS.rollup;
  moved.hostname = moved.hostname.replace(/^([^.]*)ingest(?=\.|$)/u, '$1rollup');
  return moved.href.replace(/\/$/u, '');
}

/** Returns the value of an entry's header, or an empty text. */
export function headerOf(entry: Emitted | undefined, name: string): string {
  const headers = at(entry, 'headers');
  const isNamed = (key: Emitted): boolean => textOf(key).toLowerCase() === name.toLowerCase();
  return headers?.kind === 'map' ? textOf(headers.entries.find(({ key }) => isNamed(key))?.value) : '';
}
