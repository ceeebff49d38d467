import { describeError } from '../errors/describe-error.ts';
import { type ClientContext, Connections } from './connections.ts';
import { withDeadline } from './deadline.ts';
import type { OAuth2Config } from './http-config.ts';
import { JWT_BEARER, signAssertion } from './jwt-bearer.ts';
import { type HttpResponse, oneLine } from './response.ts';

const FETCH_TIMEOUT_MS = 30_000;

export interface Token {
  /** The scheme for the `Authorization` header. */
  readonly type: string;
  readonly value: string;
  /** Unix ms, or infinity if the lifetime is unknown. */
  readonly expiresAtMs: number;
}

/** A failed token request. Its message contains no secrets. */
class TokenError extends Error {
  override readonly name = 'TokenError';
  /** False if the server rejected the request, so that repeating it will not help. */
  readonly retryable: boolean;

  constructor(cause: string, retryable = true) {
    super(`cannot fetch a token: ${cause}`);
    this.retryable = retryable;
  }
}

/** The part of the request that carries the client ID and secret, or an assertion signed with the secret. */
type Style = 'header' | 'body' | 'assertion';

/** Requests tokens with the client credentials grant (RFC 6749 §4.4) or the JWT bearer grant (RFC 7523). */
export class TokenEndpoint {
  readonly #config: OAuth2Config;
  readonly #context: ClientContext;
  readonly #connections: Connections;
  /** The style that worked. Like Go's client, the first fetch tries the header and then the body. */
  #style: Style | undefined;

  constructor(config: OAuth2Config, context: ClientContext, http2: boolean) {
    this.#config = config;
    this.#context = context;
    if (config.grant_type === JWT_BEARER) this.#style = 'assertion';
    this.#connections = new Connections({ proxy: config, tls: config.tls_config, http2, ...context });
  }

  /** @throws {TokenError} */
  async fetch(secret: string): Promise<Token> {
    const { redactor } = this.#context;
    for (const form of [secret, formEncoded(secret), basic(this.#config.client_id, secret)]) redactor.add(form);
    redactor.addTokensOf(new URL(this.#config.token_url), this.#config.endpoint_params.values());
    let failure = '';
    let retryable = false;
    for (const style of this.#style === undefined ? (['header', 'body'] as const) : [this.#style]) {
      const response = await this.#requestToken(style, secret).catch((error: unknown) => {
        throw new TokenError(redactor.redact(describeError(error)));
      });
      const { status, text } = response;
      if (status >= 200 && status < 300) {
        this.#style = style;
        return this.#parseToken(text);
      }
      failure = `the server answered ${status}: ${oneLine(redactor.redact(text))}`;
      retryable ||= status >= 500 || status === 408 || status === 429;
    }
    throw new TokenError(failure, retryable);
  }

  /** Aborts any fetch in flight and closes the connections. */
  async close(): Promise<void> {
    await this.#connections.destroy();
  }

  async #requestToken(style: Style, secret: string): Promise<HttpResponse> {
    const { client_id: id, scopes, token_url: tokenUrl, endpoint_params: params } = this.#config;
    const form = new URLSearchParams({ grant_type: style === 'assertion' ? JWT_BEARER : 'client_credentials' });
    if (scopes.length > 0) form.set('scope', scopes.join(' '));
    for (const [name, value] of params) form.set(name, value);
    const headers: Record<string, string> = {
      'content-type': 'application/x-www-form-urlencoded',
      'user-agent': this.#context.userAgent,
    };
    if (style === 'header') headers['authorization'] = `Basic ${basic(id, secret)}`;
    else if (style === 'assertion') {
      const assertion = signAssertion(this.#config, secret, this.#context.now());
      this.#context.redactor.add(assertion);
      form.set('assertion', assertion);
    } else {
      form.set('client_id', id);
      form.set('client_secret', secret);
    }
    form.sort();
    const request = { url: new URL(tokenUrl), method: 'POST', headers, body: form.toString() };
    return withDeadline({ timeoutMs: FETCH_TIMEOUT_MS }, (deadline) => this.#connections.send(request, deadline));
  }

  #parseToken(text: string): Token {
    const fields = parseObject(text);
    // The errors omit the body, which may contain a token.
    if (fields === undefined) throw new TokenError('the response is not a JSON object');
    const { access_token: value, token_type: type, expires_in: seconds } = fields;
    if (typeof value !== 'string' || value === '') throw new TokenError('the response has no access_token');
    this.#context.redactor.add(value);
    const expiresAtMs = Number(seconds) > 0 ? this.#context.now() + Number(seconds) * 1000 : jwtExpiryMs(value);
    return { type: tokenType(typeof type === 'string' ? type : ''), value, expiresAtMs };
  }
}

/** Returns a token's unverified `exp` claim in Unix ms, or infinity if it is not a JWT or has none. */
export function jwtExpiryMs(token: string): number {
  const [, claims = ''] = token.split('.');
  const seconds = parseObject(Buffer.from(claims, 'base64url').toString())?.['exp'];
  return typeof seconds === 'number' ? seconds * 1000 : Infinity;
}

/** Both are form-encoded first (RFC 6749 §2.3.1). */
function basic(id: string, secret: string): string {
  return Buffer.from(`${formEncoded(id)}:${formEncoded(secret)}`).toString('base64');
}

function formEncoded(text: string): string {
  return new URLSearchParams({ '': text }).toString().slice(1);
}

function parseObject(text: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : undefined;
  } catch {
    return undefined;
  }
}

/** Normalizes the case of `Bearer`, which is also the default. */
function tokenType(type: string): string {
  return type === '' || type.toLowerCase() === 'bearer' ? 'Bearer' : type;
}
