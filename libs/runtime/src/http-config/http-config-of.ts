import type { z } from 'zod';

import type { ConfigOf } from '../config/index.ts';
import type { HttpConfig, OAuth2Config } from '../http-client/index.ts';
import type { proxyKeys } from './connection.ts';
import type { httpKeys } from './http-keys.ts';

type ProxyKey = keyof typeof proxyKeys;
type HttpKeys = Omit<ConfigOf<z.ZodObject<typeof httpKeys>>, 'remote_timeout' | 'timeout'>;

/** Converts a target's HTTP keys for the client, resolving those that have two names. */
export function httpConfigOf(target: HttpKeys): HttpConfig {
  const { basic_auth, oauth2, sigv4, azuread, follow_redirects, enable_http2 } = target;
  return {
    basic_auth,
    authorization: target.authorization ?? bearerToken(target),
    oauth2: oauth2 && oauth2Config(oauth2),
    sigv4,
    azuread,
    http_headers: allHeaders(target),
    tls_config: target.tls_config ?? {},
    ...proxyConfig(target),
    follow_redirects,
    enable_http2,
  };
}

function bearerToken({ bearer_token: token, bearer_token_file: file }: HttpKeys): HttpConfig['authorization'] {
  return (token ?? file) === undefined ? undefined : { type: 'Bearer', credentials: token, credentials_file: file };
}

/** `headers` often holds API keys, so its values count as secrets. */
function allHeaders({ headers, http_headers: lists = {} }: HttpKeys): HttpConfig['http_headers'] {
  const all = new Map(Object.entries(lists));
  for (const [name, value] of Object.entries(headers)) {
    const { values = [], secrets = [], files = [] } = all.get(name) ?? {};
    all.set(name, { values, secrets: [value, ...secrets], files });
  }
  return all;
}

function oauth2Config(config: NonNullable<HttpKeys['oauth2']>): OAuth2Config {
  return {
    ...config,
    ...proxyConfig(config),
    token_url: config.token_url.href,
    claims: new Map(Object.entries(config.claims ?? {})),
    endpoint_params: new Map(Object.entries(config.endpoint_params).map(([name, value]) => [name, value.reveal()])),
    tls_config: config.tls_config ?? {},
  };
}

function proxyConfig(config: Pick<HttpKeys, ProxyKey>): Required<Pick<HttpConfig, ProxyKey>> {
  return {
    proxy_url: config.proxy_url?.reveal(),
    no_proxy: config.no_proxy,
    proxy_from_environment: config.proxy_from_environment,
    proxy_connect_header: new Map(Object.entries(config.proxy_connect_header ?? {})),
  };
}
