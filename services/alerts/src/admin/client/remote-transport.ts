import { Refused } from '@tandem/admin/refused';
import type { RecordReader } from '@tandem/log';
import { SecretUrl } from '@tandem/runtime/config';
import { describeError } from '@tandem/runtime/errors';
import { HttpClient, oneLine, Redactor } from '@tandem/runtime/http-client';

import { Cached } from './cached.ts';
import type { ClientConfig, ClientContext } from './context.ts';
import { liveMembers } from './members.ts';
import { API_PATH, type ApiAnswer, type ApiCall, type Transport } from './transport.ts';

type CallerContext = Pick<ClientContext, 'config' | 'version' | 'now' | 'stopping'>;

const MAX_RESPONSE_BYTES = 256 * 1024 * 1024;
const MAX_ATTEMPTS = 3;

/** Calls `console.alerts_url`, or else a live instance from the topic `members`. */
export function remoteTransport(context: ClientContext): Transport {
  return transportTo(context, () => liveUrls(context.log, context.config(), context.now()));
}

/** @param findUrls lists the live instances, and is called only without `console.alerts_url` */
export function transportTo(context: CallerContext, findUrls: () => Promise<readonly string[]>): Transport {
  const send = sender(context);
  const configured = context.config().console.alerts_url;
  if (configured !== undefined) return (call) => send(configured.href, call);
  const instances = new Cached(findUrls, context.now);
  // Staying with one instance lets a page read what it has just written.
  let preferred: string | undefined;
  return async (call) => {
    const urls = (await instances.get()).toSorted((a, b) => Number(b === preferred) - Number(a === preferred));
    if (urls.length === 0 && context.config().alerts.config_file === undefined) return undefined;
    let failure: unknown = new Refused(503, 'cannot reach the alerts service: no instance is sending heartbeats');
    // A change that got no answer may have been made, so it is not sent again.
    for (const url of urls.slice(0, call.method === 'GET' ? MAX_ATTEMPTS : 1)) {
      try {
        const answer = await send(url, call);
        preferred = url;
        return answer;
      } catch (error) {
        failure = error;
      }
    }
    throw failure;
  };
}

/** Whoever writes to the log can name an address there, so only the configured URL gets the credentials. */
function sender({
  config,
  version,
  now,
  stopping,
}: CallerContext): (base: string, call: ApiCall) => Promise<ApiAnswer> {
  const { alerts_url: configured, alerts_client: options } = config().console;
  const { basic_auth, authorization, tls_config = {} } = configured === undefined ? {} : options;
  const redactor = new Redactor();
  if (configured !== undefined) redactor.addTokensOf(configured);
  const client = new HttpClient(
    { basic_auth, authorization, tls_config, follow_redirects: false, enable_http2: false },
    { userAgent: `Tandem/${version}`, environment: {}, redactor, now },
  );
  stopping.addEventListener('abort', () => void client.close(), { once: true });
  const limits = { timeoutMs: options.timeout, signal: stopping, maxResponseBytes: MAX_RESPONSE_BYTES };
  const remedy = `${configured === undefined ? 'set' : 'check'} console.alerts_url and console.alerts_client`;
  return async (base, { method, path, query, body }) => {
    const fail = (cause: string): never => {
      const shown = String(new SecretUrl(base));
      throw new Refused(502, `cannot reach the alerts service at ${shown}: ${redactor.redact(cause)}; ${remedy}`);
    };
    const url = new URL(base);
    url.pathname = url.pathname.replace(/\/$/u, '') + API_PATH + path;
    url.search = query?.toString() ?? '';
    const headers = { 'content-type': 'application/json' };
    const { status, text } = await client
      .request({ url, method, headers, body: body && JSON.stringify(body), redirects: 'resend', ...limits })
      .catch((error: unknown) => fail(describeError(error)));
    if (status === 403) fail(`it answered 403 (${oneLine(redactor.redact(text))})`);
    if (status === 401 || (status >= 300 && status < 400)) fail(`it answered ${status}`);
    return { status, text: status === 200 ? text : redactor.redact(text) };
  };
}

/** Lists the API addresses of the live instances. */
export async function liveUrls(log: RecordReader, config: ClientConfig, nowMs: number): Promise<readonly string[]> {
  const live = await liveMembers(log, config.stream.kafka.topic_prefix, nowMs);
  const urls = live
    .map(({ apiUrl }) => apiUrl ?? '')
    .filter((url) => /^https?:$/u.test(URL.parse(url)?.protocol ?? ''));
  if (live.length === 0 || urls.length > 0) return urls;
  throw new Refused(503, 'cannot reach the alerts service: no instance announces its API; set console.alerts_url');
}
