import { expect, test } from '@jest/globals';
import { configHash } from '@tandem/admin/status/config-hash';
import type { Instance } from '@tandem/admin/status/instances';
import { instanceOf } from '@tandem/admin/test/reports';
import { differenceFindings } from '@tandem/doctor';

import { configFromText } from '../../../src/setup/config/load.ts';

const configured = (text: string): Instance => instanceOf({}, { configHash: configHash(configFromText(text)) });
const kafka = (keys: string): string => `stream: { kafka: { ${keys} } }`;
const redis = (keys: string): string => `lease: { redis: { ${keys} } }`;
const target = (keys: string): string => `forward: { targets: [{ url: 'https://store', ${keys} }] }`;

/** Compares two instances, of which one has "a" in place of X, and the other "b". */
function differ(text: string): boolean {
  return differenceFindings(['a', 'b'].map((value) => configured(text.replaceAll('X', value)))).length > 0;
}

test.each([
  'web: { listen_address: "X:9460" }',
  'storage: { path: X }',
  'console: { alerts_url: "http://X" }',
  'rollup: { alerting: { external_url: "http://X" } }',
  kafka('client_rack: X, client_id: X, brokers: ["X:9092"]'),
  kafka('sasl: { mechanism: plain, username: X, password: X }, tls: { server_name: X }'),
  redis('url: "redis://X:X@redis", username: X, sentinel_username: X, tls: { server_name: X }'),
  target('proxy_url: "http://X", no_proxy: X'),
  target('basic_auth: { username: shop, password: X }'),
])('instances may differ in %s', (text) => {
  expect(differ(text)).toBe(false);
});

test.each([
  'dedup: { cluster_label: X }',
  'rollup: { alerting: { external_labels: { zone: X } } }',
  redis('url: "redis://user:password@X"'),
  redis('key_prefix: X'),
  target('name: X'),
  target('basic_auth: { username: X, password: secret }'),
])('instances may not differ in %s', (text) => {
  expect(differ(text)).toBe(true);
});

test('the path of a file may differ, but not a label that is named like one', () => {
  const hashes = (section: string): Set<string> =>
    new Set(['a', 'b'].map((value) => configHash({ targets: [{ [section]: { cert_file: value } }] })));
  expect([hashes('tls_config').size, hashes('external_labels').size]).toEqual([1, 2]);
});

test('an instance with a zone is like one without', () => {
  expect(differenceFindings([configured(kafka('client_rack: a')), configured('{}')])).toEqual([]);
});
