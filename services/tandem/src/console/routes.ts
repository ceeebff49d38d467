import { readFile } from 'node:fs/promises';

import { type ConsoleAccess, consoleLimits, isCrossSite } from '@tandem/access';
import { json } from '@tandem/admin/json-response';
import { localTransport } from '@tandem/alerts/transport';
import type { Scope } from '@tandem/api/session';
import type { Handler, HttpRequest, Route } from '@tandem/runtime/server';

import type { AlertsContext, ConsoleSite, ProcessContext } from '../process/context.ts';
import type { ConsoleApi, NamedHandlers } from './api.ts';

/** The page may use only its own files, and no other page may frame it. These win over `web.config_file`. */
const HEADERS = {
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  'x-frame-options': 'DENY',
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'same-origin',
  'cache-control': 'no-cache',
};

/** The files that `npm run build` writes beside the bundle. */
const FILES = [
  ['/', 'index.html', 'text/html; charset=utf-8'],
  ['/console/app.js', 'app.js', 'text/javascript; charset=utf-8'],
  ['/console/editor.js', 'editor.js', 'text/javascript; charset=utf-8'],
  ['/console/app.css', 'app.css', 'text/css; charset=utf-8'],
  ['/console/icon.svg', 'icon.svg', 'image/svg+xml'],
] as const;

const CROSS_SITE =
  'pages of other sites may not use the console. Behind a proxy, pass on the Host header or set web.external_url';

/** A pasted rule file is the largest input. */
const MAX_BODY_BYTES = 1024 * 1024;

/** A set of pages, and who may use it. */
interface Offer {
  readonly scope: Scope;
  readonly access: ConsoleAccess;
  readonly api: () => Promise<ConsoleApi>;
}

/**
 * Returns the console's routes. If the process runs alerts, those to whom the console is closed still get the pages
 * about alerts, because notifications link to them.
 */
export function consoleRoutes(context: ProcessContext): readonly Route[] {
  const config = context.config();
  const load = async (): Promise<NamedHandlers> => (await import('./all-handlers.ts')).allHandlers(context);
  const whole = config.console.mode === 'disabled' ? [] : [offer('all', context, config, load)];
  const site = { access: config, externalUrl: config.web.external_url, routePrefix: '' };
  return routesOf([...whole, ...alertsOffers(context, site)], site);
}

/** Returns the routes of the console of `tandem alerts`, which has only the pages about alerts. */
export function alertsConsoleRoutes(context: AlertsContext, site: ConsoleSite): readonly Route[] {
  return routesOf(alertsOffers(context, site), site);
}

/** These pages do no more than the alerts API on the same port, so `console.mode` does not apply to them. */
function alertsOffers(context: AlertsContext, { access }: ConsoleSite): readonly Offer[] {
  const transport = localTransport(context.localRoutes, context.stopping);
  if (transport === undefined) return [];
  const load = async (): Promise<NamedHandlers> =>
    (await import('@tandem/alerts/admin')).ownAlertsHandlers(context, transport);
  return [offer('alerts', context, { ...access, console: { mode: 'full' } }, load)];
}

/** The code behind the pages is loaded by the first request, to keep startup fast. */
function offer(scope: Scope, context: AlertsContext, access: ConsoleAccess, load: () => Promise<NamedHandlers>): Offer {
  let api: Promise<ConsoleApi> | undefined;
  const create = async (): Promise<ConsoleApi> =>
    new (await import('./api.ts')).ConsoleApi(context, access, await load());
  return { scope, access, api: () => (api ??= create()) };
}

/** A request gets the first offer that is open to its user. */
function routesOf(offers: readonly Offer[], { externalUrl, routePrefix }: ConsoleSite): readonly Route[] {
  const [first] = offers;
  if (first === undefined) return [];
  const offerFor = ({ user }: HttpRequest): Offer | string => {
    const open = offers.find(({ access }) => consoleLimits(access, user).reading === undefined);
    return open ?? consoleLimits(first.access, user).reading ?? '';
  };
  const file =
    (name: string, type: string): Handler =>
    async (request) => {
      const offered = offerFor(request);
      if (typeof offered === 'string') return { status: 403, headers: HEADERS, body: `${offered}\n` };
      return { status: 200, headers: { ...HEADERS, 'content-type': type }, body: await read(name, offered.scope) };
    };
  const manual: Handler = async (request) => {
    const offered = offerFor(request);
    if (typeof offered === 'string') return { status: 403, headers: HEADERS, body: `${offered}\n` };
    const page = request.path.slice(`${routePrefix}/docs/`.length);
    if (page === '') return { status: 302, headers: { ...HEADERS, location: 'start/guide.md' }, body: '' };
    const body = await (await import('./manual.ts')).manualPage(page);
    if (body === undefined) return { status: 404, headers: HEADERS, body: 'the manual has no such page\n' };
    return { status: 200, headers: { ...HEADERS, 'content-type': 'text/html; charset=utf-8' }, body };
  };
  const call =
    (method: 'view' | 'action' | 'events'): Handler =>
    async (request) => {
      const open = offerFor(request);
      const scope = typeof open === 'string' ? 'all' : open.scope;
      const offered = isForeignCall(scope, request.headers, externalUrl) ? CROSS_SITE : open;
      const response =
        typeof offered === 'string' ? json(403, { error: offered }) : await (await offered.api())[method](request);
      return { ...response, headers: { ...HEADERS, 'cache-control': 'no-store', ...response.headers } };
    };
  const routes: readonly Route[] = [
    ...FILES.map(([path, name, type]): Route => ({ method: 'GET', path, handler: file(name, type) })),
    { method: 'GET', path: '/docs/*', handler: manual },
    { method: 'GET', path: '/api/v1/console/events', handler: call('events') },
    { method: 'GET', path: '/api/v1/console/views/:name', handler: call('view') },
    { method: 'POST', path: '/api/v1/console/views/:name', handler: call('view'), maxBodyBytes: MAX_BODY_BYTES },
    { method: 'POST', path: '/api/v1/console/actions/:name', handler: call('action'), maxBodyBytes: MAX_BODY_BYTES },
  ];
  return routes.map((route) => ({ ...route, path: routePrefix + route.path }));
}

/**
 * The pages about alerts must work behind a proxy that replaces Host, as Alertmanager's do. They may trust a JSON body,
 * because a page of another origin cannot send one without a preflight, which is never granted.
 */
export function isForeignCall(
  scope: Scope,
  headers: HttpRequest['headers'],
  externalUrl: ConsoleSite['externalUrl'],
): boolean {
  const isJson = /^application\/json\s*(?:;|$)/iu.test(headers['content-type'] ?? '');
  if (scope === 'alerts' && isJson && headers['sec-fetch-site'] === undefined) return false;
  return isCrossSite(headers, externalUrl);
}

/** Reading a file takes several turns of the event loop, which are long while the process is busy. */
const texts = new Map<string, string>();

async function read(name: string, scope: Scope): Promise<string> {
  const text =
    texts.get(name) ?? (await readFile(new URL(`../../dist/bundle/console-${name}`, import.meta.url), 'utf8'));
  texts.set(name, text);
  return name === 'index.html' ? text.replace('data-scope="all"', `data-scope="${scope}"`) : text;
}
