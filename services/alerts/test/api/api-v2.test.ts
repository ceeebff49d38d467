import { describe, expect, test } from '@jest/globals';
import { createMatcher, type Matcher, type Silence } from '@tandem/alertmanager';
import type { HttpResponse } from '@tandem/runtime/server';
import { createMetrics } from '@tandem/runtime/telemetry';

import { apiRoutes } from '../../src/index.ts';
import type { ApiOptions } from '../../src/web/routes.ts';
import { callRoute, requestOf, type RequestOptions } from './call-route.ts';
import { CONFIG } from './config.ts';
import { TestBackend } from './test-backend.ts';

const NOW = Date.parse('2026-01-01T00:00:00Z');

class Api {
  nowMs = NOW;
  readonly backend = new TestBackend(CONFIG, { clock: () => this.nowMs });
  readonly metrics = createMetrics({ version: '1', processMetrics: false });
  readonly #options: Partial<ApiOptions>;

  constructor(options: Partial<ApiOptions> = {}) {
    this.#options = options;
  }

  readonly routes = () =>
    apiRoutes({
      backend: this.backend,
      routePrefix: '',
      matcherMode: 'default',
      metrics: this.metrics,
      getConcurrency: 0,
      timeoutMs: 0,
      version: '1.2.3',
      ...this.#options,
    });

  send(method: string, target: string, asked: RequestOptions = {}): Promise<HttpResponse> {
    const prefix = this.#options.routePrefix ?? '';
    return callRoute(this.routes(), `${prefix}/api/v2/*`, requestOf(method, `${prefix}/api/v2${target}`, asked));
  }

  async read(target: string): Promise<unknown> {
    const { body = '' } = await this.send('GET', target);
    return JSON.parse(Buffer.from(body).toString('utf8')) as unknown;
  }

  post(alerts: unknown): Promise<HttpResponse> {
    return this.send('POST', '/alerts', { body: JSON.stringify(alerts) });
  }
}

function silenceOf(id: string, matcherSets: readonly (readonly Matcher[])[]): Silence {
  const times = { startsAtMs: NOW - 1000, endsAtMs: NOW + 60_000, updatedAtMs: NOW };
  return { id, matcherSets, ...times, createdBy: 'me', comment: '', annotations: new Map() };
}

function matcher(name: string, value: string): Matcher {
  const made = createMatcher('=', name, value);
  if (!made.ok) throw new Error(made.error);
  return made.value;
}

const WANTED = {
  matchers: [{ name: 'a', value: 'b', isRegex: false }],
  startsAt: '2026-01-01T00:00:00Z',
  endsAt: '2026-01-02T00:00:00Z',
  createdBy: 'me',
  comment: 'why',
};

describe('posted alerts', () => {
  test.each(['__proto__', 'constructor'])('may have an unknown field named %s', async (name) => {
    expect(await new Api().post([{ labels: { alertname: 'A' }, [name]: 1 }])).toMatchObject({ status: 200 });
  });

  test('are all rejected if one is null, and the error gives its index', async () => {
    const api = new Api();
    expect(await api.post([{ labels: { alertname: 'A' } }, null])).toMatchObject({
      status: 422,
      body: '{"code":602,"message":"1 in body is required"}',
    });
    expect(await api.read('/alerts')).toEqual([]);
  });

  test('are accepted alongside invalid ones, which are reported one per line', async () => {
    const api = new Api();
    const refused = await api.post([{ labels: { alertname: 'A' } }, { labels: {} }, { labels: { a: '' } }]);
    expect(refused).toMatchObject({
      status: 400,
      body: '"at least one label pair required\\nat least one label pair required"\n',
    });
    expect(await api.read('/alerts')).toMatchObject([{ labels: { alertname: 'A' } }]);
  });

  test('get the resolve timeout if their end is Go’s zero time', async () => {
    const api = new Api();
    const zero = '0001-01-01T00:00:00Z';
    expect((await api.post([{ labels: { alertname: 'A' }, startsAt: zero, endsAt: zero }])).status).toBe(200);
    expect(await api.read('/alerts')).toMatchObject([{ startsAt: expect.stringMatching(/^2026-01-01T00:00:00/) }]);
    expect(await api.read('/alerts')).toMatchObject([{ endsAt: expect.stringMatching(/^2026-01-01T00:05:00/) }]);
  });

  test('keep their own times and have their own URL checked, whatever precedes them', async () => {
    const api = new Api();
    const first = { labels: { a: '1' }, endsAt: '2026-01-01T01:00:00.000Z', generatorURL: '/graph' };
    const second = { ...first, labels: { a: '2' }, startsAt: first.endsAt, endsAt: '2026-01-01T02:00:00.000Z' };
    expect((await api.post([first, { ...second, generatorURL: 'graph' }])).status).toBe(422);
    expect((await api.post([first, { ...second, endsAt: 'soon' }])).status).toBe(400);
    expect((await api.post([first, second])).status).toBe(200);
    expect(await api.read('/alerts?filter=a="2"')).toMatchObject([second]);
  });

  test('are accepted ten thousand at a time', async () => {
    const api = new Api();
    const alerts = Array.from({ length: 10_000 }, (_, index) => ({ labels: { alertname: 'A', index: String(index) } }));
    expect((await api.post(alerts)).status).toBe(200);
    expect(await api.read('/alerts')).toHaveLength(10_000);
    expect(await api.read('/alerts/groups')).toMatchObject([{ labels: { alertname: 'A' } }]);
  });
});

describe('a list that is read again', () => {
  const labels = { alertname: 'A', severity: 'warning', team: 'X' };

  test('shows the new end and annotations of a resent alert', async () => {
    const api = new Api();
    for (const hour of [1, 2]) {
      const alert = { labels, annotations: { summary: `ü 🙂 ${hour}` }, endsAt: `2026-01-01T0${hour}:00:00.000Z` };
      await api.post([alert]);
      expect(await api.read('/alerts')).toMatchObject([alert]);
    }
  });

  test('follows the silences and inhibitions of an unchanged alert', async () => {
    const api = new Api();
    const read = (): Promise<unknown> => api.read('/alerts?filter=team="X"');
    await api.post([{ labels }]);
    expect(await read()).toMatchObject([{ status: { state: 'active' } }]);
    api.backend.addSilence(silenceOf('one', [[matcher('team', 'X')]]));
    expect(await read()).toMatchObject([{ status: { silencedBy: ['one'], inhibitedBy: [] } }]);
    await api.post([
      { labels: { alertname: 'A', severity: 'critical' }, startsAt: WANTED.startsAt, endsAt: '2026-01-01T00:01:00Z' },
    ]);
    expect(await read()).toMatchObject([{ status: { inhibitedBy: [expect.any(String)] } }]);
    api.nowMs += 120_000;
    expect(await read()).toMatchObject([{ status: { state: 'active' } }]);
  });

  test('shows the receivers and the muting that belong to the request', async () => {
    const api = new Api();
    await api.post([{ labels }]);
    expect(await api.read('/alerts')).toMatchObject([{ receivers: [{ name: 'team-X' }, { name: 'team-Y' }] }]);
    expect(await api.read('/alerts/groups?receiver=team-Y')).toMatchObject([
      { alerts: [{ receivers: [{ name: 'team-Y' }] }] },
    ]);
    expect(await api.read('/alerts/groups')).toMatchObject([
      { alerts: [{ status: { mutedBy: [] } }] },
      { alerts: [{ status: { mutedBy: ['always'] } }] },
    ]);
  });

  test('shows that a silence was edited, and that it has expired', async () => {
    const api = new Api();
    const silence = silenceOf('one', [[matcher('a', 'b')]]);
    api.backend.addSilence(silence);
    expect(await api.read('/silences')).toMatchObject([{ comment: '' }]);
    api.backend.addSilence({ ...silence, comment: 'edited', updatedAtMs: NOW + 1 });
    expect(await api.read('/silences')).toMatchObject([{ comment: 'edited', status: { state: 'active' } }]);
    api.nowMs += 120_000;
    expect(await api.read('/silences')).toMatchObject([{ status: { state: 'expired' } }]);
  });
});

describe('silences', () => {
  test('with a null matcher are rejected with its index', async () => {
    const answer = await new Api().send('POST', '/silences', { body: JSON.stringify({ ...WANTED, matchers: [null] }) });
    expect(answer).toMatchObject({ status: 422, body: '{"code":602,"message":"matchers.0 in body is required"}' });
  });

  test('with invalid UTF-8 in the ID are rejected like any other non-UUID', async () => {
    const { status, body } = await new Api().send('GET', '/silence/%ff');
    expect(status).toBe(422);
    expect(JSON.parse(String(body))).toMatchObject({ code: 601 });
    await expect(new Api().send('GET', '/silence/%zz')).resolves.toMatchObject({ status: 400 });
  });

  test('cannot be set or expired during a log outage, and every client is told why', async () => {
    const api = new Api();
    const id = '3c1e7d4a-5a0b-4a44-8a4e-000000000000';
    api.backend.addSilence(silenceOf(id, [[matcher('a', 'b')]]));
    api.backend.logUnavailable = true;
    const set = await api.send('POST', '/silences', { body: JSON.stringify(WANTED) });
    expect(set).toMatchObject({ status: 400, body: '"cannot set the silence: the log is unavailable, try again"\n' });
    expect((await api.send('DELETE', `/silence/${id}`)).status).toBe(500);
    expect(await api.read(`/silence/${id}`)).toMatchObject({ status: { state: 'active' } });
    const headers = { 'user-agent': 'Go-http-client/1.1', accept: 'application/json' };
    expect((await api.send('DELETE', `/silence/${id}`, { headers })).status).toBe(500);
  });

  test('with several matcher sets cause a 500 that names them', async () => {
    const api = new Api();
    const id = '3c1e7d4a-5a0b-4a44-8a4e-000000000001';
    api.backend.addSilence(silenceOf(id, [[matcher('a', 'b')], [matcher('c', 'd')]]));
    expect(await api.send('GET', `/silence/${id}`)).toMatchObject({ status: 500, body: expect.stringContaining(id) });
    expect(await api.send('GET', '/silences')).toMatchObject({ status: 500, body: expect.stringContaining(id) });
  });
});

describe('filters', () => {
  test.each([
    ['classic', 'ünï=x', 400],
    ['classic', '{alertname=x}', 400],
    ['default', 'ünï=x', 200],
    ['default', 'alertname=[x', 200],
    ['utf8-strict', 'ünï=x', 200],
    ['utf8-strict', 'alertname=a{', 400],
  ] as const)('in mode %s, %s returns %i', async (matcherMode, filter, status) => {
    const api = new Api({ matcherMode });
    expect((await api.send('GET', `/alerts?filter=${encodeURIComponent(filter)}`)).status).toBe(status);
  });
});

describe('client compatibility', () => {
  test('amtool gets every field of versionInfo and cluster', async () => {
    expect(await new Api().read('/status')).toEqual({
      cluster: { name: 'one', peers: [{ name: 'one', address: '127.0.0.1:9094' }], status: 'ready' },
      config: { original: expect.stringContaining('route:\n  receiver: default\n') },
      uptime: '2023-11-14T22:13:20.000Z',
      versionInfo: {
        branch: 'tandem',
        buildDate: '',
        buildUser: '',
        goVersion: `node ${process.version}`,
        revision: 'tandem 1.2.3',
        version: '0.35.0',
      },
    });
  });

  test('Karma: a version of 0.22 or later, all groups, and silences by ID', async () => {
    const api = new Api();
    await api.post([{ labels: { alertname: 'A', team: 'X' } }]);
    const { silenceID } = JSON.parse(
      String((await api.send('POST', '/silences', { body: JSON.stringify(WANTED) })).body),
    ) as { silenceID: string };
    expect(await api.read('/silences')).toMatchObject([{ id: silenceID, status: { state: 'active' } }]);
    expect(await api.read('/alerts/groups')).toMatchObject(
      [
        {
          receiver: { name: 'team-X' },
          labels: { alertname: 'A', team: 'X' },
          alerts: [{ status: { state: 'suppressed' } }],
        },
        { receiver: { name: 'team-Y' }, labels: {}, alerts: [{ receivers: [{ name: 'team-X' }, { name: 'team-Y' }] }] },
      ].toSorted((a, b) => Object.keys(a.labels).length - Object.keys(b.labels).length),
    );
  });

  test('Grafana gets 200 from status, but not under /alertmanager, which would indicate Mimir', async () => {
    const api = new Api();
    expect((await api.send('GET', '/status')).status).toBe(200);
    const mimir = requestOf('GET', '/alertmanager/api/v2/status');
    expect((await callRoute(api.routes(), '/*', mimir)).status).toBe(404);
  });

  test('prometheus-operator: healthy but not ready while the log is read', async () => {
    const api = new Api();
    api.backend.status = 'settling';
    expect(await callRoute(api.routes(), '/-/healthy', requestOf('GET', '/-/healthy'))).toEqual({
      status: 200,
      body: 'OK',
    });
    expect(await callRoute(api.routes(), '/-/ready', requestOf('GET', '/-/ready'))).toMatchObject({ status: 503 });
    expect(await api.read('/status')).toMatchObject({ cluster: { status: 'settling' } });
  });
});

describe('with a route prefix', () => {
  const api = new Api({ routePrefix: '/am/x' });

  test('the API is served under it and omits it from error messages', async () => {
    expect((await api.send('GET', '/status')).status).toBe(200);
    const { body } = await api.send('GET', '/nope');
    expect(body).toBe('{"code":404,"message":"path /api/v2/nope was not found"}');
  });

  test('other paths redirect to it', async () => {
    const location = async (path: string): Promise<unknown> => {
      const { status, headers } = await callRoute(api.routes(), path, requestOf('GET', path));
      return [status, headers?.['location']];
    };
    expect(await location('/')).toEqual([302, '/am/x']);
    expect(await location('/am/x')).toEqual([301, '/am/x/']);
    expect(await location('/am/x/api/v2')).toEqual([307, '/am/x/api/v2/']);
  });
});

describe('limits', () => {
  test('excess concurrent GET requests get a 503 and are counted, while other methods are unlimited', async () => {
    const api = new Api({ getConcurrency: 1 });
    const routes = api.routes();
    const status = (): Promise<HttpResponse> => callRoute(routes, '/api/v2/*', requestOf('GET', '/api/v2/alerts'));
    const [first, second, posted] = await Promise.all([
      status(),
      status(),
      callRoute(routes, '/api/v2/*', requestOf('POST', '/api/v2/alerts', { body: '[]' })),
    ]);
    expect([first.status, second.status, posted.status]).toEqual([200, 503, 200]);
    expect(second.body).toBe('Limit of concurrent GET requests reached (1), try again later.\n\n');
    expect(await api.metrics.render()).toContain('alertmanager_http_concurrency_limit_exceeded_total{method="get"} 1');
    expect((await status()).status).toBe(200);
  });

  test.each([
    [10, '10ms'],
    [1500, '1.5s'],
  ])('a request that takes longer than %i ms gets a 503', async (timeoutMs, said) => {
    const api = new Api({ timeoutMs });
    const late = new Promise<never>(() => undefined);
    api.backend.putAlerts = () => late;
    expect(await api.post([{ labels: { a: 'b' } }])).toMatchObject({
      status: 503,
      body: `Exceeded configured timeout of ${said}.\n`,
    });
  });

  test('requests are measured by template, method and status, with one label for all unknown paths', async () => {
    const api = new Api();
    const routes = api.routes();
    for (const path of ['/api/v2/silence/a', '/api/v2/silence/b', '/api/v2/no', '/api/v2/way']) {
      await callRoute(routes, '/api/v2/*', requestOf('GET', path));
    }
    const metrics = await api.metrics.render();
    const counted = (handler: string, code: number): string =>
      `alertmanager_http_request_duration_seconds_count{handler="${handler}",method="get",code="${code}"} 2`;
    expect(metrics).toContain(counted('/api/v2/silence/{silenceID}', 422));
    expect(metrics).toContain(counted('other', 404));
  });
});
