import { randomBytes } from 'node:crypto';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { LogRecord } from '@tandem/log';
import { KafkaLog } from '@tandem/log/kafka';
import { compress, encode, encodeFamilies, type SeriesInput } from '@tandem/remote-write';
import {
  acquireKafka,
  type Kafka,
  kafka,
  launchTandem,
  runTandem,
  type TandemPeer,
  tempDir,
  uniquePrefix,
  until,
  untilPasses,
  withKafkaAdmin,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { decodeBody } from '../../harness/data/decode-body.ts';
import { post } from '../../harness/load/write-request.ts';
import { writeConfig } from '../../harness/stage/backend.ts';
import { metric } from '../../harness/stage/tandem-api.ts';
import { readTopic } from '../../harness/stage/topics.ts';

const describeWith = await requires(kafka);

const AT_MS = Date.now();
const HISTOGRAM = {
  countFloat: 1,
  sum: 1,
  schema: 0,
  zeroThreshold: 0,
  zeroCountFloat: 1,
  negativeSpans: [],
  negativeDeltas: [],
  negativeCounts: [],
  positiveSpans: [],
  positiveDeltas: [],
  positiveCounts: [],
  resetHint: 0,
  customValues: [],
};

function seriesOf(name: string, more: Readonly<Record<string, string>> = {}): SeriesInput {
  const labels = Object.entries({ __name__: name, cluster: 'prod', __replica__: 'a', ...more });
  return {
    labels: labels.map(([label, value]) => ({ name: label, value })),
    samples: [{ value: 1, timestampMs: AT_MS }],
  };
}

describeWith('Kafka topics as targets of the embedded log', () => {
  const prefix = uniquePrefix('topic');
  const topics = { json: `${prefix}json`, whole: `${prefix}whole`, late: `${prefix}late` };
  let broker: Kafka;
  let reader: KafkaLog;
  let tandem: TandemPeer;

  const create = (topic: string, maxBytes = 1_048_576): Promise<unknown> =>
    withKafkaAdmin(broker.brokers, (admin) => {
      const configEntries = [{ name: 'max.message.bytes', value: String(maxBytes) }];
      return admin.createTopics({ topics: [{ topic, numPartitions: 3, configEntries }], waitForLeaders: false });
    });
  const run = async (...args: string[]): Promise<string> =>
    (await runTandem([...args, `--config.file=${join(tandem.dir, 'up.yaml')}`], { cwd: tandem.dir })).output;

  async function recordsOf(topic: string): Promise<LogRecord[]> {
    const records: LogRecord[] = [];
    for await (const { record } of readTopic(reader, topic)) records.push(record);
    return records;
  }

  /** Waits until a topic in json has exactly these samples, each as its tenant and its name. */
  function untilHolds(topic: string, expected: readonly string[]): Promise<unknown> {
    return untilPasses(`the samples in ${topic}`, async () => {
      const samples = (await recordsOf(topic)).map(({ value, headers }) => {
        const { name } = JSON.parse(Buffer.from(value ?? []).toString()) as { name: string };
        return `${headers['tenant'] ?? ''} ${name}`;
      });
      expect(samples.sort()).toEqual(expected);
    });
  }

  beforeAll(async () => {
    broker = await acquireKafka();
    const { brokers } = broker;
    reader = new KafkaLog({ brokers, clientId: 'reader' });
    await Promise.all([create(topics.json, 2000), create(topics.whole)]);
    const dropNoise = [{ source_labels: ['__name__'], regex: 'noise', action: 'drop' }];
    const targets = [
      { name: 'json', kafka: { brokers, topic: topics.json }, write_relabel_configs: dropNoise },
      { name: 'whole', kafka: { brokers, topic: topics.whole, format: 'remote_write' } },
      { name: 'late', kafka: { brokers, topic: topics.late }, tenants: ['b'], queue_config: { max_backoff: '100ms' } },
    ];
    tandem = await launchTandem({
      command: 'up',
      config: JSON.stringify({ stream: { partitions: 2 }, forward: { targets } }),
    });
    const latency = { ...seriesOf('latency'), samples: [], histograms: [{ message: HISTOGRAM, timestampMs: AT_MS }] };
    const large = seriesOf('large', { id: randomBytes(2000).toString('hex') });
    const bodies = [
      ['a', encode('v1', [seriesOf('up'), seriesOf('noise'), large, latency, seriesOf('work')])],
      ['a', encodeFamilies([{ name: 'up', type: 2, help: 'Whether it is up.', unit: '' }])],
      ['b', encode('v1', [seriesOf('up')])],
    ] as const;
    for (const [tenant, body] of bodies) {
      const { status, text } = await post(tandem.url, compress(body), { 'x-scope-orgid': tenant });
      if (status !== 204) throw new Error(`cannot write: ${status} ${text}`);
    }
  });
  afterAll(async () => {
    await tandem.stop();
    await reader.close();
    await broker.stop();
  });

  test('json has each sample once with its tenant, and what it leaves out is counted', async () => {
    await untilHolds(topics.json, ['a latency', 'a up', 'a work', 'b up']);
    const counts = [
      ['dropped_samples', 'relabeled'],
      ['dropped_samples', 'refused'],
      ['omitted', 'metadata-not-in-format'],
    ] as const;
    for (const [name, reason] of counts)
      await until(
        async () => (await metric(tandem.url, `tandem_forward_${name}_total`, { target: 'json', reason })) === 1,
        { what: reason },
      );
    expect(await metric(tandem.url, 'tandem_forward_samples_total', { target: 'json' })).toBe(4);
  });

  test('remote_write has every series', async () => {
    await untilPasses('all series', async () => {
      const series = (await recordsOf(topics.whole)).flatMap(({ value }) => decodeBody('v1', value ?? Buffer.of()));
      expect(series.map(({ labels }) => labels['__name__']).sort()).toEqual([
        'large',
        'latency',
        'noise',
        'up',
        'up',
        'work',
      ]);
    });
  });

  test('a missing topic is named by the log, doctor and the console, and gets its samples once it exists', async () => {
    await tandem.process.waitForLine(/target=late .*reason=missing-topic/u);
    const output = await run('doctor', `--web.listen-address=${new URL(tandem.url).host}`);
    expect(output).toContain(`Kafka topic ${topics.whole} (remote_write) on ${broker.brokers.join()} exists`);
    expect(output.replaceAll(/\s+/gu, ' ')).toContain(`there is no topic "${topics.late}"`);
    await untilPasses('a broken target in the console', async () => {
      const { targets } = (await (await fetch(`${tandem.url}/api/v1/console/views/targets`)).json()) as {
        targets: unknown[];
      };
      expect(targets[2]).toMatchObject({ isBroken: true, url: expect.stringContaining(topics.late) });
    });
    await create(topics.late);
    await untilHolds(topics.late, ['b up']);
  });

  test('a record that is too large waits in rejects until the topic takes it', async () => {
    expect(await run('rejects', 'list', '--output=json')).toMatch(/a record of \d+ bytes is too large for the topic/u);
    await reader.alterTopic(topics.json, 'max.message.bytes', '1048576');
    await run('rejects', 'retry', '--target=json');
    await untilHolds(topics.json, ['a large', 'a latency', 'a up', 'a work', 'b up']);
  });

  test('replay sends the samples again', async () => {
    expect(await run('replay', '--target=late', '--from=1h')).toMatch(/1 sample/u);
    await untilHolds(topics.late, ['b up', 'b up']);
  });

  test.each([
    [{ topic: 'metrics' }, 'kafka.brokers: expected at least one broker, because the log is not on Kafka'],
    [{ topic: 'tandem.deduped.v2', brokers: ['127.0.0.1:1'] }, 'is the name of one of the log’s topics'],
  ])('check config refuses %j', async (keys, problem) => {
    const folder = tempDir('kafka-topic');
    const file = await writeConfig(folder, JSON.stringify({ forward: { targets: [{ kafka: keys }] } }));
    expect((await runTandem(['check', 'config', file])).output).toContain(problem);
    await folder.remove();
  });
});
