// Turns --match and the queries of rule files and dashboards into the selectors to sample from.
import { findQueries, hasVariable, type QueryFile, readQuery } from '@tandem/aggregates/savings';
import { selectorText } from '@tandem/query-api';

import type { Selector } from '../servers/selectors.ts';

export interface QueryInputs {
  /** The file, and the rule or panel in it. */
  readonly place: string;
  readonly selectors: readonly Selector[];
}

export interface Queries {
  readonly read: readonly QueryInputs[];
  readonly unread: readonly string[];
}

/** The length of a range does not change which series a query reads. */
const ANY_RATE_INTERVAL_MS = 60_000;

export function queriesIn(files: readonly QueryFile[]): Queries {
  const found = findQueries(files);
  const read = found
    .flatMap(({ queries }) => queries)
    .map((query) => ({
      place: query.place,
      selectors: readQuery(query, ANY_RATE_INTERVAL_MS)
        .uses.map(({ selector }) => selector.matchers.filter((matcher) => !hasVariable(matcher)))
        .filter((matchers) => matchers.length > 0),
    }));
  return {
    read: read.filter(({ selectors }) => selectors.length > 0),
    unread: found.flatMap(({ unread }) => unread.map(({ place, reason }) => `${place}: ${reason}`)),
  };
}

/** With both, a series has to be read by a query and match a selector. */
export function selectorsOf(match: readonly Selector[], queries: Queries | undefined): readonly Selector[] {
  const scopes = match.length === 0 ? [[]] : match;
  const ofQueries = queries?.read.flatMap(({ selectors }) => selectors) ?? [[]];
  const all = ofQueries.flatMap((selector) => scopes.map((scope) => [...selector, ...scope]));
  return [...new Map(all.map((selector) => [selectorText(selector), selector])).values()];
}
