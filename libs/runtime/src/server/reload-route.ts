import type { HttpResponse, Route } from './http.ts';

export type ReloadAnswer =
  | { readonly ok: true; readonly applied: readonly string[]; readonly restart: readonly string[] }
  | { readonly ok: false; readonly problem: string };

export interface ReloadRouteOptions {
  /** Reloading is opt-in, as in Prometheus, because any client could otherwise trigger it. */
  readonly enabled: boolean;
  /** Reloads each configuration independently. */
  readonly reload: () => Promise<readonly ReloadAnswer[]>;
}

/** Serves `POST /-/reload` like Prometheus and Alertmanager: 200, 500 with the problem, or 403 if disabled. */
export function reloadRoute({ enabled, reload }: ReloadRouteOptions): Route {
  return {
    method: 'POST',
    path: '/-/reload',
    handler: async () =>
      enabled ? toResponse(await reload()) : text(403, 'Not enabled: see web.enable_lifecycle. SIGHUP does the same.'),
  };
}

function toResponse(results: readonly ReloadAnswer[]): HttpResponse {
  const problems = results.flatMap((result) => (result.ok ? [] : [result.problem]));
  const applied = results.flatMap((result) => (result.ok ? result.applied : []));
  const restart = results.flatMap((result) => (result.ok ? result.restart : []));
  const lines = [
    ...problems.map((problem) => `The configuration is invalid, keeping the previous one:\n${problem}`),
    ...(applied.length === 0 ? [] : [`Applied: ${applied.join(', ')}`]),
    ...(restart.length === 0 ? [] : [`In effect after a restart: ${restart.join(', ')}`]),
  ];
  return text(problems.length === 0 ? 200 : 500, lines.length === 0 ? 'Nothing to apply.' : lines.join('\n'));
}

function text(status: number, body: string): HttpResponse {
  return { status, headers: { 'content-type': 'text/plain; charset=utf-8' }, body: `${body}\n` };
}
