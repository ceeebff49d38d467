import type { HttpResponse, ReloadAnswer, Route } from '@tandem/runtime/server';

const ALLOW = 'OPTIONS, POST';

/** Serves `POST /-/reload` with the same responses as Alertmanager. */
export function alertsReloadRoute(routePrefix: string, reload: () => Promise<ReloadAnswer>): Route {
  return {
    method: '*',
    path: `${routePrefix}/-/reload`,
    handler: async ({ method }) => {
      if (method === 'OPTIONS') return { status: 200, headers: { allow: ALLOW } };
      if (method !== 'POST') return text(405, 'Method Not Allowed\n', { allow: ALLOW });
      const outcome = await reload();
      return outcome.ok ? { status: 200 } : text(500, `failed to reload config: ${outcome.problem}\n`);
    },
  };
}

function text(status: number, body: string, headers: Readonly<Record<string, string>> = {}): HttpResponse {
  return {
    status,
    headers: { 'content-type': 'text/plain; charset=utf-8', 'x-content-type-options': 'nosniff', ...headers },
    body,
  };
}
