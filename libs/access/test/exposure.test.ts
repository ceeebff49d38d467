import { expect, test } from '@jest/globals';

import { exposureFindings, openKeys } from '../src/guards/exposure.ts';
import { configFromText } from './config-text.ts';

const BOTH = ['web.allowed_hosts', 'web.allowed_origins'];

test.each([
  ['', false, true, BOTH],
  ['', false, false, ['web.allowed_hosts']],
  ['web: { allowed_hosts: [tandem] }', false, true, ['web.allowed_origins']],
  ['web: { allowed_hosts: [], allowed_origins: [] }', false, true, ['web.allowed_hosts']],
  ['', true, true, []],
])('%j with users: %s, and the default CORS: %s, leaves %j open', (text, asksForPassword, hasDefaultCors, keys) => {
  const security = { tls: undefined, asksForPassword };
  expect(openKeys({ web: configFromText(text).web, security, hasDefaultCors })).toEqual(keys);
});

test('the lines that the finding offers close both', () => {
  const { web } = configFromText(exposureFindings(BOTH)[0]?.paste ?? '');
  expect(exposureFindings(openKeys({ web, security: undefined, hasDefaultCors: true }))).toEqual([]);
});
