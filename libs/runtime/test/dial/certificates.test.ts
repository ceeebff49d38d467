import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';

import { trustedCertificates } from '../../src/dial/certificates.ts';

const folder = mkdtempSync(join(tmpdir(), 'trust-'));
afterAll(() => rmSync(folder, { recursive: true }));

const pem = (name: string): string => `-----BEGIN CERTIFICATE-----\n${name}\n-----END CERTIFICATE-----`;
const at = (path: string): string => join(folder, path);
const FILES = {
  bundle: `# A comment\n${pem('bundle1')}\n${pem('no\r\nde')}\n${pem('bundle2')}`,
  'second-bundle': pem('second'),
  'certs/one': pem('folder'),
  'certs/key': '-----BEGIN PRIVATE KEY-----\nkey\n-----END PRIVATE KEY-----',
  'certs/below/one': pem('below'),
  file: pem('file'),
  extra: pem('extra'),
  'a/one': pem('a'),
  'b/one': pem('b'),
};
for (const [path, text] of Object.entries(FILES)) {
  mkdirSync(dirname(at(path)), { recursive: true });
  writeFileSync(at(path), text);
}
const STORE = { bundles: ['missing', 'bundle', 'second-bundle'].map(at), folders: ['missing', 'certs'].map(at) };

test.each([
  ['the first bundle and all folders count', {}, 'node bundle1 bundle2 folder'],
  ['empty variables are not set', { SSL_CERT_FILE: '', SSL_CERT_DIR: '' }, 'node bundle1 bundle2 folder'],
  ['SSL_CERT_FILE replaces only the bundle', { SSL_CERT_FILE: at('file') }, 'node file folder'],
  ['a missing SSL_CERT_FILE replaces it too', { SSL_CERT_FILE: at('missing') }, 'node folder'],
  ['SSL_CERT_DIR replaces only the folders', { SSL_CERT_DIR: `${at('a')}:${at('b')}` }, 'node bundle1 bundle2 a b'],
  ['NODE_EXTRA_CA_CERTS adds', { NODE_EXTRA_CA_CERTS: at('extra') }, 'node extra bundle1 bundle2 folder'],
])('%s', (_rule, env, names) => {
  const trusted = trustedCertificates([pem('node')], env, STORE);
  expect(trusted.map((text) => text.replace(/-----.*?-----|\s/gu, '')).join(' ')).toBe(names);
});
