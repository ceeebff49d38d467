import { expect, test } from '@jest/globals';

import { labelTenantWarnings } from '../../../src/setup/config/label-tenants.ts';
import { configFromText } from '../../../src/setup/config/load.ts';

function warningsOf(from: object | undefined, rollup: object): readonly string[] {
  const routing = from && { tenant_header: 'X-Scope-OrgID', tenant_from: { label: 'namespace', ...from } };
  const config = configFromText(
    JSON.stringify({ rollup, forward: { targets: [{ url: 'http://127.0.0.1/', ...routing }] } }),
  );
  return labelTenantWarnings(config).map(({ where, message }) => `${where}: ${message}`);
}

test.each([
  ['shop', { map: { cart: 'shop', 'a.b': 'shop' }, only_mapped: true }, String.raw`{namespace=~"cart|a\\.b"}`],
  ['shop', {}, '{namespace=~"shop"}'],
  ['shop', { map: { cart: 'shop' }, default: 'shop' }, '{namespace=~"cart|shop|"}'],
  ['shop', { map: { db: 'data' }, default: 'shop', only_mapped: true }, '{namespace!~"db"}'],
  ['shop', { map: { db: 'data' }, only_mapped: true }, undefined],
  ['shop', undefined, undefined],
  ['anonymous', {}, undefined],
])('rules of the tenant %s beside the tenant_from %j are told to select %s', (tenant, from, matcher) => {
  const warnings = warningsOf(from, { tenants: [{ tenant, rule_files: ['team.yml'] }] });
  expect(warnings.map((text) => /rollup\.rule_files, add (.*) to each selector/u.exec(text)?.[1])).toEqual(
    matcher === undefined ? [] : [matcher],
  );
});

test('so are the resources of a namespace', () => {
  expect(warningsOf({}, { kubernetes: { rule_selector: {}, namespace_tenants: true } })).toEqual([
    expect.stringMatching(/^rollup\.kubernetes\.namespace_tenants: .* select by namespace/u),
  ]);
});

test('an entry cannot drop the cluster label', () => {
  const aggregate = [{ match: ['queue'], without: ['cluster'] }];
  expect(() =>
    configFromText(JSON.stringify({ forward: { targets: [{ url: 'http://127.0.0.1/', aggregate }] } })),
  ).toThrow('forward.targets[0].aggregate[0].without: cannot drop cluster');
});
