import { followFile, readPemFile, readSecretFile } from '@tandem/runtime/config/text-file';
import type { buildConnector } from 'undici';

/** Credential files are reloaded when they change. */
export type RemoteWriteAuth =
  | { readonly kind: 'basic'; readonly username: string; readonly password: string }
  | { readonly kind: 'basic'; readonly username: string; readonly passwordFile: string }
  | { readonly kind: 'bearer'; readonly tokenFile: string };

/** The PEM files are read once, when the client is created. */
export interface RemoteWriteTls {
  readonly caFile?: string;
  readonly certFile?: string;
  readonly keyFile?: string;
  /** Name expected in the target's certificate. Defaults to the URL's host. */
  readonly serverName?: string;
  readonly insecureSkipVerify?: boolean;
}

/** Secrets in these options never appear in an outcome or an error. */
export interface RemoteWriteClientOptions {
  /** Credentials in the URL are sent as basic authentication unless `auth` is set. */
  readonly url: string;
  /** Request timeout, from connecting to the last byte of the response. Defaults to 30 s. */
  readonly timeoutMs?: number;
  readonly auth?: RemoteWriteAuth;
  /** Extra request headers. Protocol headers take precedence. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly tls?: RemoteWriteTls;
  /** Connections to the target. Default 16. */
  readonly maxConnections?: number;
  /** `User-Agent`; the protocol requires one. Default `tandem`. */
  readonly userAgent?: string;
  /** Wall clock, Unix ms, for a `Retry-After` that is a date. Default `Date.now`. */
  readonly now?: () => number;
}

/** Returns the `Authorization` header for the next request, if any. */
export type Authorization = () => Promise<string | undefined>;

/** Uses `auth` if it is given, and otherwise the credentials in the URL. */
export function authorizationOf(url: URL, auth: RemoteWriteAuth | undefined): Authorization {
  if (auth === undefined) {
    if (url.username === '' && url.password === '') return () => Promise.resolve(undefined);
    return fixed(basic(decodeURIComponent(url.username), decodeURIComponent(url.password)));
  }
  if ('password' in auth) return fixed(basic(auth.username, auth.password));
  if (auth.kind === 'basic') {
    const secret = followFile(auth.passwordFile, readSecretFile);
    return async () => basic(auth.username, await secret());
  }
  const secret = followFile(auth.tokenFile, readSecretFile);
  return async () => `Bearer ${await secret()}`;
}

function fixed(header: string): Authorization {
  return () => Promise.resolve(header);
}

function basic(username: string, password: string): string {
  return `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`;
}

/** @throws Error if a PEM file cannot be read */
export function connectOptions(tls: RemoteWriteTls, timeoutMs: number): buildConnector.BuildOptions {
  return {
    timeout: timeoutMs,
    rejectUnauthorized: tls.insecureSkipVerify !== true,
    ...(tls.serverName === undefined ? {} : { servername: tls.serverName }),
    ...(tls.caFile === undefined ? {} : { ca: readPemFile(tls.caFile) }),
    ...(tls.certFile === undefined ? {} : { cert: readPemFile(tls.certFile) }),
    ...(tls.keyFile === undefined ? {} : { key: readPemFile(tls.keyFile) }),
  };
}
