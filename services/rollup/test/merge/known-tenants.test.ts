import { expect, test } from '@jest/globals';

import { KnownTenants } from '../../src/merge/known-tenants.ts';

function tenantsAt(known: KnownTenants, timeMs: number, ...reported: string[]): readonly string[] {
  const tenants = new Map(reported.map((tenant) => [tenant, new Map()]));
  return [...known.complete({ timeMs, lanes: tenants, includes: () => true }).lanes.keys()].sort();
}

test('a silent tenant is evaluated from its first report until it is forgotten', () => {
  const known = new KnownTenants({ forMs: 100, defaultTenant: 'default' });
  tenantsAt(known, 10, 'default', 'a:b');
  expect(known.silent).toEqual([]);
  expect(tenantsAt(known, 5)).toEqual([]);
  expect(tenantsAt(known, 110)).toEqual(['a:b', 'default']);
  expect(known.silent).toEqual(['default', 'a:b'].map((tenant) => ({ tenant, firstMs: 10, lastMs: 10 })));
  expect(tenantsAt(known, 111)).toEqual(['default']);
  tenantsAt(known, 120, 'default');
  expect(known.silent).toEqual([]);
});
