import { hostname } from 'node:os';

import { describe, expect, test } from '@jest/globals';
import type { RequestHead } from '@tandem/runtime/server';
import { NO_LOGGER } from '@tandem/runtime/telemetry';

import { guardEntrance } from '../src/guards/entrance.ts';
import { configFromText } from './config-text.ts';

type Headers = RequestHead['headers'];

/** Returns the key that the refusal names, or `admitted`. */
async function answerTo(web: string, line: string, headers: Headers, isAtSendersAddress = false): Promise<unknown> {
  const [method = '', path = ''] = line.split(' ');
  const request = { method, path, headers, route: path, takesSamples: path === '/api/v1/write', isAtSendersAddress };
  const admission = await guardEntrance(configFromText(`web: { ${web} }`).web, undefined, NO_LOGGER)?.admit(request);
  return admission?.outcome === 'refused' ? /web\.\w+/u.exec(String(admission.response.body))?.[0] : 'admitted';
}

describe('web.allowed_hosts', () => {
  const WEB = 'allowed_hosts: [Tandem.example, "*.svc.example"]';

  test.each([
    'tandem.example',
    'TANDEM.example.:9460',
    'a.b.svc.example',
    'localhost:9460',
    '192.0.2.1:9460',
    '[::1]:9460',
    '[::1]',
    hostname(),
    undefined,
  ])('admits host %#', async (host) => {
    expect(await answerTo(WEB, 'GET /', { host })).toBe('admitted');
  });

  test.each<Headers>([
    { host: 'other.example' },
    { host: 'tandem.example.other.example' },
    { host: 'localhost.other.example' },
    { host: '192.0.2.1.other.example' },
    { host: 'othersvc.example' },
    { host: '127.0.0.1', 'x-forwarded-host': 'other.example, tandem.example' },
    { host: 'other.example', 'x-forwarded-host': 'tandem.example' },
  ])('refuses %j', async (headers) => {
    expect(await answerTo(WEB, 'GET /', headers)).toBe('web.allowed_hosts');
    expect(await answerTo(WEB, 'POST /api/v2/silences', headers)).toBe('web.allowed_hosts');
  });

  test('admits the host of the external URL, and every host if it is empty', async () => {
    const headers = { host: 'other.example' };
    expect(await answerTo(`${WEB}, external_url: "https://other.example/t"`, 'GET /', headers)).toBe('admitted');
    expect(await answerTo('allowed_hosts: [], allowed_origins: []', 'GET /', headers)).toBe('admitted');
  });

  test.each(['POST /api/v1/write', 'POST /api/v2/alerts'])('limits %s only for browsers', async (line) => {
    const host = 'other.example';
    expect(await answerTo(WEB, line, { host })).toBe('admitted');
    expect(await answerTo(WEB, line, { host, origin: `http://${host}` })).toBe('web.allowed_hosts');
  });
});

describe('web.allowed_origins', () => {
  const WEB = 'allowed_origins: ["https://karma.example"]';
  const REFUSED = 'web.allowed_origins';

  test.each<[string, Headers, string]>([
    ['POST /api/v2/silences', {}, 'admitted'],
    ['POST /api/v2/silences', { origin: 'http://tandem:9460' }, 'admitted'],
    ['POST /api/v2/silences', { origin: 'https://karma.example' }, 'admitted'],
    ['POST /api/v2/silences', { origin: 'http://karma.example' }, REFUSED],
    ['POST /api/v2/silences', { origin: 'http://tandem:3000' }, REFUSED],
    ['POST /api/v2/silences', { origin: 'null' }, REFUSED],
    ['POST /api/v2/alerts', { origin: 'https://other.example', 'content-type': 'text/plain' }, REFUSED],
    ['POST /-/reload', { 'sec-fetch-site': 'cross-site' }, REFUSED],
    ['OPTIONS /api/v2/silences', { origin: 'https://other.example' }, REFUSED],
    ['GET /api/v2/alerts', { origin: 'https://other.example' }, REFUSED],
    ['GET /', { 'sec-fetch-site': 'cross-site' }, 'admitted'],
  ])('%s with %j: %s', async (line, headers, expected) => {
    expect(await answerTo(WEB, line, { host: 'tandem:9460', ...headers })).toBe(expected);
  });

  test('refuses other pages if it is empty, and none if it is unset', async () => {
    const headers = { host: 'localhost', origin: 'https://other.example' };
    expect(await answerTo('allowed_origins: []', 'POST /api/v2/silences', headers)).toBe(REFUSED);
    expect(await answerTo('allowed_hosts: [localhost]', 'POST /api/v2/silences', headers)).toBe('admitted');
  });
});

test.each([
  ['POST /api/v1/write', false, true],
  ['POST /api/v2/alerts', false, true],
  ['GET /-/ready', true, true],
  ['GET /api/v2/alerts', true, false],
  ['POST /api/v2/silences', true, false],
  ['GET /metrics', true, false],
  ['GET /federate', true, false],
])('with an address for senders, %s is served at the main one: %s, and at theirs: %s', async (line, ...served) => {
  const answers = [false, true].map((isTheirs) => answerTo('senders_listen_address: ":9459"', line, {}, isTheirs));
  expect(await Promise.all(answers)).toEqual(served.map((is) => (is ? 'admitted' : 'web.senders_listen_address')));
});

test.each<[string, Headers, string | undefined]>([
  ['/api/v1/write', { host: 'tandem:9460' }, '//tandem:9459/api/v1/write?cluster=c'],
  ['/api/v2/alerts', { host: '[::1]' }, '//[::1]:9459/api/v2/alerts?cluster=c'],
  ['/api/v1/write', { host: 'tandem/other' }, undefined],
  ['/api/v2/alerts', { host: 'tandem', origin: 'https://other.example' }, undefined],
])('a post to %s at the main address with %j is led to %s', async (path, headers, location) => {
  const request = {
    method: 'POST',
    path,
    queryText: 'cluster=c',
    headers,
    route: path,
    takesSamples: path === '/api/v1/write',
  };
  const { web } = configFromText('web: { senders_listen_address: ":9459" }');
  const response = location === undefined ? { status: 403 } : { status: 307, headers: { location } };
  expect(await guardEntrance(web, undefined, NO_LOGGER)?.admit(request)).toMatchObject({ response });
});

test.each([
  ['allowed_hosts: ["tandem:9460"]', 'without scheme or port'],
  ['allowed_hosts: ["*"]', 'expected a host name'],
  ['allowed_origins: [karma.example]', 'expected an origin'],
  ['allowed_origins: ["https://karma.example/"]', 'no path'],
  ['allowed_origins: ["https://*.example"]', 'expected an origin'],
])('%s would match nothing, and is rejected', (web, problem) => {
  expect(() => configFromText(`web: { ${web} }`)).toThrow(problem);
});
