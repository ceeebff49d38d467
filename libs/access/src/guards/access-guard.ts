import type { SecretFiles } from '@tandem/runtime/secret-files';
import type { Admission, RequestHead, ServerSecurity } from '@tandem/runtime/server';

import { kindOf, type RequestKind } from '../requests/request-kind.ts';
import { UNAUTHORIZED } from '../users/basic-auth.ts';
import { type Refusal, refused } from '../users/credentials.ts';
import { type AccessConfig, decide, hasRoles, type Identity, needsTenant, takesToken } from '../users/roles.ts';
import { Tokens } from '../users/tokens.ts';
import type { WebFile } from './web-file.ts';

const NO_USERS = refused(
  401,
  'there are tokens in ingest.credentials, so this path needs a user: add one in web.config_file. ' +
    'For /metrics, a token with any_tenant will do, or "web: { open_metrics: true }"',
  { 'www-authenticate': 'Bearer realm="tandem"' },
);

interface AccessGuardOptions {
  readonly access: AccessConfig;
  readonly web: WebFile | undefined;
  /** The path under which the server has its routes. */
  readonly routePrefix?: string;
}

/**
 * Finds out who sent a request, and does what `decide` says. Like an authenticating gateway, it sets the tenant header
 * that the route sees.
 */
export class AccessGuard implements ServerSecurity {
  readonly tls: ServerSecurity['tls'];
  readonly #access: AccessConfig;
  readonly #web: WebFile | undefined;
  readonly #routePrefix: string;
  readonly #tokens: Tokens;
  /** Where some users are limited, removing the last user must not open the server to everyone. */
  readonly #needsUser: boolean;
  readonly #noCredentials: Refusal;

  /** @throws {TandemError} `TANDEM_SERVER_CREDENTIALS` if a token file is invalid */
  constructor({ access, web, routePrefix = '' }: AccessGuardOptions) {
    const { credentials } = access.ingest;
    this.tls = web?.tls;
    this.#access = access;
    this.#web = web;
    this.#routePrefix = routePrefix;
    this.#tokens = new Tokens(credentials);
    const hasTenantUsers = credentials.some(({ username }) => username !== undefined);
    const hasTokens = credentials.some(({ username }) => username === undefined);
    this.#needsUser = hasRoles(access) || (hasTenantUsers && web?.hasUsers === true);
    const schemes = [...(this.#needsUser ? ['Basic'] : []), ...(hasTokens ? ['Bearer'] : [])];
    const challenge = schemes.map((scheme) => `${scheme} realm="tandem"`).join(', ');
    this.#noCredentials = refused(401, 'tenant credentials are required', { 'www-authenticate': challenge });
  }

  headers(): Readonly<Record<string, string>> {
    return this.#web?.headers() ?? {};
  }

  secretFiles(): readonly SecretFiles[] {
    return [...(this.#web?.secretFiles() ?? []), ...this.#tokens.files];
  }

  get asksForPassword(): boolean {
    return this.#needsUser || this.#web?.hasUsers === true;
  }

  /** What is valid in the web configuration, but probably not meant. */
  get warnings(): readonly string[] {
    return this.#web?.warnings ?? [];
  }

  async admit(request: RequestHead): Promise<Admission> {
    const { headers } = request;
    const kind = kindOf(request, this.#routePrefix);
    const identity = await this.#identify(request, kind);
    if ('outcome' in identity) return identity;
    const header = this.#access.ingest.tenant_header.toLowerCase();
    const decision = decide(this.#access, identity, kind, String(headers[header] ?? ''));
    if (decision.outcome === 'unknown') return this.#unauthorized(kind);
    if (decision.outcome === 'forbidden') return refused(403, decision.reason);
    const { tenant } = decision;
    const user = identity.is === 'user' ? identity.user : undefined;
    return {
      outcome: 'admitted',
      headers: tenant === undefined ? headers : { ...headers, [header]: tenant },
      user,
      tenant,
    };
  }

  #unauthorized(kind: RequestKind): Refusal {
    if (needsTenant(this.#access, kind)) return this.#noCredentials;
    if (this.asksForPassword) return UNAUTHORIZED;
    return kind === 'alerts' ? this.#noCredentials : NO_USERS;
  }

  /** Returns a refusal if a password cannot be checked at present. */
  async #identify(request: RequestHead, kind: RequestKind): Promise<Identity | Refusal> {
    const { authorization } = request.headers;
    const [, token] = /^bearer +(\S+)$/iu.exec(authorization ?? '') ?? [];
    const credentials = token !== undefined && takesToken(kind) ? await this.#tokens.credentialsOf(token) : [];
    if (credentials.length > 0) return { is: 'token', credentials };
    const auth = await this.#web?.authenticate(request);
    if (auth?.outcome === 'user') return { is: 'user', user: auth.user };
    if (auth?.outcome === 'refused' && auth.response.status !== 401) return auth;
    if (auth?.outcome !== 'refused' && !this.#needsUser) return { is: 'anybody' };
    return { is: authorization === undefined ? 'anonymous' : 'impostor' };
  }
}
