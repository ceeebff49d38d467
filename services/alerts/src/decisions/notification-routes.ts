import { Buffer } from 'node:buffer';

import { failure, type MatcherMode, type Outcome, patternSizeProblem, success } from '@tandem/alertmanager';
import type { HttpRequest, HttpResponse, Route } from '@tandem/runtime/server';

import { type CorsPolicy, withApiHeaders } from '../api/cors.ts';
import { parseLimit, parseTimeParameter, unknownParameter } from '../api/parameters.ts';
import { parseDecisionFilter } from './decision-filter.ts';
import type { DecisionQuery, DecisionTopic, FoundDecisions } from './decision-topic.ts';
import { decisionJson, formatTime } from './format-decision.ts';
import type { DecisionPosition } from './index-row.ts';

interface NotificationRoutesOptions {
  readonly decisions: Pick<DecisionTopic, 'search'>;
  /** `--web.route-prefix`, such as "" or `/alerts`. */
  readonly routePrefix: string;
  readonly cors?: CorsPolicy;
  /** Syntax of matchers in parameters. */
  readonly matcherMode: MatcherMode;
}

/** Relative to the route prefix. */
const PATH = '/api/v2/tandem/notifications';
const PARAMETERS = ['receiver', 'group', 'filter', 'outcome', 'instance', 'since', 'until', 'limit', 'cursor'];

/** `GET /api/v2/tandem/notifications` lists decisions, newest first. Errors are JSON strings, as in API v2. */
export function notificationRoutes(options: NotificationRoutesOptions): readonly Route[] {
  const search = async (request: HttpRequest): Promise<HttpResponse> => {
    const tooLarge = patternSizeProblem(request.query.values());
    if (tooLarge !== undefined) return answer(400, tooLarge);
    const query = parseQuery(request.query, options.matcherMode);
    if (!query.ok) return answer(400, query.error);
    const result = await options.decisions.search(query.value);
    if (result === 'log-unavailable') return answer(503, 'cannot read notifications: the log is unavailable');
    return answer(200, pageJson(result));
  };
  const handler = async (request: HttpRequest): Promise<HttpResponse> =>
    withApiHeaders(request, await search(request), options.cors);
  return [{ method: 'GET', path: `${options.routePrefix}${PATH}`, handler }];
}

function pageJson({ decisions, next, complete, fromMs }: FoundDecisions): unknown {
  return {
    notifications: decisions.map(decisionJson),
    nextCursor: next === undefined ? null : encodeCursor(next),
    complete,
    from: formatTime(fromMs),
  };
}

function answer(status: number, body: unknown): HttpResponse {
  return { status, headers: { 'content-type': 'application/json' }, body: `${JSON.stringify(body)}\n` };
}

function parseQuery(query: URLSearchParams, mode: MatcherMode): Outcome<DecisionQuery> {
  const unknown = unknownParameter(query, PARAMETERS);
  if (unknown !== undefined) return failure(unknown);
  const since = parseTimeParameter(query, 'since');
  if (!since.ok) return since;
  const until = parseTimeParameter(query, 'until');
  if (!until.ok) return until;
  const filter = parseDecisionFilter(
    {
      receiver: query.get('receiver') ?? undefined,
      group: query.get('group') ?? undefined,
      filter: query.getAll('filter'),
      outcome: query.getAll('outcome'),
      instance: query.getAll('instance'),
      sinceMs: since.value,
      untilMs: until.value,
    },
    mode,
  );
  if (!filter.ok) return filter;
  const page = parsePage(query);
  return page.ok ? success({ filter: filter.value, ...page.value }) : page;
}

function parsePage(query: URLSearchParams): Outcome<Pick<DecisionQuery, 'limit' | 'after'>> {
  const parsed = parseLimit(query);
  if (!parsed.ok) return parsed;
  const limit = parsed.value;
  const cursor = query.get('cursor');
  if (cursor === null || cursor === '') return success({ limit });
  const after = decodeCursor(cursor);
  return after === undefined
    ? failure(`bad cursor "${cursor}": expected the nextCursor of an earlier response`)
    : success({ limit, after });
}

const CURSOR = /^(-?\d{1,16})\.(\d{1,9})\.(\d{1,16})$/u;

/** Encodes a position as an opaque pagination cursor. */
export function encodeCursor({ timeMs, partition, offset }: DecisionPosition): string {
  return Buffer.from(`${timeMs}.${partition}.${offset}`).toString('base64url');
}

/** Returns `undefined` for an invalid cursor. */
export function decodeCursor(cursor: string): DecisionPosition | undefined {
  const match = CURSOR.exec(Buffer.from(cursor, 'base64url').toString('latin1'));
  if (match === null) return undefined;
  const [timeMs = 0, partition = 0, offset = 0] = match.slice(1).map(Number);
  return { timeMs, partition, offset };
}
