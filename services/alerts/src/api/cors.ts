import type { HttpRequest, HttpResponse } from '@tandem/runtime/server';

/** `DELETE` is omitted so that a page from another origin cannot expire a silence. */
const METHODS: ReadonlySet<string> = new Set(['GET', 'POST', 'HEAD', 'OPTIONS']);
/** Sorted, as browsers list them in a preflight request. */
const HEADERS: readonly string[] = ['accept', 'content-type', 'x-requested-with'];

export function isPreflight({ method, headers }: HttpRequest): boolean {
  return method === 'OPTIONS' && headerText(headers['access-control-request-method']) !== '';
}

/** Responds 204, with the CORS headers only if everything requested is allowed. */
export function preflight({ headers }: HttpRequest): HttpResponse {
  const vary = { vary: 'Origin, Access-Control-Request-Method, Access-Control-Request-Headers' };
  const method = headerText(headers['access-control-request-method']);
  const names = headerText(headers['access-control-request-headers']);
  if (headerText(headers.origin) === '' || !METHODS.has(method) || !areAllowed(names))
    return { status: 204, headers: vary };
  return {
    status: 204,
    headers: {
      ...vary,
      'access-control-allow-origin': '*',
      'access-control-allow-methods': method,
      ...(names === '' ? {} : { 'access-control-allow-headers': names }),
    },
  };
}

/** Adds the cache and CORS headers that every API response has. */
export function withApiHeaders({ method, headers }: HttpRequest, response: HttpResponse): HttpResponse {
  const allowed = headerText(headers.origin) !== '' && METHODS.has(method);
  return {
    ...response,
    headers: {
      'cache-control': 'no-store',
      vary: 'Origin',
      ...(allowed ? { 'access-control-allow-origin': '*' } : {}),
      ...response.headers,
    },
  };
}

function areAllowed(names: string): boolean {
  if (names === '') return true;
  const indexes = names.split(',').map((name) => HEADERS.indexOf(name.trim()));
  return indexes.every((rank, index) => rank > (indexes[index - 1] ?? -1));
}

function headerText(value: string | string[] | undefined): string {
  return typeof value === 'string' ? value : (value?.join(',') ?? '');
}
