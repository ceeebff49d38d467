import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { readTopic } from '@tandem/admin/read-topic';
import { type LogRecord, topicName } from '@tandem/log';
import { decodeSamplesHeaders } from '@tandem/records';
import { until } from '@tandem/testing';

import {
  type Answer,
  call,
  type GuardedProcess,
  signedIn,
  startGuarded,
  usersYml,
  writing,
} from '../../setup/security/guarded-process.ts';

const CONFIG = `
web: { config_file: $DIR/web.yml, steering_users: [steerer], sending_users: [] }
stream: { partitions: 1 }
ingest:
  credentials: [{ username: gateway, any_tenant: true }, { username: seven, tenant: '7' }]`;

describe('a sender that has kept the path of its store', () => {
  let tandem: GuardedProcess;

  beforeAll(async () => {
    tandem = await startGuarded(CONFIG, { 'web.yml': usersYml('steerer', 'reader', 'gateway', 'seven') });
  });
  afterAll(() => tandem.stop());

  /** The cluster is named after the path, so that its record can be found. */
  function send(path: string, user: string, more: Readonly<Record<string, string>> = {}): Promise<Answer> {
    const { headers, ...init } = writing(path);
    return call(tandem.server.url + path, { ...init, headers: { ...headers, ...signedIn(user), ...more } });
  }

  async function tenantsOf(cluster: string): Promise<readonly string[]> {
    const tenants: string[] = [];
    const apply = (record: LogRecord): void => {
      const decoded = decodeSamplesHeaders(record.headers);
      if (decoded.ok && decoded.headers.pair?.cluster === cluster) tenants.push(decoded.headers.tenant);
    };
    await readTopic(tandem.log, { topic: topicName('tandem.', 'samples'), apply });
    return tenants;
  }

  const metrics = async (): Promise<string> =>
    (await call(`${tandem.server.url}/metrics`, { headers: signedIn('steerer') })).text;

  test.each([
    ['/api/v1/push', { 'x-scope-orgid': 'team' }, 'team'],
    ['/api/prom/push', {}, 'anonymous'],
    ['/api/v1/receive', { 'thanos-tenant': 'team' }, 'team'],
    ['/prometheus/api/v1/write', {}, 'anonymous'],
    ['/insert/7:2/prometheus/api/v1/write', {}, '7_2'],
    ['/insert/7:0/prometheus/', {}, '7'],
    ['/insert/multitenant/prometheus', {}, 'anonymous'],
    ['/workspaces/ws-1/api/v1/remote_write', {}, 'ws-1'],
  ])('is accepted at %s with %j, as the tenant %s', async (path, headers, tenant) => {
    expect((await send(path, 'reader', headers)).status).toBe(403);
    expect((await send(path, 'gateway', headers)).status).toBe(204);
    expect(await tenantsOf(path)).toEqual([tenant]);
  });

  test('writes only to the tenant of its credentials, and may not name two', async () => {
    const other = '/insert/8/prometheus';
    expect((await send('/insert/7/prometheus', 'seven')).status).toBe(204);
    expect((await send(other, 'seven')).status).toBe(403);
    expect((await send('/api/v1/receive', 'seven', { 'thanos-tenant': '8' })).status).toBe(403);
    expect(await send(other, 'seven', { 'x-scope-orgid': '7' })).toMatchObject({
      status: 400,
      text: expect.stringContaining('names another tenant than the path'),
    });
    expect(await tenantsOf(other)).toEqual([]);
  });

  test('is told the right path anywhere else, which is counted and logged unless it is a stranger', async () => {
    expect((await send('/write', 'stranger')).status).toBe(401);
    for (const path of ['/', '/write', '/api/v1/write/', '/-/reload']) {
      expect(await send(path, 'seven')).toMatchObject({ status: 404, text: expect.stringContaining('/api/v1/write') });
    }
    expect(await metrics()).toContain('tandem_http_misdirected_writes_total{reason="unknown-path"} 4\n');
    expect(tandem.lines.filter((line) => line.includes('wrong place'))).toEqual([expect.stringContaining('path=/ ')]);
  });

  test('sends OTLP to three paths with the same credentials, and is told of any other', async () => {
    const scopeMetrics = [{ metrics: [{ name: 'm', gauge: { dataPoints: [{ timeUnixNano: '1000000', asInt: 1 }] } }] }];
    const post = (path: string, user: string): Promise<Answer> =>
      call(`${tandem.server.url}${path}?cluster=otlp&replica=a`, {
        method: 'POST',
        headers: { 'content-type': 'application/json', ...signedIn(user) },
        body: JSON.stringify({ resourceMetrics: [{ scopeMetrics }] }),
      });
    for (const path of ['/v1/metrics', '/api/v1/otlp/v1/metrics', '/otlp/v1/metrics']) {
      expect([(await post(path, 'reader')).status, (await post(path, 'seven')).status]).toEqual([403, 200]);
    }
    expect(await post('/api/v1/write/v1/metrics', 'seven')).toMatchObject({
      status: 404,
      text: expect.stringContaining('with /v1/metrics, straight after the port'),
    });
    const refusals = [post('/v1/metrics', 'stranger'), post('/v1/metrics', 'reader'), post('/x/v1/metrics', 'seven')];
    expect((await Promise.all(refusals)).map(({ status, text }): unknown => [status, JSON.parse(text)])).toEqual([
      [401, { code: 16, message: expect.stringMatching(/\w/u) }],
      [403, { code: 7, message: expect.stringMatching(/\w/u) }],
      [404, { code: 5, message: expect.stringContaining('OTLP is not accepted here') }],
    ]);
    expect(await tenantsOf('otlp')).toEqual(['7', '7', '7']);
  });

  test('is logged with a remedy if it speaks HTTPS to the plain port', async () => {
    await expect(fetch(tandem.server.url.replace('http:', 'https:'))).rejects.toThrow();
    await until(() => tandem.lines.some((line) => line.includes('begin the URL with http://')), { what: 'the remedy' });
    expect(await metrics()).toContain('tandem_http_client_errors_total{reason="https-to-plain-port"} 1\n');
  });

  test('alerts that come without a password or under a prefix are counted, unless a browser posts them', async () => {
    const { url } = tandem.server;
    const post = async (path: string, headers: Readonly<Record<string, string>>): Promise<number> =>
      (await call(url + path, { method: 'POST', headers, body: '[]' })).status;
    expect(await post('/api/v2/alerts', {})).toBe(401);
    expect(await post('/api/v2/alerts', { origin: 'http://page.example' })).toBe(403);
    expect(await post('/alertmanager/api/v2/alerts', signedIn('steerer'))).toBe(404);
    const metrics = await (await fetch(`${url}/metrics`, { headers: signedIn('steerer') })).text();
    expect(metrics.match(/(?<=^tandem_http_refused_alert_posts_total).*/gmu)).toEqual([
      '{status="401"} 1',
      '{status="404"} 1',
    ]);
  });

  test('a configuration for Mimir at /api/v1/alerts is not counted as lost alerts, and alerts there are', async () => {
    const { url } = tandem.server;
    const refused = async (): Promise<number> => {
      const metrics = await (await fetch(`${url}/metrics`, { headers: signedIn('steerer') })).text();
      const counts = metrics.match(/(?<=^tandem_http_refused_alert_posts_total\S+ )\d+/gmu) ?? [];
      return counts.map(Number).reduce((a, b) => a + b, 0);
    };
    const post = async (text: string, type: Readonly<Record<string, string>>): Promise<void> => {
      const headers = { ...signedIn('steerer'), ...type };
      await (await fetch(`${url}/api/v1/alerts`, { method: 'POST', headers, body: Buffer.from(text) })).text();
    };
    const before = await refused();
    await post('alertmanager_config: ""', {});
    await post('alertmanager_config: ""', { 'content-type': 'application/yaml' });
    expect(await refused()).toBe(before);
    await post('[]', { 'content-type': 'application/json' });
    expect(await refused()).toBe(before + 1);
  });
});
