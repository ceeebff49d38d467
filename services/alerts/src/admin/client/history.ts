import { counted } from '@tandem/admin/text/words';

import type { EpisodesView, HistoryView, NoisiestView } from '../../api/views.ts';
import type { AlertsClient } from './client.ts';

export interface HistoryQuestion {
  readonly filter: readonly string[];
  readonly sinceMs: number | undefined;
  readonly untilMs: number | undefined;
  readonly limit: number;
  readonly fingerprint?: string | undefined;
  readonly cursor?: string | undefined;
}

export function readEpisodes(client: AlertsClient, question: HistoryQuestion): Promise<EpisodesView> {
  return client.call({ method: 'GET', path: '/tandem/history', query: queryOf(question) });
}

export function readNoisiest(client: AlertsClient, question: HistoryQuestion): Promise<NoisiestView> {
  return client.call({ method: 'GET', path: '/tandem/history/noisiest', query: queryOf(question) });
}

/** Says what an answer lacks. */
export function historyNotes({ complete, trimmed }: HistoryView): readonly string[] {
  const limited = `The history’s limits have cost episodes of ${counted(trimmed.length, 'name')}: ${trimmed.join(', ')}.`;
  return [
    ...(complete ? [] : ['The history has not been read to its end, so episodes may be missing.']),
    ...(trimmed.length === 0 ? [] : [limited]),
  ];
}

/** A bare word is the name of an alert. */
export function asMatchers(text: string): string {
  return text.trim().replace(/^[\w:.-]+$/u, (name) => `alertname="${name}"`);
}

function queryOf({ filter, sinceMs, untilMs, limit, fingerprint, cursor }: HistoryQuestion): URLSearchParams {
  const seconds = (timeMs: number | undefined): string | undefined =>
    timeMs === undefined ? undefined : String(Math.max(0, timeMs) / 1000);
  const single = { since: seconds(sinceMs), until: seconds(untilMs), limit: String(limit), fingerprint, cursor };
  const query = new URLSearchParams(filter.map((text): [string, string] => ['filter', asMatchers(text)]));
  for (const [name, value] of Object.entries(single)) if (value !== undefined) query.set(name, value);
  return query;
}
