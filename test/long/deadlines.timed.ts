import { readdirSync, readFileSync } from 'node:fs';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { openKafkaLog } from '@tandem/log/kafka';
import { compress, encode } from '@tandem/remote-write';
import {
  AlertsFleet,
  createTopics,
  freePort,
  kafkaProcess,
  type KafkaProcess,
  launchAlerts,
  launchTandem,
  postAlert,
  runTandem,
  startKafka,
  type TandemPeer,
  tempDir,
  until,
  Webhook,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { post } from '../harness/load/write-request.ts';
import { HangingServer } from '../harness/servers/loopback-server.ts';
import { dedupStatus } from '../harness/stage/tandem-api.ts';

const PARTITIONS = 4;
const STOP_LIMIT_MS = 10_000;
const CLEAN_EXIT = { code: 0, signal: null };

const describeWithKafka = await requires(kafkaProcess);

async function durationMs(work: () => Promise<unknown>): Promise<number> {
  const began = performance.now();
  await work();
  return performance.now() - began;
}

test('tandem up is ready within three seconds of its start', async () => {
  const tandem = await launchTandem({ command: 'up', config: '' });
  const tookMs: number[] = [];
  for (let start = 0; start < 3; start++) {
    await tandem.process.stop();
    tookMs.push(await durationMs(() => tandem.process.start()));
  }
  await tandem.stop();
  expect(Math.min(...tookMs)).toBeLessThan(3000);
});

describe('SIGTERM ends', () => {
  test.each(['up', 'ingest', 'dedup', 'forward'])('tandem %s within ten seconds', async (command) => {
    const tandem = await launchTandem({ command, config: '' });
    expect(await durationMs(() => tandem.stop())).toBeLessThan(STOP_LIMIT_MS);
    expect(tandem.process.exit).toEqual(CLEAN_EXIT);
  });

  test('tandem up within ten seconds while its target hangs', async () => {
    const target = await new HangingServer().start();
    const config = `forward: { targets: [{ name: hanging, url: "${target.url}" }] }`;
    const tandem = await launchTandem({ command: 'up', config });
    const series = { labels: [{ name: '__name__', value: 'up' }], samples: [{ timestampMs: Date.now(), value: 1 }] };
    const body = compress(encode('v1', [series]));
    await post(tandem.url, body);
    await until(() => target.requests > 0, { what: 'a request at the target' });
    expect(await durationMs(() => tandem.stop())).toBeLessThan(STOP_LIMIT_MS);
    expect(tandem.process.exit).toEqual(CLEAN_EXIT);
    await target.stop();
  });

  test('tandem alerts within five seconds', async () => {
    const config = '{ route: { receiver: nobody }, receivers: [{ name: nobody }] }';
    const { process } = await launchAlerts({ config, dir: tempDir('deadlines').path });
    expect(await durationMs(() => process.stop())).toBeLessThan(5000);
    expect(process.exit).toEqual(CLEAN_EXIT);
  });
});

/** Starts two dedup processes, kills one, and measures how long the other takes to hold all partitions. */
async function takeOverMs(config: string): Promise<number> {
  const dir = tempDir('deadlines').path;
  const victim = await launchTandem({ command: 'dedup', name: 'victim', config, dir });
  const survivor = await launchTandem({ command: 'dedup', name: 'survivor', config, dir });
  const untilHolds = ({ url }: TandemPeer, count: number): Promise<unknown> =>
    until(
      async () => {
        const { partitions } = await dedupStatus(url);
        return partitions.filter(({ phase }) => phase === 'running').length === count;
      },
      { what: `${count} partitions at ${url}` },
    );
  await Promise.all([victim, survivor].map((member) => untilHolds(member, PARTITIONS / 2)));
  await victim.process.kill();
  const tookMs = await durationMs(() => untilHolds(survivor, PARTITIONS));
  await survivor.stop();
  return tookMs;
}

test('on the embedded log, the partitions of a killed dedup move within six seconds', async () => {
  expect(await takeOverMs(`stream: { partitions: ${PARTITIONS} }`)).toBeLessThan(6000);
});

describeWithKafka('on Kafka,', () => {
  const timeoutMs = 1500;
  const records = [{ topic: 'deadlines', partition: 0, key: null, value: Buffer.from('x') }];
  let broker: KafkaProcess;
  beforeAll(async () => {
    broker = await startKafka();
  });
  afterAll(() => broker.stop());

  test('the partitions of a killed dedup move within thirty seconds', async () => {
    const config = `stream: { driver: kafka, partitions: ${PARTITIONS}, kafka: { brokers: ${JSON.stringify(broker.brokers)} } }`;
    await createTopics(config);
    expect(await takeOverMs(config)).toBeLessThan(30_000);
  });

  test('the groups of a killed owner are notified within eighteen seconds', async () => {
    const webhook = await Webhook.start();
    const fleet = await AlertsFleet.start({
      brokers: broker.brokers,
      webhookUrl: webhook.url,
      mode: 'owners',
      groupInterval: '1h',
    });
    const notify = async (_: unknown, group: number): Promise<void> => {
      await postAlert(fleet.of('b'), `Killed${group}`);
      await webhook.waitForDeliveries(`Killed${group}`, 1);
    };
    await fleet.of('a').process.kill();
    const tookMs = await durationMs(() => Promise.all(Array.from({ length: 12 }, notify)));
    await Promise.all([fleet.stop(), webhook.stop()]);
    expect(tookMs).toBeLessThan(18_000);
  });

  test('an append to a missing topic does not delay another one beyond its timeout', async () => {
    const log = await openKafkaLog({ brokers: broker.brokers, clientId: 'test', timeoutMs });
    await log.createTopics([{ name: 'there', partitions: 1, policy: 'delete', maxRecordBytes: 1000 }]);
    const appends = ['missing', 'there'].map((topic) => log.append(records.map((record) => ({ ...record, topic }))));
    expect(await Promise.allSettled(appends)).toMatchObject([{ status: 'rejected' }, { status: 'fulfilled' }]);
    await log.close();
  });

  test('tandem ha list gives up within thirty seconds if no broker listens', async () => {
    const flags = [
      '--stream.driver=kafka',
      `--stream.kafka.brokers=127.0.0.1:${await freePort()}`,
      '--stream.kafka.request-timeout=1s',
    ];
    const { exit } = await runTandem(['ha', 'list', ...flags], { timeoutMs: 30_000 });
    expect(exit.code).toBe(1);
  });

  test('an append fails within twice its timeout if no broker listens', async () => {
    const log = await openKafkaLog({ brokers: [`127.0.0.1:${await freePort()}`], clientId: 'test', timeoutMs });
    const tookMs = await durationMs(() => expect(log.append(records)).rejects.toMatchObject({ reason: 'unavailable' }));
    await log.close();
    expect(tookMs).toBeLessThan(2 * timeoutMs);
  });

  test('an append fails within three times its timeout if the broker hangs', async () => {
    const log = await openKafkaLog({ brokers: broker.brokers, clientId: 'test', timeoutMs });
    await log.createTopics([{ name: 'deadlines', partitions: 1, policy: 'delete', maxRecordBytes: 1000 }]);
    await log.append(records);
    broker.pause();
    await until(() => isStopped(broker.pid), { what: 'the pause of the broker' });
    const tookMs = await durationMs(() => expect(log.append(records)).rejects.toMatchObject({ reason: 'unavailable' }));
    broker.resume();
    await log.close();
    expect(tookMs).toBeLessThan(3 * timeoutMs);
  });
});

/** A signal takes a moment to stop all threads, in which they can still answer a request. */
function isStopped(pid: number): boolean {
  const tasks = `/proc/${pid}/task`;
  return readdirSync(tasks).every((task) => readFileSync(`${tasks}/${task}/status`, 'utf8').includes('State:\tT'));
}
