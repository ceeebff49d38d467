import type { Handlers } from '@tandem/admin/console/handlers';
import { Refused } from '@tandem/admin/refused';
import { TENANT_LABEL } from '@tandem/alertmanager';
import type { Episode, HistoryViews } from '@tandem/api/history';
import { parseDuration } from '@tandem/runtime/config/duration';
import { parseTime } from '@tandem/runtime/config/point-in-time';

import type { EpisodeView } from '../../api/views.ts';
import { type AlertsClient, orNull } from '../client/client.ts';
import { historyNotes, type HistoryQuestion, readEpisodes, readNoisiest } from '../client/history.ts';
import { rankOf } from '../client/snapshot.ts';
import { countOf } from './parameters.ts';
import { filterText, labelsOf, severityOf } from './shown.ts';

const FIRST_ROWS = 25;

export function historyViews(client: AlertsClient, now: () => number): Handlers<HistoryViews>['views'] {
  const questionOf = (query: URLSearchParams): HistoryQuestion => ({
    filter: query.getAll('filter'),
    sinceMs: timeOf(query, 'since', now()),
    untilMs: timeOf(query, 'until', now()),
    limit: countOf(query, 'limit', FIRST_ROWS),
  });
  return {
    episodes: (query) =>
      orNull(async () => {
        const place = { fingerprint: query.get('fingerprint') ?? undefined, cursor: query.get('cursor') ?? undefined };
        const page = await readEpisodes(client, { ...questionOf(query), ...place });
        return { episodes: page.episodes.map(episodeOf), next: page.nextCursor, notes: historyNotes(page) };
      }),
    noisiest: (query) =>
      orNull(async () => {
        const page = await readNoisiest(client, questionOf(query));
        const names = page.names.map((row) => {
          const tenant = row.tenant === '' ? {} : { [TENANT_LABEL]: row.tenant };
          return { ...row, filter: filterText(labelsOf(Object.entries({ alertname: row.alertname, ...tenant }))) };
        });
        return { names, total: page.total, notes: historyNotes(page) };
      }),
  };
}

/** @throws {Refused} */
function timeOf(query: URLSearchParams, name: string, nowMs: number): number | undefined {
  const text = query.get(name) ?? '';
  if (text === '') return undefined;
  const durationMs = parseDuration(text);
  const timeMs = durationMs === undefined ? parseTime(text) : nowMs - durationMs;
  if (timeMs !== undefined) return timeMs;
  throw new Refused(400, `cannot read ${name}: expected a duration before now such as 7d, RFC 3339 or Unix seconds`);
}

function episodeOf({ startsAt, endsAt, ...episode }: EpisodeView): Episode {
  const labels = new Map(Object.entries(episode.labels));
  return {
    ...episode,
    labels: labelsOf(labels),
    severity: severityOf({ labels, rank: rankOf(labels) }),
    startsAtMs: Date.parse(startsAt),
    endsAtMs: endsAt === null ? null : Date.parse(endsAt),
  };
}
