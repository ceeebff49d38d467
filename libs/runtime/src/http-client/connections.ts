import type * as Undici from 'undici';
import type { Agent, Dispatcher } from 'undici';

import type { Deadline } from './deadline.ts';
import { exchange, type OutgoingRequest } from './exchange.ts';
import type { ProxyConfig, TlsConfig } from './http-config.ts';
import { type Environment, type ProxyRule, proxyRule } from './proxy-rule.ts';
import type { HttpResponse } from './response.ts';
import { percentDecode, type Redactor } from './secrets.ts';
import { isSocks, socksConnector } from './socks.ts';
import { TlsMaterial, type TlsOptions } from './tls-material.ts';

export interface ClientContext {
  readonly userAgent: string;
  readonly environment: Environment;
  /** Collects every secret that is sent. */
  readonly redactor: Redactor;
  /** Returns Unix ms. The client expires tokens and replaces connections by it. */
  readonly now: () => number;
  /** Connections per origin, or 0 for no limit. Default 16. */
  readonly maxConnections?: number;
  /** Default 30 s. */
  readonly connectTimeoutMs?: number;
}

/** The same timeout as Go's default dialer. */
const CONNECT_TIMEOUT_MS = 30_000;
const DEFAULT_MAX_CONNECTIONS = 16;
/** Only a new connection looks its name up, and a busy one never ends by itself. */
const MAX_AGE_MS = 60_000;

interface ConnectionsOptions extends ClientContext {
  readonly proxy: ProxyConfig;
  readonly tls: TlsConfig;
  readonly http2: boolean;
}

/**
 * The direct and proxied connection pools of one `http_config`. They are replaced after a minute, when a TLS file
 * changes, and when a caller gives up on a request. No further request starts in the pool of that one.
 */
export class Connections {
  readonly #options: ConnectionsOptions;
  readonly #material: TlsMaterial;
  readonly #proxyFor: ProxyRule;
  /** Keyed by target scheme and proxy, so the map stays small. */
  #dispatchers = new Map<string, Dispatcher>();
  /** Replaced pools, whose requests are still in flight. */
  readonly #closing = new Set<Dispatcher>();
  /** The pools in which a request got no answer in time. */
  readonly #suspect = new WeakSet<Dispatcher>();
  #openedAtMs = -Infinity;
  #tls: TlsOptions | undefined;
  #undici: Promise<typeof Undici> | undefined;
  #isDestroyed = false;

  /** @throws TypeError for an invalid proxy URL */
  constructor(options: ConnectionsOptions) {
    this.#options = options;
    this.#material = new TlsMaterial(options.tls);
    this.#proxyFor = proxyRule(options.proxy, options.environment);
  }

  /** undici is slow to load and is not needed at startup. */
  load(): Promise<typeof Undici> {
    return (this.#undici ??= import('undici'));
  }

  /** @throws Error if there is no response, a TLS file is unreadable or the proxy scheme is unsupported */
  async send(request: OutgoingRequest, deadline: Deadline): Promise<HttpResponse> {
    const pool = this.#poolFor(request.url, await this.load(), this.#material.read());
    const pools = this.#dispatchers;
    const response = await exchange(pool, request, deadline, {
      isSuspect: () => this.#suspect.has(pool),
      // Giving up closes only one stream of HTTP/2, and the connections that lay idle may be just as dead.
      onGivenUp: () => {
        this.#suspect.add(pool);
        if (pools === this.#dispatchers) this.#replacePools();
      },
    });
    return response ?? this.send(request, deadline);
  }

  /** Closes the pools for good, failing any requests in flight. */
  async destroy(): Promise<void> {
    this.#isDestroyed = true;
    await Promise.all([...this.#dispatchers.values(), ...this.#closing].map((dispatcher) => dispatcher.destroy()));
  }

  #poolFor(url: URL, undici: typeof Undici, tls: TlsOptions): Dispatcher {
    if (this.#isDestroyed) throw new Error('the client was closed');
    if (tls !== this.#tls || Math.abs(this.#options.now() - this.#openedAtMs) >= MAX_AGE_MS) this.#replacePools();
    this.#tls = tls;
    const proxy = this.#proxyFor(url);
    const key = proxy === undefined ? '' : `${url.protocol}${proxy.href}`;
    const cached = this.#dispatchers.get(key);
    if (cached !== undefined) return cached;
    const dispatcher = this.#createPool(undici, url, proxy, tls);
    this.#dispatchers.set(key, dispatcher);
    return dispatcher;
  }

  /** Requests in flight finish on their existing connections. */
  #replacePools(): void {
    for (const dispatcher of this.#dispatchers.values()) {
      this.#closing.add(dispatcher);
      dispatcher.close(() => this.#closing.delete(dispatcher));
    }
    this.#dispatchers = new Map();
    this.#openedAtMs = this.#options.now();
  }

  #createPool(undici: typeof Undici, url: URL, proxy: URL | undefined, tls: TlsOptions): Dispatcher {
    const { connectTimeoutMs: timeout = CONNECT_TIMEOUT_MS } = this.#options;
    const connect = { ...tls, timeout };
    if (proxy === undefined) return new undici.Agent({ ...this.#shared(), connect });
    if (!isSocks(proxy)) return this.#proxied(undici, url, proxy, tls);
    const secure = undici.buildConnector({ ...connect, allowH2: this.#options.http2 });
    return new undici.Agent({ ...this.#shared(), connect: socksConnector(proxy, secure, timeout) });
  }

  #proxied({ Pool, ProxyAgent }: typeof Undici, url: URL, proxy: URL, tls: TlsOptions): Dispatcher {
    if (!isHttp(proxy)) throw new TypeError(`proxies of scheme "${proxy.protocol.slice(0, -1)}" are not supported`);
    const { redactor, http2, proxy: settings, connectTimeoutMs: timeout = CONNECT_TIMEOUT_MS } = this.#options;
    const isTunnel = url.protocol === 'https:';
    const token = basicAuthFromUrl(proxy);
    if (token !== undefined) redactor.add(token);
    redactor.add(percentDecode(proxy.password));
    const proxyTls = { ...tls };
    // The server name applies to the target, not to the proxy.
    delete proxyTls.servername;
    return new ProxyAgent({
      ...this.#shared(),
      uri: proxy.origin,
      clientFactory: (origin: URL, options: object) => tunnelPool(new Pool(origin, { ...options, allowH2: false })),
      proxyTunnel: isTunnel,
      ...(token === undefined ? {} : { token }),
      headers: isTunnel ? revealed(settings.proxy_connect_header) : {},
      requestTls: { ...tls, allowH2: http2, timeout },
      // As in Go, a tunnel is asked for in HTTP/1.1.
      proxyTls: { ...proxyTls, allowH2: false, timeout },
    });
  }

  /**
   * Disables undici's timeouts, because the caller sets the deadline. A connection carries one request at a time, also
   * in HTTP/2, so that one which has died holds up no others.
   */
  #shared(): Agent.Options {
    const { http2, maxConnections = DEFAULT_MAX_CONNECTIONS } = this.#options;
    const h2Options = { maxConcurrentStreams: 1 };
    return { allowH2: http2, h2Options, connections: maxConnections, headersTimeout: 0, bodyTimeout: 0 };
  }
}

/**
 * Makes a failed CONNECT fail the request. Otherwise undici reconnects in a tight loop to a proxy that drops the
 * tunnel, for as long as the request waits.
 */
function tunnelPool(pool: Dispatcher): Dispatcher {
  // Only the promise overload is wrapped, not the callback one.
  const ask = pool.connect.bind(pool);
  const connect = async (request: Dispatcher.ConnectOptions): Promise<Tunnel> => {
    try {
      return await ask(request);
    } catch (cause) {
      throw new Error('the proxy did not open a tunnel', { cause });
    }
  };
  return Object.assign(pool, { connect });
}

type Tunnel = Dispatcher.ConnectData;

function isHttp({ protocol }: URL): boolean {
  return protocol === 'http:' || protocol === 'https:';
}

/** Returns the `Basic …` header for a URL's user info, if it has any. */
export function basicAuthFromUrl({ username, password }: URL): string | undefined {
  if (username === '' && password === '') return undefined;
  return `Basic ${Buffer.from(`${percentDecode(username)}:${percentDecode(password)}`).toString('base64')}`;
}

function revealed(headers: ProxyConfig['proxy_connect_header']): Record<string, string[]> {
  return Object.fromEntries(
    [...(headers ?? [])].map(([name, values]) => [name, values.map((value) => value.reveal())]),
  );
}
