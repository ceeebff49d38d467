import { countValues, type JsonBody, readJson } from '@tandem/go/json';
import type { HttpRequest, HttpResponse } from '@tandem/runtime/server';

import type * as Acknowledgements from './acknowledgements.ts';
import type { Operation, OperationContext } from './backend.ts';
import { type CorsPolicy, preflight, withApiHeaders } from './cors.ts';
import { getAlerts, getGroups } from './get-alerts.ts';
import { checkMediaTypes, hasBody } from './media-types.ts';
import { postAlerts } from './post-alerts.ts';
import { postSilence } from './post-silence.ts';
import { getReceivers } from './receivers.ts';
import { messageResponse, openApiError } from './responses.ts';
import { deleteSilence, getSilence, getSilences } from './silences.ts';
import { getStatus } from './status.ts';

/** Relative to the route prefix. */
export const API_PATH = '/api/v2';
const SILENCE = '/silence/';
const SILENCE_TEMPLATE = '/silence/{silenceID}';

/** Operations by path under `/api/v2`, then by method. Paths start with a slash, and methods are in capitals. */
const OPERATIONS: Partial<Record<string, Partial<Record<string, Operation>>>> = {
  '/status': { GET: getStatus },
  '/receivers': { GET: getReceivers },
  '/alerts': { GET: getAlerts, POST: postAlerts },
  '/alerts/groups': { GET: getGroups },
  '/silences': { GET: getSilences, POST: postSilence },
  [SILENCE_TEMPLATE]: { GET: getSilence, DELETE: deleteSilence },
  '/tandem/acknowledgements': {
    GET: async (...args) => (await acknowledgements()).getAcknowledgements(...args),
    POST: async (...args) => (await acknowledgements()).postAcknowledgements(...args),
    DELETE: async (...args) => (await acknowledgements()).deleteAcknowledgements(...args),
  },
};

/** Routes requests to the operations of API v2, and rejects invalid ones the way go-openapi does. */
export class ApiV2 {
  readonly #prefix: string;
  readonly #context: OperationContext;
  readonly #cors: CorsPolicy | undefined;

  /** @param routePrefix the path before `/api/v2`, without a trailing slash */
  constructor(routePrefix: string, context: OperationContext, cors?: CorsPolicy) {
    this.#cors = cors;
    this.#prefix = `${routePrefix}${API_PATH}`;
    this.#context = context;
  }

  /** Returns the path template of a request, for the `handler` label. */
  readonly handlerLabel = ({ path }: HttpRequest): string => {
    const { template } = matchPath(path.slice(this.#prefix.length));
    return template in OPERATIONS ? `${API_PATH}${template}` : 'other';
  };

  /** Handles a request under `/api/v2/`. */
  readonly handle = async (request: HttpRequest): Promise<HttpResponse> =>
    preflight(request, this.#cors) ?? withApiHeaders(request, await this.#handle(request), this.#cors);

  async #handle(http: HttpRequest): Promise<HttpResponse> {
    const path = http.path.slice(this.#prefix.length);
    const { template, id } = matchPath(path);
    const methods = OPERATIONS[template];
    if (methods === undefined) return openApiError(404, `path ${API_PATH}${path} was not found`);
    const operation = methods[http.method];
    if (operation === undefined) return notAllowed(http.method, Object.keys(methods).join(','));
    const refused = checkMediaTypes(http);
    if (refused !== undefined) return refused;
    const body = await readBody(http);
    if (body.kind === 'refused') return body.response;
    return operation({ query: http.query, id, body, tenant: http.tenant, signal: http.signal }, this.#context);
  }
}

function notAllowed(method: string, allow: string): HttpResponse {
  const answer = openApiError(405, `method ${method} is not allowed, but [${allow}] are`);
  return { ...answer, headers: { ...answer.headers, allow } };
}

/** Ignores a trailing slash. */
function matchPath(path: string): { readonly template: string; readonly id: string } {
  const trimmed = path.length > 1 && path.endsWith('/') ? path.slice(0, -1) : path;
  const segment = trimmed.startsWith(SILENCE) ? trimmed.slice(SILENCE.length) : '';
  if (segment === '' || segment.includes('/')) return { template: trimmed, id: '' };
  return { template: SILENCE_TEMPLATE, id: decodeSegment(segment) };
}

/** Percent-decodes a segment. Invalid UTF-8 is left as it is and later fails the ID check. */
function decodeSegment(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

async function readBody(
  http: HttpRequest,
): Promise<JsonBody | { readonly kind: 'refused'; readonly response: HttpResponse }> {
  if (!hasBody(http)) return { kind: 'empty' };
  const result = await http.readBody();
  if (result.outcome === 'refused') return { kind: 'refused', response: result.response };
  const response = checkBodySize(result.bytes);
  return response === undefined ? readJson(result.bytes) : { kind: 'refused', response };
}

/** Enough for 50,000 alerts with a dozen labels and annotations each. */
const MAX_JSON_VALUES = 1_000_000;

/** Checks the size up front, because parsing cannot be interrupted. */
function checkBodySize(bytes: Buffer): HttpResponse | undefined {
  if (bytes.length <= MAX_JSON_VALUES || countValues(bytes) <= MAX_JSON_VALUES) return undefined;
  return messageResponse(400, `the body has more than ${MAX_JSON_VALUES} JSON values; send it in several requests`);
}

/** Their schemas need a library that would slow down every start. */
function acknowledgements(): Promise<typeof Acknowledgements> {
  return import('./acknowledgements.ts');
}
