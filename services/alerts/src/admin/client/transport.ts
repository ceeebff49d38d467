import type { Route } from '@tandem/runtime/server';

/** A call of the alerts API. It carries nothing of the browser's request, so a user's credentials stay here. */
export interface ApiCall {
  readonly method: 'GET' | 'POST' | 'DELETE';
  /** Relative to `/api/v2`. */
  readonly path: string;
  readonly query?: URLSearchParams;
  readonly body?: object;
}

export interface ApiAnswer {
  readonly status: number;
  readonly text: string;
}

/** Resolves to `undefined` if there is no alerts service. @throws {Refused} if there is one that cannot be reached */
export type Transport = (call: ApiCall) => Promise<ApiAnswer | undefined>;

export const API_PATH = '/api/v2';

/** Calls the handlers of the alerts service in this process. Returns `undefined` if it runs none. */
export function localTransport(routes: readonly Route[], signal: AbortSignal): Transport | undefined {
  const api = routes.find(({ path }) => path.endsWith(`${API_PATH}/*`));
  if (api === undefined) return undefined;
  // It begins with the route prefix, if there is one.
  const base = api.path.slice(0, -'/*'.length);
  return async ({ method, query = new URLSearchParams(), ...call }) => {
    const path = base + call.path;
    const bytes = Buffer.from(call.body === undefined ? '' : JSON.stringify(call.body));
    const { handler } = routes.find((route) => route.path === path) ?? api;
    const { status, body = '' } = await handler({
      method,
      path,
      query,
      signal,
      params: {},
      headers: { 'content-type': 'application/json', 'content-length': String(bytes.length) },
      remoteAddress: '',
      readBody: () => Promise.resolve({ outcome: 'read', bytes }),
    });
    return { status, text: typeof body === 'string' ? body : new TextDecoder().decode(body) };
  };
}
