import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { readTopic } from '@tandem/admin/read-topic';
import { type LogRecord, topicName } from '@tandem/log';
import { SETTINGS_KIND } from '@tandem/records';
import {
  type AlertsPeer,
  documentedRoutes,
  httpOk,
  launchAlerts,
  runTandem,
  tempDir,
  until,
  untilPasses,
} from '@tandem/testing';

import { allHandlers } from '../../../src/console/all-handlers.ts';
import {
  ALERTMANAGER_YML,
  call,
  type GuardedProcess,
  JSON_TYPE,
  signedIn,
  startGuarded,
  usersYml,
  writing,
} from './guarded-process.ts';

const USERS = usersYml('steerer', 'reader', 'sender');
const ROLES = 'steering_users: [steerer], sending_users: [sender]';
const ACTIONS = '/api/v1/console/actions/';
const VIEWS = '/api/v1/console/views/';
const ACKNOWLEDGEMENTS = '/api/v2/tandem/acknowledgements';
const CROSS_SITE = { origin: 'https://other.example', 'sec-fetch-site': 'cross-site' };

interface Request {
  readonly method: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
}

type Headers = Readonly<Record<string, string>>;

async function statusOf(url: string, { method, path: where, headers, body }: Request, by: Headers): Promise<number> {
  return (await call(url + where, { method, headers: { ...headers, ...by }, body: body ?? null })).status;
}

function posting(where: string, body: unknown): Request {
  return { method: 'POST', path: where, headers: JSON_TYPE, body: JSON.stringify(body) };
}

function newSilence(): Request {
  const [startsAt, endsAt] = [0, 3_600_000].map((ms) => new Date(Date.now() + ms).toISOString());
  const matchers = [{ name: 'job', value: 'db', isRegex: false }];
  return posting('/api/v2/silences', { matchers, startsAt, endsAt, createdBy: 'steerer', comment: 'upgrade' });
}

function newSamples(): Request {
  return { path: '/api/v1/write', ...writing('prod') };
}

function newPoint(): Request {
  const dataPoints = [{ timeUnixNano: `${Date.now()}000000`, asDouble: 1 }];
  return posting('/v1/metrics', {
    resourceMetrics: [{ scopeMetrics: [{ metrics: [{ name: 'm', gauge: { dataPoints } }] }] }],
  });
}

/** Posts an alert, and returns a filter for it. */
async function newAlert(url: string): Promise<string> {
  const alertname = `Taken${performance.now()}`;
  await statusOf(url, posting('/api/v2/alerts', [{ labels: { alertname } }]), signedIn('sender'));
  return `alertname="${alertname}"`;
}

async function untilReady(url: string): Promise<void> {
  await until(() => httpOk(`${url}/-/ready`, signedIn('sender')), { what: 'readiness' });
}

interface Change {
  /** Makes a request that changes something if it is admitted. */
  readonly request: (url: string) => Request | Promise<Request>;
  readonly isSending?: boolean;
}

/** Everything outside the console that changes something. A test below finds what is missing here. */
const CHANGES: Readonly<Record<string, Change>> = {
  'POST /api/v1/write': { request: newSamples, isSending: true },
  'POST /v1/metrics': { request: newPoint, isSending: true },
  'POST /api/v2/alerts': {
    request: () => posting('/api/v2/alerts', [{ labels: { alertname: `Down${performance.now()}` } }]),
    isSending: true,
  },
  'POST /api/v2/silences': { request: newSilence },
  'DELETE /api/v2/silence/{silenceID}': {
    request: async (url) => {
      const { path: where, ...init } = newSilence();
      const { text } = await call(url + where, { ...init, headers: { ...JSON_TYPE, ...signedIn('steerer') } });
      return { method: 'DELETE', path: `/api/v2/silence/${(JSON.parse(text) as { silenceID: string }).silenceID}` };
    },
  },
  [`POST ${ACKNOWLEDGEMENTS}`]: {
    request: async (url) => posting(ACKNOWLEDGEMENTS, { filter: [await newAlert(url)], by: 'steerer' }),
  },
  [`DELETE ${ACKNOWLEDGEMENTS}`]: {
    request: async (url) => {
      const filter = await newAlert(url);
      const taking = posting(ACKNOWLEDGEMENTS, { filter: [filter], by: 'steerer' });
      await statusOf(url, taking, signedIn('steerer'));
      // It keeps the body, because a forged post to this path can do nothing without one.
      return { ...taking, method: 'DELETE', path: `${ACKNOWLEDGEMENTS}?filter=${encodeURIComponent(filter)}` };
    },
  },
  'POST /-/reload': { request: () => ({ method: 'POST', path: '/-/reload' }) },
};

/** Expects the refusal of everyone who may not make the request. */
async function expectRefusals(url: string, request: Request, isSending = false): Promise<void> {
  const ask = (by: Headers): Promise<number> => statusOf(url, request, by);
  const { method, path: where } = request;
  expect({
    request: `${method} ${where}`,
    anonymous: await ask({}),
    wrongPassword: await ask(signedIn('steerer', 'wrong')),
    reader: await ask({ ...signedIn('reader'), 'x-forwarded-user': 'steerer', 'x-http-method-override': 'GET' }),
    sender: isSending ? 403 : await ask(signedIn('sender')),
  }).toEqual({ request: `${method} ${where}`, anonymous: 401, wrongPassword: 401, reader: 403, sender: 403 });
}

/** A page of another site can send the remembered password with a plain post. All else needs a preflight. */
async function expectNoForgery(url: string, request: Request): Promise<void> {
  const preflight = { ...CROSS_SITE, 'access-control-request-method': request.method };
  const { status, headers } = await call(url + request.path, { method: 'OPTIONS', headers: preflight });
  expect([status, headers.get('access-control-allow-origin')]).toEqual([403, null]);
  const body = Buffer.from(request.body ?? '');
  for (const type of [{}, { 'content-type': 'text/plain' }, { 'content-type': 'application/x-www-form-urlencoded' }]) {
    const forged = { method: 'POST', path: request.path, headers: type, body };
    expect([403, 405, 415]).toContain(await statusOf(url, forged, { ...signedIn('steerer'), ...CROSS_SITE }));
  }
}

describe('tandem up with roles', () => {
  let tandem: GuardedProcess;
  let url: string;

  beforeAll(async () => {
    const config = `
web: { config_file: $DIR/web.yml, enable_lifecycle: true, ${ROLES} }
stream: { partitions: 1 }
alerts: { config_file: $DIR/alertmanager.yml }`;
    tandem = await startGuarded(config, { 'web.yml': USERS, 'alertmanager.yml': ALERTMANAGER_YML });
    ({ url } = tandem.server);
    await untilReady(url);
  });
  afterAll(() => tandem.stop());

  /** The last offsets that requests can move, and the numbers of reloads and actions. */
  async function state(): Promise<readonly unknown[]> {
    const offsets: Record<string, number> = {};
    for (const id of ['samples', 'commands', 'alerts', 'silences', 'rejects'] as const) {
      const apply = ({ headers, offset }: LogRecord): void => {
        // Dedup writes its settings by itself.
        if (headers['kind'] !== SETTINGS_KIND) offsets[id] = offset;
      };
      await readTopic(tandem.log, { topic: topicName('tandem.', id), apply });
    }
    return [offsets, tandem.reloads(), tandem.lines.filter((line) => line.includes('console action')).length];
  }

  /** Every changing method on every path of the server. The reference lists the paths below a wildcard. */
  function candidates(): readonly (Request & { readonly name: string })[] {
    const served = tandem.server.routes.map((route) => route.path);
    const below = (wildcard: string): string[] =>
      documentedRoutes()
        .map((route) => route.path)
        .filter((each) => each.startsWith(wildcard.slice(0, -1)));
    const paths = new Set(served.flatMap((each) => (each.endsWith('/*') ? [each, ...below(each)] : [each])));
    const id = '00000000-0000-4000-8000-000000000000';
    return [...paths].flatMap((template) =>
      ['POST', 'PUT', 'PATCH', 'DELETE'].map((method) => {
        const request = posting(template.replace(/:\w+|\{\w+\}|\*/u, template.startsWith(VIEWS) ? 'session' : id), {});
        return { ...request, method, name: `${method} ${template}` };
      }),
    );
  }

  test('a reader and a sender are refused every changing method on every route, and nothing changes', async () => {
    const before = await state();
    for (const { name, ...request } of candidates()) {
      if (name !== `POST ${VIEWS}:name`) await expectRefusals(url, request, CHANGES[name]?.isSending);
    }
    expect(await state()).toEqual(before);
  });

  test('every route that accepts a changing method has a test here', async () => {
    const accepted: string[] = [];
    for (const { name, method, path: where, headers = {} } of candidates()) {
      const answer = await call(url + where, { method, headers: { ...headers, ...signedIn('steerer') }, body: '{}' });
      const isUnknownPath = answer.status === 404 && name.endsWith('*');
      if (!isUnknownPath && ![307, 405, 410].includes(answer.status)) accepted.push(name);
    }
    expect(accepted.toSorted()).toEqual([...Object.keys(CHANGES), `POST ${ACTIONS}:name`, `POST ${VIEWS}:name`].sort());
  });

  test('every action of the console is refused to all but a steerer on its own page', async () => {
    const names = Object.keys(allHandlers(tandem.context).actions);
    expect(names).not.toEqual([]);
    const before = await state();
    for (const name of names) {
      const request = posting(ACTIONS + name, []);
      await expectRefusals(url, request);
      await expectNoForgery(url, request);
      const crossSite = await statusOf(url, request, { ...signedIn('steerer'), ...CROSS_SITE });
      // Only the action itself looks at the body, and finds it invalid.
      const steerer = await statusOf(url, request, signedIn('steerer'));
      expect({ name, crossSite, steerer }).toEqual({ name, crossSite: 403, steerer: 400 });
    }
    expect(await state()).toEqual(before);
  });

  test.each(Object.entries(CHANGES))('%s takes effect only for those who may', async (_name, change) => {
    for (const user of change.isSending === true ? ['steerer', 'sender'] : ['steerer']) {
      const request = await change.request(url);
      const before = await state();
      await expectRefusals(url, request, change.isSending);
      await expectNoForgery(url, request);
      expect(await state()).toEqual(before);
      expect([200, 204]).toContain(await statusOf(url, request, signedIn(user)));
      expect(await state()).not.toEqual(before);
    }
  });

  test.each([
    ['/metrics', 200],
    ['/-/healthy', 200],
    ['/federate?match[]=up', 200],
    ['/', 403],
    ['/api/v1/console/views/session', 403],
    ['/api/v1/ha/clusters', 403],
    ['/api/v2/alerts', 403],
    ['/api/v2/status', 403],
  ])('GET %s answers a reader, and a sender with %i', async (where, status) => {
    const ask = (user: string): Promise<number> => statusOf(url, { method: 'GET', path: where }, signedIn(user));
    expect([await ask('reader'), await ask('sender')]).toEqual([200, status]);
  });

  test.each([
    ['reader', false],
    ['steerer', true],
  ])('the console knows %s by the password alone', async (user, maySteer) => {
    const headers = { ...JSON_TYPE, ...signedIn(user), 'x-forwarded-user': 'other', 'remote-user': 'other' };
    const { text } = await call(`${url}${VIEWS}session`, { method: 'POST', headers, body: '{}' });
    expect(JSON.parse(text)).toMatchObject({ user, maySteer });
  });

  test('a user who is added later may only read, and removing all users admits nobody', async () => {
    tandem.write('web.yml', usersYml('steerer', 'sender', 'newcomer'));
    expect((await call(`${url}/api/v2/status`, { headers: signedIn('newcomer') })).status).toBe(200);
    expect(await statusOf(url, newSilence(), signedIn('newcomer'))).toBe(403);
    tandem.write('web.yml', usersYml());
    expect(await statusOf(url, newSilence(), {})).toBe(401);
  });
});

describe('tandem alerts with roles, under a route prefix', () => {
  const folder = tempDir('alerts-roles');
  let alerts: AlertsPeer;
  let url: string;

  beforeAll(async () => {
    writeFileSync(path.join(folder.path, 'web.yml'), USERS);
    writeFileSync(path.join(folder.path, 'tandem.yaml'), `web: { ${ROLES}, allowed_hosts: [localhost] }`);
    const flags = ['--web.config.file=web.yml', '--web.route-prefix=/am'];
    alerts = await launchAlerts({ dir: folder.path, config: ALERTMANAGER_YML, flags });
    url = `${alerts.url}/am`;
    await untilReady(url);
  });
  afterAll(async () => {
    await alerts.process.stop();
    await folder.remove();
  });

  async function state(): Promise<readonly unknown[]> {
    const read = async (where: string): Promise<string> =>
      (await call(url + where, { headers: signedIn('reader') })).text;
    const reloaded = /^alertmanager_config_last_reload_success_timestamp_seconds .*/mu.exec(await read('/metrics'));
    return [await read('/api/v2/alerts'), await read('/api/v2/silences'), reloaded?.[0]];
  }

  const changes = Object.entries(CHANGES).filter(
    ([name]) => !['POST /api/v1/write', 'POST /v1/metrics'].includes(name),
  );
  test.each(changes)('%s takes effect only for those who may', async (_name, { request: make, isSending }) => {
    const request = await make(url);
    const before = await state();
    await expectRefusals(url, request, isSending);
    await expectNoForgery(url, request);
    expect(await state()).toEqual(before);
    await untilPasses('the change', async () => {
      expect(await statusOf(url, request, signedIn(isSending === true ? 'sender' : 'steerer'))).toBe(200);
      expect(await state()).not.toEqual(before);
    });
  });

  test('refuses a host name that is not listed', async () => {
    const headers = { ...signedIn('reader'), 'x-forwarded-host': 'other.example' };
    expect((await call(`${url}/api/v2/status`, { headers })).text).toContain('web.allowed_hosts');
  });

  test('does not start without the users', async () => {
    const flags = [`--config.file=${alerts.configFile}`, '--web.listen-address=127.0.0.1:0'];
    const { exit, output } = await runTandem(['alerts', ...flags], { cwd: folder.path });
    expect(output).toContain('--web.config.file or web.config_file, which defines the users, is not set');
    expect(exit.code).not.toBe(0);
  });
});
