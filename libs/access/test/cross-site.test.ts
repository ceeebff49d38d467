import { expect, test } from '@jest/globals';

import { isCrossSite } from '../src/requests/cross-site.ts';

const EXTERNAL = new URL('http://ops.example/tandem/');

test.each<[string, Record<string, string>, boolean]>([
  ['a client that is not a browser', {}, false],
  ['an address that the user typed', { 'sec-fetch-site': 'none' }, false],
  ['its own page behind any proxy', { 'sec-fetch-site': 'same-origin', origin: 'https://proxy.example' }, false],
  ['its own page over plain HTTP', { origin: 'http://tandem:9460' }, false],
  ['its own page on the default port', { origin: 'http://tandem', host: 'Tandem:80' }, false],
  ['its own page at the forwarded host', { origin: 'http://a.example', 'x-forwarded-host': 'a.example, b' }, false],
  ['its own page at the external URL', { origin: 'http://ops.example' }, false],
  ['another site', { 'sec-fetch-site': 'cross-site', origin: 'http://tandem:9460' }, true],
  ['another host of the same site', { 'sec-fetch-site': 'same-site' }, true],
  ['another port', { origin: 'http://tandem:3000' }, true],
  ['a longer host name', { origin: 'http://ops.example.other.example' }, true],
  ['a sandboxed page', { origin: 'null' }, true],
  ['a page without a host', { origin: 'file://', host: '' }, true],
])('a request from %s', (_from, headers, expected) => {
  expect(isCrossSite({ host: 'tandem:9460', ...headers }, EXTERNAL)).toBe(expected);
});
