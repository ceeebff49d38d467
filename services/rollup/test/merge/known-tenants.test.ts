import { expect, test } from '@jest/globals';

import { KnownTenants } from '../../src/merge/known-tenants.ts';

function tenantsAt(known: KnownTenants, timeMs: number, ...reported: string[]): readonly string[] {
  const tenants = new Map(reported.map((tenant) => [tenant, new Map()]));
  return [...known.complete({ timeMs, lanes: tenants, includes: () => true }).lanes.keys()].sort();
}

test('a silent tenant is evaluated from its first report until it is forgotten', () => {
  const known = new KnownTenants({ forMs: 100, defaultTenant: 'default' });
  tenantsAt(known, 10, 'default', 'a:b');
  expect(known.headers).toEqual({});
  expect(tenantsAt(known, 5)).toEqual([]);
  expect(tenantsAt(known, 110)).toEqual(['a:b', 'default']);
  expect(known.headers).toEqual({ 'silent-tenants': 'default:10:10,a%3Ab:10:10' });
  expect(tenantsAt(known, 111)).toEqual(['default']);
  tenantsAt(known, 120, 'default');
  expect(known.headers).toEqual({});
});
