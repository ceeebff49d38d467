import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { type DocumentedRoute, documentedRoutes, launchTandem, type TandemPeer, tempDir, until } from '@tandem/testing';

const HTTP_ROUTES = documentedRoutes();
const PROCESSES = [
  { command: 'up', services: ['ingest', 'dedup', 'forward', 'console'] },
  { command: 'ingest', services: ['ingest'] },
  { command: 'dedup', services: ['dedup'] },
  { command: 'forward', services: ['forward'] },
  { command: 'console', services: ['console'] },
];
/** These paths must not be served. */
const ELSEWHERE = [
  '/api/v1/query',
  '/api/v1/write/',
  '/api/v1/import',
  '/api/v2/alerts',
  '/debug/pprof',
  '/report',
  '/-/quit',
  '/..%2f..%2fetc%2fpasswd',
  '/__proto__',
];

/** Requests for the routes that need a parameter, with the status for the other method. */
const EXAMPLES: Readonly<Record<string, { readonly path: string; readonly otherwise: number }>> = {
  '/api/v1/console/views/{name}': { path: '/api/v1/console/views/session', otherwise: 415 },
  '/api/v1/console/events': { path: '/api/v1/console/events?view=session', otherwise: 405 },
  '/api/v1/console/actions/{name}': { path: '/api/v1/console/actions/steerPair', otherwise: 405 },
};
/** An empty POST gets 400, except from these. Reloading is disabled by default. */
const TO_EMPTY_POST: Readonly<Record<string, number>> = {
  '/-/reload': 403,
  '/v1/metrics': 415,
  '/api/v1/console/actions/{name}': 415,
};

describe.each(PROCESSES)('tandem $command', ({ command, services }) => {
  let tandem: TandemPeer;
  beforeAll(async () => {
    tandem = await launchTandem({ command, config: '' });
  });
  afterAll(() => tandem.stop());

  const answers = ({ by, path }: DocumentedRoute): boolean =>
    by === 'all' ||
    (command === 'up' && path === '/federate') ||
    by.split(', ').some((service) => services.includes(service));
  const statusOf = async (method: string, path: string): Promise<number> => {
    const response = await fetch(tandem.url + path, { method });
    await response.body?.cancel();
    return response.status;
  };

  test.each(HTTP_ROUTES.filter(answers))('answers $method $path', async ({ method, path }) => {
    const example = EXAMPLES[path] ?? { path, otherwise: 405 };
    expect(await statusOf(method, example.path)).toBe(method === 'GET' ? 200 : (TO_EMPTY_POST[path] ?? 400));
    expect(await statusOf(method === 'GET' ? 'POST' : 'GET', example.path)).toBe(example.otherwise);
  });

  test('answers nothing else', async () => {
    const served = new Set(HTTP_ROUTES.filter(answers).map(({ path }) => path));
    for (const { method, path } of HTTP_ROUTES.filter((route) => !served.has(route.path))) {
      expect({ path, status: await statusOf(method, EXAMPLES[path]?.path ?? path) }).toEqual({ path, status: 404 });
    }
    for (const path of ELSEWHERE) {
      for (const method of ['GET', 'POST']) {
        expect({ path, status: await statusOf(method, path) }).toEqual({ path, status: 404 });
      }
    }
  });

  test('serves metrics in the Prometheus text format, including its version', async () => {
    const response = await fetch(`${tandem.url}/metrics`);
    expect(response.headers.get('content-type')).toMatch(/^text\/plain; version=0\.0\.4/);
    const text = await response.text();
    expect(text).toMatch(/^tandem_build_info\{.*version="\d+\.\d+\.\d+".*\} 1$/m);
    for (const service of ['ingest', 'dedup', 'forward']) {
      expect(text.includes(`# HELP tandem_${service}_`)).toBe(services.includes(service));
    }
  });

  test('exits with 0 on SIGTERM', async () => {
    expect(await tandem.stop()).toEqual({ code: 0, signal: null });
  });
});

test('the link of an alert from a separate rollup leads to the console', async () => {
  const folder = tempDir('rule-link');
  const options = { dir: folder.path, config: '' };
  const rollup = await launchTandem({ ...options, command: 'rollup' });
  const alone = await (await fetch(rollup.url)).text();
  const viewer = await launchTandem({ ...options, command: 'console' });
  try {
    expect(alone).toContain('Start "tandem console"');
    await until(async () => (await fetch(rollup.url)).url === `${viewer.url}/`, { what: 'the redirect' });
    expect((await fetch(`${rollup.url}/docs/runbook.md`)).url).toBe(`${viewer.url}/docs/runbook.md`);
  } finally {
    await Promise.all([rollup.stop(), viewer.stop()]);
    await folder.remove();
  }
});
