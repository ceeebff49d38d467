// The stored fixtures of the releases have only pairs. Here an agent's series are scattered, and wait in the log.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { type Log, type OutgoingRecord, readLayout, topicSettings } from '@tandem/log';
import { encodeSamplesHeaders, unpairedKey } from '@tandem/records';
import { compress, encode } from '@tandem/remote-write';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import {
  acquireKafka,
  freePort,
  kafka,
  type Kafka,
  launchTandem,
  runTandem,
  tempDir,
  uniquePrefix,
  until,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { configFromText } from '../../src/setup/config/load.ts';
import { openDriver } from '../../src/setup/log/drivers.ts';
import { Store } from '../commands/replay/fixture.ts';

const describeWithKafka = await requires(kafka);
const folder = tempDir('migration');
const store = new Store();
const SCRAPES = [3000, 2000, 1000].map((ageMs) => Date.now() - ageMs);

beforeAll(() => store.start());
afterAll(async () => {
  store.stop();
  await folder.remove();
});

function scattered(prefix: string, name: string, partition: number, timestampMs: number): OutgoingRecord {
  const labels = [
    { name: '__name__', value: name },
    { name: 'cluster', value: 'edge' },
  ];
  const span = { minTimestampMs: timestampMs, maxTimestampMs: timestampMs };
  return {
    topic: `${prefix}samples`,
    partition,
    key: unpairedKey('anonymous', partition),
    value: compress(encode('v1', [{ labels, samples: [{ timestampMs, value: 1 }] }])),
    headers: encodeSamplesHeaders({
      tenant: 'anonymous',
      protocol: '1.0',
      samples: 1,
      downTargets: [],
      span,
      receivedAtMs: timestampMs,
    }),
  };
}

async function withDriver<T>(config: string, work: (log: Log) => Promise<T>): Promise<T> {
  const log = await openDriver(configFromText(config), NO_LOGGER);
  return work(log).finally(() => log.close());
}

/** Leaves a log without a layout, in which each of two series has a partition of its own. Returns its configuration. */
async function writeOldLog(prefix: string, brokers?: readonly string[]): Promise<string> {
  const config = JSON.stringify({
    storage: { path: join(folder.path, prefix) },
    stream: {
      driver: brokers ? 'kafka' : 'embedded',
      partitions: 2,
      kafka: { brokers, topic_prefix: prefix },
    },
    forward: { targets: [{ name: 'store', url: store.url, queue_config: { max_backoff: '100ms' } }] },
  });
  await withDriver(config, async (log) => {
    await log.createTopics(topicSettings({ prefix, partitions: 2 }));
    await log.append(SCRAPES.flatMap((atMs) => [scattered(prefix, 'a', 0, atMs), scattered(prefix, 'b', 1, atMs)]));
  });
  store.samples.length = 0;
  return config;
}

async function expectMigrated(config: string, prefix: string): Promise<void> {
  const timesOf = (name: string): number[] =>
    store.samples.filter((one) => one.name === name).map((one) => one.timestampMs);
  expect([timesOf('a'), timesOf('b')]).toEqual([SCRAPES, SCRAPES]);
  expect(await withDriver(config, (log) => readLayout(log, `${prefix}layout`))).toMatchObject({ version: 1 });
}

test('tandem up is healthy and has senders retry while its migration waits for the store', async () => {
  const config = await writeOldLog('old.');
  let attempts = 0;
  store.answer = () => {
    attempts++;
    return 503;
  };
  const up = await launchTandem({ command: 'up', config, untilReady: false });
  try {
    await until(() => attempts > 0, { what: 'a request to the store' });
    const statusOf = async (path: string, method = 'GET'): Promise<number> =>
      (await fetch(up.url + path, { method })).status;
    const statuses = [statusOf('/-/healthy'), statusOf('/-/ready'), statusOf('/api/v1/write', 'POST')];
    expect(await Promise.all(statuses)).toEqual([200, 503, 503]);
    store.answer = () => 204;
    await until(async () => (await statusOf('/-/ready').catch(() => 0)) === 200, { what: 'readiness' });
  } finally {
    store.answer = () => 204;
    await up.stop();
  }
  await expectMigrated(config, 'old.');
});

describeWithKafka('on Kafka', () => {
  let broker: Kafka;
  beforeAll(async () => {
    broker = await acquireKafka();
  });
  afterAll(() => broker.stop());

  test('a service says what to run, and tandem migrate delivers each waiting sample once and in order', async () => {
    const prefix = uniquePrefix('migration');
    const config = await writeOldLog(prefix, broker.brokers);
    await writeFile(join(folder.path, 'tandem.yaml'), config);
    const refused = await runTandem(['forward', `--web.listen-address=127.0.0.1:${await freePort()}`], {
      cwd: folder.path,
    });
    expect([refused.exit.code === 0, refused.output]).toEqual([false, expect.stringContaining('tandem migrate')]);
    expect(await runTandem(['migrate'], { cwd: folder.path })).toMatchObject({ exit: { code: 0 } });
    await expectMigrated(config, prefix);
  });
});
