import { type HttpRequest, type HttpResponse } from '@tandem/runtime/server';

import { getAlerts } from './alerts/get-alerts.ts';
import { getGroups } from './alerts/get-groups.ts';
import { postAlerts } from './alerts/post-alerts.ts';
import { getReceivers } from './cluster/receivers.ts';
import { getStatus } from './cluster/status.ts';
import { message, refusal } from './http/answers.ts';
import { isPreflight, preflight, withApiHeaders } from './http/cors.ts';
import { legibleTo } from './http/generated-clients.ts';
import { hasBody, mediaTypeRefusal } from './http/media-types.ts';
import { countValues, type JsonBody, readJson } from './json/read-json.ts';
import { type Operation, type OperationContext } from './operation.ts';
import { getSilences } from './silences/get-silences.ts';
import { deleteSilence, getSilence } from './silences/one-silence.ts';
import { postSilence } from './silences/post-silence.ts';

/** Relative to the route prefix. */
export const API_PATH = '/api/v2';
const SILENCE = '/silence/';
const SILENCE_TEMPLATE = '/silence/{silenceID}';

/** Operations by path under `/api/v2`, then by method. */
const OPERATIONS: ReadonlyMap<string, ReadonlyMap<string, Operation>> = new Map([
  ['/status', new Map([['GET', getStatus]])],
  ['/receivers', new Map([['GET', getReceivers]])],
  [
    '/alerts',
    new Map([
      ['GET', getAlerts],
      ['POST', postAlerts],
    ]),
  ],
  ['/alerts/groups', new Map([['GET', getGroups]])],
  [
    '/silences',
    new Map([
      ['GET', getSilences],
      ['POST', postSilence],
    ]),
  ],
  [
    SILENCE_TEMPLATE,
    new Map([
      ['GET', getSilence],
      ['DELETE', deleteSilence],
    ]),
  ],
]);

/** Routes requests to the operations of API v2, and rejects invalid ones the way go-openapi does. */
export class ApiV2 {
  readonly #prefix: string;
  readonly #context: OperationContext;

  /** @param routePrefix the path before `/api/v2`, without a trailing slash */
  constructor(routePrefix: string, context: OperationContext) {
    this.#prefix = `${routePrefix}${API_PATH}`;
    this.#context = context;
  }

  /** Returns the path template of a request, for the `handler` label. */
  readonly handlerOf = ({ path }: HttpRequest): string => {
    const { template } = placeOf(path.slice(this.#prefix.length));
    return OPERATIONS.has(template) ? `${API_PATH}${template}` : 'other';
  };

  /** Handles a request under `/api/v2/`. */
  readonly answer = async (request: HttpRequest): Promise<HttpResponse> =>
    isPreflight(request) ? preflight(request) : withApiHeaders(request, await this.#answer(request));

  async #answer(http: HttpRequest): Promise<HttpResponse> {
    const path = http.path.slice(this.#prefix.length);
    const { template, id } = placeOf(path);
    const methods = OPERATIONS.get(template);
    if (methods === undefined) return refusal(404, `path ${API_PATH}${path} was not found`);
    const operation = methods.get(http.method);
    if (operation === undefined) return notAllowed(http.method, [...methods.keys()].join(','));
    const refused = mediaTypeRefusal(http);
    if (refused !== undefined) return refused;
    const body = await readBody(http, template);
    if (body.kind === 'refused') return body.response;
    return legibleTo(
      http,
      template,
      await operation({ query: http.query, id, body, signal: http.signal }, this.#context),
    );
  }
}

function notAllowed(method: string, allow: string): HttpResponse {
  const answer = refusal(405, `method ${method} is not allowed, but [${allow}] are`);
  return { ...answer, headers: { ...answer.headers, allow } };
}

/** Ignores a trailing slash. */
function placeOf(path: string): { readonly template: string; readonly id: string } {
  const place = path.length > 1 && path.endsWith('/') ? path.slice(0, -1) : path;
  const segment = place.startsWith(SILENCE) ? place.slice(SILENCE.length) : '';
  if (segment === '' || segment.includes('/')) return { template: place, id: '' };
  return { template: SILENCE_TEMPLATE, id: decoded(segment) };
}

/** Percent-decodes a segment. Invalid UTF-8 is left as it is and later fails the ID check. */
function decoded(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

async function readBody(
  http: HttpRequest,
  template: string,
): Promise<JsonBody | { readonly kind: 'refused'; readonly response: HttpResponse }> {
  if (!hasBody(http)) return { kind: 'empty' };
  const read = await http.readBody();
  if (read.outcome === 'refused') return { kind: 'refused', response: read.response };
  const response = sizeRefusal(read.bytes, template);
  return response === undefined ? readJson(read.bytes) : { kind: 'refused', response };
}

/** Any silence that fits in the log has smaller JSON. Only `POST /alerts` needs a larger body. */
const MAX_SILENCE_BODY_BYTES = 4 * 1_048_576;
/** Enough for 50,000 alerts with a dozen labels and annotations each. */
const MAX_JSON_VALUES = 1_000_000;

/** Checks the size up front, because parsing cannot be interrupted. */
function sizeRefusal(bytes: Buffer, template: string): HttpResponse | undefined {
  if (template !== '/alerts' && bytes.length > MAX_SILENCE_BODY_BYTES) {
    return message(
      400,
      `silence exceeded maximum size: ${bytes.length} bytes of JSON (limit: ${MAX_SILENCE_BODY_BYTES} bytes)`,
    );
  }
  if (bytes.length <= MAX_JSON_VALUES || countValues(bytes) <= MAX_JSON_VALUES) return undefined;
  return message(400, `the body has more than ${MAX_JSON_VALUES} JSON values; send it in several requests`);
}
