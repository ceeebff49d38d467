import { readFileSync } from 'node:fs';

import type { Matcher, Outcome } from '@tandem/alertmanager';
import type { Handler, HttpRequest, HttpResponse } from '@tandem/runtime/server';

import type { Operation, OperationContext } from '../api/backend.ts';
import { getAlerts, getGroups } from '../api/get-alerts.ts';
import { getSilence, getSilences } from '../api/silences.ts';
import { getStatus } from '../api/status.ts';
import { alertsPage } from './alerts-page.ts';
import { html, type Html } from './html.ts';
import { filterParameters, matchersText, readFilter } from './matcher-text.ts';
import { newSilencePage, silencePage, silencesPage } from './silences-page.ts';
import { statusPage } from './status-page.ts';
import type { AlertView, GroupView, SilenceView, StatusView } from './views.ts';

/** Allows only same-origin resources and nothing inline. */
const POLICY =
  "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; " +
  "frame-ancestors 'self'";

/** The files in `assets`, with their paths under the route prefix. */
const FILES: readonly (readonly [path: string, file: string, type: string])[] = [
  ['/', 'index.html', 'text/html; charset=utf-8'],
  ['/assets/page.js', 'page.js', 'text/javascript; charset=utf-8'],
  ['/assets/page.css', 'page.css', 'text/css; charset=utf-8'],
  ['/assets/icon.svg', 'icon.svg', 'image/svg+xml'],
];

/** Returns the handlers for the shell at `/` and for the pages it loads, by path under the route prefix. */
export function pageHandlers(context: OperationContext): ReadonlyMap<string, Handler> {
  const pages = new Pages(context);
  return new Map<string, Handler>([
    ...FILES.map(([path, file, type]) => [path, fileHandler(file, type)] as const),
    ['/pages/alerts', pages.alerts],
    ['/pages/silences', pages.silences],
    ['/pages/silences/new', pages.newSilence],
    ['/pages/silences/:id', pages.silence],
    ['/pages/status', pages.status],
  ]);
}

/** The `assets` folder is a sibling of both the source and the build folder. */
function fileHandler(file: string, type: string): Handler {
  const body = readFileSync(new URL(`../../assets/${file}`, import.meta.url));
  const headers = { 'content-type': type, 'cache-control': 'no-cache', 'content-security-policy': POLICY };
  const response: HttpResponse = { status: 200, headers: { ...headers, 'x-content-type-options': 'nosniff' }, body };
  return () => response;
}

const HEADERS = {
  'content-type': 'text/html; charset=utf-8',
  'cache-control': 'no-store',
  'x-content-type-options': 'nosniff',
  // A page that is opened outside the shell gets no scripts or styles.
  'content-security-policy': "default-src 'none'; frame-ancestors 'none'",
};

/** An error from the API, which is shown in place of the page. */
class PageError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.name = 'Refused';
    this.status = status;
  }
}

/**
 * Renders the HTML fragments that the shell displays, using only API responses. The parameters match the links in
 * notifications.
 */
class Pages {
  readonly #context: OperationContext;

  constructor(context: OperationContext) {
    this.#context = context;
  }

  /** Lists alerts by group. Suppressed alerts are included only on request. */
  readonly alerts: Handler = this.#page(async ({ query, signal }) => {
    const alertsQuery = {
      matchers: this.#queryMatchers(query),
      receiver: query.get('receiver') ?? '',
      silenced: query.get('silenced') === 'true',
      inhibited: query.get('inhibited') === 'true',
      muted: query.get('muted') === 'true',
    };
    const parameters = filterParameters(alertsQuery.matchers);
    for (const name of ['silenced', 'inhibited', 'muted'] as const) parameters.set(name, String(alertsQuery[name]));
    if (alertsQuery.receiver !== '') parameters.set('receiver', alertsQuery.receiver);
    return alertsPage(
      alertsQuery,
      (await this.#callApi(signal, getGroups, parameters)) as readonly GroupView[],
      this.#nowMs,
    );
  });

  readonly silences: Handler = this.#page(async ({ query, signal }) => {
    const matchers = this.#queryMatchers(query);
    const silences = (await this.#callApi(signal, getSilences, filterParameters(matchers))) as readonly SilenceView[];
    return silencesPage(matchers, silences, this.#nowMs);
  });

  readonly silence: Handler = this.#page(async ({ params, signal }) => {
    const silence = (await this.#callApi(signal, getSilence, new URLSearchParams(), params['id'])) as SilenceView;
    const alerts = await this.#matchingAlerts(signal, this.#parseFilter(matchersText(silence.matchers)));
    return silencePage(silence, alerts, this.#nowMs);
  });

  readonly newSilence: Handler = this.#page(async ({ query, signal }) => {
    const matchers = this.#queryMatchers(query);
    return newSilencePage(
      matchers,
      matchers.length === 0 ? [] : await this.#matchingAlerts(signal, matchers),
      this.#nowMs,
    );
  });

  readonly status: Handler = this.#page(async ({ signal }) =>
    statusPage((await this.#callApi(signal, getStatus, new URLSearchParams())) as StatusView, this.#nowMs),
  );

  get #nowMs(): number {
    return this.#context.backend.now();
  }

  #page(render: (request: HttpRequest) => Promise<Html>): Handler {
    return async (request) => {
      try {
        return htmlResponse(200, await render(request));
      } catch (error) {
        if (!(error instanceof PageError)) throw error;
        return htmlResponse(
          error.status,
          html`<h1 tabindex="-1">Cannot show this page</h1>
            <p role="alert">${error.message}</p>`,
        );
      }
    };
  }

  #queryMatchers(query: URLSearchParams): readonly Matcher[] {
    return this.#parseFilter(query.get('filter') ?? '');
  }

  #parseFilter(filter: string): readonly Matcher[] {
    const matchers: Outcome<readonly Matcher[]> = readFilter(filter, this.#context.matcherMode);
    if (matchers.ok) return matchers.value;
    throw new PageError(400, matchers.error);
  }

  async #matchingAlerts(signal: AbortSignal, matchers: readonly Matcher[]): Promise<readonly AlertView[]> {
    return (await this.#callApi(signal, getAlerts, filterParameters(matchers))) as readonly AlertView[];
  }

  async #callApi(signal: AbortSignal, operation: Operation, query: URLSearchParams, id = ''): Promise<unknown> {
    const { status, body } = await operation({ query, id, signal, body: { kind: 'empty' } }, this.#context);
    const text = typeof body === 'string' ? body : new TextDecoder().decode(body);
    if (status === 200) return JSON.parse(text) as unknown;
    throw new PageError(status, status === 404 ? 'It does not exist, or has been deleted.' : errorMessage(text));
  }
}

/** An API error is either a JSON string or an object with a `message`. */
function errorMessage(body: string): string {
  const error = JSON.parse(body) as string | { readonly message: string };
  return typeof error === 'string' ? error : error.message;
}

function htmlResponse(status: number, { text }: Html): HttpResponse {
  return { status, headers: HEADERS, body: text };
}
