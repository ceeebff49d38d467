import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { openKafkaLog } from '@tandem/log/kafka';
import {
  createTopics,
  delay,
  kafkaProcess,
  type KafkaProcess,
  launchAlerts,
  launchTandem,
  ROOT,
  settlesWithin,
  startKafka,
  type TandemPeer,
  tempDir,
  until,
  withKafkaAdmin,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { SteadySender } from '../../harness/load/steady-sender.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { forwardTo } from '../../harness/stage/pipeline.ts';
import { metric, readiness } from '../../harness/stage/tandem-api.ts';

const SERVICES = ['ingest', 'dedup', 'rollup', 'forward'];
const USERS = [...SERVICES, 'alerts'];
const SESSION_MS = 8000;
const PROPERTIES = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:ANONYMOUS',
  'connections.max.reauth.ms': String(SESSION_MS),
  'listener.name.secured0.plain.sasl.jaas.config': `org.apache.kafka.common.security.plain.PlainLoginModule required ${USERS.map((user) => `user_${user}="horse"`).join(' ')};`,
};
/** These codes come from the Kafka protocol. */
const [TOPIC, GROUP, TRANSACTIONAL_ID] = [2, 3, 5];
const [READ, WRITE, DESCRIBE, DESCRIBE_CONFIGS] = [3, 4, 8, 10];
const ALLOW_PREFIXED = { permissionType: 3, resourcePatternType: 4, host: '*' };

type Acl = typeof ALLOW_PREFIXED &
  Record<'principal' | 'resourceName', string> &
  Record<'resourceType' | 'operation', number>;

/** The ACLs that the guide lists for a service, and no others. */
function aclsOf(service: string): Acl[] {
  const guide = readFileSync(join(ROOT, 'docs/guide.md'), 'utf8');
  const cells =
    guide
      .split('\n')
      .find((line) => line.startsWith(`| ${service} `))
      ?.split('|')
      .slice(2) ?? [];
  const [read = [], written = [], groups = []] = cells.map((cell) => cell.match(/\w+/gu) ?? []);
  const allow = (operation: number, resourceType: number, names: readonly string[]): Acl[] =>
    names.map((name) => ({
      ...ALLOW_PREFIXED,
      principal: `User:${service}`,
      operation,
      resourceType,
      resourceName: `tandem.${name}`,
    }));
  return [
    allow(DESCRIBE, TOPIC, ['']),
    allow(DESCRIBE_CONFIGS, TOPIC, ['']),
    allow(DESCRIBE, GROUP, ['']),
    allow(READ, TOPIC, read),
    allow(WRITE, TOPIC, written),
    allow(READ, GROUP, groups),
    allow(WRITE, TRANSACTIONAL_ID, groups),
  ].flat();
}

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
dedup: { watermark_delay: 10s }
rollup: { rule_files: [rules.yml], evaluation_interval: 1s }
${forwardTo({ recorder: target })}
`;

  beforeAll(async () => {
    [broker, target] = await Promise.all([
      startKafka({ security: [{ sasl: 'PLAIN' }], properties: PROPERTIES }),
      new Recorder().start(),
    ]);
    await withKafkaAdmin(broker.brokers, (admin) => admin.createAcls({ acl: USERS.flatMap(aclsOf) }));
    await createTopics(
      `stream: { driver: kafka, partitions: 1, kafka: { brokers: ${JSON.stringify(broker.brokers)} } }`,
    );
    writeFileSync(
      join(folder.path, 'rules.yml'),
      'groups: [{ name: g, rules: [{ record: all, expr: sum(steady), labels: { cluster: rolled } }] }]',
    );
    for (const command of SERVICES)
      peers.set(command, await launchTandem({ command, config: configOf(command), dir: folder.path }));
    sender = new SteadySender({ url: urlOf('ingest'), cluster: 'c', replica: 'a', intervalMs: 1000 }).start();
  });
  afterAll(async () => {
    sender.abandon();
    await Promise.all([...peers.values()].map((peer) => peer.process.kill()));
    await Promise.all([broker.stop(), target.stop(), folder.remove()]);
  });

  test('alerts works with the ACLs that the guide lists', async () => {
    const file = join(folder.path, 'alerts.yaml');
    writeFileSync(file, configOf('alerts'));
    const alerts = await launchAlerts({
      dir: folder.path,
      config: '{ route: { receiver: r }, receivers: [{ name: r }] }',
      flags: [`--tandem.config-file=${file}`],
    });
    try {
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

  test('the other services work with the ACLs that the guide lists', async () => {
    const output = (): string => [...peers.values()].map((peer) => peer.process.output.text).join('\n');
    await until(() => target.samples('c').size > 0 && target.samples('rolled').size > 0, {
      what: 'samples and roll-ups',
      detail: output,
    });
    expect(output()).not.toMatch(/authoriz/iu);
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

  test('an append times out if reauthentication is due and the broker hangs', async () => {
    const log = await openKafkaLog({
      brokers: secured(),
      clientId: 'test',
      timeoutMs: 5000,
      sasl: { mechanism: 'PLAIN', username: 'forward', password: 'horse' },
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
