import {
  always,
  anyValue,
  type AnyValue,
  flag,
  list,
  mapOf,
  omitEmpty,
  optional,
  optionalStruct,
  type Refuse,
  struct,
  type StructOf,
  text,
  textMap,
  texts,
  type Type,
} from '@tandem/go/yaml';

import { countSet } from './secret.ts';
import { tlsConfig } from './tls.ts';
import { proxyUrl, secret, secretLists } from './values.ts';

/** Headers that the client sets itself or that affect the connection. */
const RESERVED_HEADERS: ReadonlySet<string> = new Set([
  'Authorization',
  'Host',
  'Content-Encoding',
  'Content-Length',
  'Content-Type',
  'User-Agent',
  'Connection',
  'Keep-Alive',
  'Proxy-Authenticate',
  'Proxy-Authorization',
  'Www-Authenticate',
  'Accept-Encoding',
  'X-Prometheus-Remote-Write-Version',
  'X-Prometheus-Remote-Read-Version',
  'X-Prometheus-Scrape-Timeout-Seconds',
  'X-Amz-Date',
  'X-Amz-Security-Token',
  'X-Amz-Content-Sha256',
]);

const header = struct({
  name: 'http_headers',
  fields: { values: omitEmpty(texts), secrets: omitEmpty(list(secret)), files: omitEmpty(texts) },
});

export type HeaderValues = StructOf<(typeof header)['fields']>;

export const headers: Type<ReadonlyMap<string, HeaderValues> | undefined> = optional(mapOf<HeaderValues>(header));

function checkReservedHeaders(named: ReadonlyMap<string, HeaderValues> | undefined, refuse: Refuse): void {
  for (const name of named?.keys() ?? []) {
    const canonical = canonicalHeader(name);
    if (RESERVED_HEADERS.has(canonical)) refuse(`setting header "${canonical}" is not allowed`, 'http_headers');
  }
}

/** Converts a header name to the form `X-Request-Id`. Invalid names are returned unchanged. */
export function canonicalHeader(name: string): string {
  if (!/^[\w!#$%&'*+\-.^`|~]*$/.test(name)) return name;
  return name
    .split('-')
    .map((part) => part.charAt(0).toUpperCase() + part.slice(1).toLowerCase())
    .join('-');
}

const JWT_BEARER = 'urn:ietf:params:oauth:grant-type:jwt-bearer';
const SIGNATURES: ReadonlySet<string> = new Set(['RS256', 'RS384', 'RS512']);
const ONE_OF_AUTH = 'at most one of basic_auth, oauth2 & authorization must be configured';

const proxyFields = {
  proxy_url: omitEmpty(proxyUrl),
  no_proxy: omitEmpty(text),
  proxy_from_environment: omitEmpty(flag),
  proxy_connect_header: omitEmpty(secretLists),
};

const basicAuth = struct({
  name: 'basic_auth',
  fields: {
    username: omitEmpty(text),
    username_file: omitEmpty(text),
    username_ref: omitEmpty(text),
    password: omitEmpty(secret),
    password_file: omitEmpty(text),
    password_ref: omitEmpty(text),
  },
});

const authorization = struct({
  name: 'authorization',
  fields: {
    type: omitEmpty(text),
    credentials: omitEmpty(secret),
    credentials_file: omitEmpty(text),
    credentials_ref: omitEmpty(text),
  },
});

/** Free-form JWT claims. */
const claims: Type<ReadonlyMap<string, AnyValue>> = mapOf(anyValue);

const oauth2 = struct({
  name: 'oauth2',
  fields: {
    client_id: omitEmpty(text),
    client_secret: omitEmpty(secret),
    client_secret_file: omitEmpty(text),
    client_secret_ref: omitEmpty(text),
    client_certificate_key_id: omitEmpty(text),
    client_certificate_key: omitEmpty(secret),
    client_certificate_key_file: omitEmpty(text),
    client_certificate_key_ref: omitEmpty(text),
    grant_type: omitEmpty(text),
    signature_algorithm: omitEmpty(text),
    iss: omitEmpty(text),
    audience: omitEmpty(text),
    claims: omitEmpty(claims),
    scopes: omitEmpty(texts),
    token_url: omitEmpty(text),
    endpoint_params: omitEmpty(textMap),
    tls_config: omitEmpty(tlsConfig),
    ...proxyFields,
  },
  check: (value, refuse) => checkProxy(value, refuse),
});

const httpFields = {
  basic_auth: omitEmpty(optionalStruct(basicAuth)),
  authorization: omitEmpty(optionalStruct(authorization)),
  oauth2: omitEmpty(optionalStruct(oauth2)),
  bearer_token: omitEmpty(secret),
  bearer_token_file: omitEmpty(text),
  tls_config: omitEmpty(tlsConfig),
  follow_redirects: always(flag, true),
  enable_http2: always(flag, true),
  ...proxyFields,
  http_headers: omitEmpty(headers),
};

export type HttpConfig = StructOf<typeof httpFields>;

export const httpConfig = struct({
  name: 'http_config',
  fields: httpFields,
  finish: (value, refuse) => {
    checkBearer(value, refuse);
    if (value.basic_auth !== undefined) checkBasicAuth(value.basic_auth, refuse);
    checkAuthorization(value, refuse);
    if (value.oauth2 !== undefined) checkOAuth2(value.oauth2, refuse);
    checkProxy(value, refuse);
    checkReservedHeaders(value.http_headers, refuse);
    return withAuthorization(value);
  },
});

export function defaultHttpConfig(): HttpConfig {
  return httpConfig.initial();
}

function checkBearer(value: HttpConfig, refuse: Refuse): void {
  const tokenCount = countSet(value.bearer_token, value.bearer_token_file);
  if (tokenCount > 1) refuse('at most one of bearer_token & bearer_token_file must be configured', 'bearer_token');
  if (tokenCount === 0 || (value.basic_auth === undefined && value.oauth2 === undefined)) return;
  refuse('at most one of basic_auth, oauth2, bearer_token & bearer_token_file must be configured');
}

function checkBasicAuth(value: StructOf<(typeof basicAuth)['fields']>, refuse: Refuse): void {
  if (countSet(value.username, value.username_file, value.username_ref) > 1) {
    refuse('at most one of basic_auth username, username_file & username_ref must be configured', 'basic_auth');
  }
  if (countSet(value.password, value.password_file, value.password_ref) > 1) {
    refuse('at most one of basic_auth password, password_file & password_ref must be configured', 'basic_auth');
  }
}

function checkAuthorization(value: HttpConfig, refuse: Refuse): void {
  const { authorization: auth, basic_auth: basic, oauth2: tokens } = value;
  if (basic !== undefined && tokens !== undefined) refuse(ONE_OF_AUTH);
  if (auth === undefined) return;
  if (countSet(value.bearer_token, value.bearer_token_file) > 0) {
    refuse('authorization is not compatible with bearer_token & bearer_token_file', 'authorization');
  }
  if (countSet(auth.credentials, auth.credentials_file, auth.credentials_ref) > 1) {
    refuse('at most one of authorization credentials & credentials_file must be configured', 'authorization');
  }
  if (auth.type.trim().toLowerCase() === 'basic') {
    refuse('authorization type cannot be set to "basic", use "basic_auth" instead', 'authorization');
  }
  if (basic !== undefined || tokens !== undefined) refuse(ONE_OF_AUTH, 'authorization');
}

function checkOAuth2(value: StructOf<(typeof oauth2)['fields']>, refuse: Refuse): void {
  if (value.client_id === '') refuse('oauth2 client_id must be configured', 'oauth2');
  if (value.token_url === '') refuse('oauth2 token_url must be configured', 'oauth2');
  if (value.grant_type === JWT_BEARER) {
    const { client_certificate_key: key, client_certificate_key_file: file, client_certificate_key_ref: ref } = value;
    if (countSet(key, file, ref) > 1) {
      refuse(
        `at most one of oauth2 client_certificate_key, client_certificate_key_file & client_certificate_key_ref must be configured using grant-type=${JWT_BEARER}`,
        'oauth2',
      );
    }
    if (value.signature_algorithm !== '' && !SIGNATURES.has(value.signature_algorithm)) {
      refuse('valid signature algorithms are RS256, RS384 and RS512', 'oauth2');
    }
  } else if (countSet(value.client_secret, value.client_secret_file, value.client_secret_ref) > 1) {
    refuse(
      'at most one of oauth2 client_secret, client_secret_file & client_secret_ref must be configured using grant-type=client_credentials',
      'oauth2',
    );
  }
}

function checkProxy(value: StructOf<typeof proxyFields>, refuse: Refuse): void {
  const { proxy_url: url, proxy_from_environment: fromEnvironment, no_proxy: no, proxy_connect_header: header } = value;
  if (header.size > 0 && !fromEnvironment && url === undefined) {
    refuse(
      'if proxy_connect_header is configured, proxy_url or proxy_from_environment must also be configured',
      'proxy_connect_header',
    );
  }
  if (fromEnvironment && url !== undefined) {
    refuse('if proxy_from_environment is configured, proxy_url must not be configured', 'proxy_url');
  }
  if (no === '' || (!fromEnvironment && url !== undefined)) return;
  if (fromEnvironment) refuse('if proxy_from_environment is configured, no_proxy must not be configured', 'no_proxy');
  else refuse('if no_proxy is configured, proxy_url must also be configured', 'no_proxy');
}

/** Defaults the authorization type to Bearer, and converts `bearer_token` into an `authorization`. */
function withAuthorization(value: HttpConfig): HttpConfig {
  const auth = value.authorization;
  if (auth !== undefined) {
    const type = auth.type.trim();
    return { ...value, authorization: { ...auth, type: type === '' ? 'Bearer' : type } };
  }
  if (countSet(value.bearer_token, value.bearer_token_file) === 0) return value;
  const credentials = value.bearer_token;
  const bearer = { ...authorization.zero(), type: 'Bearer', credentials, credentials_file: value.bearer_token_file };
  return { ...value, authorization: bearer, bearer_token: secret.zero(), bearer_token_file: '' };
}
