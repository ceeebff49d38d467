import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import {
  acquireKafka,
  kafka,
  type Kafka,
  launchTandem,
  runTandem,
  type TandemPeer,
  until,
  withKafkaAdmin,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { SteadySender } from '../../harness/load/steady-sender.ts';
import { bodyOf, post } from '../../harness/load/write-request.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { type Backend, kafkaBackend } from '../../harness/stage/backend.ts';
import { runAllSteps } from '../../harness/stage/cleanup.ts';
import { forwardTo } from '../../harness/stage/pipeline.ts';
import { readiness } from '../../harness/stage/tandem-api.ts';
import { runDoctor } from '../doctor/run-doctor.ts';

const describeWith = await requires(kafka);

const TOPIC = 2;
const SET_FOR_THE_TOPIC = 1;
const LIMIT = '--stream.samples-retention-size=1MiB';

describeWith('topics that Kafka’s own tools have changed', () => {
  const target = new Recorder();
  let broker: Kafka;
  let backend: Backend;
  let up: TandemPeer | undefined;
  const site = (): string => `${backend.config}\n${forwardTo({ recorder: target })}`;

  beforeAll(async () => {
    broker = await acquireKafka();
    await target.start();
    backend = await kafkaBackend(broker, { partitions: 1 });
    await writeFile(join(backend.dir, 'tandem.yaml'), site());
  });
  afterAll(() =>
    runAllSteps([async () => up?.stop(), () => backend.remove(), () => target.stop(), () => broker.stop()]),
  );

  async function settingsOf(id: string): Promise<Record<string, string>> {
    const resources = [{ type: TOPIC, name: backend.prefix + id }];
    const described = await withKafkaAdmin(broker.brokers, (admin) =>
      admin.describeConfigs({ resources, includeSynonyms: false }),
    );
    const own = described.resources[0]?.configEntries.filter(
      ({ configSource }) => configSource.valueOf() === SET_FOR_THE_TOPIC,
    );
    return Object.fromEntries(own?.map(({ configName, configValue }) => [configName, configValue]) ?? []);
  }

  async function alter(id: string, name: string, value: string): Promise<void> {
    const entries = Object.entries({ ...(await settingsOf(id)), [name]: value });
    const resources = [
      {
        type: TOPIC,
        name: backend.prefix + id,
        configEntries: entries.map((entry) => ({ name: entry[0], value: entry[1] })),
      },
    ];
    await withKafkaAdmin(broker.brokers, (admin) => admin.alterConfigs({ resources, validateOnly: false }));
    await until(async () => (await settingsOf(id))[name] === value, { what: `${name} of ${id}` });
  }

  async function apply(...flags: string[]): Promise<{ readonly code: number | null; readonly output: string }> {
    const { exit, output } = await runTandem(['topics', 'apply', '--config.file=tandem.yaml', ...flags], {
      cwd: backend.dir,
    });
    return { code: exit.code, output: output.replaceAll(backend.prefix, '') };
  }

  test('let an instance start and deliver, with more partitions everywhere and a shorter retention', async () => {
    await withKafkaAdmin(broker.brokers, async (admin) => {
      const topics = (await admin.listTopics()).filter((topic) => topic.startsWith(backend.prefix));
      await admin.createPartitions({ topicPartitions: topics.map((topic) => ({ topic, count: 2 })) });
    });
    await alter('deduped', 'retention.ms', '3600000');
    up = await launchTandem({ command: 'up', config: site() });
    await up.process.waitForLine(/level=warn.*retention\.ms is 1h instead of 4w in \S+deduped/u);
    const { url } = up;
    const clusters = ['a', 'b', 'c', 'd'];
    const senders = clusters.map((cluster) =>
      new SteadySender({ url, cluster, replica: 'a', intervalMs: 200 }).start(),
    );
    await until(() => clusters.every((cluster) => target.samples(cluster).size > 0), {
      what: 'samples of each cluster',
    });
    await Promise.all(senders.map((sender) => sender.stop()));
    for (const id of ['samples', 'deduped']) {
      const ends = await withKafkaAdmin(broker.brokers, (admin) => admin.fetchTopicOffsets(backend.prefix + id));
      expect(ends).toContainEqual(expect.objectContaining({ partition: 1, high: '0' }));
    }
  });

  test('are reported by doctor as they are', async () => {
    await alter('windows', 'segment.ms', '60000');
    const { states, texts } = await runDoctor(backend.dir, site(), { flags: ['--timeout=2m', LIMIT] });
    expect(states['log']).toBe('warning');
    const text = texts['log']?.replaceAll(backend.prefix, '');
    expect(text).toContain('partitions 1; retention 6h (4w if undelivered) ');
    expect(text).toContain(
      'retention.bytes is unlimited instead of 1MiB in samples, deduped, partials, rollups and 1 more.',
    );
    expect(text).toContain('retention.ms is 1h instead of 4w in deduped.');
    expect(text).toContain('segment.ms is 60000 instead of 86400000 in windows');
    expect(text).toMatch(/stay unused: partitions is 2 instead of 1 in samples/u);
  });

  test('hold samples back while deduped takes no records of their size, and name that topic', async () => {
    const url = up?.url ?? '';
    await alter('deduped', 'max.message.bytes', '150');
    const sender = new SteadySender({ url, cluster: 'held', replica: 'a', intervalMs: 200 }).start();
    const named = /cannot write to "\S+deduped".*tandem topics apply/u;
    await until(async () => named.test((await readiness(url)).text), { what: 'the topic and the remedy' });
    await sender.stop();
    await alter('deduped', 'max.message.bytes', '1064960');
    const stored = (): readonly unknown[] => [...target.samples('held').values()].flat();
    await until(() => stored().length >= sender.sent.length, { what: 'all samples' });
    expect(stored()).toEqual(sender.sent);
  });

  test('make senders retry while the size of records is too low, until apply corrects that and shortens nothing', async () => {
    const body = bodyOf({ metric: 'up', cluster: 'a', replica: 'a', timestampsMs: [Date.now()] });
    const isAnswered = (status: number) => async (): Promise<boolean> =>
      (await post(up?.url ?? '', body)).status === status;
    await alter('samples', 'max.message.bytes', '150');
    await until(isAnswered(503), { what: 'a refusal that senders retry' });
    const { code, output } = await apply(LIMIT);
    expect(output).toContain('set samples: max.message.bytes from 150 to 1064960');
    expect(output).toContain('set deduped: retention.ms from 1h to 4w');
    expect(output).toContain('held back samples: retention.bytes from unlimited to 1MiB (needs --shorten)');
    expect(code).toBe(1);
    expect(await settingsOf('samples')).toMatchObject({ 'retention.bytes': '-1', 'cleanup.policy': 'delete' });
    await until(isAnswered(204), { what: 'a sample to be taken' });
  });

  test('get a size limit, but not before undelivered samples have been named and given up', async () => {
    await up?.stop();
    const log = await backend.openLog();
    const record = { topic: `${backend.prefix}deduped`, partition: 0, key: null, value: new Uint8Array(800_000) };
    await log.append([record, record, record]).finally(() => log.close());
    const limits = (): Promise<unknown[]> =>
      Promise.all(['samples', 'deduped'].map(async (id) => (await settingsOf(id))['retention.bytes']));
    const dry = await apply(LIMIT, '--shorten', '--drop-undelivered', '--dry-run');
    expect(dry.output).toMatch(/^undelivered samples would go: forward to recorder .* of deduped .*\nwould set /u);
    expect([dry.code, await limits()]).toEqual([0, ['-1', '-1']]);
    const careful = await apply(LIMIT, '--shorten');
    expect(careful.output).toContain(
      'held back deduped: retention.bytes from unlimited to 1MiB (needs --drop-undelivered)',
    );
    expect([careful.code, await limits()]).toEqual([1, ['1048576', '-1']]);
    const forced = await apply(LIMIT, '--shorten', '--drop-undelivered');
    expect([forced.code, await limits()]).toEqual([0, ['1048576', '1048576']]);
  });
});
