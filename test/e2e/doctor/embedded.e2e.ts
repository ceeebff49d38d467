import { mkdir, readdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { storeFirstLayout, topicSettings } from '@tandem/log';
import { openEmbeddedLog } from '@tandem/log/embedded';
import { compress, encode } from '@tandem/remote-write';
import {
  createCertificates,
  freePort,
  issueCertificate,
  launchTandem,
  runTandem,
  ScriptedServer,
  seenBy,
  smallFileSystem,
  type TandemOptions,
  tempDir,
  type TempDir,
  until,
  withSmallFileSystem,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { SteadySender } from '../../harness/load/steady-sender.ts';
import { bodyOf, post, write } from '../../harness/load/write-request.ts';
import { clockAhead, runDoctor, untilDiagnosed } from './run-doctor.ts';

let folder: TempDir;
let target: ScriptedServer;
const running: { stop(): Promise<unknown> }[] = [];

beforeEach(async () => {
  folder = tempDir('doctor');
  running.push((target = await new ScriptedServer().start()));
});
afterEach(async () => {
  await Promise.all(running.splice(0).map((one) => one.stop()));
  await folder.remove();
});

/** Doctor takes a process on the configured port for an installation, so that port is none of another test's. */
const site = (web = 'allowed_hosts: [localhost], listen_address: "127.0.0.1:0"'): string => `
web: { ${web} }
stream: { partitions: 2 }
dedup: { failover_timeout: 10m }
forward: { targets: [{ name: store, url: "${target.url}/write" }] }
`;

async function start(command: string, config = site(), options: Pick<TandemOptions, 'runWith' | 'env'> = {}) {
  const tandem = await launchTandem({ command, config, dir: folder.path, ...options });
  running.push(tandem);
  return tandem;
}

test('finds nothing wrong with a healthy site, and changes nothing once that has stopped', async () => {
  const tandem = await start('up');
  // A pair that sent only once would be silent by the time that a busy machine has run doctor twice.
  const senders = ['a', 'b'].map((replica) =>
    new SteadySender({ url: tandem.url, cluster: 'team1', replica, intervalMs: 1000 }).start(),
  );
  running.push({
    stop: () => {
      for (const sender of senders) sender.abandon();
      return Promise.resolve();
    },
  });
  await until(() => target.received.length > 0, { what: 'a sample at the target' });
  await untilDiagnosed(async () => {
    const { exit, output } = await runTandem(['doctor', '--config.file=up.yaml'], { cwd: folder.path });
    expect(output).toMatch(/^ok +senders: 1 cluster.*^ok +store store: /msu);
    // The audit needs minutes of samples.
    expect(output).toMatch(/^skipped +audit: not checked yet$.*: 0 failing, 0 with warnings, 1 not checked$/msu);
    expect(exit.code).toBe(0);
  });
  const unaudited = await runTandem(['doctor', '--config.file=up.yaml', '--dedup.audit=false'], { cwd: folder.path });
  expect(unaudited.output).toMatch(/^ok +audit: switched off$.*\n\nAll is well\.$/msu);
  // This is an empty Snappy block.
  expect(target.received.map(({ body }) => [...body])).toContainEqual([0]);
  await Promise.all(senders.map((sender) => sender.stop()));
  await tandem.stop();
  const path = join(folder.path, 'data', 'log');
  const data = async (): Promise<Buffer> => {
    const files = (await readdir(path)).filter((name) => !name.endsWith('.index')).sort();
    return Buffer.concat(await Promise.all(files.map((name) => readFile(join(path, name)))));
  };
  const before = await data();
  const { code, states, texts } = await runDoctor(folder.path, site());
  expect([code, states]).toMatchObject([
    0,
    { log: 'ok', checksums: 'ok', space: 'ok', lag: 'ok', instances: 'warning', senders: 'ok' },
  ]);
  expect(texts['instances']).toMatch(/no .*(?:runs|report)/iu);
  expect(before.equals(await data())).toBe(true);
});

test('shows what the running services know: the answer of a broken target', async () => {
  target.answer = () => ({ status: 404, body: 'no such route' });
  const tandem = await start('up');
  const body = bodyOf({ metric: 'up', cluster: 'team1', replica: 'a', timestampsMs: [Date.now()] });
  await post(tandem.url, body);
  await untilDiagnosed(async () => {
    const { texts } = await runDoctor(folder.path, site());
    expect(texts['instances']).toMatch(/store is broken.*no such route/su);
  });
});

test('passes a lone alerts service until its pages fail', async () => {
  target.answer = () => ({ status: 403, body: 'revoked' });
  const receivers = [{ name: 'pager', webhook_configs: [{ url: target.url }] }];
  const tandem = await start('alerts', JSON.stringify({ route: { receiver: 'pager', group_wait: '0s' }, receivers }));
  const config = 'web: { listen_address: "127.0.0.1:0" }';
  await untilDiagnosed(async () => {
    expect(await runDoctor(folder.path, config)).toMatchObject({ code: 0, states: { log: 'ok' } });
  });
  const body = JSON.stringify([{ labels: { alertname: 'Down' } }]);
  await fetch(`${tandem.url}/api/v2/alerts`, { method: 'POST', headers: { 'content-type': 'application/json' }, body });
  await untilDiagnosed(async () => {
    const { code, texts } = await runDoctor(folder.path, config);
    expect([code, texts['instances']]).toEqual([1, expect.stringContaining('Notifications to pager')]);
  });
});

test('warns before a certificate expires, and of a secret that a running process cannot use', async () => {
  const authority = await createCertificates(folder.path);
  const { certFile } = await issueCertificate(authority, 'tandem', Date.now() + 600_000);
  const urlFile = join(folder.path, 'url');
  await writeFile(urlFile, target.url);
  const receivers = [{ name: 'pager', webhook_configs: [{ url_file: urlFile }] }];
  await writeFile(join(folder.path, 'am.yml'), JSON.stringify({ route: { receiver: 'pager' }, receivers }));
  const tls = 'tls_config: { cert_file: tandem.crt, key_file: tandem.key }';
  const config = `${site().replace('name: store', `name: store, ${tls}`)}alerts: { config_file: am.yml }`;
  const tandem = await start('up', config);
  await tandem.process.waitForLine(/level=warn.*a certificate expires soon.*tandem\.crt/u);
  await writeFile(urlFile, '');
  await untilDiagnosed(async () => {
    // This configuration names no secret, as on an operator's own machine.
    const afar = await runDoctor(folder.path, site());
    const here = await runDoctor(folder.path, config);
    for (const text of [here.texts['secrets'], afar.texts['instances']]) {
      expect(text).toContain(`The certificate in ${certFile} expires at`);
      expect(text).toContain(`${urlFile} is empty`);
    }
    expect(here.texts['instances']).not.toContain(certFile);
  });
  await issueCertificate(authority, 'tandem', Date.now() + 86_400_000);
  await writeFile(urlFile, target.url);
  await untilDiagnosed(async () => {
    const { states, texts } = await runDoctor(folder.path, config);
    expect(states['secrets']).toBe('ok');
    expect(texts['instances']).not.toContain(folder.path);
  });
});

test('names a doubled pair and a target that refuses every sample, in doctor, top and the log', async () => {
  target.answer = ({ body }) => (body.length > 1 ? { status: 400, body: 'no such metric' } : { status: 204 });
  const tandem = await start('up');
  for (const agoMs of [20_000, 15_000, 5000, 0]) {
    const own = { __name__: 'up', cluster: 'prod', replica: `prom-${agoMs % 15_000 === 0 ? 1 : 0}` };
    const labels = Object.entries(own).map(([name, value]) => ({ name, value }));
    await post(
      tandem.url,
      compress(encode('v1', [{ labels, samples: [{ timestampMs: Date.now() - agoMs, value: 1 }] }])),
    );
  }
  await tandem.process.waitForLine(/level=error.*problem found.*prom-0.*replica_label: replica/u);
  await tandem.process.waitForLine(/level=error.*problem found.*store takes nothing.*no such metric/u);
  const run = (command: string) => runTandem([command, '--config.file=up.yaml'], { cwd: folder.path });
  const [doctor, top] = await Promise.all([run('doctor'), run('top')]);
  expect(doctor.exit.code).toBe(1);
  expect(doctor.output).toContain('Not checked yet: that a pair is deduplicated, and that samples reach store.');
  for (const { output } of [doctor, top]) {
    expect(output).toMatch(/^( +)dedup:\n\1 {2}replica_label: replica$/mu);
    expect(output).toContain('no such metric');
  }
});

test('finds a running installation from another folder, and says so if it cannot examine one', async () => {
  const { url } = await start('up');
  const home = join(folder.path, 'home');
  await mkdir(home);
  // The file is reached by another path, and only the service knows the folder in which it was started.
  await symlink(join(folder.path, 'up.yaml'), join(home, 'same.yaml'));
  const doctor = (...flags: string[]) => runTandem(['doctor', '--config.file=same.yaml', ...flags], { cwd: home });
  await untilDiagnosed(async () => expect((await doctor()).output).toMatch(/instances: 1 running/u));
  expect(await doctor('--storage.path=typo')).toMatchObject({
    exit: { code: 3 },
    output: expect.stringMatching(/^UNKNOWN +log: could not look\n.*A service runs.*data".*no log in .*typo/mu),
  });
  const { code, texts } = await runDoctor(home, site(`listen_address: "${new URL(url).host}"`));
  expect([code, texts['log']]).toEqual([3, expect.stringContaining(`port ${new URL(url).port}`)]);
});

test('creates nothing before the first start', async () => {
  const { code, states } = await runDoctor(folder.path, site(`listen_address: "127.0.0.1:${await freePort()}"`));
  expect([code, states]).toMatchObject([0, { log: 'warning', lag: 'skipped', 'target store': 'ok' }]);
  expect(await readdir(folder.path)).toEqual(['tandem.yaml']);
});

test('exits with 1 for an invalid configuration, and with 2 for an invalid timeout', async () => {
  const { code, states, texts } = await runDoctor(folder.path, 'dedup: { failover_timout: 1s }');
  expect([code, states]).toEqual([1, { configuration: 'failing', 'everything else': 'skipped' }]);
  expect(texts['configuration']).toContain('failover_timout');
  const { exit, output } = await runTandem(['doctor', '--timeout=0s'], { cwd: folder.path });
  expect([exit.code, output.trim()]).toEqual([2, '--timeout: expected 1s to 1h, got "0s"']);
});

test('reports each broken file, and still checks the rest', async () => {
  await writeFile(join(folder.path, 'rules.yml'), 'groups: [{ name: g, rules: [{ record: r, expr: "sum(" }] }]');
  await writeFile(join(folder.path, 'alertmanager.yml'), 'route: { receiver: nobody }');
  const files = 'rollup: { rule_files: [rules.yml] }\nalerts: { config_file: alertmanager.yml }';
  const { code, states, texts } = await runDoctor(folder.path, site('config_file: gone.yml') + files);
  expect([code, states]).toMatchObject([1, { configuration: 'failing', 'target store': 'ok' }]);
  expect(texts['configuration']).toMatch(/gone\.yml.*rules\.yml.*check rules.*nobody.*check alerts/su);
});

test('tells apart what is wrong with each target and with Redis, and prints no secret', async () => {
  const { server, caFile } = await createCertificates(folder.path);
  const secure = await new ScriptedServer(server).start();
  running.push(secure);
  target.answer = ({ url, headers, body }) => {
    if (url === '/victoria') return { status: 400, body: 'unsupported path requested: "/victoria"' };
    if (url === '/page') return { status: 200, body: '<!DOCTYPE html><title>Sign in</title>' };
    if (url === '/push') return { status: headers['x-scope-orgid'] === 'shop' ? 204 : 401 };
    const echo = `${url} ${headers.authorization ?? ''} ${body.toString()}`;
    return { status: Number(/\d+/u.exec(url)?.[0]), body: echo };
  };
  const closed = `127.0.0.1:${await freePort()}`;
  const oauth2 = `client_id: a, client_secret: hunter2-a, endpoint_params: { b: "hunter2 b" }`;
  const cases = [
    ['trusted', `url: "${secure.url}", tls_config: { ca_file: "${caFile}" }`, 'ok', /accepts/u],
    ['untrusted', `url: "${secure.url}"`, 'failing', /certificate.*ca_file/u],
    ['closed', `url: "http://user:hunter2@${closed}"`, 'failing', /ECONNREFUSED.*store runs/u],
    ['denied', `url: "${target.url}/401", bearer_token: hunter2-c`, 'failing', /401.*credentials/u],
    ['lost', `url: "${target.url}/404?key=hunter2%2F"`, 'failing', /404.*path/u],
    ['broken', `url: "${target.url}/503"`, 'failing', /503.*own log/u],
    ['strict', `url: "${target.url}/400"`, 'warning', /without samples/u],
    ['victoria', `url: "${target.url}/victoria"`, 'failing', /unsupported path.*\/api\/v1\/write/u],
    ['page', `url: "${target.url}/page"`, 'failing', /web page.*Sign in.*\/api\/v1\/push/u],
    ['tenant', `url: "${target.url}/push", tenant_header: X-Scope-OrgID, tenants: [shop]`, 'ok', /accepts/u],
    ['limited', `url: "${target.url}/429"`, 'warning', /rate limit/u],
    [
      'token',
      `url: "${target.url}/204", oauth2: { ${oauth2}, token_url: "${target.url}/403?k=hunter2-d" }`,
      'failing',
      /403.*token endpoint/u,
    ],
  ] as const;
  const config = `
lease: { driver: redis, redis: { url: "redis://:hunter2@${closed}" } }
forward: { targets: [${cases.map(([name, keys]) => `{ name: ${name}, ${keys} }`).join(', ')}] }`;
  const { code, states, texts } = await runDoctor(folder.path, config);
  for (const [name, , state, text] of cases) {
    expect([name, states[`target ${name}`], texts[`target ${name}`]]).toEqual([
      name,
      state,
      expect.stringMatching(text),
    ]);
  }
  expect([code, states['leases'], texts['leases']]).toEqual([1, 'failing', expect.stringContaining('Redis runs')]);
  expect(JSON.stringify(texts)).not.toContain('hunter2');
});

test('gives up on servers that never answer', async () => {
  target.answer = () => new Promise(() => undefined);
  const config = `
stream: { driver: kafka, kafka: { brokers: ["127.0.0.1:${await freePort()}"], request_timeout: 2m } }
forward: { targets: [{ name: store, url: "${target.url}", timeout: 1h }] }`;
  const { code, states, texts } = await runDoctor(folder.path, config, { flags: ['--timeout=2s'] });
  expect([code, states]).toMatchObject([1, { log: 'failing', senders: 'skipped', 'target store': 'failing' }]);
  expect(texts['log']).toContain('brokers run');
  expect(texts['target store']).toMatch(/within \d/u);
});

test('reports a consumer that is behind, and a service that nobody runs', async () => {
  const ingest = await start('ingest');
  await write(ingest.url, { metric: 'up', cluster: 'team1', replica: 'a', timestampsMs: [Date.now()] });
  await untilDiagnosed(async () => {
    expect((await runDoctor(folder.path, site())).texts['instances']).toMatch(/no .*dedup/iu);
  });
  await ingest.stop();
  const { code, states, texts } = await runDoctor(folder.path, site(), { env: clockAhead(600) });
  expect([code, states['lag'], texts['lag']]).toEqual([1, 'failing', expect.stringMatching(/dedup .*10m.* behind/iu)]);
});

test('reports senders that lack a label or whose clock is ahead', async () => {
  // Dedup judges clocks once it has seen five minutes of log time.
  const config = 'dedup: { update_timeout: 1s, update_timeout_jitter: 0s, failover_timeout: 10m }';
  const tandem = await start('up', config, { env: clockAhead(-310) });
  const send = (replica: string, aheadMs: number): Promise<unknown> =>
    write(tandem.url, {
      metric: replica === '' ? 'other' : 'up',
      cluster: 'team1',
      replica,
      timestampsMs: [Date.now() + aheadMs],
    });
  await send('a', -310_000);
  process.kill(tandem.process.pid, 'SIGUSR2');
  // A busy process could otherwise take the next samples before the signal.
  await fetch(`${tandem.url}/-/healthy`);
  const timer = setInterval(() => void Promise.allSettled([send('a', 0), send('b', 20_000), send('', 0)]), 300);
  try {
    await untilDiagnosed(async () => {
      const { texts } = await runDoctor(folder.path, '');
      expect(texts['senders']).toMatch(/lacks the replica label.*external_labels/u);
      expect(texts['clocks']).toMatch(/team1 has a replica whose clock is ahead \(b/u);
    });
  } finally {
    clearInterval(timer);
  }
});

const describeWithMounts = await requires(smallFileSystem);

describeWithMounts('on a small disk', () => {
  test('reports that the space is running out, even if the log cannot be opened', async () => {
    const path = join(folder.path, 'data');
    await mkdir(path);
    const { process: tandem } = await start('up', '', { runWith: withSmallFileSystem(path, 32 * 1024 ** 2) });
    const { code, texts } = await runDoctor(folder.path, `storage: { path: "${seenBy(tandem.pid, path)}" }`);
    expect([code, texts['log']]).toEqual([1, expect.stringMatching(/has only .* of 32 MiB free/u)]);
  });

  test.each([
    ['is read-only', 'mount -o remount,ro data'],
    ['is out of inodes', 'mount -o remount,nr_inodes=20 data && { touch $(seq -f data/%g 20) 2>&-; true; }'],
  ])('reports that it %s, and does not blame the services for their silence', async (fault, script) => {
    await mkdir(join(folder.path, 'data'));
    const log = await openEmbeddedLog({ path: join(folder.path, 'log'), housekeepingMs: Infinity });
    const settings = topicSettings({ prefix: 'tandem.', partitions: 2 });
    await storeFirstLayout(log, settings, { prefix: 'tandem.' });
    await log.createTopics(settings).finally(() => log.close());
    const volume = withSmallFileSystem(join(folder.path, 'data'), 256 * 1024 ** 2);
    const runWith = [...volume, 'sh', '-c', `cp -r log data && ${script} && exec "$@"`, 'sh'];
    const { code, states, texts } = await runDoctor(folder.path, site(), { runWith });
    expect([code, states['log'], texts['log']]).toEqual([1, 'failing', expect.stringContaining(fault)]);
    expect([states['instances'], texts['instances']]).toEqual(['skipped', expect.stringContaining('cannot report')]);
  });
});
