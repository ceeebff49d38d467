import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { openKafkaLog } from '@tandem/log/kafka';
import {
  createTopics,
  kafkaProcess,
  type KafkaProcess,
  launchNodeExporter,
  launchPrometheus,
  launchTandem,
  nodeExporter,
  type Peer,
  prometheus,
  type PrometheusPeer,
  runTandem,
  startKafka,
  type TandemPeer,
  until,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { countOf, within } from '../../harness/data/samples.ts';
import { compare, NO_DIFFERENCE } from '../../harness/judge/compare.ts';
import { bodyOf, post, write, type WriteResponse } from '../../harness/load/write-request.ts';
import { anonymousMemoryOf, MIB } from '../../harness/measure/process-usage.ts';
import { scrapedSamples } from '../../harness/stage/query.ts';
import { metric, readiness } from '../../harness/stage/tandem-api.ts';
import { type LoggedSamples, loggedSamples } from '../../harness/stage/topics.ts';

const QUICK_TIMEOUT = '--stream.kafka.request-timeout=3s';
/** The short session of other test brokers is for quick restarts; it can fence a broker on a busy machine. */
const KAFKA_DEFAULTS = { 'broker.session.timeout.ms': '9000', 'broker.heartbeat.interval.ms': '2000' };
const OUTAGE_MS = 60_000;
const CLUSTER = 'shop';
const PREFIX = 'away.';
const REQUEST = { metric: 'good', cluster: 'team1', replica: 'a', timestampsMs: [Date.now()] };
/** These senders post 400 kB bodies, 150 MB in a minute, which would show in memory if they were kept. */
const FLOOD_SENDERS = 20;
/** One request may be appended without a response when the broker dies, and one when it returns. */
const MAX_REPEATS = 2;

const describeWith = await requires(kafkaProcess, prometheus, nodeExporter);

describeWith('tandem ingest during a broker outage', () => {
  let broker: KafkaProcess;
  let exporter: Peer;
  let ingest: TandemPeer;
  let replica: PrometheusPeer | undefined;

  beforeAll(async () => {
    [broker, exporter] = await Promise.all([startKafka({ properties: KAFKA_DEFAULTS }), launchNodeExporter()]);
    const brokers = JSON.stringify(broker.brokers);
    const config = `
stream: { driver: kafka, partitions: 4, kafka: { brokers: ${brokers}, topic_prefix: ${PREFIX} } }
`;
    await createTopics(config);
    await broker.kill();
    ingest = await launchTandem({ command: 'ingest', config, flags: [QUICK_TIMEOUT], untilReady: false });
  });
  afterAll(async () => {
    await replica?.stop();
    await ingest.stop();
    await Promise.all([broker.stop(), exporter.stop()]);
  });

  const newestLoggedMs = async (): Promise<number> =>
    1000 * (await metric(ingest.url, 'tandem_ingest_newest_sample_timestamp_seconds', { cluster: CLUSTER }));
  const untilLogged = (afterMs: number): Promise<unknown> =>
    until(async () => (await newestLoggedMs()) > afterMs, {
      what: 'newer scrapes in the log',
      detail: () =>
        [ingest.process.output.tail(), replica?.process.output.tail(), broker.output.slice(-4000)].join('\n'),
    });

  const untilReady = (): Promise<unknown> =>
    until(async () => (await readiness(ingest.url)).status === 200, { what: 'ingest ready' });

  test('it starts, is healthy, and says why it is not ready', async () => {
    expect((await fetch(`${ingest.url}/-/healthy`)).status).toBe(200);
    const { status, text } = await readiness(ingest.url);
    expect(status).toBe(503);
    expect(text).toMatch(/^log: cannot reach Kafka: .*ECONNREFUSED 127\.0\.0\.1/m);
  });

  test('a request is answered 503 with Retry-After, so that its sender keeps it', async () => {
    const answer = await write(ingest.url, REQUEST);
    expect(answer.status).toBe(503);
    expect(Number(answer.headers.get('retry-after'))).toBeGreaterThan(0);
    expect(answer.text).toContain('the log cannot accept the request right now');
  });

  test('it accepts requests once the broker is up', async () => {
    await broker.restart();
    await untilReady();
    await until(async () => (await write(ingest.url, REQUEST)).status === 204, { what: 'a request to be taken' });
    expect(ingest.process.running).toBe(true);
  });

  test('senders get 503 for a minute, memory stays flat, and afterwards every scrape is in the log once', async () => {
    replica = await launchPrometheus({ config: prometheusConfig(exporter.port, `${ingest.url}/api/v1/write`) });
    await untilLogged(0);
    const fromMs = await newestLoggedMs();

    await broker.kill();
    const { answers, memoryBytes } = await floodUntil(performance.now() + OUTAGE_MS, ingest);
    expect(new Set(answers.map(({ status }) => status))).toEqual(new Set([503]));
    expect(answers.every(({ headers }) => Number(headers.get('retry-after')) > 0)).toBe(true);
    // Garbage is collected when V8 likes, so whole thirds are compared. Kept requests would put 50 MB between them.
    const third = Math.floor(memoryBytes.length / 3);
    const early = memoryBytes.slice(0, third);
    const late = memoryBytes.slice(-third);
    expect(Math.min(...late) - Math.max(...early)).toBeLessThan(32 * MIB);
    expect(Math.max(...memoryBytes)).toBeLessThan(256 * MIB);
    expect((await readiness(ingest.url)).status).toBe(503);

    await broker.restart();
    await untilReady();
    const span = { fromMs, toMs: Date.now() };
    await untilLogged(span.toMs);
    const scraped = within(await scrapedSamples(replica.url), span);
    const { samples, repeats } = await logged(broker);
    expect(countOf(scraped)).toBeGreaterThan(10_000);
    expect(compare(within(samples, span), scraped)).toEqual(NO_DIFFERENCE);
    expect(repeats).toBeLessThanOrEqual(MAX_REPEATS);
  });
});

test('tandem topics create fails without a broker, and names it', async () => {
  const flags = ['--stream.driver=kafka', '--stream.kafka.brokers=127.0.0.1:1', QUICK_TIMEOUT];
  const { exit, output } = await runTandem(['topics', 'create', '--empty', ...flags]);
  expect(exit.code).toBe(1);
  expect(output).toContain('127.0.0.1:1');
});

/**
 * Scrapes one exporter as six targets. It uses one shard, because resharding drops samples that cannot be sent within
 * a minute.
 */
function prometheusConfig(exporterPort: number, writeUrl: string): string {
  const machines = ['a', 'b', 'c', 'd', 'e', 'f'].map(
    (machine) => `{ targets: ['127.0.0.1:${exporterPort}'], labels: { machine: ${machine} } }`,
  );
  return `
global: { scrape_interval: 1s, external_labels: { cluster: ${CLUSTER}, __replica__: a } }
scrape_configs: [{ job_name: node, static_configs: [${machines.join(', ')}] }]
remote_write: [{ url: "${writeUrl}", queue_config: { max_shards: 1 } }]
`;
}

async function logged({ brokers }: KafkaProcess): Promise<LoggedSamples> {
  const log = await openKafkaLog({ brokers, clientId: 'e2e-audit' });
  try {
    return await loggedSamples(log, PREFIX, CLUSTER);
  } finally {
    await log.close();
  }
}

interface FloodResult {
  readonly answers: readonly WriteResponse[];
  /** The process's memory after each response. */
  readonly memoryBytes: readonly number[];
}

/** Sends concurrently and without backoff until a deadline on the monotonic clock. */
async function floodUntil(deadline: number, { url, process }: TandemPeer): Promise<FloodResult> {
  const answers: WriteResponse[] = [];
  const memoryBytes: number[] = [];
  const timestampsMs = [Date.now()];
  const body = bodyOf({ metric: 'bulky', cluster: 'impatient', replica: 'a', timestampsMs, noise: 100 });
  const flood = async (): Promise<void> => {
    while (performance.now() < deadline) {
      answers.push(await post(url, body));
      memoryBytes.push(await anonymousMemoryOf(process.pid));
    }
  };
  await Promise.all(Array.from({ length: FLOOD_SENDERS }, flood));
  return { answers, memoryBytes };
}
