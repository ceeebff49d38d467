import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { delay, type KafkaProcess, kafkaProcess, startKafka, untilPasses } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { notification } from '../fixtures.ts';
import { integrationWith, secretFile } from '../suite/rig.ts';
import { createTopic, readTopic } from './topic.ts';

const describeWith = await requires(kafkaProcess);
const { signal } = new AbortController();
const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'] as const;
const SENT = { outcome: 'sent' };

describeWith('the kafka receiver with a broker of its own', () => {
  let broker: KafkaProcess;

  beforeAll(async () => {
    broker = await startKafka({ security: MECHANISMS.map((sasl) => ({ tls: 'mutual', sasl })) });
  });
  afterAll(() => broker.stop());

  it.each(MECHANISMS)('logs in with %s over mutual TLS, and follows its files', async (mechanism) => {
    const { brokers, tls, sasl } = broker.secured[MECHANISMS.indexOf(mechanism)] ?? {};
    const topic = await createTopic(broker.brokers);
    const integration = integrationWith('kafka', {
      topic,
      brokers,
      tls_config: { cert: tls?.cert, key: tls?.key, ca_file: secretFile('kafka-ca', tls?.cert ?? '') },
      sasl: {
        mechanism: mechanism.toLowerCase(),
        username: sasl?.username,
        password_file: secretFile('kafka', 'outdated'),
      },
    });
    const refused = (text: string) => ({
      outcome: 'failed',
      reason: 'authError',
      message: expect.stringContaining(text),
    });
    expect(await integration.send(notification(), signal)).toEqual(refused('certificate'));
    secretFile('kafka-ca', tls?.ca ?? '');
    expect(await integration.send(notification(), signal)).toEqual(refused('SASL'));
    secretFile('kafka', `${sasl?.password ?? ''}\n`);
    expect(await integration.send(notification(), signal)).toMatchObject(SENT);
    expect(await readTopic(broker.brokers, topic)).toHaveLength(1);
  });

  it('writes one record when the broker answers late, and continues after a crash', async () => {
    const topic = await createTopic(broker.brokers);
    const integration = integrationWith('kafka', { topic, brokers: broker.brokers });
    await integration.send(notification(), signal);
    broker.pause();
    const late = integration.send(notification(), signal);
    await delay(2000);
    broker.resume();
    expect(await late).toMatchObject(SENT);
    expect(await readTopic(broker.brokers, topic)).toHaveLength(2);

    await broker.kill();
    expect(await integration.send(notification(), signal)).toMatchObject({ outcome: 'retry' });
    await broker.restart();
    await untilPasses('a delivery', async () =>
      expect(await integration.send(notification(), signal)).toMatchObject(SENT),
    );
    expect(await readTopic(broker.brokers, topic)).toHaveLength(3);
  });
});
