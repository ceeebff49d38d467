import { describe, expect, test } from '@jest/globals';
import { barrierRecord, encodeSamplesHeaders, shardKey, shardRecord } from '@tandem/records';
import { compress, encode, scan } from '@tandem/remote-write';

import { outputOf } from '../simulation/output.ts';
import { bodiesOf, createInstance, isSettled, runToEnd, SETTINGS, T0, TOPICS, waitFor } from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { type ClientOptions, SimulatedLog, SimulatedStorage, type TestRecord } from '../support/simulated-log.ts';

const SPREAD = { ...SETTINGS, spread: [{ tenant: 't', cluster: 'c', shards: 2 }] };
/** The target's series by shard. Only the first shard has `up`. */
const SERIES = [['up', 'requests'], ['temperature']] as const;

/** Returns the shard records that ingest would write for one scrape. */
function scraped(replica: string, at: number, reached: boolean): readonly TestRecord[] {
  return SERIES.map((names, shard) => {
    const samples = names.map((name) => {
      const stale = !reached && name !== 'up';
      return { name, stale, value: stale ? NaN : name === 'up' ? Number(reached) : at };
    });
    return recordOf({ replica, at, shard, samples }, reached);
  });
}

interface Scraped {
  readonly replica: string;
  readonly at: number;
  readonly shard: number;
  readonly samples: readonly { readonly name: string; readonly value: number; readonly stale: boolean }[];
}

function recordOf({ replica, at, shard, samples }: Scraped, reached: boolean): TestRecord {
  const timestampMs = T0 + at * 1000;
  const body = bodyOf({ replica, at, samples });
  const down = bodyOf({ replica, at, samples: [{ name: 'up', value: 0, stale: false }] });
  const scanned = scan('v2', down, { clusterLabel: 'cluster', replicaLabel: '__replica__' });
  const downTargets = reached || !scanned.ok ? [] : scanned.summary.downTargets;
  const span = { minTimestampMs: timestampMs, maxTimestampMs: timestampMs };
  const headers = encodeSamplesHeaders({
    tenant: 't',
    pair: { cluster: 'c', replica },
    shard,
    protocol: '2.0',
    samples: samples.length,
    span,
    receivedAtMs: timestampMs,
    downTargets,
  });
  return { timestampMs: timestampMs + 500, key: shardKey('t', 'c', shard), value: compress(body), headers };
}

function bodyOf({ replica, at, samples }: Omit<Scraped, 'shard'>): Uint8Array {
  return encode(
    'v2',
    samples.map(({ name, value, stale }) => ({
      labels: [
        { name: '__name__', value: name },
        { name: '__replica__', value: replica },
        { name: 'cluster', value: 'c' },
        { name: 'instance', value: 'h:1' },
        { name: 'job', value: 'node' },
      ],
      samples: [{ value, stale, timestampMs: T0 + at * 1000 }],
    })),
  );
}

/** Returns an election's barriers for both shards. */
function elected(replica: string | null, epoch: number, at: number): readonly TestRecord[] {
  return SERIES.map((_, shard) => ({
    timestampMs: T0 + at * 1000,
    key: shardKey('t', 'c', shard),
    ...barrierRecord.encode({
      tenant: 't',
      cluster: 'c',
      shard,
      epoch,
      replica,
      reason: 'first-seen',
      electedAtMs: T0 + at * 1000,
      previousReplica: null,
      previousReceivedAtMs: null,
      previousHighTimestampMs: null,
      sourcePartition: 0,
      sourceOffset: 0,
    }),
  }));
}

/** `a` cannot scrape the target from 40 to 90 s. `b` scrapes two seconds later and always succeeds. */
const SCENARIO: readonly TestRecord[] = [
  ...elected('a', 1, 0),
  ...Array.from({ length: 20 }, (_, i) => 10 * (i + 1)).flatMap((at) => [
    ...scraped('a', at, at < 40 || at > 90),
    ...scraped('b', at + 2, true),
  ]),
];

async function played(
  records: readonly TestRecord[],
  instances: readonly ClientOptions[] = [{}],
  settings = SPREAD,
): Promise<SimulatedStorage> {
  const storage = new SimulatedStorage();
  storage.append(TOPICS.samples, 0, records);
  for (const options of instances) {
    const log = new SimulatedLog(storage, options);
    await runToEnd(storage, createInstance({ log, leases: new ScriptedLeases(), settings }), log);
    if (!log.dead && log.errors.length > 0) throw new Error('the service failed', { cause: log.errors[0] });
  }
  return storage;
}

/** Returns a series' emitted times in seconds. `!` marks a stale marker and `+` a filled sample. */
function emittedTimes(storage: SimulatedStorage, name: string): readonly string[] {
  return (outputOf(storage).series.get(`c/${name}{node}`) ?? []).map(
    ({ timestampMs, stale, isFill }) => `${timestampMs / 1000}${stale ? '!' : ''}${isFill ? '+' : ''}`,
  );
}

const FILLED = '10 20 30 40! 42+ 50! 52+ 60! 62+ 70! 72+ 80! 82+ 90! 92+ 100 110'.split(' ');

describe('a spread cluster whose elected replica cannot scrape a target', () => {
  test('is filled and handed back in the shard that has its `up`', async () => {
    const storage = await played(SCENARIO);
    expect(emittedTimes(storage, 'requests').slice(0, FILLED.length)).toEqual(FILLED);
    const plain = FILLED.filter((time) => !time.endsWith('+'));
    expect(emittedTimes(storage, 'temperature').slice(0, plain.length)).toEqual(plain);
    expect(emittedTimes(storage, 'up')).toEqual(Array.from({ length: 20 }, (_, i) => `${10 * (i + 1)}`));
  });

  test('has the same output regardless of crashes', async () => {
    const bytesOf = (storage: SimulatedStorage): readonly string[] =>
      bodiesOf(storage).map(({ headers, value }) => {
        const own = Object.entries(headers).filter(
          ([name]) => !['high-ts', 'watermark', 'own-watermark', 'held-ts', 'behind-ts'].includes(name),
        );
        return `${JSON.stringify(own)} ${Buffer.from(value ?? []).toString('base64')}`;
      });
    const byKey = (lines: readonly string[]): readonly string[] => lines.toSorted();
    const expected = byKey(bytesOf(await played(SCENARIO)));
    for (let at = 0; at < 24; at += 1) {
      const crashing: ClientOptions = { batchRecords: () => 3, stepOutcome: (n) => (n === at ? 'dies' : 'lives') };
      const again: ClientOptions = { batchRecords: () => 2, stepOutcome: (n) => (n === 3 ? 'dies-after' : 'lives') };
      expect(byKey(bytesOf(await played(SCENARIO, [crashing, again, {}])))).toEqual(expected);
    }
  });

  test('reports each shard’s elected replica', async () => {
    const storage = new SimulatedStorage();
    const scenario = SCENARIO.filter(({ timestampMs }) => timestampMs < T0 + 70_000);
    storage.append(TOPICS.samples, 0, [...scenario, ...scraped('a', 70, false)]);
    const log = new SimulatedLog(storage);
    const service = createInstance({ log, leases: new ScriptedLeases(), settings: SPREAD });
    await service.start(new AbortController().signal);
    await waitFor(() => isSettled(storage, service), 'everything to be committed');
    const followed = { tenant: 't', cluster: 'c', partition: 0, epoch: 1, elected: 'a' };
    expect(service.status().shards).toEqual([
      { ...followed, shard: 0 },
      { ...followed, shard: 1 },
    ]);
    await service.stop();
  });

  test('stops filling when it turns vacant', async () => {
    const scenario = SCENARIO.filter(({ timestampMs }) => timestampMs < T0 + 70_000);
    const after = [...elected(null, 1, 70), ...scraped('b', 72, true), ...scraped('b', 82, true)];
    const storage = await played([...scenario, ...after]);
    expect(emittedTimes(storage, 'requests')).toEqual('10 20 30 40! 42+ 50! 52+ 60! 62+'.split(' '));
  });

  test('stores its state at least every update timeout', async () => {
    // A transaction keeps only the newest state of a shard, so each record gets a transaction of its own.
    const storage = await played(SCENARIO, [{ batchRecords: () => 1 }], { ...SPREAD, commitBytes: 1 });
    const written = storage
      .records(TOPICS.clusters, 0)
      .filter(({ headers }) => shardRecord.is(headers))
      .map((record) => shardRecord.decode(record))
      .flatMap((decoded) => (decoded.ok && decoded.value.shard === 1 ? [decoded.value] : []));
    expect(written.length).toBeGreaterThan(1);
    const gaps = written.slice(1).map(({ atMs }, i) => (atMs ?? 0) - (written[i]?.atMs ?? 0));
    expect(Math.max(...gaps)).toBeLessThanOrEqual(SETTINGS.elections.updateTimeoutMs + 10_000);
  });
});
