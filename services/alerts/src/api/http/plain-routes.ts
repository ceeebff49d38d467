import { type Handler, type HttpResponse } from '@tandem/runtime/server';

import { plainError } from './answers.ts';

/** Restricts a handler to some methods. Others get an `Allow` header, as from Alertmanager's router outside API v2. */
export function onlyMethods(methods: readonly string[], handler: Handler): Handler {
  const headers = { allow: [...methods, 'OPTIONS'].toSorted().join(', ') };
  return (request) => {
    if (methods.includes(request.method)) return handler(request);
    return request.method === 'OPTIONS' ? { status: 200, headers } : plainError(405, 'Method Not Allowed', headers);
  };
}

const GONE =
  '{"status":"deprecated","error":"The Alertmanager v1 API was deprecated in version 0.16.0 and is removed as of ' +
  'version 0.27.0 - please use the equivalent route in the v2 API"}\n';

/** The paths and methods of the removed API v1. Their response points callers to v2. */
export const V1_PATHS: Readonly<Record<string, readonly string[]>> = {
  '/api/v1/status': ['GET'],
  '/api/v1/receivers': ['GET'],
  '/api/v1/alerts': ['GET', 'POST'],
  '/api/v1/silences': ['GET', 'POST'],
  '/api/v1/silence/:id': ['GET', 'DELETE'],
};

export function gone(): HttpResponse {
  return { status: 410, headers: { 'content-type': 'application/json' }, body: GONE };
}

/** Responds like Alertmanager's health checks. */
export function healthy(): HttpResponse {
  return { status: 200, body: 'OK' };
}

/** Mirrors Go's `http.NotFound`. */
export function notFound(): HttpResponse {
  return plainError(404, '404 page not found');
}
