import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { targetFlag } from '@tandem/forward/admin';
import {
  listRejects,
  planReplay,
  replay,
  type ReplayRequest,
  type ResendContext,
  retryRejects,
} from '@tandem/forward/replay';
import { storeFirstLayout, topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { encodeSamplesHeaders, rejectRecord, type SamplesHeaders } from '@tandem/records';
import { compress, encode } from '@tandem/remote-write';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import { launchPrometheus, prometheus } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';
import { growPartitions } from '@tandem/topics';
import { withActiveLayout } from '@tandem/topics/setup';
import { PREFIX, readAll, topic } from '@tandem/topics/test/layout/layout-fixture';

import { configFromText } from '../../../src/setup/config/load.ts';
import { forwardSettings } from '../../../src/setup/config/service-settings.ts';
import { deduped, MINUTE, Store } from './fixture.ts';

const describeWithPrometheus = await requires(prometheus);
const T0 = Date.UTC(2024, 0, 1);
const CLUSTERS = ['a', 'b', 'c', 'd', 'e', 'f'];

let nowMs: number;
let storage: MemoryLogStorage;
let log: MemoryLog;
let store: Store;
let targetKeys: string;

beforeEach(async () => {
  nowMs = T0;
  storage = new MemoryLogStorage(() => nowMs);
  log = new MemoryLog(storage);
  const settings = topicSettings({ prefix: PREFIX, partitions: 2 });
  await storeFirstLayout(log, settings, { prefix: PREFIX });
  await log.createTopics(settings);
  store = await new Store().start();
  targetKeys = `url: "${store.url}"`;
});
afterEach(() => store.stop());

function context(signal = new AbortController().signal): ResendContext {
  const config = configFromText(`forward: { targets: [{ name: store, ${targetKeys} }] }`);
  const fixed = { groupPrefix: PREFIX, logger: NO_LOGGER, userAgent: 'test', now: () => nowMs };
  const replicaLabelOf = (): string => config.dedup.replica_label;
  return { ...fixed, replicaLabelOf, log: withActiveLayout(log, config), settings: forwardSettings(config), signal };
}

/** Writes a sample of each cluster every 20 minutes. */
async function scrape(times: number, partitions = 2): Promise<void> {
  for (let count = 0; count < times; count++, nowMs += 20 * MINUTE)
    await context().log.append(CLUSTERS.map((cluster) => deduped(cluster, nowMs, { partitions })));
}

async function grow(): Promise<void> {
  const config = configFromText('stream: { partitions: 2 }');
  await growPartitions({ log, config, partitions: 4, report: () => undefined, signal: context().signal, quietMs: 1 });
}

async function run(request: Partial<ReplayRequest> = {}, at = context()) {
  const target = targetFlag(at.settings, 'store');
  const plan = await planReplay(at, {
    target,
    fromMs: T0,
    toMs: nowMs,
    rangeText: 'all',
    maxFutureMs: MINUTE,
    ...request,
  });
  return { ...plan, ...(await replay(at, plan, () => undefined)) };
}

async function interruptAt(minute: number): Promise<void> {
  const controller = new AbortController();
  store.answer = (samples) => {
    if (samples.every(({ timestampMs }) => timestampMs < T0 + minute * MINUTE)) return 204;
    controller.abort();
    return 503;
  };
  expect(await run({}, context(controller.signal))).toMatchObject({ finished: false });
  store.answer = () => 204;
}

const minutesOf = (series: string): number[] =>
  store.samples.filter(({ name }) => name === series).map(({ timestampMs }) => (timestampMs - T0) / MINUTE);

describe('a replay', () => {
  test('selects by cluster and sample time, however late the samples arrived', async () => {
    await scrape(5);
    await log.append([deduped('a', T0 + 30 * MINUTE, { names: ['late'] })]);
    expect(await run({ cluster: 'a', fromMs: T0 + 20 * MINUTE, toMs: T0 + 40 * MINUTE })).toMatchObject({ samples: 3 });
    expect([minutesOf('a'), minutesOf('late')]).toEqual([[20, 40], [30]]);
    expect(await run({ tenant: 'other' })).toMatchObject({ samples: 0, finished: true });
  });

  test('finds the shards of a spread cluster in every partition', async () => {
    await log.append([0, 1].map((partition) => ({ ...deduped('a', T0, { names: [`s${partition}`] }), partition })));
    expect(await run({ cluster: 'a' })).toMatchObject({ samples: 2 });
  });

  test.each(['before', 'during'])('resumes with its original range if the topics grew %s it', async (when) => {
    await scrape(4);
    if (when === 'during') await interruptAt(40);
    await grow();
    await scrape(1, 4);
    if (when === 'before') await interruptAt(40);
    expect(await run({ fromMs: nowMs })).toMatchObject({ isResumed: true, finished: true, lost: 0 });
    for (const cluster of CLUSTERS) expect(minutesOf(cluster)).toEqual([0, 20, 40, 60, 80]);
  });

  test('resumes in the middle of a record that was halved', async () => {
    const names = ['w', 'x', 'y', 'z'];
    await log.append([deduped('a', T0, { names })]);
    const controller = new AbortController();
    store.answer = (samples) => {
      if (samples.length > 1) return 413;
      if (samples[0]?.name !== 'z') return 204;
      controller.abort();
      return 503;
    };
    expect(await run({}, context(controller.signal))).toMatchObject({ finished: false, samples: 3 });
    store.answer = () => 204;
    expect(await run()).toMatchObject({ isResumed: true, finished: true, samples: 1 });
    expect(store.samples.map(({ name }) => name)).toEqual(names);
  });

  test('starts over on request, and after it has finished', async () => {
    await scrape(2);
    await interruptAt(20);
    expect(await run({ restart: true })).toMatchObject({ isResumed: false, samples: 12 });
    expect(await run()).toMatchObject({ isResumed: false, samples: 12 });
  });

  test('sends what retention has left, and says what is gone', async () => {
    await scrape(3);
    await interruptAt(20);
    for (const partition of [0, 1])
      storage.trim(topic('deduped'), partition, await log.offsetAt(topic('deduped'), partition, T0 + 40 * MINUTE));
    nowMs = T0 + 390 * MINUTE;
    expect(await run()).toMatchObject({ samples: 6, lost: 6 });
    const warnings = [expect.stringContaining('before 2024-01-01T00:30'), expect.stringContaining('over an hour old')];
    expect(await run()).toMatchObject({ samples: 6, lost: 0, warnings });
  });

  test('says what the embedded log has freed before its retention time', async () => {
    await scrape(2);
    const { warnings } = await run({}, { ...context(), replayableFromMs: T0 + 10 * MINUTE });
    expect(warnings).toEqual([expect.stringContaining('before 2024-01-01T00:10')]);
  });

  test('judges the age of samples by the first record, not by the start of the range', async () => {
    const fromMs = T0 - 180 * MINUTE;
    expect((await run({ fromMs })).warnings).toEqual([]);
    await scrape(2);
    expect((await run({ fromMs })).warnings).toEqual([]);
    await scrape(2);
    expect((await run({ fromMs })).warnings).toEqual([expect.stringContaining('over an hour old')]);
  });

  test('names the limit of a hosted store', async () => {
    targetKeys = `url: "${store.url}/streams/Microsoft-PrometheusMetrics/api/v1/write"`;
    await scrape(1);
    expect((await run()).warnings).toEqual([]);
    await scrape(1);
    expect((await run()).warnings).toEqual([expect.stringContaining('no samples older than 20 minutes')]);
  });

  test('does not warn that a Kafka topic may refuse old samples', async () => {
    targetKeys = 'kafka: { topic: metrics, brokers: ["kafka.invalid:9092"] }';
    await scrape(4);
    const at = context();
    const request = { target: targetFlag(at.settings, 'store'), fromMs: T0, toMs: nowMs, rangeText: 'all' };
    expect((await planReplay(at, { ...request, maxFutureMs: MINUTE })).warnings).toEqual([]);
  });

  test('warns about recent samples only if the target has had newer ones', async () => {
    await scrape(2);
    expect((await run()).warnings).toEqual([]);
    await readAll(log, 'tandem.forward.store', [topic('deduped')]);
    expect((await run()).warnings).toEqual([expect.stringContaining('has been sent newer samples')]);
  });
});

describeWithPrometheus('a replay to Prometheus', () => {
  test('fills an empty server with hours of all partitions, and keeps what a full one refuses', async () => {
    const server = await launchPrometheus({ config: 'global: {}', flags: ['--web.enable-remote-write-receiver'] });
    try {
      targetKeys = `url: "${server.url}/api/v1/write"`;
      await scrape(15);
      expect(await run()).toMatchObject({ samples: 90, rejects: 0 });
      for (const name of CLUSTERS) {
        const response = await fetch(
          `${server.url}/api/v1/query?query=count_over_time(${name}[6h])&time=${nowMs / 1000}`,
        );
        expect(await response.json()).toMatchObject({ data: { result: [{ value: [nowMs / 1000, '15'] }] } });
      }
      expect(await run({ toMs: T0, cluster: 'a' })).toMatchObject({ samples: 0, rejects: 1 });
    } finally {
      await server.stop();
    }
  });
});

describe('a retry', () => {
  const open = async () => (await listRejects(context().log, topic('rejects'), {}, 100, [])).rejects;
  const refuse = (...names: string[]): void => {
    store.answer = (samples) => (samples.some(({ name }) => names.includes(name)) ? 400 : 204);
  };

  async function retry(): Promise<string[]> {
    const outcomes = [];
    for await (const { outcome, detail } of retryRejects(context(), {}, () => undefined))
      outcomes.push(`${outcome} ${detail}`.trim());
    return outcomes;
  }

  /** Stores a reject without its body. */
  async function rejectOversized(cluster: string, by = 'forward/store'): Promise<void> {
    const { topic: sourceTopic, partition, ...record } = deduped(cluster, T0);
    const [position] = await log.append([deduped(cluster, T0)]);
    const source = { sourceTopic, sourcePartition: partition, sourceOffset: position?.offset ?? 0, timestampMs: T0 };
    const encoded = rejectRecord.encode({ ...record, ...source, by, reason: 'refused', detail: '' }, 0);
    await log.append([{ topic: topic('rejects'), partition, key: null, ...encoded }]);
  }

  /** Stores a late sample as dedup does, with the labels that its sender gave it. */
  async function rejectLate(reason: string, labels: object, sender: Partial<SamplesHeaders>): Promise<void> {
    const named = Object.entries({ __name__: 'late', ...labels }).map(([name, value]) => ({ name, value }));
    const value = compress(encode('v1', [{ labels: named, samples: [{ timestampMs: T0, value: 1 }] }]));
    const span = { minTimestampMs: T0, maxTimestampMs: T0 };
    const body = { tenant: 't', protocol: '1.0', samples: 1, span, receivedAtMs: T0, downTargets: [] } as const;
    const record = { key: null, value, headers: encodeSamplesHeaders({ ...body, ...sender }), timestampMs: T0 };
    const source = { sourceTopic: topic('samples'), sourcePartition: 0, sourceOffset: 7 };
    const encoded = rejectRecord.encode({ ...record, ...source, by: 'dedup', reason, detail: '' }, 100_000);
    await log.append([{ topic: topic('rejects'), partition: 0, key: null, ...encoded }]);
  }

  const pair = { cluster: 'c', replica: 'a' };

  test.each<[string, object, Partial<SamplesHeaders>]>([
    ['out-of-order', { __replica__: 'a', zone: 'a' }, { pair }],
    ['too-late', { prometheus_replica: 'a', zone: 'a' }, { pair }],
    ['too-late', { pod: 'a', zone: 'a' }, { pair, replicaLabel: 'pod' }],
    ['out-of-order', { zone: 'a' }, {}],
  ])('sends a sample that dedup found %s once, without the replica in %j', async (reason, labels, sender) => {
    await rejectLate(reason, labels, sender);
    expect([await retry(), await retry(), minutesOf('late')]).toEqual([['delivered'], [], [0]]);
    expect([...store.labelNames]).toEqual(['__name__', 'zone']);
  });

  test('sends a late sample to every store, and again only to one that has refused it', async () => {
    const other = await new Store().start();
    try {
      targetKeys += ` }, { name: other, url: "${other.url}"`;
      await rejectLate('out-of-order', { __replica__: 'a' }, { pair });
      refuse('late');
      expect(await retry()).toEqual([expect.stringMatching(/^partial/u)]);
      expect(await open()).toMatchObject([{ target: 'store', samples: 1 }]);
      refuse();
      expect(await retry()).toEqual(['delivered']);
      expect([store.samples.length, other.samples.length]).toEqual([1, 1]);
    } finally {
      other.stop();
    }
  });

  test('leaves a reject open until the target accepts it, and then never sends it again', async () => {
    await log.append([deduped('a', T0)]);
    refuse('a');
    await run();
    const before = await open();
    expect(await retry()).toEqual([expect.stringMatching(/^refused .*400: no thanks/u)]);
    await grow();
    expect(await open()).toEqual(before);
    refuse();
    expect([await retry(), await retry(), await open(), minutesOf('a')]).toEqual([['delivered'], [], [], [0]]);
  });

  test('keeps only what is refused again, and does not relabel it twice', async () => {
    targetKeys +=
      ', write_relabel_configs: [{ source_labels: [__name__], target_label: __name__, replacement: "x_$1" }]';
    await log.append([deduped('a', T0, { names: ['a', 'b', 'c', 'd'] })]);
    refuse('x_c', 'x_d');
    await run();
    refuse('x_d');
    expect(await retry()).toEqual([expect.stringMatching(/^partial/u)]);
    expect(await open()).toMatchObject([{ samples: 1 }]);
    refuse();
    expect(await retry()).toEqual(['delivered']);
    expect(store.samples.map(({ name }) => name).sort()).toEqual(['x_a', 'x_b', 'x_c', 'x_d']);
  });

  test('reads an oversized record from its source, even after the topics grew', async () => {
    for (const cluster of CLUSTERS) await rejectOversized(cluster);
    await grow();
    await retry();
    expect(store.samples.map(({ name }) => name).sort()).toEqual(CLUSTERS);
  });

  test('skips what cannot be sent, and says why', async () => {
    for (const by of ['dedup', 'forward/gone', 'forward/store']) await rejectOversized('a', by);
    for (const partition of [0, 1]) storage.trim(topic('deduped'), partition, 3);
    await log.append([{ topic: topic('rejects'), partition: 0, key: null, value: new Uint8Array(1) }]);
    expect(await retry()).toEqual([
      'skipped dedup rejected it, so it is not fit for any store',
      'skipped store "gone" is not in forward.targets',
      'skipped it was too large to keep, and has expired from tandem.deduped',
    ]);
    expect(await listRejects(log, topic('rejects'), {}, 1, [])).toMatchObject({
      total: 3,
      unreadable: 1,
      rejects: [{ target: 'store' }],
    });
  });
});
