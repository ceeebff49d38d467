import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { untilPasses } from '@tandem/testing';

import { allHandlers } from '../../src/console/all-handlers.ts';
import {
  ALERTMANAGER_YML,
  call,
  type GuardedProcess,
  JSON_TYPE,
  signedIn,
  startGuarded,
  usersYml,
  writing,
} from '../setup/security/guarded-process.ts';

const API = '/api/v1/console';
const ALERTS = 'alerts: { config_file: $DIR/alertmanager.yml }';
const OTHER_ORIGIN = { origin: 'https://other.example' };

let tandem: GuardedProcess;

async function start(config: string, files: Readonly<Record<string, string>> = {}): Promise<void> {
  const all = { 'alertmanager.yml': ALERTMANAGER_YML, ...files };
  tandem = await startGuarded(`stream: { partitions: 1 }\n${ALERTS}\n${config}`, all);
}

const ask = (where: string, init?: RequestInit): ReturnType<typeof call> => call(tandem.server.url + where, init);
const post = (body: string, headers: object = {}): RequestInit => ({
  method: 'POST',
  headers: { ...JSON_TYPE, ...headers },
  body,
});
const openStream = (init?: RequestInit): Promise<Response> =>
  fetch(`${tandem.server.url}${API}/events?view=session`, init);

/** Returns the origin to which a preflight grants a post. */
async function granted(where: string): Promise<string | null> {
  const headers = { ...OTHER_ORIGIN, 'access-control-request-method': 'POST' };
  return (await ask(where, { method: 'OPTIONS', headers })).headers.get('access-control-allow-origin');
}

function actionPaths(): readonly string[] {
  const names = Object.keys(allHandlers(tandem.context).actions);
  expect(names).not.toEqual([]);
  return names.map((name) => `${API}/actions/${name}`);
}

/** Reads a stream until the text appears, or else to its end. */
async function readUntil({ body }: Response, wanted?: string): Promise<string> {
  let text = '';
  for await (const piece of body?.values({ preventCancel: true }) ?? []) {
    text += Buffer.from(piece as Uint8Array).toString();
    if (wanted !== undefined && text.includes(wanted)) break;
  }
  return text;
}

describe('the API of a console without users', () => {
  beforeAll(() => start(''));
  afterAll(() => tandem.stop());

  test.each<[string, string, RequestInit, number, string]>([
    ['an unknown view', '/views/nothing', {}, 404, 'there is no view "nothing"'],
    ['an inherited name as a view', '/views/constructor', {}, 404, 'there is no view'],
    ['an unknown action', '/actions/__proto__', post('{}'), 404, 'there is no action "__proto__"'],
    ['malformed JSON', '/views/session', post('{'), 400, 'cannot read the body'],
    ['parameters that are not text', '/views/session', post('{"a":1}'), 400, 'Invalid input'],
    ['another content type', '/views/session', post('{}', { 'content-type': 'text/plain' }), 415, 'application/json'],
    ['a body over 1 MiB', '/views/session', post(' '.repeat(1024 * 1024 + 1)), 413, 'too-large'],
    ['a long parameter', '/views/session', post(JSON.stringify({ a: 'b', q: 'x'.repeat(70_000) })), 400, 'of all "q"'],
    ['a long list', '/actions/saveSilence', post(`{"filter":[${'1,'.repeat(70_000)}1]}`), 400, 'of all "filter"'],
    ['a stream without views', '/events', {}, 400, 'name 1 to 10 views'],
    ['a stream of too many views', `/events?${'view=session&'.repeat(11)}`, {}, 400, 'name 1 to 10 views'],
  ])('refuses %s', async (_what, where, init, status, error) => {
    const answer = await ask(API + where, init);
    expect([answer.status, JSON.parse(answer.text)]).toEqual([status, { error: expect.stringContaining(error) }]);
  });

  test.each(['/views/session', '/events?view=session'])('refuses %s to another origin', async (where) => {
    const answer = await ask(API + where, { headers: OTHER_ORIGIN });
    expect([answer.status, answer.text]).toEqual([403, expect.stringContaining('web.allowed_origins')]);
  });

  test('runs no action for malformed JSON, a GET or another origin', async () => {
    for (const where of actionPaths()) {
      const answers = [await ask(where, post('{')), await ask(where), await ask(where, post('{}', OTHER_ORIGIN))];
      expect(answers.map(({ status }) => status)).toEqual([400, 405, 403]);
    }
  });

  test('grants other origins neither the alerts API nor a route of the console', async () => {
    expect((await ask('/api/v2/alerts', post('[{"labels":{"a":"b"}}]', OTHER_ORIGIN))).status).toBe(403);
    for (const where of ['/api/v2/silences', ...actionPaths(), `${API}/views/session`]) {
      expect(await granted(where)).toBeNull();
    }
  });

  test('reports an unknown view in a stream, and goes on with the others', async () => {
    const response = await fetch(`${tandem.server.url}${API}/events?view=nothing&view=session`);
    const text = await readUntil(response, 'there is no view');
    expect(text.includes('maySteer') ? text : await readUntil(response, 'maySteer')).toContain('"maySteer":true');
    await response.body?.cancel();
  });

  test('keeps at most 100 streams, and ends them all when it stops', async () => {
    const streams: Response[] = [];
    const openOne = (): Promise<void> =>
      untilPasses('room for a stream', async () => {
        const response = await openStream();
        expect(response.status).toBe(200);
        streams.push(response);
      });
    for (let count = 0; count < 100; count++) await openOne();
    const refused = await openStream();
    expect([refused.status, await refused.json()]).toEqual([503, { error: '100 pages are open already' }]);
    await streams.pop()?.body?.cancel();
    await openOne();
    await tandem.app.stop();
    // Reading fails if a connection was cut instead of ended.
    await Promise.all(streams.map((response) => readUntil(response)));
    expect(tandem.lines.filter((line) => /level=(?:warn|error) component=(?:web|console|process)/u.test(line))).toEqual(
      [expect.stringContaining('web.allowed_origins')],
    );
  });
});

describe('the console', () => {
  afterEach(() => tandem.stop());

  /** Returns which pages the document has, or else its status. */
  const scope = async (init?: RequestInit): Promise<string | number> => {
    const { status, text } = await ask('/', init);
    return /data-scope="(\w+)"/u.exec(text)?.[1] ?? status;
  };

  test('refuses every action if it is read-only', async () => {
    await start('console: { mode: read-only }');
    expect(JSON.parse((await ask(`${API}/views/session`)).text)).toMatchObject({ user: null, maySteer: false });
    for (const where of actionPaths()) {
      expect(await ask(where, post('{}'))).toMatchObject({
        status: 403,
        text: expect.stringContaining('console.mode'),
      });
    }
  });

  test.each(["web: { allowed_origins: ['https://other.example'] }", "  cors_origin: 'https://other\\..*'"])(
    'stays closed to a page to which the alerts API is opened by %s',
    async (line) => {
      const config = `stream: { partitions: 1 }\nalerts:\n  config_file: $DIR/alertmanager.yml\n${line}`;
      tandem = await startGuarded(config, { 'alertmanager.yml': ALERTMANAGER_YML });
      expect(await granted('/api/v2/silences')).toBe(OTHER_ORIGIN.origin);
      expect((await ask('/api/v2/alerts', post('[{"labels":{"a":"b"}}]', OTHER_ORIGIN))).status).toBe(200);
      expect((await ask(`${API}/views/session`, { headers: OTHER_ORIGIN })).status).toBe(403);
    },
  );

  test('is closed if there are tokens and no users, whatever its mode', async () => {
    const tokens = 'ingest: { credentials: [{ bearer_token_file: $DIR/token, tenant: a }] }';
    await start(`${tokens}\nconsole: { mode: full }`, { token: 'a-token-of-the-tenant' });
    expect([await scope(), (await ask(`${API}/views/alerts`)).status]).toEqual([401, 401]);
  });

  test('has only the pages about alerts if it is disabled', async () => {
    await start('console: { mode: disabled }');
    expect(await scope()).toBe('alerts');
    const names = ['alerts', 'alertsStatus', 'overview', 'pairs', 'configuration'];
    const statuses = await Promise.all(names.map(async (name) => (await ask(`${API}/views/${name}`)).status));
    expect(statuses).toEqual([200, 200, 404, 404, 404]);
    expect((await ask(`${API}/actions/steerPair`, post('{}'))).status).toBe(404);
  });

  test('has no routes if it is disabled and the process runs no alerts', async () => {
    tandem = await startGuarded('stream: { partitions: 1 }\nconsole: { mode: disabled }', {});
    expect([await scope(), (await ask(`${API}/views/session`)).status]).toEqual([404, 404]);
  });

  test('refuses a tenant’s user', async () => {
    const config =
      'web: { config_file: $DIR/web.yml, steering_users: [operator] }\ningest: { credentials: [{ username: team, tenant: a }] }';
    await start(config, { 'web.yml': usersYml('team', 'operator') });
    const headers = signedIn('team');
    expect((await ask(`${API}/views/session`, { headers })).status).toBe(403);
    expect((await openStream({ headers })).status).toBe(403);
    for (const where of actionPaths()) expect((await ask(where, post('{}', headers))).status).toBe(403);
    expect((await ask('/api/v2/status', { headers })).status).toBe(403);
    expect((await ask('/', { headers })).status).toBe(403);
    expect((await ask('/docs/runbook.md', { headers })).status).toBe(403);
    expect(await scope({ headers: signedIn('operator') })).toBe('all');
  });

  test('opens the manual at the guide', async () => {
    await start('');
    expect((await ask('/docs/', { redirect: 'follow' })).text).toContain('What is promised');
  });

  test('keeps its own policy beside the configured headers', async () => {
    const headers =
      'Content-Security-Policy: default-src *, X-Frame-Options: sameorigin, Strict-Transport-Security: max-age=60';
    await start('web: { config_file: $DIR/web.yml }', { 'web.yml': `http_server_config: { headers: { ${headers} } }` });
    for (const where of ['/', '/console/app.js', '/docs/runbook.md', `${API}/views/session`, `${API}/views/nothing`]) {
      expect(Object.fromEntries((await ask(where)).headers)).toMatchObject({
        'content-security-policy': expect.stringMatching(/^default-src 'none';.*frame-ancestors 'none'$/u),
        'x-frame-options': 'DENY',
        'x-content-type-options': 'nosniff',
        'strict-transport-security': 'max-age=60',
      });
    }
    expect((await ask('/metrics')).headers.get('x-frame-options')).toBe('sameorigin');
  });

  test('sends a removed user nothing more, and ends the stream', async () => {
    await start('web: { config_file: $DIR/web.yml, steering_users: [] }', {
      'web.yml': usersYml('leaving', 'staying'),
    });
    const open = (user: string): Promise<Response> =>
      fetch(`${tandem.server.url}${API}/events?view=pairs`, { headers: signedIn(user) });
    const leaving = await open('leaving');
    const staying = await open('staying');
    await readUntil(leaving, '"result"');
    tandem.write('web.yml', usersYml('staying'));
    const write = writing('Later');
    await ask('/api/v1/write', { ...write, headers: { ...write.headers, ...signedIn('staying') } });
    expect(await readUntil(staying, 'Later')).toContain('Later');
    expect(await readUntil(leaving, 'Later')).not.toContain('Later');
    await staying.body?.cancel();
  });
});
