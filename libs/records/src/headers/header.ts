import type { HeaderType } from './types.ts';

/** `commands` includes the console. */
type Writer = 'all' | 'ingest' | 'dedup' | 'audit' | 'forward' | 'rollup' | 'alerts' | 'commands';

export interface Header<T> {
  readonly name: string;
  readonly type: HeaderType<T>;
  readonly meaning: string;
}

export type HeaderTable = Readonly<Record<string, Header<unknown>>>;

export interface HeaderGroup<Table extends HeaderTable = HeaderTable> {
  /** The records that have these headers. */
  readonly on: string;
  readonly writers: readonly Writer[];
  readonly headers: Table;
}

export function header<T>(name: string, type: HeaderType<T>, meaning: string): Header<T> {
  return { name, type, meaning };
}

export function group<Table extends HeaderTable>(
  on: string,
  writers: readonly Writer[],
  headers: Table,
): HeaderGroup<Table> {
  return { on, writers, headers };
}
