import { type Outcome, type Matcher } from '@tandem/alertmanager';
import { type Handler, type HttpRequest, type HttpResponse } from '@tandem/runtime/server';

import { getAlerts } from '../api/alerts/get-alerts.ts';
import { getGroups } from '../api/alerts/get-groups.ts';
import { getStatus } from '../api/cluster/status.ts';
import { type Operation, type OperationContext } from '../api/operation.ts';
import { getSilences } from '../api/silences/get-silences.ts';
import { getSilence } from '../api/silences/one-silence.ts';
import { alertsPage } from './alerts-page.ts';
import { html, type Html } from './html.ts';
import { filterParameters, matchersText, readFilter } from './matcher-text.ts';
import { newSilencePage, silencePage, silencesPage } from './silences-page.ts';
import { statusPage } from './status-page.ts';
import { type AlertView, type GroupView, type SilenceView, type StatusView } from './views.ts';

const HEADERS = {
  'content-type': 'text/html; charset=utf-8',
  'cache-control': 'no-store',
  'x-content-type-options': 'nosniff',
  // A page that is opened outside the shell gets no scripts or styles.
  'content-security-policy': "default-src 'none'; frame-ancestors 'none'",
};

/** An error from the API, which is shown in place of the page. */
class Refused extends Error {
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
export class Pages {
  readonly #context: OperationContext;

  constructor(context: OperationContext) {
    this.#context = context;
  }

  /** Lists alerts by group. Suppressed alerts are included only on request. */
  readonly alerts: Handler = this.#page(async ({ query, signal }) => {
    const asked = {
      matchers: this.#matchersOf(query),
      receiver: query.get('receiver') ?? '',
      silenced: query.get('silenced') === 'true',
      inhibited: query.get('inhibited') === 'true',
      muted: query.get('muted') === 'true',
    };
    const parameters = filterParameters(asked.matchers);
    for (const name of ['silenced', 'inhibited', 'muted'] as const) parameters.set(name, String(asked[name]));
    if (asked.receiver !== '') parameters.set('receiver', asked.receiver);
    return alertsPage(asked, (await this.#ask(signal, getGroups, parameters)) as readonly GroupView[], this.#nowMs);
  });

  readonly silences: Handler = this.#page(async ({ query, signal }) => {
    const matchers = this.#matchersOf(query);
    const silences = (await this.#ask(signal, getSilences, filterParameters(matchers))) as readonly SilenceView[];
    return silencesPage(matchers, silences, this.#nowMs);
  });

  readonly silence: Handler = this.#page(async ({ params, signal }) => {
    const silence = (await this.#ask(signal, getSilence, new URLSearchParams(), params['id'])) as SilenceView;
    const alerts = await this.#meantFor(signal, this.#read(matchersText(silence.matchers)));
    return silencePage(silence, alerts, this.#nowMs);
  });

  readonly newSilence: Handler = this.#page(async ({ query, signal }) => {
    const matchers = this.#matchersOf(query);
    return newSilencePage(matchers, matchers.length === 0 ? [] : await this.#meantFor(signal, matchers), this.#nowMs);
  });

  readonly status: Handler = this.#page(async ({ signal }) =>
    statusPage((await this.#ask(signal, getStatus, new URLSearchParams())) as StatusView, this.#nowMs),
  );

  get #nowMs(): number {
    return this.#context.backend.now();
  }

  #page(render: (request: HttpRequest) => Promise<Html>): Handler {
    return async (request) => {
      try {
        return answer(200, await render(request));
      } catch (error) {
        if (!(error instanceof Refused)) throw error;
        return answer(
          error.status,
          html`<h1 tabindex="-1">That cannot be shown</h1>
            <p role="alert">${error.message}</p>`,
        );
      }
    };
  }

  #matchersOf(query: URLSearchParams): readonly Matcher[] {
    return this.#read(query.get('filter') ?? '');
  }

  #read(filter: string): readonly Matcher[] {
    const matchers: Outcome<readonly Matcher[]> = readFilter(filter, this.#context.matcherMode);
    if (matchers.ok) return matchers.value;
    throw new Refused(400, matchers.error);
  }

  async #meantFor(signal: AbortSignal, matchers: readonly Matcher[]): Promise<readonly AlertView[]> {
    return (await this.#ask(signal, getAlerts, filterParameters(matchers))) as readonly AlertView[];
  }

  async #ask(signal: AbortSignal, operation: Operation, query: URLSearchParams, id = ''): Promise<unknown> {
    const { status, body } = await operation({ query, id, signal, body: { kind: 'empty' } }, this.#context);
    const text = typeof body === 'string' ? body : new TextDecoder().decode(body);
    if (status === 200) return JSON.parse(text) as unknown;
    throw new Refused(status, status === 404 ? 'It is not known (any more).' : saidIn(text));
  }
}

/** An API error is either a JSON string or an object with a `message`. */
function saidIn(body: string): string {
  const said = JSON.parse(body) as string | { readonly message: string };
  return typeof said === 'string' ? said : said.message;
}

function answer(status: number, { text }: Html): HttpResponse {
  return { status, headers: HEADERS, body: text };
}
