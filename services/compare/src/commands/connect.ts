// Creates a query client for each server that the user names, with that server's HTTP settings and tenant.
import { CommandExit } from '@tandem/admin/command-exit';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { printable } from '@tandem/admin/text/words';
import type { Label } from '@tandem/prometheus/series';
import { QueryClient } from '@tandem/query-api';
import { readHttpFile } from '@tandem/query-api/http-file';
import { withUserInfo } from '@tandem/remote-write/client';
import { changedKeys } from '@tandem/runtime/config';
import { readTextFile } from '@tandem/runtime/config/text-file';
import type { HttpConfig } from '@tandem/runtime/http-client';

import type { COMPARE } from './parameters.ts';

const API_PATH = /\/api\/v1\/(?:write|push|receive|query)\/?$/u;
const TENANT_HEADER = 'x-scope-orgid';

interface Endpoint {
  readonly url: URL;
  readonly http: HttpConfig;
  /** The tenant of the flag, which replaces that of the file. */
  readonly tenant: string | undefined;
}

export function connect(
  args: Arguments<typeof COMPARE>,
  version: string,
  signal: AbortSignal,
): readonly { readonly name: string; readonly client: QueryClient }[] {
  const given = args.servers.map(named).map(({ name, value }, at) => {
    const url = URL.parse(value);
    // The error does not quote the URL, because it may contain a password.
    if (url === null || !/^https?:$/u.test(url.protocol))
      throw CommandExit.usage(`server ${at + 1}: expected an http or https URL such as store=http://victoria:8428`);
    if (API_PATH.test(url.pathname))
      throw CommandExit.usage(`server ${at + 1}: expected the part of its query URL before /api/v1/query`);
    return { name: name || url.host, url };
  });
  const names = given.map(({ name }) => name);
  const repeated = names.find((name, at) => names.indexOf(name) !== at);
  if (repeated !== undefined)
    throw CommandExit.usage(`two servers are called ${repeated}: name them, as in old=<url> new=<url>`);
  const files = perServer('--http.config.file', args.httpFiles, names);
  const tenants = perServer('--tenant', args.tenants, names);
  const endpoints = given.map(({ name, url }, at) => {
    const { http, timeoutMs } = readHttpFile(files[at], '--http.config.file');
    const tenant = tenants[at];
    return { name, url, timeoutMs, tenant, http: tenant === undefined ? http : withoutTenant(http) };
  });
  for (const [at, endpoint] of endpoints.entries()) {
    const same = endpoints.slice(0, at).find((other) => isSame(endpoint, other));
    if (same !== undefined)
      throw CommandExit.usage(
        `${same.name} and ${endpoint.name} are the same server and tenant, so comparing them proves nothing`,
      );
  }
  return endpoints.map(({ name, url, http, timeoutMs, tenant }) => {
    const client = new QueryClient({
      url,
      http,
      timeoutMs,
      signal,
      urlName: 'the URL',
      headers: tenant === undefined ? {} : { [TENANT_HEADER]: tenant },
      userAgent: `tandem/${version}`,
      now: Date.now,
      onRetry: (problem) => process.stderr.write(`warning: ${name}: ${printable(problem)}\n`),
    });
    return { name, client };
  });
}

function withoutTenant(http: HttpConfig): HttpConfig {
  const headers = [...(http.http_headers ?? [])].filter(([name]) => name.toLowerCase() !== TENANT_HEADER);
  return { ...http, http_headers: new Map(headers) };
}

/** Where no header names a tenant, a gateway may choose one by the credentials. */
function isSame(a: Endpoint, b: Endpoint): boolean {
  if (placeOf(a.url) !== placeOf(b.url) || tenantOf(a) !== tenantOf(b)) return false;
  return tenantOf(a) !== '' || changedKeys(settingsOf(a), settingsOf(b)).length === 0;
}

/** VictoriaMetrics has the same API with and without `/prometheus`. */
function placeOf({ protocol, host, pathname, search }: URL): string {
  const path = pathname.replace(/(?:\/prometheus)?\/*$/u, '');
  return protocol + host.replace(/^(?:localhost|\[::1\])(?=:|$)/u, '127.0.0.1') + path + search;
}

function tenantOf({ tenant, http }: Endpoint): string {
  const inFile = [...(http.http_headers ?? [])]
    .filter(([name]) => name.toLowerCase() === TENANT_HEADER)
    .flatMap(([, { values, secrets, files }]) => [
      ...values,
      ...secrets.map((secret) => secret.reveal()),
      ...files.map((file) => readTextFile(file).trim()),
    ]);
  return tenant ?? inFile.join();
}

function settingsOf({ url, http }: Endpoint): unknown {
  return { ...withUserInfo(http, url), http_headers: Object.fromEntries(http.http_headers ?? []) };
}

/** A value without a server's name is for all servers that have none of their own. */
function perServer(
  flag: string,
  texts: readonly string[],
  servers: readonly string[],
): readonly (string | undefined)[] {
  const values = new Map<string, string>();
  for (const { name, value } of texts.map(named)) {
    if (name !== '' && !servers.includes(name))
      throw CommandExit.usage(`${flag}: no server is called ${name}; there are ${servers.join(', ')}`);
    if (values.has(name) || value === '')
      throw CommandExit.usage(
        `${flag}: expected one value for each server, as in ${flag} ${servers.at(-1) ?? ''}=<value>`,
      );
    values.set(name, value);
  }
  return servers.map((server) => values.get(server) ?? values.get(''));
}

/** Splits `name=value`. The name is empty if there is none. */
export function named(text: string): Label {
  const [, name = '', value = text] = /^([\w.:-]+)=(.*)$/su.exec(text) ?? [];
  return { name, value };
}
