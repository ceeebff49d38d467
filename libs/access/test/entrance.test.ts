import { hostname } from 'node:os';

import { describe, expect, test } from '@jest/globals';
import type { RequestHead, ServerSecurity, ServerTls } from '@tandem/runtime/server';
import { NO_LOGGER } from '@tandem/runtime/telemetry';

import { type EntranceRules, guardEntrance } from '../src/guards/entrance.ts';
import { configFromText } from './config-text.ts';

type Headers = RequestHead['headers'];

interface Surroundings {
  readonly isAtSendersAddress?: boolean;
  readonly rules?: EntranceRules;
  readonly inner?: Partial<ServerSecurity>;
}

const OPEN: ServerSecurity = {
  tls: undefined,
  headers: () => ({}),
  admit: ({ headers }) => ({ outcome: 'admitted', headers }),
};

/** Returns the key that the refusal names, or `admitted`. */
async function answerTo(web: string, line: string, headers: Headers, given: Surroundings = {}): Promise<unknown> {
  const [method = '', path = ''] = line.split(' ');
  const { isAtSendersAddress = false, rules, inner } = given;
  const request = { method, path, headers, route: path, takesSamples: path === '/api/v1/write', isAtSendersAddress };
  const all = { ...configFromText(`web: { ${web} }`).web, ...rules };
  const admission = await guardEntrance(all, { ...OPEN, ...inner }, NO_LOGGER).admit(request);
  return admission.outcome === 'refused' ? /web\.\w+/u.exec(String(admission.response.body))?.[0] : 'admitted';
}

describe('without web.allowed_hosts', () => {
  const host = 'other.example:9460';
  const REFUSED = 'web.allowed_hosts';
  const SCRAPE = { 'x-prometheus-scrape-timeout-seconds': '10' };

  test.each<[string, Headers, string]>([
    ['GET /', {}, REFUSED],
    ['GET /api/v2/alerts', { ...SCRAPE, 'accept-encoding': 'gzip' }, REFUSED],
    ['POST /api/v2/silences', {}, REFUSED],
    ['POST /api/v2/alerts', { origin: `http://${host}` }, REFUSED],
    ['POST /api/v2/alerts', { origin: 'null' }, REFUSED],
    ['POST /api/v2/alerts', {}, 'admitted'],
    ['POST /api/v1/write', {}, 'admitted'],
    ['GET /-/ready', {}, 'admitted'],
    ['GET /metrics', { ...SCRAPE, 'accept-encoding': 'gzip' }, 'admitted'],
    ['GET /federate', { ...SCRAPE, 'accept-encoding': 'zstd,gzip' }, 'admitted'],
    ['GET /federate', SCRAPE, 'admitted'],
    ['GET /federate', {}, REFUSED],
    ['GET /federate', { ...SCRAPE, 'accept-encoding': 'gzip, deflate' }, REFUSED],
    ['GET /federate', { ...SCRAPE, 'accept-encoding': 'identity', range: 'bytes=0-' }, REFUSED],
    ['GET /metrics', { ...SCRAPE, 'accept-encoding': 'gzip', 'accept-language': 'en' }, REFUSED],
  ])('%s under a foreign name with %j: %s', async (line, headers, expected) => {
    expect(await answerTo('', line, { host, ...headers })).toBe(expected);
  });

  test.each<[string, string, Surroundings]>([
    ['it is the listen address’s', 'listen_address: "other.example:9460"', {}],
    ['it is the external URL’s', 'external_url: "https://other.example/"', {}],
    ['another setting has it', '', { rules: { ownHosts: ['other.example'] } }],
    ['there are users', '', { inner: { asksForPassword: true } }],
    ['there is TLS', '', { inner: { tls: {} as ServerTls } }],
  ])('a name is admitted if %s', async (_why, web, given) => {
    expect(await answerTo(web, 'GET /', { host }, given)).toBe('admitted');
  });

  test('the machine’s name is admitted beside the external URL’s', async () => {
    expect(await answerTo('external_url: "https://other.example/"', 'GET /', { host: hostname() })).toBe('admitted');
  });
});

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
  const WEB = 'allowed_hosts: [tandem], allowed_origins: ["https://karma.example"]';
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

  test.each<[string, string | undefined, string, string]>([
    ['', undefined, 'POST /api/v2/silences', REFUSED],
    ['', undefined, 'GET /api/v2/alerts', REFUSED],
    ['', '', 'POST /api/v2/silences', REFUSED],
    ['', 'https://other.*', 'POST /api/v2/silences', 'admitted'],
    ['', 'https://other.*', 'POST /-/reload', REFUSED],
    ['allowed_origins: []', 'https://other.*', 'POST /api/v2/silences', REFUSED],
  ])('as { %s }, beside the CORS pattern %j, answers another page’s %s: %s', async (web, corsOrigin, line, answer) => {
    const headers = { host: 'localhost', origin: 'https://other.example' };
    expect(await answerTo(web, line, headers, { rules: { corsOrigin } })).toBe(answer);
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
  const answers = [false, true].map((isAtSendersAddress) =>
    answerTo('senders_listen_address: ":9459"', line, {}, { isAtSendersAddress }),
  );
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
  expect(await guardEntrance(web, OPEN, NO_LOGGER).admit(request)).toMatchObject({ response });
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
