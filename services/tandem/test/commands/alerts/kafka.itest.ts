import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import {
  acquireKafka,
  type AlertsPeer,
  createTopics,
  kafka,
  type Kafka,
  launchAlerts,
  runTandem,
  tempDir,
  uniquePrefix,
  until,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { alertnames, clusterOf, post, quickConfig, untilFlushed } from './alerts-stage.ts';
import { WebhookSink } from './webhook-sink.ts';

const describeWithKafka = await requires(kafka);

describeWithKafka('two instances with separate directories on Kafka', () => {
  const folders = [tempDir('alerts-kafka-a'), tempDir('alerts-kafka-b')];
  const peers: AlertsPeer[] = [];
  let broker: Kafka;
  let sink: WebhookSink;

  beforeAll(async () => {
    broker = await acquireKafka();
    sink = await WebhookSink.start();
    const prefix = uniquePrefix('alerts');
    const config = `stream: { driver: kafka, partitions: 2, kafka: { brokers: ['${broker.brokers.join("', '")}'], topic_prefix: ${prefix} } }\n`;
    for (const [index, { path: dir }] of folders.entries()) {
      const file = path.join(dir, 'tandem.yaml');
      writeFileSync(file, config);
      if (index === 0) {
        const { exit, output } = await runTandem(['topics', 'create', '--empty', `--config.file=${file}`]);
        if (exit.code !== 0) throw new Error(`cannot create the topics: ${output}`);
      }
      const flags = [`--tandem.config-file=${file}`, '--cluster.peer-timeout=1s'];
      // The first instance never sends, so it cannot be killed between a notification and its record.
      const routes = index === 0 ? ', routes: [{ group_wait: 1h }]' : '';
      peers.push(
        await launchAlerts({ name: index === 0 ? 'a' : 'b', config: quickConfig(sink.url, routes), dir, flags }),
      );
    }
  });
  afterAll(async () => {
    for (const { process } of peers) await process.stop();
    await sink.stop();
    await broker.stop();
    for (const folder of folders) await folder.remove();
  });

  test('form a cluster and notify once, even if the receiving instance is killed', async () => {
    const [a, b] = peers;
    if (a === undefined || b === undefined) throw new Error('no peers');
    const known = async () => (await clusterOf(b)).peers.map(({ name }) => name).toSorted();
    await until(async () => (await known()).join() === 'a,b', { what: 'both instances' });
    expect(await post(a, { alertname: 'OnKafka' })).toBe(200);
    await until(async () => (await alertnames(b)).includes('OnKafka'), { what: 'the alert in b' });
    await a.process.kill();
    await until(() => sink.count('OnKafka') > 0, { what: 'the notification' });
    await untilFlushed([b]);
    expect(sink.count('OnKafka')).toBe(1);
    await until(async () => (await known()).join() === 'b', { what: 'b alone' });
  });

  test('an instance pages while its topics are missing, says how to create them, and then uses them', async () => {
    const dir = folders[0]?.path ?? '.';
    const file = path.join(dir, 'missing.yaml');
    const kafkaKeys = { brokers: broker.brokers, topic_prefix: uniquePrefix('late') };
    const config = JSON.stringify({ stream: { driver: 'kafka', partitions: 1, kafka: kafkaKeys } });
    writeFileSync(file, config);
    const flags = [`--tandem.config-file=${file}`, '--cluster.settle-timeout=1h'];
    const early = await launchAlerts({ name: 'early', config: quickConfig(sink.url), dir, flags });
    peers.push(early);
    await early.process.waitForLine(/missing: run \\?"tandem topics create\\?"/u);
    expect(await post(early, { alertname: 'Early' })).toBe(200);
    await until(() => sink.count('Early') > 0, { what: 'the notification' });
    await createTopics(config);
    await until(async () => (await clusterOf(early)).status === 'ready', { what: 'the log to be read' });
    await early.process.waitForLine(/msg=started component=process/u);
  });
});
