// Searches run in slices, so that they never hold up a notification.
import { compareText, type Matcher, matchesAll } from '@tandem/alertmanager';
import type { EpisodeState, NoisyName } from '@tandem/api/history';

import type { EpisodeView } from '../api/views.ts';
import { inSlices } from '../time/slices.ts';
import { type AlertHistory, type Entry, lastKnownMs } from './alert-history.ts';
import type { NameHistory } from './episode-index.ts';

/** An episode's place in a list, in which the latest start comes first. */
export interface EpisodePosition {
  readonly startsAtMs: number;
  readonly fingerprint: string;
}

/** It asks for the episodes that overlap the time from `sinceMs` to `untilMs`. */
export interface EpisodeQuery {
  readonly matchers: readonly Matcher[];
  readonly fingerprint?: string | undefined;
  readonly sinceMs: number;
  readonly untilMs: number;
  readonly limit: number;
  /** The last episode of the previous page. */
  readonly after?: EpisodePosition | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface Searched {
  readonly names: readonly NameHistory[];
  /** Whether the service still has an alert. If it has not, no end of it will be recorded any more. */
  readonly hasAlert: (fingerprint: string) => boolean;
}

interface Found extends EpisodePosition {
  readonly alert: AlertHistory;
  readonly entry: Entry;
  readonly state: EpisodeState;
}

export async function searchEpisodes(
  searched: Searched,
  query: EpisodeQuery,
): Promise<{ readonly episodes: readonly EpisodeView[]; readonly next: EpisodePosition | undefined }> {
  const { matchers, limit, after, signal } = query;
  let found: Found[] = [];
  /** Once it is known, nothing after it can be on the page. */
  let last: Found | undefined;
  const keepFirst = (): void => {
    found = found.sort(comparePositions).slice(0, limit + 1);
    last = found[limit];
  };
  const consider = ({ alert }: Candidate): void => {
    let isMatch = matchers.length === 0;
    for (const one of episodesOf(alert, searched, query)) {
      if (after !== undefined && comparePositions(one, after) <= 0) continue;
      if (last !== undefined && comparePositions(one, last) > 0) return;
      isMatch ||= matchesAll(matchers, alert.labels);
      if (!isMatch) return;
      if (found.push(one) > 2 * limit) keepFirst();
    }
  };
  await inSlices(candidates(searched, query), consider, signal);
  keepFirst();
  return { episodes: found.slice(0, limit).map(viewOf), next: last === undefined ? undefined : found[limit - 1] };
}

/** Ranks all names by their number of episodes. */
export async function rankNames(searched: Searched, query: EpisodeQuery): Promise<readonly NoisyName[]> {
  const { matchers, signal } = query;
  const rows = new Map<NameHistory, Record<Exclude<keyof NoisyName, 'alertname' | 'tenant'>, number>>();
  const count = ({ name, alert }: Candidate): void => {
    const found = [...episodesOf(alert, searched, query)];
    if (found.length === 0 || (matchers.length > 0 && !matchesAll(matchers, alert.labels))) return;
    const row = rows.get(name) ?? { episodes: 0, alerts: 0, told: 0, acknowledged: 0, silenced: 0 };
    rows.set(name, row);
    row.alerts++;
    for (const { entry } of found) {
      row.episodes += entry.count;
      for (const kind of ['told', 'acknowledged', 'silenced'] as const) {
        if (entry.facts.list.some((fact) => fact.kind === kind)) row[kind] += entry.count;
      }
    }
  };
  await inSlices(candidates(searched, query), count, signal);
  return Array.from(rows, ([{ alertname, tenant }, row]) => ({ alertname, tenant, ...row })).sort(
    (a, b) => b.episodes - a.episodes || compareText(a.alertname, b.alertname),
  );
}

interface Candidate {
  readonly name: NameHistory;
  readonly alert: AlertHistory;
}

function* candidates({ names }: Searched, { matchers, fingerprint }: EpisodeQuery): Generator<Candidate> {
  const ofName = matchers.filter(({ name }) => name === 'alertname');
  for (const name of names) {
    if (!ofName.every(({ matches }) => matches(name.alertname))) continue;
    const alerts = fingerprint === undefined ? [...name.alerts.values()].reverse() : [name.alerts.get(fingerprint)];
    for (const alert of alerts) if (alert !== undefined) yield { name, alert };
  }
}

/** Yields an alert's episodes in the query's time, latest first. */
function* episodesOf(alert: AlertHistory, { hasAlert }: Searched, query: EpisodeQuery): Generator<Found> {
  const { fingerprint, size } = alert;
  for (let index = size - 1; index >= 0; index--) {
    const entry = alert.at(index);
    if (entry === undefined || entry.startsAtMs >= query.untilMs) continue;
    const openState = (): EpisodeState => (index === size - 1 && hasAlert(fingerprint) ? 'firing' : 'unknown');
    const state = Number.isNaN(entry.endsAtMs) ? openState() : 'resolved';
    if (state !== 'firing' && lastKnownMs(entry) < query.sinceMs) return;
    yield { startsAtMs: entry.startsAtMs, fingerprint, alert, entry, state };
  }
}

function comparePositions(a: EpisodePosition, b: EpisodePosition): number {
  return b.startsAtMs - a.startsAtMs || compareText(a.fingerprint, b.fingerprint);
}

function viewOf({ alert, entry, state }: Found): EpisodeView {
  return {
    fingerprint: alert.fingerprint,
    labels: Object.fromEntries(alert.labels),
    summary: alert.summary,
    state,
    startsAt: new Date(entry.startsAtMs).toISOString(),
    endsAt: state === 'firing' ? null : new Date(lastKnownMs(entry)).toISOString(),
    count: entry.count,
    facts: entry.facts.list,
  };
}
