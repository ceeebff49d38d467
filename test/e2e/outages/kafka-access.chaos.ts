import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { openKafkaLog } from '@tandem/log/kafka';
import {
  createCertificates,
  createTopics,
  delay,
  freePort,
  httpOk,
  kafkaProcess,
  type KafkaProcess,
  launchAlerts,
  launchTandem,
  runTandem,
  settlesWithin,
  startKafka,
  type TandemPeer,
  tempDir,
  TokenServer,
  unsignedToken,
  until,
  untilPasses,
  Webhook,
  withKafkaAdmin,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { SteadySender } from '../../harness/load/steady-sender.ts';
import { bodyOf, post } from '../../harness/load/write-request.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { forwardTo } from '../../harness/stage/pipeline.ts';
import { metric, readiness } from '../../harness/stage/tandem-api.ts';
import { aclsOf, READ, WRITE } from './documented-acls.ts';

const SERVICES = ['ingest', 'dedup', 'rollup', 'forward'];
const USERS = [...SERVICES, 'alerts'];
const SESSION_MS = 8000;
const PROPERTIES = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:ANONYMOUS;User:oauth',
  'connections.max.reauth.ms': String(SESSION_MS),
  'listener.name.secured0.plain.sasl.jaas.config': `org.apache.kafka.common.security.plain.PlainLoginModule required ${USERS.map((user) => `user_${user}="horse"`).join(' ')};`,
};

const describeWith = await requires(kafkaProcess);

describeWith('a Kafka with ACLs and logins that expire', () => {
  const folder = tempDir('kafka-access');
  const peers = new Map<string, TandemPeer>();
  let broker: KafkaProcess;
  let target: Recorder;
  let sender: SteadySender;
  const urlOf = (service: string): string => peers.get(service)?.url ?? '';
  const secured = (): readonly string[] => broker.secured[0]?.brokers ?? [];
  const configOf = (user: string): string => `
stream: { driver: kafka, partitions: 1, kafka: { brokers: ${JSON.stringify(secured())}, sasl: { mechanism: plain, username: ${user}, password: horse } } }
web: { enable_lifecycle: true }
dedup: { watermark_delay: 10s }
rollup: { rule_files: [rules.yml], evaluation_interval: 1s }
${forwardTo({ recorder: target })}
`;
  const createAllTopics = (more = ''): Promise<unknown> =>
    createTopics(
      `stream: { driver: kafka, partitions: 1, kafka: { brokers: ${JSON.stringify(broker.brokers)} } }\n${more}`,
    );
  const restartRollup = async (): Promise<void> => {
    await peers.get('rollup')?.process.stop();
    await peers.get('rollup')?.process.start();
  };
  const launchAlertsWith = (receiver: object): ReturnType<typeof launchAlerts> => {
    const file = join(folder.path, 'alerts.yaml');
    writeFileSync(file, configOf('alerts'));
    const config = JSON.stringify({ route: { receiver: 'r', group_wait: '0s' }, receivers: [receiver] });
    return launchAlerts({ dir: folder.path, config, flags: [`--tandem.config-file=${file}`] });
  };
  const hasCommitted = (groupId: string): Promise<boolean> =>
    withKafkaAdmin(broker.brokers, async (admin) => {
      const topics = await admin.fetchOffsets({ groupId, topics: ['tandem.rollups'] });
      return topics.some(({ partitions }) => partitions.some(({ offset }) => Number(offset) >= 0));
    });
  const writeRule = (expr: string, cluster: string): void => {
    const rules = [{ record: 'all', expr, labels: { cluster } }];
    writeFileSync(join(folder.path, 'rules.yml'), JSON.stringify({ groups: [{ name: cluster, rules }] }));
  };

  beforeAll(async () => {
    [broker, target] = await Promise.all([
      startKafka({ security: [{ sasl: 'PLAIN' }, { sasl: 'OAUTHBEARER' }], properties: PROPERTIES }),
      new Recorder().start(),
    ]);
    await withKafkaAdmin(broker.brokers, (admin) => admin.createAcls({ acl: USERS.flatMap((user) => aclsOf(user)) }));
    await createAllTopics();
    await withKafkaAdmin(broker.brokers, (admin) =>
      admin.deleteTopics({ topics: ['tandem.windows', 'tandem.window-index'] }),
    );
    writeRule('sum(steady)', 'rolled');
    for (const command of SERVICES)
      peers.set(command, await launchTandem({ command, config: configOf(command), dir: folder.path }));
    sender = new SteadySender({ url: urlOf('ingest'), cluster: 'c', replica: 'a', intervalMs: 1000 }).start();
  });
  afterAll(async () => {
    sender.abandon();
    await Promise.all([...peers.values()].map((peer) => peer.process.kill()));
    await Promise.all([broker.stop(), target.stop(), folder.remove()]);
  });

  test('alerts works with the ACLs that the manual lists', async () => {
    const alerts = await launchAlertsWith({ name: 'r' });
    try {
      // It listens before it has read the log, and a silence waits only seconds for that.
      await alerts.process.waitForLine(/msg=started component=process/u);
      const silence = {
        matchers: [{ name: 'a', value: 'b', isRegex: false }],
        startsAt: new Date(),
        endsAt: new Date(Date.now() + 3_600_000),
        createdBy: 'test',
        comment: 'test',
      };
      const answer = await fetch(`${alerts.url}/api/v2/silences`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify(silence),
      });
      expect(answer.status).toBe(200);
      expect(alerts.process.output.text).not.toMatch(/authoriz/iu);
    } finally {
      await alerts.process.stop();
    }
  });

  test('the other services work with the ACLs that the manual lists, and without the topics of long windows and rule sets', async () => {
    const output = (): string => [...peers.values()].map((peer) => peer.process.output.text).join('\n');
    await until(() => target.samples('c').size > 0 && target.samples('rolled').size > 0, {
      what: 'samples and roll-ups',
      detail: output,
    });
    expect(output().match(/.*authoriz.*/giu)).toEqual([
      expect.stringMatching(/level=warn.*this instance runs its own.*Read and Write on the topic rule-sets/u),
    ]);
  });

  test('without the ACL for reports, a service says so once and stays ready', async () => {
    const lines = (): readonly string[] => peers.get('ingest')?.process.output.text.match(/cannot report/gu) ?? [];
    await until(() => lines().length > 0, { what: 'the line in the log' });
    expect(lines()).toHaveLength(1);
    expect((await readiness(urlOf('ingest'))).status).toBe(200);
  });

  test('with `unsupported: skip`, rollup leaves out the long windows whose topics are missing', async () => {
    const rules = [
      { record: 'short', expr: 'sum(steady)', labels: { cluster: 'skipping' } },
      { record: 'long', expr: 'sum(count_over_time(steady[1d]))', labels: { cluster: 'skipping' } },
    ];
    writeFileSync(join(folder.path, 'mixed.yml'), JSON.stringify({ groups: [{ name: 'mixed', rules }] }));
    const config = configOf('rollup').replace('[rules.yml]', '[mixed.yml], unsupported: skip');
    await peers.get('rollup')?.process.stop();
    const rollup = await launchTandem({ command: 'rollup', name: 'skipping', config, dir: folder.path });
    peers.set('skipping', rollup);
    expect(rollup.process.output.text).toMatch(/skipping a rule.*long.*tandem.window-index missing/u);
    expect((await fetch(`${rollup.url}/-/reload`, { method: 'POST' })).status).toBe(200);
    await until(() => target.samples('skipping').size > 0, { what: 'a result of the other rule' });
    expect([...target.samples('skipping').keys()]).toEqual(['{"__name__":"short"}']);
    await rollup.stop();
    await restartRollup();
  });

  test('a first start or a reload with a long window is refused until its topics and ACLs exist', async () => {
    const reload = async (): Promise<string> => {
      const answer = await fetch(`${urlOf('rollup')}/-/reload`, { method: 'POST' });
      return `${answer.status} ${await answer.text()}`;
    };
    const expectRefusal = async (reason: RegExp): Promise<void> => {
      await untilPasses('the reload to be refused', async () => expect(await reload()).toMatch(reason));
      const flags = ['--config.file=rollup.yaml', `--web.listen-address=127.0.0.1:${await freePort()}`];
      const { exit, output } = await runTandem(['rollup', '--storage.path=new', ...flags], { cwd: folder.path });
      expect(exit.code).not.toBe(0);
      expect(output).toMatch(reason);
    };
    const grant = (operation: number): Promise<unknown> => {
      const acl = aclsOf('rollup', 'long windows').filter((one) => one.operation === operation);
      return withKafkaAdmin(broker.brokers, (admin) => admin.createAcls({ acl }));
    };
    writeRule('sum(count_over_time(steady[1d]))', 'long');
    await expectRefusal(/cannot keep windows longer.*tandem.windows, tandem.window-index missing: run/u);
    await restartRollup();
    expect(peers.get('rollup')?.process.output.text).toContain('starting with their last good version');
    await createAllTopics();
    await expectRefusal(/cannot append.*ACL is missing: rollup needs Read and Write on tandem.windows and/u);
    await grant(WRITE);
    await expectRefusal(/cannot read.*ACL is missing: rollup needs Read and Write/u);

    const results = (): number => [...target.samples('rolled').values()].flat().length;
    const before = results();
    await until(() => results() > before, { what: 'more results of the old rule' });
    expect((await readiness(urlOf('rollup'))).status).toBe(200);

    await grant(READ);
    await untilPasses('the reload to succeed', async () => expect(await reload()).toMatch(/^200/u));
    await restartRollup();
    await until(() => target.samples('long').size > 0, { what: 'a result of the long window' });
  });

  test('once the long windows are gone from the rules, rollup starts without their ACLs', async () => {
    const filters = aclsOf('rollup', 'long windows').filter(({ operation }) => [READ, WRITE].includes(operation));
    await withKafkaAdmin(broker.brokers, (admin) => admin.deleteAcls({ filters }));
    writeRule('sum(steady)', 'short');
    await restartRollup();
    expect(peers.get('rollup')?.process.output.text).toContain('the long windows of earlier rules do not expire');
    await until(() => target.samples('short').size > 0, { what: 'a result of the short window' });
  });

  test('alerting rules page through the alerts service with the ACLs that the manual lists', async () => {
    const acl = ['alerting rules', 'rule sets'].flatMap((row) => aclsOf('rollup', row));
    await withKafkaAdmin(broker.brokers, (admin) => admin.createAcls({ acl }));
    await createAllTopics(`rollup: { rule_files: [${join(folder.path, 'rules.yml')}] }`);
    const groups = [{ name: 'paging', rules: [{ alert: 'Steady', expr: 'count(steady)' }] }];
    writeFileSync(join(folder.path, 'paging.yml'), JSON.stringify({ groups }));
    const config = configOf('rollup').replace('[rules.yml]', '[paging.yml], alerting: { own_service: true }');
    const webhook = await Webhook.start();
    const alerts = await launchAlertsWith({ name: 'r', webhook_configs: [{ url: webhook.url }] });
    try {
      await peers.get('rollup')?.process.stop();
      const rollup = await launchTandem({ command: 'rollup', name: 'paging', config, dir: folder.path });
      peers.set('paging', rollup);
      expect(await webhook.waitForDeliveries('Steady', 1)).toMatchObject([{ status: 'firing' }]);
      await until(() => hasCommitted('tandem.rollup-notifier'), { what: 'the offsets of the notifier' });
      // The test before this one has taken away the ACLs of long windows.
      expect(rollup.process.output.text.replaceAll(/.*long windows.*/gu, '')).not.toMatch(/authoriz/iu);
      await rollup.stop();
    } finally {
      await Promise.all([alerts.process.stop(), webhook.stop()]);
    }
    await restartRollup();
  });

  // Its cluster then falls silent, and rules would wait for that. So it comes after their tests.
  test('a limit on series works with the ACL that the manual lists, and a new instance knows the series', async () => {
    const config = `${configOf('ingest')}ingest: { overrides: [{ tenant: limited, max_series_per_cluster: 1 }] }`;
    const limited = await launchTandem({ command: 'ingest', name: 'limited', config, untilReady: false });
    peers.set('limited', limited);
    const send = async (name: string, replica: string): Promise<number> => {
      const body = bodyOf({ metric: name, cluster: 'limited', replica, timestampsMs: [Date.now()] });
      return (await post(limited.url, body, { 'x-scope-orgid': 'limited' })).status;
    };
    const untilReady = (): Promise<unknown> => until(() => httpOk(`${limited.url}/-/ready`), { what: 'readiness' });
    await until(() => /cannot read.*tandem.samples.*ACL is missing/u.test(limited.process.output.text), {
      what: 'why',
    });
    expect([await send('known', 'a'), (await readiness(limited.url)).status]).toEqual([503, 503]);
    await withKafkaAdmin(broker.brokers, (admin) => admin.createAcls({ acl: aclsOf('ingest', 'series limits') }));
    await untilReady();
    expect(await send('known', 'a')).toBe(204);
    await limited.process.kill();
    await limited.process.start();
    await untilReady();
    expect([await send('new', 'a'), await send('known', 'b')]).toEqual([400, 204]);
    const dropped = (): Promise<number> =>
      metric(urlOf('dedup'), 'tandem_dedup_dropped_samples_total', { reason: 'series-limit' });
    await until(async () => (await dropped()) === 1, { what: 'dedup to count the dropped sample' });
    await limited.stop();
  });

  test('without READ a service warns, counts and is not ready, until the ACL is back', async () => {
    const acl = aclsOf('forward').filter(({ resourceName }) => resourceName === 'tandem.deduped');
    const url = urlOf('forward');
    await withKafkaAdmin(broker.brokers, (admin) => admin.deleteAcls({ filters: acl }));
    await until(async () => (await readiness(url)).text.includes('a topic ACL is missing'), {
      what: 'the reason in /-/ready',
    });
    await until(async () => (await metric(url, 'tandem_log_lasting_errors_total', { operation: 'read' })) > 0, {
      what: 'the metric',
    });
    await peers.get('forward')?.process.waitForLine(/level=warn.*a topic ACL is missing/iu);
    await withKafkaAdmin(broker.brokers, (admin) => admin.createAcls({ acl }));
    expect(await until(async () => (await readiness(url)).status === 200, { what: 'readiness' })).toBe(true);
  });

  describe('with OAUTHBEARER', () => {
    const SECRET = 'battery-staple';
    let tokens: TokenServer;
    let steady: SteadySender | undefined;
    const streamWith = (source: string): string => `
stream:
  driver: kafka
  partitions: 1
  kafka:
    brokers: ${JSON.stringify(broker.secured[1]?.brokers)}
    request_timeout: 5s
    sasl: { mechanism: oauthbearer, extensions: { logicalCluster: lkc-1 }, ${source} }
`;
    const oauth2 = (): string =>
      `oauth2: { token_url: "${tokens.url}", client_id: id, client_secret_file: secret, tls_config: { ca_file: ca.crt } }`;

    function runCommand(source: string): ReturnType<typeof runTandem> {
      const file = join(folder.path, 'oauth.yaml');
      writeFileSync(file, streamWith(source));
      return runTandem(['topics', 'create', '--empty', `--config.file=${file}`, '--stream.kafka.request-timeout=30s']);
    }

    beforeAll(async () => {
      sender.abandon();
      await Promise.all([...peers.values()].map((peer) => peer.process.stop()));
      tokens = await new TokenServer((await createCertificates(folder.path)).server).start();
      writeFileSync(join(folder.path, 'secret'), `${SECRET}\n`);
    });
    afterAll(async () => {
      steady?.abandon();
      await tokens.stop();
    });

    test('a command logs in with a token file', async () => {
      writeFileSync(join(folder.path, 'token'), `${unsignedToken('oauth', 3_600_000)}\n`);
      expect(await runCommand('token_file: token')).toMatchObject({ exit: { code: 0 } });
    });

    test('a command fails with the endpoint’s answer if the client is rejected', async () => {
      tokens.status = 401;
      const { exit, output } = await runCommand(oauth2());
      expect(exit.code).not.toBe(0);
      expect(output).toContain(`${tokens.url}: cannot fetch a token: the server answered 401`);
      expect(output).not.toContain(SECRET);
    });

    test('no sample is lost while tokens expire and the endpoint fails', async () => {
      tokens.status = 503;
      tokens.lifetimeMs = 5000;
      const config = streamWith(oauth2()) + forwardTo({ recorder: target });
      const up = await launchTandem({
        command: 'up',
        config,
        dir: folder.path,
        flags: ['--log.level=debug'],
        untilReady: false,
      });
      peers.set('up', up);
      const load = new SteadySender({ url: up.url, cluster: 'oauth', replica: 'a', intervalMs: 500 }).start();
      steady = load;
      const detail = (): string => up.process.output.text;
      const delivered = (): Set<number> =>
        new Set([...target.samples('oauth').values()].flat().map(({ timestampMs }) => timestampMs));
      await up.process.waitForLine(/level=warn.*cannot get a new token for Kafka.*503/u);

      tokens.status = 200;
      await until(() => delivered().size > 0 && tokens.issued.length >= 3, { what: 'samples and new tokens', detail });

      tokens.status = 503;
      const { refusals } = load;
      await until(() => load.refusals > refusals, { what: 'a refused write', detail });
      tokens.status = 401;
      await up.process.waitForLine(/rejecting append requests.*the server answered 401/u);

      tokens.status = 200;
      tokens.lifetimeMs = 3_600_000;
      await load.stop();
      await until(() => delivered().size >= load.sent.length, { what: 'all samples', detail });
      expect([...delivered()]).toEqual(load.sent.map(({ timestampMs }) => timestampMs));
      expect(await up.stop()).toMatchObject({ code: 0 });
      for (const secret of [SECRET, btoa(`id:${SECRET}`), ...tokens.issued]) expect(detail()).not.toContain(secret);
    });
  });

  test('an append times out if reauthentication is due and the broker hangs', async () => {
    const log = await openKafkaLog({
      brokers: secured(),
      clientId: 'test',
      timeoutMs: 5000,
      sasl: { mechanism: 'PLAIN', username: 'forward', password: () => 'horse' },
    });
    const append = (): Promise<unknown> =>
      log.append([{ topic: 'tandem.rejects', partition: 0, key: null, value: Buffer.from('x') }]);
    try {
      await until(append, { what: 'a first append' });
      broker.pause();
      await delay(SESSION_MS);
      const late = append();
      expect(await settlesWithin(20_000, late)).toBe(true);
      await expect(late).rejects.toMatchObject({ reason: 'unavailable' });
    } finally {
      await log.close();
    }
  });
});
