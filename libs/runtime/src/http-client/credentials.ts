import { describeError } from '../errors/describe-error.ts';
import { type SecretSource, secretSource } from '../secret-files/index.ts';
import type { Authenticator } from './authenticator.ts';
import { loadAwsSigner } from './load-aws-signer.ts';
import { basicAuthFromUrl, type ClientContext } from './connections.ts';
import { RequestError } from './deadline.ts';
import type { OutgoingRequest, RequestHeaders } from './exchange.ts';
import type { HttpConfig } from './http-config.ts';
import { ClientCredentials } from './oauth2.ts';

interface CustomHeader {
  readonly name: string;
  readonly values: readonly string[];
  readonly secrets: readonly SecretSource[];
}

/** Provides the authentication and the custom headers of one `http_config`. */
export class Credentials {
  readonly #context: ClientContext;
  readonly #authorization: SecretSource | undefined;
  readonly #tokens: ClientCredentials | undefined;
  readonly #custom: readonly CustomHeader[];
  readonly #loadCloud: (() => Promise<Authenticator>) | undefined;
  #cloud: Promise<Authenticator> | undefined;

  constructor(config: HttpConfig, context: ClientContext) {
    this.#context = context;
    const { oauth2, http_headers: headers = [] } = config;
    this.#tokens = oauth2 && new ClientCredentials(oauth2, context, { http2: config.enable_http2 });
    this.#authorization = authorizationSource(config);
    this.#loadCloud = cloudLoader(config, context);
    this.#custom = [...headers].map(([name, { values, secrets, files }]) => ({
      name: name.toLowerCase(),
      values,
      secrets: [
        ...secrets.map((value) => secretSource(value.reveal(), '')),
        ...files.map((file) => secretSource('', file)),
      ],
    }));
  }

  /**
   * Returns all headers for a request. User info in the URL overrides the configured credentials.
   *
   * @param trusted whether the host is the configured one or a subdomain, since other hosts get no secrets
   * @throws {RequestError} if a file cannot be read or a token cannot be fetched
   */
  async headers(request: OutgoingRequest, trusted: boolean): Promise<RequestHeaders> {
    try {
      const headers = this.#customHeaders(trusted);
      headers['user-agent'] = this.#context.userAgent;
      Object.assign(headers, request.headers);
      const authorization = basicAuthFromUrl(request.url) ?? (trusted ? await this.#configured() : undefined);
      if (authorization !== undefined) {
        this.#redactAuthorization(authorization);
        headers['authorization'] = authorization;
      } else if (trusted && this.#loadCloud !== undefined) {
        const cloud = await (this.#cloud ??= this.#loadCloud());
        Object.assign(headers, await cloud.authenticate({ ...request, headers }));
      }
      return headers;
    } catch (error) {
      throw new RequestError('credentials', describeError(error));
    }
  }

  /** Reports that a server answered these headers with 401, so that a revoked OAuth 2 token is replaced early. */
  rejected({ authorization }: RequestHeaders): void {
    if (typeof authorization === 'string') this.#tokens?.rejected(authorization.slice(authorization.indexOf(' ') + 1));
  }

  async close(): Promise<void> {
    await this.#tokens?.close();
    await (await this.#cloud)?.close();
  }

  #customHeaders(trusted: boolean): Record<string, string | string[]> {
    const headers: Record<string, string | string[]> = {};
    for (const { name, values, secrets } of this.#custom) {
      const revealed = trusted ? secrets.map((source) => source()) : [];
      for (const value of revealed) this.#context.redactor.add(value);
      for (const value of [...values, ...revealed]) {
        const earlier = headers[name];
        headers[name] = earlier === undefined ? value : [earlier, value].flat();
      }
    }
    return headers;
  }

  async #configured(): Promise<string | undefined> {
    if (this.#tokens === undefined) return this.#authorization?.();
    const { type, value } = await this.#tokens.token();
    return `${type} ${value}`;
  }

  #redactAuthorization(header: string): void {
    const credentials = header.slice(header.indexOf(' ') + 1);
    this.#context.redactor.add(credentials);
    if (!header.startsWith('Basic ')) return;
    const [, ...password] = Buffer.from(credentials, 'base64').toString('utf8').split(':');
    this.#context.redactor.add(password.join(':'));
  }
}

function authorizationSource({ basic_auth: basic, authorization }: HttpConfig): SecretSource | undefined {
  if (basic !== undefined) {
    const username = secretSource(basic.username, basic.username_file);
    const password = secretSource(basic.password?.reveal(), basic.password_file);
    return () => {
      const written = `${username()}:${password()}`;
      return `Basic ${Buffer.from(written).toString('base64')}`;
    };
  }
  if (authorization === undefined) return undefined;
  const credentials = secretSource(authorization.credentials?.reveal(), authorization.credentials_file);
  return () => `${authorization.type} ${credentials()}`;
}

/** The providers' libraries are large, so they load with the first request that needs them. */
function cloudLoader(
  { sigv4, azuread }: HttpConfig,
  context: ClientContext,
): (() => Promise<Authenticator>) | undefined {
  if (sigv4 !== undefined) return () => loadAwsSigner(sigv4, context);
  return azuread && (async () => new (await import('./azure-tokens.ts')).AzureTokens(azuread, context));
}
