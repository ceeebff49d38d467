// The web configurations on which Tandem is compared with promtool.
import { generateKeyPairSync } from 'node:crypto';

import type { Certificates } from '@tandem/testing';

/** Of the password `opensesame`. */
export const HASH = '$2b$04$FHPYOGpTFM1wL0.v6erBiO1k4SWOZygvniY1vSdP08E2ByKYkfX3q';

/** Returns the files that the configurations name. `@name@` in a configuration stands for a file's text. */
export function namedFiles({ ca, server, client }: Certificates): Readonly<Record<string, string>> {
  const pem = { type: 'pkcs8', format: 'pem' } as const;
  return {
    'a.crt': server.cert,
    'a.key': server.key,
    'authority.crt': ca,
    'other.key': client.key,
    'ed25519.key': generateKeyPairSync('ed25519').privateKey.export(pem),
    'cut.crt': server.cert.slice(0, 200),
    'empty.pem': '',
    'words.pem': 'no certificate\n',
  };
}

interface Tree {
  readonly [key: string]: string | Tree;
}

const COMPLETE: Tree = {
  tls_server_config: {
    cert_file: 'a.crt',
    key_file: 'a.key',
    client_auth_type: 'RequireAndVerifyClientCert',
    client_ca_file: 'authority.crt',
    client_allowed_sans: '[localhost]',
    min_version: 'TLS12',
    max_version: 'TLS13',
    cipher_suites: '[TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256]',
    curve_preferences: '[X25519]',
    prefer_server_cipher_suites: 'true',
  },
  http_server_config: {
    http2: 'false',
    headers: {
      'Content-Security-Policy': 'default-src https',
      'Strict-Transport-Security': 'max-age=60',
      'X-Content-Type-Options': 'nosniff',
      'X-Frame-Options': 'deny',
      'X-XSS-Protection': '1',
    },
  },
  basic_auth_users: { carol: HASH },
};

const INLINE: Tree = {
  tls_server_config: {
    cert: '@a.crt@',
    key: '@a.key@',
    client_auth_type: 'VerifyClientCertIfGiven',
    client_ca: '@authority.crt@',
  },
};

const WRONG_VALUES = ['', 'null', '""', '[]', '{}', '[""]', '[null]', 'word', '"true"', '7', '{ word: 1 }'];

function linesOf(tree: Tree): readonly string[] {
  return Object.entries(tree).flatMap(([key, value]) => entryLines(key, value));
}

function entryLines(key: string, value: string | Tree): readonly string[] {
  return typeof value === 'string' ? [`${key}: ${value}`] : [`${key}:`, ...linesOf(value).map(indented)];
}

function indented(line: string): string {
  return `  ${line}`;
}

/** Lists the ways to get one key wrong: missing, misspelt, doubled, or with a wrong value. */
function mistakesIn(tree: Tree): readonly (readonly string[])[] {
  return Object.entries(tree).flatMap(([key, value]) => {
    const own = entryLines(key, value);
    const inner = typeof value === 'string' ? [] : mistakesIn(value);
    const variants = [
      [],
      entryLines(key.slice(0, -1), value),
      entryLines(key.toUpperCase(), value),
      [...own, ...own],
      ...WRONG_VALUES.map((wrong) => entryLines(key, wrong)),
      ...inner.map((lines) => [`${key}:`, ...lines.map(indented)]),
    ];
    const others = linesOf(Object.fromEntries(Object.entries(tree).filter(([other]) => other !== key)));
    return variants.map((lines) => [...others, ...lines]);
  });
}

function tls(...keys: readonly string[]): string {
  return `tls_server_config: { ${keys.filter((key) => key !== '').join(', ')} }`;
}

const PAIR = 'cert_file: a.crt, key_file: a.key';
const POLICIES = [
  'NoClientCert',
  'RequestClientCert',
  'RequireClientCert',
  'RequireAnyClientCert',
  'VerifyClientCertIfGiven',
  'RequireAndVerifyClientCert',
  'requireandverifyclientcert',
];
const AUTHORITIES = ['', 'client_ca_file: authority.crt', 'client_ca: @authority.crt@', 'client_ca_file: none.crt'];
const BAD_FILES = ['none.pem', 'empty.pem', 'words.pem', 'cut.crt', '.'];
const SUITES = [
  'TLS_AES_128_GCM_SHA256',
  'TLS_AES_256_GCM_SHA384',
  'TLS_CHACHA20_POLY1305_SHA256',
  'TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305',
  'ECDHE-RSA-AES128-GCM-SHA256',
  ...['RSA', 'ECDHE_RSA', 'ECDHE_ECDSA'].flatMap((exchange) =>
    [
      'AES_128_CBC_SHA',
      'AES_256_CBC_SHA',
      'AES_128_CBC_SHA256',
      'AES_128_GCM_SHA256',
      'AES_256_GCM_SHA384',
      'CHACHA20_POLY1305_SHA256',
      'RC4_128_SHA',
    ].map((cipher) => `TLS_${exchange}_WITH_${cipher}`),
  ),
];
const HASHES = [
  'opensesame',
  HASH.slice(0, 50),
  HASH.replace('$04$', '$03$'),
  HASH.replace('$04$', '$32$'),
  HASH.replace('$2b$', '$2y$'),
  HASH.replace('$2b$', '$3b$'),
  HASH.replaceAll('$', '$$$$'),
  `carol:${HASH}`,
  '${HASH}',
  '<no value>',
  '~',
];

const COMBINATIONS = [
  ...['', ...POLICIES.map((policy) => `client_auth_type: ${policy}`)].flatMap((policy) =>
    AUTHORITIES.flatMap((authority) => [tls(PAIR, policy, authority), tls(policy, authority)]),
  ),
  ...['', 'cert_file: a.crt', 'cert: @a.crt@', 'cert_file: a.crt, cert: @a.crt@'].flatMap((cert) =>
    ['', 'key_file: a.key', 'key: @a.key@', 'key_file: other.key', 'key: @ed25519.key@'].map((key) => tls(cert, key)),
  ),
  ...BAD_FILES.flatMap((file) => [
    tls(`cert_file: ${file}, key_file: a.key`),
    tls(`cert_file: a.crt, key_file: ${file}`),
    tls(`cert_file: ${file}, key_file: ${file}`),
    tls(PAIR, `client_auth_type: RequireAndVerifyClientCert, client_ca_file: ${file}`),
  ]),
  tls('cert_file: a.key, key_file: a.crt'),
  tls('cert_file: "", key_file: ""'),
  tls('cert_file: null, key_file: null'),
  ...SUITES.map((suite) => tls(PAIR, `cipher_suites: [${suite}]`)),
  tls(PAIR, 'cipher_suites: TLS_AES_128_GCM_SHA256'),
  ...['CurveP256', 'CurveP384', 'CurveP521', 'P-256', 'X25519MLKEM768'].map((curve) =>
    tls(PAIR, `curve_preferences: [${curve}]`),
  ),
  ...['TLS10', 'TLS11', 'TLS13', 'TLSv1.2', '1.2'].map((version) => tls(PAIR, `min_version: ${version}`)),
  tls('min_version: SSL3'),
  ...['DENY', 'sameorigin', 'SAMEORIGIN'].map(
    (value) => `http_server_config: { headers: { X-Frame-Options: ${value} } }`,
  ),
  ...['yes', 'off', '"false"'].map((value) => `http_server_config: { http2: ${value} }`),
  ...HASHES.map((hash) => `basic_auth_users:\n  carol: ${hash}`),
  `basic_auth_users:\n  carol: ${HASH}\n  dave:`,
  `basic_auth_users:\n  carol:${HASH}`,
  `basic_auth_users:\ncarol: ${HASH}`,
  `basic_auth_users:\n  - carol: ${HASH}`,
  `basic_auth_users:\n\tcarol: ${HASH}`,
  `basic_auth_users: { carol: &hash ${HASH}, dave: *hash }`,
  `basic_auth_users: { <<: { carol: ${HASH} }, carol: ${HASH} }`,
  `basic_auth_users: { 1: ${HASH} }`,
  `basic_auth_users: { carol: ${HASH} } # \u001B[0m`,
  'basic_auth_users: { carol }',
  'basic_auth_users: { carol: *hash }',
  'basic_auth_users: { carol: {{ hash }} }',
  'tls_server_config: &nothing\nbasic_auth_users: { carol: *nothing }',
  `{}\n---\nbasic_auth_users: { carol: ${HASH} }`,
  'rate_limit: { burst: 5, interval: 1s }',
  'rate_limit: { burst: many }',
  '',
  '# nothing',
  '---',
  'word',
  '[]',
];

const TREES = [COMPLETE, INLINE].flatMap((tree) => [linesOf(tree), ...mistakesIn(tree)]);

export const WEB_FILES: readonly string[] = [...new Set([...TREES.map((lines) => lines.join('\n')), ...COMBINATIONS])];
