import { expect, test } from '@jest/globals';

import { destinationsOf } from '../../../src/setup/config/destinations.ts';
import { configFromText } from '../../../src/setup/config/load.ts';

const storeOf = (target: object): string | undefined =>
  destinationsOf(
    configFromText(JSON.stringify({ forward: { targets: [{ name: 'store', url: 'http://store/write', ...target }] } })),
  ).stores.get('store');

test.each([
  { url: 'http://other/write' },
  { url: 'http://store/write?extra_label=site=b' },
  { headers: { 'X-Scope-OrgID': 'b' } },
  { basic_auth: { username: 'b', password: 'secret' } },
  { write_relabel_configs: [{ target_label: 'site', replacement: 'b' }] },
])('a target with %j writes elsewhere', (target) => {
  expect(storeOf(target)).not.toBe(storeOf({}));
});

test.each([{ remote_timeout: '1m' }, { bearer_token: 'secret' }, { headers: { 'X-Api-Key': 'secret' } }])(
  'a target with %j writes to the same store',
  (target) => {
    expect(storeOf(target)).toBe(storeOf({}));
  },
);
