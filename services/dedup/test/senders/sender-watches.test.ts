import { describe, expect, test } from '@jest/globals';
import { createMetrics, type LogFields, type Logger, NO_LOGGER } from '@tandem/runtime/telemetry';

import { command } from '../support/command.ts';
import { createInstance, recordOf, type Sample, type TestRequest, TOPICS, waitFor } from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { SimulatedLog, SimulatedStorage, type TestRecord } from '../support/simulated-log.ts';

/** Returns a request, by default with 40 samples taken a second before it arrives. */
function sent(replica: string, at: number, madeAt = at - 1, series = 40): TestRequest {
  return { at, replica, samples: Array.from({ length: series }, (_, i): Sample => [`s${i}`, madeAt]) };
}

interface Prometheus {
  readonly replica: string;
  readonly protocol: '1.0' | '2.0';
  readonly shards: number;
  /** Seeds the scrape offsets, as the hostname does in Prometheus. */
  readonly host?: number;
  /** Every third request is sent again. */
  readonly retries?: boolean;
}

/** Simulates twelve targets scraped every 15 s at different offsets. Each remote write shard flushes every 5 s. */
function prometheus({ replica, protocol, shards, host = 1, retries = false }: Prometheus): readonly TestRequest[] {
  const requests: TestRequest[] = [];
  for (let at = 5; at < 450; at += 5) {
    const scraped = scrapedBefore(at, host);
    for (let shard = 0; shard < shards; shard++) {
      const samples = scraped.filter((_, series) => series % shards === shard).flat();
      if (samples.length === 0) continue;
      // Shards are delayed by up to 4 s, so requests arrive out of order.
      const request = { at: at + ((shard * 7) % 9) / 2, replica, protocol, samples };
      requests.push(request);
      if (retries && (at / 5 + shard) % 3 === 0) requests.push({ ...request, at: request.at + 0.5 });
    }
  }
  return requests;
}

/** Returns each series' sample from the last 5 s, if any. A target has four series. */
function scrapedBefore(at: number, host: number): readonly (readonly Sample[])[] {
  return Array.from({ length: 48 }, (_, series) => {
    const target = Math.floor(series / 4);
    const offset = ((target * 7919 + host * 104_729) % 1500) / 100;
    const scraped = Math.ceil((at - 5 - offset) / 15) * 15 + offset;
    return scraped < 0 || scraped >= at ? [] : [[`s${series}`, scraped]];
  });
}

async function runDedup(requests: readonly TestRequest[], commands: readonly TestRecord[] = []) {
  const storage = new SimulatedStorage();
  const records = [...requests.map(recordOf), ...commands].sort((a, b) => a.timestampMs - b.timestampMs);
  storage.append(TOPICS.samples, 0, records);
  const warnings: (readonly [LogFields, string])[] = [];
  const logger: Logger = { ...NO_LOGGER, warn: (fields, message) => warnings.push([fields, message]) };
  const metrics = createMetrics({ version: 'test', processMetrics: false });
  const log = new SimulatedLog(storage);
  const service = createInstance({ log, leases: new ScriptedLeases(), metrics, logger });
  await service.start(new AbortController().signal);
  await waitFor(() => storage.drained(TOPICS.samples), 'everything to be committed');
  const { clusters } = service.status();
  const text = await metrics.render();
  await service.stop();
  const verdicts = Object.fromEntries((clusters[0]?.replicas ?? []).map(({ replica, verdict }) => [replica, verdict]));
  return { verdicts, replicas: clusters[0]?.replicas ?? [], warnings, text };
}

const steps = Array.from({ length: 30 }, (_, i) => i * 15);

describe('sender verdicts', () => {
  test('a correctly configured pair is ok and causes no warning', async () => {
    const { verdicts, warnings, text } = await runDedup(steps.flatMap((at) => [sent('a', at), sent('b', at + 5)]));
    expect(verdicts).toEqual({ a: 'ok', b: 'ok' });
    expect(warnings).toEqual([]);
    expect(text).toContain('tandem_dedup_sender_verdict{user="t",cluster="c",replica="a",verdict="ok"} 1');
  });

  test('a replica without a peer is alone', async () => {
    const { verdicts } = await runDedup(steps.map((at) => sent('a', at)));
    expect(verdicts).toEqual({ a: 'alone' });
  });

  test('a replica is alone although stray series arrive under the name of its dead peer', async () => {
    const stray = (at: number): TestRequest => ({ at: at + 2, replica: 'a', samples: [['stray', at]] });
    const minutes = Array.from({ length: 44 }, (_, i) => i * 15);
    const { verdicts } = await runDedup(
      minutes.flatMap((at) => [...(at <= 60 ? [sent('a', at)] : []), stray(at), sent('b', at + 5)]),
    );
    expect(verdicts).toEqual({ a: undefined, b: 'alone' });
  });

  test('a shared replica name is detected from repeats', async () => {
    const { verdicts } = await runDedup(
      steps.flatMap((at) => [sent('a', at), sent('a', at + 5, at - 1, 39), sent('b', at + 6)]),
    );
    expect(verdicts).toEqual({ a: 'shared', b: 'ok' });
  });

  test('a shared replica name is detected from out-of-order samples when clocks differ', async () => {
    const { verdicts } = await runDedup(
      steps.flatMap((at) => [sent('a', at), sent('a', at + 5, at - 4), sent('b', at + 6)]),
    );
    expect(verdicts).toMatchObject({ a: 'shared' });
  });

  test.each(['1.0', '2.0'] as const)(
    'a sharded %s queue with reordering and retries counts as one sender',
    async (protocol) => {
      const { verdicts } = await runDedup(prometheus({ replica: 'a', protocol, shards: 6, retries: true }));
      expect(verdicts).toEqual({ a: 'alone' });
    },
  );

  test.each(['1.0', '2.0'] as const)(
    'two %s senders with one name are detected from their scrape offsets',
    async (protocol) => {
      for (const shards of [1, 6]) {
        const { verdicts } = await runDedup([
          ...prometheus({ replica: 'a', protocol, shards, host: 1 }),
          ...prometheus({ replica: 'a', protocol, shards, host: 2 }),
          ...prometheus({ replica: 'b', protocol, shards, host: 3 }),
        ]);
        expect(verdicts).toEqual({ a: 'shared', b: 'ok' });
      }
    },
  );

  test('a clock that is ahead is reported with its offset', async () => {
    const { verdicts, replicas } = await runDedup(steps.flatMap((at) => [sent('a', at), sent('b', at + 5, at + 25)]));
    expect(verdicts).toEqual({ a: 'ok', b: 'clock-ahead' });
    expect(replicas.find(({ replica }) => replica === 'b')?.aheadMs).toBe(21_000);
  });
});

describe('a standby with targets of its own', () => {
  const scrape = (replica: string, at: number, targets: readonly string[]): TestRequest => ({
    at,
    replica,
    samples: targets.map((target) => [`up of ${target}`, at]),
  });

  test('is reported when two shards share a cluster label', async () => {
    const shards = Object.entries({ a0: 'db', b0: 'db', a1: 'web', b1: 'web' });
    const { verdicts } = await runDedup(
      steps.flatMap((at) => shards.map(([replica, target], i) => scrape(replica, at + i, [target]))),
    );
    expect(verdicts).toEqual({ a0: 'ok', b0: 'ok', a1: 'other-targets', b1: 'other-targets' });
  });

  test.each([
    ['the elected replica discovers them a minute later', (at: number) => at >= 120, (at: number) => at >= 60],
    ['they lived for one scrape', () => false, (at: number) => at === 60],
  ])('is ok when %s', async (_, ofElected, ofStandby) => {
    const targets = (hasPod: boolean): string[] => (hasPod ? ['db', 'pod'] : ['db']);
    const { verdicts } = await runDedup(
      steps.flatMap((at) => [scrape('a', at, targets(ofElected(at))), scrape('b', at + 5, targets(ofStandby(at)))]),
    );
    expect(verdicts).toEqual({ a: 'ok', b: 'ok' });
  });

  test.each([
    ['a failback', 130, [command(318, 'failover', 'a')]],
    ['the outage of a pinned replica', 330, [command(20, 'pin', 'a')]],
  ])('is not made up after %s', async (_, backAt, commands) => {
    const ofA = steps.filter((at) => at < 70 || at >= backAt);
    const requests = ['db', 'web'].flatMap((target, n) => [
      ...ofA.map((at) => scrape('a', at + 10 * n, [target])),
      ...steps.map((at) => scrape('b', at + 5 + n, [target])),
    ]);
    expect((await runDedup(requests, commands)).verdicts).toEqual({ a: 'ok', b: 'ok' });
  });

  test('is not made up while the elected replica lags', async () => {
    const requests = steps.flatMap((at) => [
      { ...scrape('a', at, ['db']), at: at + Math.min(200, Math.max(0, 2 * (at - 45))) },
      scrape('b', at + 5, ['db']),
    ]);
    expect((await runDedup(requests, [command(20, 'pin', 'a')])).verdicts).toEqual({ a: 'ok', b: 'ok' });
  });
});

describe('a job that the replicas rename one after the other', () => {
  const scraping = (replica: string, renamedAt: number): readonly TestRequest[] =>
    steps
      .map((step) => step + (replica === 'a' ? 0 : 5))
      .map((at) => ({ at, replica, samples: [[at < renamedAt ? 'up of old' : 'up of new', at]] }));

  test.each([
    ['other-targets', 'the standby has yet to follow', 60, Infinity],
    ['other-targets', 'the elected replica has yet to follow', Infinity, 60],
    ['ok', 'the standby has followed', 60, 270],
    ['ok', 'the elected replica has followed', 270, 60],
  ])('gives the verdict %s if %s', async (verdict, _, ofElected, ofStandby) => {
    const { verdicts } = await runDedup([...scraping('a', ofElected), ...scraping('b', ofStandby)]);
    expect(verdicts).toEqual({ a: 'ok', b: verdict });
  });
});
