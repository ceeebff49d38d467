import { expect, test } from '@jest/globals';
import type { Instance } from '@tandem/admin/status/instances';
import { instanceOf } from '@tandem/admin/test/reports';

import {
  differenceFindings,
  oddlyConfigured,
  rollbackFindings,
} from '../../../src/operations/health/compare-instances.ts';
import { configFromText } from '../../../src/setup/config/load.ts';
import { configHash } from '../../../src/setup/status/config-hash.ts';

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

test('during an upgrade, only hashes of the same version and method are compared', () => {
  const old = instanceOf({}, { configHash: '0123456789ab' });
  const next = instanceOf({}, { configHash: '2-0123456789ab', version: '2' });
  const odd = [instanceOf({}, { configHash: 'ba9876543210' }), configured('dedup: { fill: false }')];
  expect(oddlyConfigured([old, old, configured('{}'), configured('{}'), next, ...odd])).toEqual(odd);
});

const released = (...services: string[]): Instance => instanceOf({}, { configHash: '0123456789ab', services });

test('an earlier build is named although it has the same version', () => {
  expect(differenceFindings([released('ingest'), configured('{}')])).toMatchObject([
    { problem: expect.stringContaining('(an earlier build)'), remedy: expect.stringContaining('Roll back only while') },
  ]);
  expect(differenceFindings([released('ingest'), released('dedup')])).toEqual([]);
});

test('an earlier ingest fails the installation only while a cluster is spread by target', () => {
  const wide = { tenant: 't', cluster: 'wide', shards: 2, by: 'target' } as const;
  expect(rollbackFindings([released('ingest')], [wide])).toMatchObject([
    { health: 'failing', problem: expect.stringContaining('too old to spread wide by target') },
  ]);
  expect(rollbackFindings([released('ingest')], [{ ...wide, by: 'series' }])).toEqual([]);
  expect(rollbackFindings([released('forward'), configured('{}')], [wide])).toEqual([]);
});
