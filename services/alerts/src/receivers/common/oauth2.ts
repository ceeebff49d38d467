import type { HttpConfig } from '@tandem/alertmanager/config';

import { type ClientContext, Connections } from './connections.ts';
import { readResponse, type ReceiverResponse } from './response.ts';
import { textSource, type TextSource } from './secrets.ts';

type OAuth2Config = NonNullable<HttpConfig['oauth2']>;

/** A token is replaced this long before it expires. */
const EARLY_MS = 10_000;
const FETCH_TIMEOUT_MS = 30_000;

interface Token {
  /** The header value. */
  readonly authorization: string;
  /** Unix ms, or infinity if the server gave no lifetime. */
  readonly expiresAtMs: number;
  /** The client secret that obtained this token. */
  readonly secret: string;
}

/** The part of the request that carries the client ID and secret. */
type Style = 'header' | 'body';

/** Fetches tokens with the client credentials grant (RFC 6749 §4.4) and caches them until shortly before expiry. */
export class ClientCredentials {
  readonly #config: OAuth2Config;
  readonly #context: ClientContext;
  readonly #connections: Connections;
  readonly #secret: TextSource;
  readonly #closing = new AbortController();
  #token: Token | undefined;
  #fetching: Promise<Token> | undefined;
  /** The style that worked. Like Go's client, the first fetch tries the header and then the body. */
  #style: Style | undefined;

  constructor(config: OAuth2Config, http2: boolean, context: ClientContext) {
    this.#config = config;
    this.#context = context;
    this.#connections = new Connections({ proxy: config, tls: config.tls_config, http2, ...context });
    this.#secret = textSource(config.client_secret.reveal(), config.client_secret_file);
  }

  /** Returns the `Authorization` header value. @throws Error if a token cannot be fetched */
  async authorization(): Promise<string> {
    const secret = await this.#secret();
    const token = this.#token;
    if (token?.secret === secret && token.expiresAtMs - EARLY_MS > this.#context.now()) return token.authorization;
    // Concurrent requests share one fetch.
    this.#fetching ??= this.#fetch(secret).finally(() => (this.#fetching = undefined));
    this.#token = await this.#fetching;
    return this.#token.authorization;
  }

  /** Aborts any fetch in flight and closes the connections. */
  async close(): Promise<void> {
    this.#closing.abort();
    await this.#connections.close();
  }

  async #fetch(secret: string): Promise<Token> {
    this.#context.redactor.add(secret);
    const first = this.#style ?? 'header';
    let response = await this.#requestToken(first, secret);
    if (isOk(response)) this.#style = first;
    else if (this.#style === undefined) {
      response = await this.#requestToken('body', secret);
      if (isOk(response)) this.#style = 'body';
    }
    if (!isOk(response))
      throw new Error(`cannot fetch a token: the server answered ${response.status}: ${response.text}`);
    return this.#parseToken(response, secret);
  }

  async #requestToken(style: Style, secret: string): Promise<ReceiverResponse> {
    const { client_id: id, scopes, token_url: tokenUrl, endpoint_params: params } = this.#config;
    const form = new URLSearchParams({ grant_type: 'client_credentials' });
    if (scopes.length > 0) form.set('scope', scopes.join(' '));
    for (const [name, value] of params) form.set(name, value);
    const headers: Record<string, string> = {
      'content-type': 'application/x-www-form-urlencoded',
      'user-agent': this.#context.userAgent,
    };
    if (style === 'header') headers['authorization'] = basic(id, secret);
    else {
      form.set('client_id', id);
      form.set('client_secret', secret);
    }
    form.sort();
    const url = new URL(tokenUrl);
    const dispatcher = await this.#connections.to(url);
    const { origin, pathname, search } = url;
    const signal = AbortSignal.any([AbortSignal.timeout(FETCH_TIMEOUT_MS), this.#closing.signal]);
    const body = form.toString();
    return readResponse(
      await dispatcher.request({ method: 'POST', origin, path: pathname + search, headers, body, signal }),
    );
  }

  #parseToken({ text }: ReceiverResponse, secret: string): Token {
    const fields = parseFields(text);
    const { access_token: token, token_type: type, expires_in: seconds } = fields;
    if (typeof token !== 'string' || token === '')
      throw new Error('cannot fetch a token: the response has no access_token');
    this.#context.redactor.add(token);
    const lifeMs = Number(seconds) > 0 ? Number(seconds) * 1000 : Infinity;
    const authorization = `${tokenType(typeof type === 'string' ? type : '')} ${token}`;
    return { authorization, secret, expiresAtMs: this.#context.now() + lifeMs };
  }
}

function isOk({ status }: ReceiverResponse): boolean {
  return status >= 200 && status < 300;
}

/** Both are form-encoded first (RFC 6749 §2.3.1). */
function basic(id: string, secret: string): string {
  return `Basic ${Buffer.from(`${formEncoded(id)}:${formEncoded(secret)}`).toString('base64')}`;
}

function formEncoded(text: string): string {
  return new URLSearchParams({ '': text }).toString().slice(1);
}

function parseFields(text: string): Readonly<Record<string, unknown>> {
  try {
    const value: unknown = JSON.parse(text);
    if (typeof value === 'object' && value !== null) return value as Record<string, unknown>;
  } catch {
    // The error below omits the body, which may contain a token.
  }
  throw new Error('cannot fetch a token: the response is not a JSON object');
}

/** Normalizes the case of `Bearer`, which is also the default. */
function tokenType(type: string): string {
  return type === '' || type.toLowerCase() === 'bearer' ? 'Bearer' : type;
}
