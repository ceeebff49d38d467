import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { partitionOf } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import {
  acquireBinary,
  acquireKafka,
  amtool34,
  createTopics,
  freePort,
  type Kafka,
  kafka,
  KafkaProxy,
  launchAlerts,
  postAlert,
  runToEnd,
  tempDir,
  uniquePrefix,
  until,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { describeCause } from '../../../src/receivers/common/send-error.ts';
import { flushedAlert, notification } from '../fixtures.ts';
import type { Settings } from '../suite/fake-service.ts';
import { GROUPS } from '../suite/golden.ts';
import { configWith, integrationWith, rig } from '../suite/rig.ts';
import { createTopic, PARTITIONS, readTopic } from './topic.ts';

const describeWithKafka = await requires(kafka);
const describeWithAmtool = await requires(amtool34);
const { signal } = new AbortController();

function configText(settings: Settings): string {
  return JSON.stringify({
    route: { receiver: 'ops', group_wait: '0s' },
    receivers: [{ name: 'ops', kafka_configs: [settings] }],
  });
}

describe('kafka_configs', () => {
  const brokers = ['127.0.0.1:9'];

  it.each([
    [{ topic: '' }, 'missing topic'],
    [{ topic: '{{ .Status }}' }, 'topic must be'],
    [{ brokers: ['localhost'] }, 'must be host:port'],
    [{ tls_config: {} }, 'tls_config requires brokers'],
    [{ brokers, sasl: { mechanism: 'gssapi', username: 'a', password: 'b' } }, 'must be one of'],
    [{ brokers, sasl: { mechanism: 'plain', username: 'a' } }, 'password or password_file'],
    [{ payload: { a: 1 }, message: 'b' }, 'at most one of payload & message'],
  ])('refuses %j', (settings, problem) => {
    expect(() => configWith('kafka', { topic: 'events', ...settings })).toThrow(problem);
  });

  it.each([
    ['events', undefined, 'brokers must be set'],
    ['tandem.alerts', new MemoryLog(new MemoryLogStorage()), "Tandem's own data"],
    ['tandem.samples.v2', new MemoryLog(new MemoryLogStorage()), "Tandem's own data"],
  ])('cannot always share the connection of the log: %s', async (topic, log, problem) => {
    const load = (): unknown => integrationWith('kafka', { topic }, { ownLog: { topicPrefix: 'tandem.', kafka: log } });
    expect(await Promise.resolve().then(load).catch(describeCause)).toContain(problem);
  });

  it('stops waiting for unreachable brokers when the flush ends', async () => {
    const integration = integrationWith('kafka', { topic: 'events', brokers: [`127.0.0.1:${await freePort()}`] });
    expect(await integration.send(notification(), AbortSignal.timeout(100))).toMatchObject({
      outcome: 'retry',
      reason: 'contextDeadlineExceeded',
    });
  });
});

describeWithAmtool('the status of an instance with kafka_configs', () => {
  it('stays readable for amtool', async () => {
    const config = configText({ topic: 'events', brokers: [`127.0.0.1:${await freePort()}`] });
    const peer = await launchAlerts({ config, dir: tempDir('kafka-status').path });
    const args = [`--alertmanager.url=${peer.url}`, 'config', 'routes', 'test', 'a=b'];
    const command = await acquireBinary({ binary: 'amtool' });
    const result = await runToEnd({ name: 'amtool', command, args }).finally(() => peer.process.stop());
    expect(result).toMatchObject({ exit: { code: 0 }, output: expect.stringMatching(/^ops$/mu) });
  });
});

describeWithKafka('the kafka receiver', () => {
  let broker: Kafka;

  beforeAll(async () => {
    broker = await acquireKafka();
  });
  afterAll(() => broker.stop());

  async function setUp(settings: Settings = {}) {
    const { brokers } = broker;
    const topic = await createTopic(brokers);
    const integration = integrationWith('kafka', { brokers, topic, ...settings });
    return { send: (sent = notification()) => integration.send(sent, signal), read: () => readTopic(brokers, topic) };
  }

  it.each([0, 1])("writes the webhook's JSON in order, keyed by group (max_alerts: %i)", async (max) => {
    const { send, read } = await setUp({ max_alerts: max });
    const webhook = await rig('webhook', { url: 'https://hooks.example/', max_alerts: max });
    const key = notification().target.groupKey;
    const partition = partitionOf(Buffer.from(key), PARTITIONS);
    for (const [offset, alerts] of Object.values(GROUPS).entries()) {
      expect(await send(notification({ alerts }))).toEqual({
        outcome: 'sent',
        answer: `partition ${partition}, offset ${offset}`,
      });
      await webhook.send({ alerts });
    }
    expect(await read()).toMatchObject(
      webhook.service.received.map(({ body }) => ({ partition, key, value: body.trim() })),
    );
  });

  it.each([
    [{ message: '{{ .Status }} é' }, 'firing é'],
    [{ payload: { state: '{{ .Status }}' } }, '{"state":"firing"}'],
  ])('renders the key, the headers and %j', async (settings, value) => {
    const { send, read } = await setUp({
      ...settings,
      key: '{{ .GroupLabels.alertname }}',
      headers: { team: '{{ .Receiver }}' },
    });
    await send();
    expect(await read()).toMatchObject([{ key: 'A', value, headers: { team: 'ops' } }]);
  });

  it('gives all attempts of a notification one id', async () => {
    const { send, read } = await setUp();
    const same = notification();
    for (const sent of [same, same, notification()]) await send(sent);
    const [first, retry, next] = (await read()).map(({ headers }) => headers['notification-id']);
    expect(retry).toBe(first);
    expect(next).not.toBe(first);
  });

  it('fails until the topic exists', async () => {
    const topic = `${uniquePrefix('late')}events`;
    const { send } = await setUp({ topic });
    expect(await send()).toEqual({ outcome: 'failed', reason: 'configError', message: `there is no topic "${topic}"` });
    await createTopic(broker.brokers, topic);
    expect(await send()).toMatchObject({ outcome: 'sent' });
  });

  it('tries again later if the broker throttles its login', async () => {
    const proxy = await KafkaProxy.start(broker);
    try {
      proxy.refuseLogin = () => '[446c81dc]: Too many connects';
      const sasl = { mechanism: 'plain', username: 'tandem', password: 'horse' };
      const { send, read } = await setUp({ brokers: proxy.brokers, sasl });
      expect(await send()).toMatchObject({ outcome: 'retry', message: expect.stringContaining('Too many connects') });
      proxy.refuseLogin = () => undefined;
      await until(async () => (await send()).outcome === 'sent', { what: 'a delivery' });
      expect(await read()).not.toEqual([]);
    } finally {
      await proxy.stop();
    }
  });

  it('does not retry a record that is too large, and sends the next', async () => {
    const { send } = await setUp();
    const alerts = [flushedAlert({ big: 'x'.repeat(600_000) })];
    expect(await send(notification({ alerts }))).toMatchObject({ outcome: 'failed', reason: 'clientError' });
    expect(await send()).toMatchObject({ outcome: 'sent' });
  });

  it("uses Tandem's own connection by default, also after a reload", async () => {
    const { brokers } = broker;
    const topic = await createTopic(brokers);
    const dir = tempDir('kafka-receiver').path;
    const stream = { driver: 'kafka', partitions: 1, kafka: { brokers, topic_prefix: uniquePrefix('own') } };
    writeFileSync(join(dir, 'tandem.yaml'), JSON.stringify({ stream }));
    await createTopics(JSON.stringify({ stream }));
    const peer = await launchAlerts({ config: configText({ topic }), dir });
    try {
      expect((await fetch(`${peer.url}/-/reload`, { method: 'POST' })).status).toBe(200);
      await postAlert(peer, 'DiskFull');
      const { value } = await until(async () => (await readTopic(brokers, topic))[0], {
        what: 'the record',
        intervalMs: 300,
      });
      expect(JSON.parse(value)).toMatchObject({ status: 'firing', commonLabels: { alertname: 'DiskFull' } });
    } finally {
      await peer.process.stop();
    }
  });
});
