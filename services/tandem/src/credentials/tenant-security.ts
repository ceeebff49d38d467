import { type IncomingHttpHeaders } from 'node:http';

import { TandemError } from '@tandem/runtime/errors';
import { type Admission, type HttpResponse, type RequestHead, type ServerSecurity } from '@tandem/runtime/server';
import { type Logger } from '@tandem/runtime/telemetry';

import { type TandemConfig } from '../config/schema.ts';
import { type WebSecurity } from '../web-config/web-security.ts';
import { digestOf, TokenFile } from './token-file.ts';

/** Routes that are about the data of one tenant. */
const TENANT_ROUTES: ReadonlySet<string | undefined> = new Set(['/api/v1/write', '/federate']);

/** Where credentials come from, and what they are for. */
export interface TenantSecurityOptions {
  readonly ingest: Pick<TandemConfig['ingest'], 'credentials' | 'tenant_header'>;
  /** Users, and who may ask for everything else. */
  readonly web: WebSecurity | undefined;
  readonly logger: Logger;
}

type Credential = TandemConfig['ingest']['credentials'][number];

/** A credential that is a token. */
interface TokenCredential extends Credential {
  readonly file: TokenFile;
}

/**
 * Tells the tenant of a request from its credential, and puts it into the header that routes take it from, as a gateway in
 * front would. A token opens what is of a tenant, and nothing else; users of the web configuration open everything, as without tenants.
 */
export class TenantSecurity implements ServerSecurity {
  readonly tls: ServerSecurity['tls'];
  readonly #web: WebSecurity | undefined;
  readonly #users: readonly Credential[];
  readonly #tokens: readonly TokenCredential[];
  readonly #header: string;
  readonly #unauthorized: Admission;

  /** @throws {TandemError} `TANDEM_SERVER_CREDENTIALS` where there is no such user, or a file has no token */
  constructor({ ingest, web, logger }: TenantSecurityOptions) {
    const { credentials, tenant_header: header } = ingest;
    this.tls = web?.tls;
    this.#web = web;
    this.#header = header.toLowerCase();
    this.#users = credentials.filter(({ username }) => username !== undefined);
    this.#tokens = credentials.flatMap((credential) => {
      const { bearer_token_file: file } = credential;
      return file === undefined ? [] : [{ ...credential, file: new TokenFile(file, logger) }];
    });
    for (const { username = '' } of this.#users) refuseUnknown(username, web);
    const schemes = [...(this.#users.length > 0 ? ['Basic'] : []), ...(this.#tokens.length > 0 ? ['Bearer'] : [])];
    const challenge = schemes.map((scheme) => `${scheme} realm="tandem"`).join(', ');
    this.#unauthorized = refused(401, 'the credentials of a tenant are needed', { 'www-authenticate': challenge });
  }

  headers(): Readonly<Record<string, string>> {
    return this.#web?.headers() ?? {};
  }

  async admit(request: RequestHead): Promise<Admission> {
    const { headers, route } = request;
    if (!TENANT_ROUTES.has(route)) return this.#web?.admit(request) ?? { outcome: 'admitted', headers };
    const credentials = this.#byToken(headers) ?? (await this.#byPassword(headers));
    return 'outcome' in credentials ? credentials : this.#asTenant(headers, credentials);
  }

  /** What the token of a request is listed as; `undefined`: it has none. */
  #byToken({ authorization = '' }: IncomingHttpHeaders): readonly Credential[] | Admission | undefined {
    const [, token] = /^bearer +(\S+)$/iu.exec(authorization) ?? [];
    if (token === undefined) return undefined;
    const credentials = this.#credentialsOf(token);
    return credentials.length === 0 ? this.#unauthorized : credentials;
  }

  /** Files are looked at where the answer depends on it: that of a token that is known, and all for one that is not. */
  #credentialsOf(token: string): readonly TokenCredential[] {
    const digest = digestOf(token);
    const found = this.#credentialsWith(digest);
    if (found.length > 0 && !found.some(({ file }) => file.refresh())) return found;
    for (const { file } of this.#tokens) file.refresh();
    return this.#credentialsWith(digest);
  }

  #credentialsWith(digest: Buffer): readonly TokenCredential[] {
    return this.#tokens.filter(({ file }) => file.has(digest));
  }

  /** What the user of a request is listed as. */
  async #byPassword(headers: IncomingHttpHeaders): Promise<readonly Credential[] | Admission> {
    const asking = await this.#web?.authenticate(headers);
    if (asking?.outcome === 'refused' && asking.response.status !== 401) return asking;
    if (asking?.outcome !== 'user') return this.#unauthorized;
    const credentials = this.#users.filter(({ username }) => username === asking.user);
    return credentials.length === 0 ? refused(403, 'the user has no tenant') : credentials;
  }

  #asTenant(headers: IncomingHttpHeaders, credentials: readonly Credential[]): Admission {
    if (credentials.some(({ any_tenant: any }) => any)) return { outcome: 'admitted', headers };
    const named = headers[this.#header] ?? '';
    const credential = named === '' ? credentials[0] : credentials.find(({ tenant }) => tenant === named);
    if (credential === undefined)
      return refused(403, `the credentials are not of the tenant that ${this.#header} names`);
    return { outcome: 'admitted', headers: { ...headers, [this.#header]: credential.tenant } };
  }
}

function refused(status: number, why: string, headers: HttpResponse['headers'] = {}): Admission {
  return { outcome: 'refused', response: { status, headers, body: `${why}\n` } };
}

function refuseUnknown(username: string, web: WebSecurity | undefined): void {
  if (web?.hasUser(username) === true) return;
  const problem = web === undefined ? 'web.config_file, where users have their passwords, is not set' : 'no such user';
  throw new TandemError(
    'TANDEM_SERVER_CREDENTIALS',
    `cannot use the user "${username}" of ingest.credentials: ${problem}`,
  );
}
