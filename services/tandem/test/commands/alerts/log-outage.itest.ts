import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import { freePort, launchAlerts, type LaunchedProcess, launchTandem, tempDir, until } from '@tandem/testing';

import { post, quickConfig } from './alerts-stage.ts';
import { WebhookSink } from './webhook-sink.ts';

const folder = tempDir('alerts-log-away');
let sink: WebhookSink;
let running: Pick<LaunchedProcess, 'stop'> | undefined;
let stream = '';

beforeAll(async () => {
  sink = await WebhookSink.start();
  stream = `stream: { driver: kafka, kafka: { brokers: ['127.0.0.1:${await freePort()}'] } }\n`;
});
afterEach(async () => {
  await running?.stop();
});
afterAll(async () => {
  await sink.stop();
  await folder.remove();
});

test('tandem alerts started during a Kafka outage notifies, is ready, and keeps a silence through a crash', async () => {
  const file = path.join(folder.path, 'tandem.yaml');
  writeFileSync(file, stream);
  const flags = [`--tandem.config-file=${file}`, '--cluster.settle-timeout=1s'];
  const peer = await launchAlerts({ config: quickConfig(sink.url), dir: folder.path, flags });
  running = peer.process;
  expect(await post(peer, { alertname: 'Alone' })).toBe(200);
  await until(() => sink.count('Alone') > 0, { what: 'the notification' });
  const paths = [
    '/-/ready',
    '/api/v2/silences',
    '/api/v2/alerts',
    '/api/v2/alerts/groups',
    '/api/v1/console/views/silences',
  ];
  const statuses = await Promise.all(paths.map(async (one) => (await fetch(peer.url + one)).status));
  expect(statuses).toEqual(paths.map(() => 200));
  const matchers = [{ name: 'alertname', value: 'Known', isRegex: false }];
  const times = { startsAt: new Date(), endsAt: new Date(Date.now() + 3_600_000) };
  const answer = await fetch(`${peer.url}/api/v2/silences`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ ...times, matchers, createdBy: 'me', comment: 'made meanwhile' }),
  });
  expect(await answer.json()).toMatchObject({ warning: expect.stringContaining('other instances may not know') });
  await peer.process.kill();
  await peer.process.start();
  expect(await (await fetch(`${peer.url}/api/v2/silences`)).json()).toMatchObject([{ comment: 'made meanwhile' }]);
});

test('tandem up started during a Kafka outage still accepts alerts', async () => {
  writeFileSync(path.join(folder.path, 'alertmanager.yml'), quickConfig(sink.url));
  const config = `${stream}alerts: { config_file: alertmanager.yml }\n`;
  const tandem = await launchTandem({ command: 'up', dir: folder.path, config, untilReady: false });
  running = tandem.process;
  await tandem.process.waitForLine(/component=alerts msg="cannot use the log, trying again"/u);
  expect(await post(tandem, { alertname: 'Taken' })).toBe(200);
});
