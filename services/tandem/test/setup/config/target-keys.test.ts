import { describe, expect, it } from '@jest/globals';
import { targetSettings } from '@tandem/forward';
import { parseConfig, printConfig } from '@tandem/runtime/config';

import { configFromText } from '../../../src/setup/config/load.ts';
import { tandemSchema } from '../../../src/setup/config/schema.ts';
import { targetWarnings } from '../../../src/setup/config/target-warnings.ts';

const APP = 'client_id: 11111111-1111-1111-1111-111111111111, tenant_id: t';
const JWT = 'client_id: c, token_url: "http://idp", grant_type: "urn:ietf:params:oauth:grant-type:jwt-bearer"';
const parse = (keys: string) => configFromText(`forward: { targets: [{ url: "http://store", ${keys} }] }`);

describe('the HTTP keys of a target', () => {
  it.each([
    ['bearer_token: t, sigv4: {}', 'sigv4: expected only one of bearer_token and sigv4'],
    ['basic_auth: { username: u, username_file: f }', 'basic_auth.username_file: expected only one of'],
    ['authorization: { type: basic, credentials: c }', 'authorization.type: expected one word other than Basic'],
    ['authorization: { type: Token }', 'authorization: expected one of credentials'],
    ['oauth2: { client_id: c }', 'oauth2.token_url: is missing'],
    ['tls_config: { cert_file: c }', 'tls_config.cert_file: expected key_file or key together with'],
    ['tls_config: { ca: nonsense }', 'tls_config: cannot use ca, cert or key as PEM'],
    ['tls_config: { min_version: TLS13, max_version: TLS12 }', 'tls_config.max_version: expected at least'],
    ['no_proxy: store', 'no_proxy: expected proxy_url'],
    ['proxy_url: "socks4://proxy"', 'proxy_url: expected a URL of http, https'],
    ['proxy_url: "http://proxy", proxy_from_environment: true', 'proxy_from_environment: expected only one of'],
    ['headers: { Content-Length: "5" }', 'headers.Content-Length: cannot send this header'],
    ['headers: { a b: c }', 'headers.a b: not a valid header name'],
    ['headers: { a: "b\\nc: d" }', 'headers.a: expected a header value'],
    ['headers: { a: [b] }', 'headers.a: expected text'],
    ['http_headers: { a: { files: [/missing] } }', 'http_headers.a.files[0]: cannot read the file'],
    ['sigv4: { access_key: a }', 'sigv4.access_key: expected secret_key'],
    ['sigv4: { external_id: a }', 'sigv4.external_id: expected role_arn'],
    ['azuread: {}', 'azuread: expected one of managed_identity'],
    ['azuread: { sdk: {}, managed_identity: {} }', 'azuread.sdk: expected only one of'],
    [
      `azuread: { certificate: { ${APP}, certificate_path: a.pfx } }`,
      'azuread.certificate.certificate_path: expected PEM',
    ],
    [
      `azuread: { certificate: { ${APP}, certificate_path: /missing } }`,
      'azuread.certificate.certificate_path: cannot read',
    ],
    ['start_from: soon', 'start_from: expected oldest, now, an age'],
    ['start_from: "3600"', 'start_from: expected oldest, now, an age'],
    ['google_iam: {}', 'google_iam: not supported: keep an access token'],
    [`oauth2: { ${JWT} }`, 'oauth2.grant_type: expected client_certificate_key'],
    ['queue_config: { sample_age_limit: soon }', 'queue_config.sample_age_limit: expected a duration'],
  ])('reject %s', (keys, message) => {
    expect(() => parse(keys)).toThrow(`forward.targets[0].${message}`);
  });

  it('name tls_config to whoever writes tls, as for Kafka', () => {
    expect(() => parse('tls: {}')).toThrow('unknown key "tls" in forward.targets[0]: did you mean "tls_config"?');
  });

  it('accept an entry without a name, and unsupported features that are off', () => {
    expect(parse('round_robin_dns: false').forward.targets).toMatchObject([{ name: 'default' }]);
  });

  it.each([
    'bearer_token: hunter2, proxy_url: "http://u:hunter2@proxy", proxy_connect_header: { a: [hunter2] }',
    'authorization: { credentials: hunter2 }, http_headers: { a: { secrets: [hunter2] } }',
    'oauth2: { client_id: c, client_secret: hunter2, token_url: "http://idp", endpoint_params: { a: hunter2 } }',
    `oauth2: { ${JWT}, client_certificate_key: hunter2, claims: { a: b } }`,
    'sigv4: { access_key: a, secret_key: hunter2 }',
    `azuread: { oauth: { ${APP}, client_secret: hunter2 } }`,
  ])('print no secret of %s', (keys) => {
    expect(printConfig(tandemSchema, parse(keys))).not.toContain('hunter2');
  });
});

describe('the path of a target', () => {
  const warningsAt = (path: string): unknown =>
    targetWarnings(configFromText(`forward: { targets: [{ url: "http://store${path}" }] }`), 0);

  it.each([
    '/api/v1/import',
    '/insert/{tenant}/prometheus/api/v1/import/prometheus?extra_label=a=b',
    '/datadog/api/v2/series',
    '/api/v1/otlp/v1/metrics',
    '/prometheus/api/v1/query/',
    '/select/0/prometheus/api/v1/write',
    '/metrics',
    '/-/ready',
  ])('is named as wrong if it is %s', (path) => {
    expect(warningsAt(path)).toEqual([
      { where: 'forward.targets[0].url', message: expect.stringContaining('/api/v1/write') },
    ]);
  });

  it.each([
    '/',
    '/write',
    '/api/v1/push',
    '/api/v1/prom/write?db=metrics',
    '/insert/0/prometheus',
    '/metrics/api/v1/write',
    '/api/metrics/v1/team/api/v1/receive',
  ])('is left alone if it is %s', (path) => {
    expect(warningsAt(path)).toEqual([]);
  });
});

describe('an entry that is pasted from prometheus.yml', () => {
  const targetOf = (keys: string) => parse(keys).forward.targets.map(targetSettings)[0];
  const warningsOf = (...targets: string[]): unknown => {
    const entries = targets.map((keys, at) => `{ name: t${at}, url: "http://store", ${keys} }`);
    const outcome = parseConfig(tandemSchema, { argv: [], env: {}, text: `forward: { targets: [${entries.join()}] }` });
    return outcome.ok ? outcome.warnings.map(({ message }) => message.replaceAll(/ \(.*?\)/gu, '')) : outcome;
  };

  it('loads with one warning that names each key without a meaning once', () => {
    const capacity = 'queue_config: { capacity: 10000 }';
    expect(warningsOf(capacity, `${capacity}, round_robin_dns: true, failed_request_logging: true`)).toEqual([
      'these keys have no effect and can be removed: forward.targets[].queue_config.capacity; ' +
        'forward.targets[].round_robin_dns; forward.targets[].failed_request_logging',
    ]);
  });

  it('causes no warning for what is off or works', () => {
    const queue = 'queue_config: { sample_age_limit: 1h, retry_on_http_429: false }';
    expect(warningsOf(`round_robin_dns: false, ${queue}`)).toEqual([]);
  });

  it.each([
    ['', { sampleAgeLimitMs: 0, retriesOn429: true }],
    ['sample_age_limit: 0s', { sampleAgeLimitMs: 0 }],
    ['sample_age_limit: false', { sampleAgeLimitMs: 0 }],
    ['sample_age_limit: 5m, retry_on_http_429: false', { sampleAgeLimitMs: 300_000, retriesOn429: false }],
  ])('reads the queue_config {%s}', (keys, queue) => {
    expect(targetOf(`queue_config: { ${keys} }`)?.queue).toMatchObject(queue);
  });

  it('passes the keys of the JWT bearer grant to the client', () => {
    const transport = targetOf(`oauth2: { ${JWT}, client_certificate_key: k, iss: i, claims: { a: 1 } }`)?.transport;
    const oauth2 = transport?.kind === 'http' ? transport.http?.oauth2 : undefined;
    expect(oauth2).toMatchObject({ iss: 'i', claims: new Map([['a', 1]]) });
    expect(oauth2?.client_certificate_key?.reveal()).toBe('k');
  });
});
