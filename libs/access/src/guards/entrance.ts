import type { IncomingHttpHeaders } from 'node:http';
import { isIP } from 'node:net';
import { hostname } from 'node:os';

import type { RequestHead, ServerSecurity } from '@tandem/runtime/server';
import { type Logger, throttleLogger } from '@tandem/runtime/telemetry';

import type { WebSection } from '../config.ts';
import { isCrossSite } from '../requests/cross-site.ts';
import { isSending, kindOf, type RequestKind } from '../requests/request-kind.ts';
import { isScrape } from '../requests/scrape.ts';

export interface EntranceRules extends Partial<
  Pick<WebSection, 'allowed_hosts' | 'allowed_origins' | 'listen_address' | 'senders_listen_address'>
> {
  readonly external_url?: Pick<URL, 'href'> | undefined;
  /** Host names that other settings give to this server. */
  readonly ownHosts?: readonly string[];
  /** `--web.cors.origin` or `alerts.cors_origin`, which the alerts API applies itself. */
  readonly corsOrigin?: string | undefined;
  /** The path under which the server has its routes. */
  readonly routePrefix?: string;
}

/** Checks by which address, host name and page a request has come, before `inner` checks who sent it. */
export function guardEntrance(rules: EntranceRules, inner: ServerSecurity, logger: Logger): ServerSecurity {
  const isAllowedHost = hostFilter(rules, inner);
  const throttled = throttleLogger(logger);
  return {
    tls: inner.tls,
    headers: () => inner.headers(),
    admit: (request) => {
      const { headers, method, path, remoteAddress } = request;
      const kind = kindOf(request, rules.routePrefix);
      const isFromSender = isSending(kind) && !namesPage(headers);
      const reason =
        addressRefusal(rules, request) ??
        (passesUnderAnyName(kind, headers) ? undefined : hostRefusal(headers, isAllowedHost)) ??
        originRefusal(rules, request);
      if (reason === undefined) return inner.admit(request);
      const location = isFromSender ? sendersLocation(rules, request) : undefined;
      throttled.warn(
        { method, path: path.slice(0, MAX_QUOTED), remoteAddress, reason },
        location === undefined ? 'request refused' : 'request redirected',
      );
      if (location !== undefined) return { outcome: 'refused', response: { status: 307, headers: { location } } };
      const response = { status: 403, headers: { 'x-content-type-options': 'nosniff' }, body: `${reason}\n` };
      return { outcome: 'refused', response };
    },
  };
}

function namesPage(headers: IncomingHttpHeaders): boolean {
  return headers.origin !== undefined || headers['sec-fetch-site'] !== undefined;
}

/** A name that is missing from the list costs no sample, alert or probe. Browsers name the page in every POST. */
function passesUnderAnyName(kind: RequestKind, headers: IncomingHttpHeaders): boolean {
  if (kind === 'health') return true;
  if (namesPage(headers)) return false;
  return isSending(kind) || ((kind === 'metrics' || kind === 'federation') && isScrape(headers));
}

/**
 * Leads a sender from the main port to its own. It would drop its samples after a 403, whereas it follows a 307, and
 * retries if it cannot reach that port. The location has no scheme, so the sender keeps its own.
 */
function sendersLocation({ senders_listen_address: senders }: EntranceRules, request: RequestHead): string | undefined {
  const { headers, path, queryText = '', isAtSendersAddress = false } = request;
  const host = /^([\w.-]+|\[[\da-f:.]+\])(?::\d+)?$/iu.exec(headers.host ?? '')?.[1];
  if (senders === undefined || senders.port === 0 || isAtSendersAddress || host === undefined) return undefined;
  return `//${host}:${senders.port}${path}${queryText === '' ? '' : `?${queryText}`}`;
}

function addressRefusal(rules: EntranceRules, request: RequestHead): string | undefined {
  const { senders_listen_address: senders, routePrefix } = rules;
  const kind = kindOf(request, routePrefix);
  if (senders === undefined || kind === 'health') return undefined;
  if (isSending(kind) === (request.isAtSendersAddress === true)) return undefined;
  return isSending(kind)
    ? `samples and alerts go to port ${senders.port}: see web.senders_listen_address`
    : 'this port serves only remote write, posted alerts and the health checks: see web.senders_listen_address';
}

/** A page can point only a name of its own at this server, and never an address, `localhost` or one of our names. */
function hostFilter(rules: EntranceRules, inner: ServerSecurity): (name: string) => boolean {
  const { allowed_hosts: listed, external_url: url, listen_address: address, ownHosts = [] } = rules;
  if (listed?.length === 0) return () => true;
  const own = ['localhost', hostname(), address?.host ?? '', url === undefined ? '' : new URL(url.href).hostname];
  const names = new Set([...own, ...ownHosts, ...(listed ?? [])].map(nameOf));
  const suffixes = [...names].filter((name) => name.startsWith('*.')).map((name) => name.slice(1));
  // Under a page's name, the certificate does not fit, and the browser has no password to send.
  const isProtected = (): boolean =>
    listed === undefined && (inner.tls !== undefined || inner.asksForPassword === true);
  return (name) => names.has(name) || isIP(name) !== 0 || suffixes.some((end) => name.endsWith(end)) || isProtected();
}

/** Removes the port, the brackets of an IPv6 address and a final dot. */
function nameOf(host: string): string {
  const bare = host.trim().toLowerCase().replace(/:\d*$/u, '');
  return bare.replace(/^\[(.*)\]$/u, '$1').replace(/\.$/u, '');
}

/** A proxy may replace Host with an address, and pass on the browser's as the first of X-Forwarded-Host. */
function hostRefusal(headers: IncomingHttpHeaders, isAllowed: (name: string) => boolean): string | undefined {
  const [forwarded = ''] = String(headers['x-forwarded-host'] ?? '').split(',');
  const name = [headers.host ?? '', forwarded].map(nameOf).find((each) => each !== '' && !isAllowed(each));
  if (name === undefined) return undefined;
  return (
    `the host name ${quoted(name)} is not in web.allowed_hosts. If it is yours, add it to tandem.yaml or ` +
    `TANDEM_WEB_ALLOWED_HOSTS, and restart: web: { allowed_hosts: [${quoted(name)}] }`
  );
}

function originRefusal(rules: EntranceRules, { method, path, headers }: RequestHead): string | undefined {
  const { allowed_origins: listed, external_url: url, corsOrigin = '', routePrefix = '' } = rules;
  const { origin } = headers;
  if (!isCrossSite(headers, url)) return undefined;
  // The alerts API takes only JSON, so a page can neither read nor change anything there unless `corsOrigin` matches.
  if (listed === undefined && corsOrigin !== '' && path.startsWith(`${routePrefix}/api/v2/`)) return undefined;
  const origins = listed ?? [];
  // A link from a chat or a dashboard has no origin, and its page cannot read the answer.
  if (origin === undefined ? method === 'GET' || method === 'HEAD' : origins.includes(origin)) return undefined;
  return (
    `the origin ${quoted(origin ?? 'null')} is not in web.allowed_origins. ` +
    'If it is Tandem behind a proxy, pass on the Host header or set the external URL'
  );
}

/** The longest name in DNS. */
const MAX_QUOTED = 253;

function quoted(text: string): string {
  return JSON.stringify(text.slice(0, MAX_QUOTED));
}
