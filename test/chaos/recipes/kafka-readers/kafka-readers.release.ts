import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import {
  acquireRedis,
  createTopics,
  kafkaProcess,
  type KafkaProcess,
  launchNodeExporter,
  launchTandem,
  nodeExporter,
  prometheus,
  type PrometheusPeer,
  redis,
  runTandem,
  startKafka,
  tempDir,
  until,
  withKafkaAdmin,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { type Sample, type Samples, scrapeTimes, seriesKey, within } from '../../../harness/data/samples.ts';
import { compare, NO_DIFFERENCE } from '../../../harness/judge/compare.ts';
import { Recorder } from '../../../harness/servers/recorder.ts';
import { redisConfig } from '../../../harness/stage/backend.ts';
import { runAllSteps } from '../../../harness/stage/cleanup.ts';
import { withCompactEncoding } from '../../../harness/stage/compact-encoding.ts';
import { FAST_QUEUE, launchReplica } from '../../../harness/stage/prometheus.ts';
import { scrapedSamples } from '../../../harness/stage/query.ts';
import { untilElected, untilSeen } from '../../../harness/stage/tandem-api.ts';
import { launchConnect, launchKcat, launchPython, launchTelegraf, type Reader, READERS } from './readers.ts';
import { apicurio, launchRegistry } from './registry.ts';

const describeWith = await requires(kafkaProcess, redis, prometheus, nodeExporter, apicurio, ...READERS);

const CLUSTER = 'prod';
const RULE = { record: 'cluster:up:sum', expr: 'sum by (cluster) (up)' };
const RESULT = seriesKey({ __name__: RULE.record });
const OBSERVE_MS = 5000;
const PROGRAMS = [
  ['kcat', launchKcat, 'json'],
  ['Python’s Avro deserializer', launchPython, 'avro'],
  ['Telegraf', launchTelegraf, 'json'],
  ['Kafka Connect', launchConnect, 'json'],
] as const;

/** A replica's own API and the recorder have no NaN. */
function samplesOf(reader: Reader): Samples {
  const bySeries = new Map<string, Sample[]>();
  for (const { labels, timestampMs, value } of reader.samples()) {
    const key = seriesKey(labels);
    if (!Number.isNaN(value)) bySeries.set(key, [...(bySeries.get(key) ?? []), { timestampMs, value }]);
  }
  return bySeries;
}

/** Whether the scrapes and the rule's results have both passed a time. */
function reaches(samples: Samples, timeMs: number): boolean {
  const times = [scrapeTimes(samples).at(-1), samples.get(RESULT)?.at(-1)?.timestampMs];
  return times.every((lastMs = 0) => lastMs > timeMs + OBSERVE_MS);
}

function withNamesOnly(samples: Samples): readonly string[] {
  const nameOf = (key: string): string => (JSON.parse(key) as { __name__: string }).__name__;
  return [...samples]
    .flatMap(([key, list]) => list.map(({ timestampMs, value }) => `${nameOf(key)} ${timestampMs} ${value}`))
    .sort();
}

describeWith('real readers of a real pair, through a failover and topics grow', () => {
  const folder = tempDir('kafka-readers');
  const store = new Recorder();
  const ends: (() => Promise<unknown>)[] = [() => folder.remove()];
  const readers = new Map<string, Reader>();
  let standby: PrometheusPeer;
  let failedOverMs: number;
  let endMs: number;
  let grown: string;

  function keep<T extends { stop(): Promise<unknown> }>(one: T): T {
    ends.unshift(() => one.stop());
    return one;
  }

  async function observe(): Promise<number> {
    const untilMs = Date.now() + OBSERVE_MS;
    await until(() => store.newestScrapeMs(CLUSTER) > untilMs, { what: 'further scrapes at the store' });
    return untilMs;
  }

  /** The log is behind TLS and SCRAM, and the topics use its brokers and its login. */
  async function configOf({ secured: [listener] }: KafkaProcess, registryUrl: string): Promise<string> {
    const leases = await acquireRedis();
    ends.unshift(() => leases.close());
    const caFile = join(folder.path, 'ca.crt');
    await writeFile(caFile, listener?.tls?.ca ?? '');
    const sasl = { ...listener?.sasl, mechanism: 'scram-sha-512' };
    const kafka = { brokers: listener?.brokers, tls: { enabled: true, ca_file: caFile }, sasl, request_timeout: '5s' };
    const targets = [
      { name: 'store', url: store.writeUrl },
      { name: 'json', kafka: { topic: 'json' } },
      { name: 'avro', kafka: { topic: 'avro', format: 'avro', schema_registry: { url: registryUrl } } },
    ];
    const ruleFile = join(folder.path, 'rules.yml');
    await writeFile(ruleFile, JSON.stringify({ groups: [{ name: 'up', interval: '2s', rules: [RULE] }] }));
    return withCompactEncoding(`
rollup: { rule_files: ["${ruleFile}"] }
stream: ${JSON.stringify({ driver: 'kafka', partitions: 2, kafka })}
dedup: { failover_timeout: 8s, update_timeout: 1s, update_timeout_jitter: 0s }
forward: ${JSON.stringify({ targets })}
${redisConfig(leases)}`);
  }

  beforeAll(async () => {
    const broker = keep(await startKafka({ security: [{ tls: 'server', sasl: 'SCRAM-SHA-512' }] }));
    const registry = await launchRegistry(folder.path);
    keep(registry.process);
    const topics = ['json', 'avro'].map((topic) => ({ topic, numPartitions: 3 }));
    await withKafkaAdmin(broker.brokers, (admin) => admin.createTopics({ topics, waitForLeaders: false }));
    for (const [name, launchReader, topic] of PROGRAMS) {
      const reader = await launchReader({
        broker: broker.brokers.join(),
        topic,
        registryUrl: registry.url,
        dir: folder.path,
      });
      keep(reader.process);
      readers.set(name, reader);
    }
    keep(await store.start());
    const config = await configOf(broker, registry.url);
    await createTopics(config);
    const tandem = keep(await launchTandem({ command: 'up', config }));
    const exporter = keep(await launchNodeExporter());
    const launchOne = async (replica: string): Promise<PrometheusPeer> => {
      const remoteWrite = [{ url: `${tandem.url}/api/v1/write`, queue_config: FAST_QUEUE }];
      const externalLabels = { cluster: CLUSTER, __replica__: replica };
      return keep(await launchReplica({ packaged: false, externalLabels, jobs: { node: exporter.port }, remoteWrite }));
    };
    const elected = await launchOne('a');
    await untilElected(tandem.url, CLUSTER, 'a');
    standby = await launchOne('b');
    await untilSeen(tandem.url, CLUSTER, 'b');
    await observe();
    await elected.process.kill();
    await untilElected(tandem.url, CLUSTER, 'b');
    failedOverMs = await observe();
    const file = join(tandem.dir, 'up.yaml');
    grown = (await runTandem(['topics', 'grow', '--to=4', `--config.file=${file}`], { timeoutMs: 300_000 })).output;
    endMs = await observe();
  }, 900_000);
  afterAll(() => runAllSteps(ends));

  test('topics grow names the topic that a reader of deduped must read', () => {
    expect(grown).toContain('a program that reads tandem.deduped must read tandem.deduped.v1 from now on');
  });

  test('the store has what the standby scraped after the failover', async () => {
    const span = { fromMs: failedOverMs, toMs: endMs };
    const scraped = new Map([...store.samples(CLUSTER)].filter(([series]) => series !== RESULT));
    expect(compare(within(scraped, span), within(await scrapedSamples(standby.url), span))).toEqual(NO_DIFFERENCE);
  });

  test.each(PROGRAMS.map(([name]) => name))(
    '%s has every sample and rule result of the store once, and each series in order',
    async (name) => {
      const reader = readers.get(name);
      if (reader === undefined) throw new Error(`${name} did not start`);
      const hasEnd = (): boolean => [samplesOf(reader), store.samples(CLUSTER)].every((one) => reaches(one, endMs));
      await until(hasEnd, {
        what: `the last scrapes at ${name}`,
        intervalMs: 1000,
        detail: () => reader.process.output.tail(5),
      });
      const span = { fromMs: 0, toMs: endMs };
      const read = within(samplesOf(reader), span);
      const expected = within(store.samples(CLUSTER), span);
      expect(expected.size).toBeGreaterThan(50);
      const printed = (samples: Samples): unknown => (name === 'Kafka Connect' ? withNamesOnly(samples) : samples);
      expect(printed(read)).toEqual(printed(expected));
    },
  );
});
