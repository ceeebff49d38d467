import { failure, type MatcherMode, type Outcome, patternSizeProblem, success } from '@tandem/alertmanager';
import { allOf } from '@tandem/go/outcome';
import type { HttpRequest, HttpResponse, Route } from '@tandem/runtime/server';

import { type CorsPolicy, withApiHeaders } from '../api/cors.ts';
import { readFilter } from '../api/matcher-views.ts';
import { parseLimit, parseTimeParameter, unknownParameter } from '../api/parameters.ts';
import { jsonResponse, messageResponse } from '../api/responses.ts';
import type { EpisodesView, NoisiestView } from '../api/views.ts';
import { HISTORY_MS, type HistoryTopic } from './history-topic.ts';
import { type EpisodeQuery, rankNames, type Searched, searchEpisodes } from './search-episodes.ts';

interface HistoryRoutesOptions extends Pick<Searched, 'hasAlert'> {
  readonly history: Pick<HistoryTopic, 'read'>;
  readonly now: () => number;
  /** `--web.route-prefix`, such as "" or `/alerts`. */
  readonly routePrefix: string;
  readonly cors?: CorsPolicy;
  readonly matcherMode: MatcherMode;
}

const PATH = '/api/v2/tandem/history';
const WEEK_MS = 7 * 86_400_000;
/** Searches share their slices with the matching of silences, so their number bounds the delay of a flush. */
const MAX_SEARCHES = 8;
const COMMON = ['filter', 'since', 'until', 'limit'];
const CURSOR = /^(-?\d{1,16})\.([\da-f]{16})$/u;

interface Search {
  readonly path: string;
  readonly parameters: readonly string[];
  /** How far it looks back without `since`. */
  readonly rangeMs: number;
  readonly answer: (query: EpisodeQuery) => Promise<EpisodesView | NoisiestView>;
}

/** Lists episodes, and ranks alert names by them. Errors are JSON strings, as in API v2. */
export function historyRoutes(options: HistoryRoutesOptions): readonly Route[] {
  const { history, hasAlert, routePrefix, cors } = options;
  const searches: readonly Search[] = [
    {
      path: PATH,
      parameters: [...COMMON, 'fingerprint', 'cursor'],
      rangeMs: HISTORY_MS,
      answer: async (query) => {
        const { names, ...state } = await history.read();
        const { episodes, next } = await searchEpisodes({ names, hasAlert }, query);
        return { episodes, nextCursor: next === undefined ? null : `${next.startsAtMs}.${next.fingerprint}`, ...state };
      },
    },
    {
      path: `${PATH}/noisiest`,
      parameters: COMMON,
      rangeMs: WEEK_MS,
      answer: async (query) => {
        const { names, ...state } = await history.read();
        const ranked = await rankNames({ names, hasAlert }, query);
        return { names: ranked.slice(0, query.limit), total: ranked.length, ...state };
      },
    },
  ];
  let running = 0;
  const respond = async (search: Search, { query, signal }: HttpRequest): Promise<HttpResponse> => {
    const parsed = parseQuery(query, search, options);
    if (!parsed.ok) return messageResponse(400, parsed.error);
    if (running >= MAX_SEARCHES) return messageResponse(503, 'other searches of the history are running, try again');
    running++;
    try {
      return jsonResponse(JSON.stringify(await search.answer({ ...parsed.value, signal })));
    } finally {
      running--;
    }
  };
  return searches.map((search) => ({
    method: 'GET',
    path: routePrefix + search.path,
    handler: async (request) => withApiHeaders(request, await respond(search, request), cors),
  }));
}

function parseQuery(
  query: URLSearchParams,
  { parameters, rangeMs }: Search,
  { now, matcherMode }: HistoryRoutesOptions,
): Outcome<EpisodeQuery> {
  const problem = unknownParameter(query, parameters) ?? patternSizeProblem(query.getAll('filter'));
  if (problem !== undefined) return failure(problem);
  const filters = allOf(query.getAll('filter'), (text) => readFilter(text, matcherMode));
  if (!filters.ok) return failure(`bad filter: ${filters.error}`);
  const since = parseTimeParameter(query, 'since');
  if (!since.ok) return since;
  const until = parseTimeParameter(query, 'until');
  if (!until.ok) return until;
  const limit = parseLimit(query);
  if (!limit.ok) return limit;
  const sinceMs = since.value ?? (until.value ?? now()) - rangeMs;
  const untilMs = until.value ?? Infinity;
  if (sinceMs > untilMs) return failure('bad since: it is later than until');
  const cursor = query.get('cursor') ?? '';
  const [, start, fingerprint] = CURSOR.exec(cursor) ?? [];
  if (cursor !== '' && fingerprint === undefined) {
    return failure(`bad cursor "${cursor}": expected the nextCursor of an earlier response`);
  }
  return success({
    matchers: filters.value.flat(),
    fingerprint: query.get('fingerprint') ?? undefined,
    sinceMs,
    untilMs,
    limit: limit.value,
    after: fingerprint === undefined ? undefined : { startsAtMs: Number(start), fingerprint },
  });
}
