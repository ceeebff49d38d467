import { describe, expect, test } from '@jest/globals';
import { decodeDedupedHeaders, electionRecord, HEADER, rejectRecord } from '@tandem/records';
import { compress, compressAs, decompress, encode, encodingOf } from '@tandem/remote-write';
import { createMetrics, type LogFields, type Logger, type Metrics, NO_LOGGER } from '@tandem/runtime/telemetry';

import type { DedupService, DedupSettings } from '../src/index.ts';
import {
  bodiesOf,
  createInstance,
  emitted,
  recordOf,
  runToEnd,
  samplesOf,
  SETTINGS,
  T0,
  type TestRequest,
  TOPICS,
  waitFor,
} from './support/pipeline.ts';
import { ScriptedLeases } from './support/scripted-leases.ts';
import { SimulatedLog, SimulatedStorage, type TestRecord } from './support/simulated-log.ts';

const request = (replica: string, at: number, more: Partial<TestRequest> = {}): TestRequest => ({
  at,
  replica,
  samples: [['x', at]],
  ...more,
});

function instanceOn(
  storage: SimulatedStorage,
  more: { readonly metrics?: Metrics; readonly logger?: Logger; readonly settings?: DedupSettings } = {},
): [DedupService, SimulatedLog] {
  const log = new SimulatedLog(storage);
  return [createInstance({ log, leases: new ScriptedLeases(), ...more }), log];
}

async function runDedup(records: readonly TestRecord[], settings: DedupSettings = SETTINGS) {
  const storage = new SimulatedStorage();
  storage.append(TOPICS.samples, 0, records);
  const metrics = createMetrics({ version: 'test', processMetrics: false });
  const log = new SimulatedLog(storage);
  const service = createInstance({ log, leases: new ScriptedLeases(), metrics, settings });
  await runToEnd(storage, service, log);
  return { storage, text: await metrics.render() };
}

const withValue = (record: TestRecord, value: Uint8Array | null): TestRecord => ({ ...record, value });
const garbage = Buffer.from('not snappy at all');

/** Appends a truncated series to the record's valid protobuf body. */
function truncated(record: TestRecord): TestRecord {
  const inflated = decompress(record.value ?? garbage, 1_000_000);
  if (!inflated.ok) throw new Error(inflated.problem.message);
  return withValue(record, compress(Buffer.concat([inflated.data, Buffer.from([0x0a, 0x7f, 0x0a])])));
}

describe('output', () => {
  test('has the elected replica’s samples, with source headers and no replica label', async () => {
    const { storage, text } = await runDedup([request('a', 0), request('b', 1), request('a', 2)].map(recordOf));
    const [first, second] = bodiesOf(storage);
    expect(emitted(storage)).toEqual(['x@0', 'x@2']);
    expect(decodeDedupedHeaders(first?.headers ?? {})).toEqual({
      ok: true,
      headers: {
        tenant: 't',
        pair: { cluster: 'c', replica: 'a' },
        protocol: '1.0',
        samples: 1,
        span: { minTimestampMs: T0, maxTimestampMs: T0 },
        receivedAtMs: T0,
        epoch: 1,
        sourcePartition: 0,
        sourceOffset: 0,
      },
    });
    expect(second?.headers).toMatchObject({ 'source-offset': '2', 'high-ts': String(T0) });
    expect(Buffer.from(second?.key ?? []).toString()).toBe('t/c');
    expect(text).toContain('tandem_dedup_deduped_samples_total{user="t",cluster="c"} 1');
    expect(text).toContain('tandem_dedup_dropped_samples_total{reason="standby"} 1');
    expect(text).toContain('tandem_dedup_received_samples_total 3');
    expect(text).toContain('tandem_dedup_emitted_samples_total 2');
  });

  test('is unaffected by a corrupt standby body', async () => {
    const { storage } = await runDedup([recordOf(request('a', 0)), withValue(recordOf(request('b', 1)), garbage)]);
    expect(storage.records(TOPICS.rejects)).toEqual([]);
    expect(emitted(storage)).toEqual(['x@0']);
  });

  test('keeps non-HA records byte for byte and omits repeats', async () => {
    const unpaired: TestRequest = { at: 0, samples: [['u', 0]] };
    const { storage, text } = await runDedup(
      [unpaired, unpaired, { at: 1, samples: [['u', 1]] } as const].map(recordOf),
    );
    const [first] = bodiesOf(storage);
    expect(Buffer.from(first?.value ?? []).toString('hex')).toBe(
      Buffer.from(recordOf(unpaired).value ?? []).toString('hex'),
    );
    expect(first?.headers[HEADER.epoch]).toBeUndefined();
    expect(emitted(storage)).toEqual(['u@0', 'u@1']);
    expect(text).toContain('tandem_dedup_non_ha_samples_received_total{user="t"} 3');
  });

  test('keeps all labels if the replica name is too long', async () => {
    const replica = 'r'.repeat(2049);
    const { storage } = await runDedup([recordOf(request(replica, 0)), recordOf(request(replica, 1))]);
    const records = bodiesOf(storage);
    expect(records).toHaveLength(2);
    for (const record of records) expect(() => samplesOf(record)).toThrow('a replica label was left');
    expect(storage.records(TOPICS.elections)).toEqual([]);
  });

  test('includes metadata-only records', async () => {
    // WriteRequest.metadata (field 3): type counter, metric family name "m".
    const body = Buffer.from([0x1a, 0x05, 0x08, 0x01, 0x12, 0x01, 0x6d]);
    const record = withValue(recordOf({ at: 0, samples: [] }), compress(body));
    const { storage } = await runDedup([record]);
    expect(Buffer.from(bodiesOf(storage)[0]?.value ?? [])).toEqual(Buffer.from(compress(body)));
  });

  test('omits non-HA repeats even after a long silence', async () => {
    const hours = (n: number): number => n * 3600;
    const sent: TestRequest[] = [
      { at: 0, samples: [['u', 0]] },
      request('a', hours(1)),
      { at: hours(2), samples: [['u', 0]] },
    ];
    const { storage, text } = await runDedup([...sent, { at: hours(2), samples: [['u', 1]] } as const].map(recordOf));
    expect(emitted(storage)).toEqual(['u@0', `x@${hours(1)}`, 'u@1']);
    expect(text).toContain('tandem_dedup_look_backs_total 1');
  });

  test('keeps identical series of two tenants separate', async () => {
    const { storage } = await runDedup([request('a', 0), request('a', 0, { tenant: 'u' })].map(recordOf));
    expect(emitted(storage)).toEqual(['x@0', 'x@0']);
  });

  test('splits an oversized body into records with their own sample counts', async () => {
    const names = Array.from({ length: 400 }, (_, i) => `series-${(i * 7919) % 1000}-${i ** 3}`);
    const big = recordOf(request('a', 0, { samples: names.map((name) => [name, 0] as const) }));
    const { storage } = await runDedup([big], { ...SETTINGS, maxRecordBytes: 2000 });
    const records = bodiesOf(storage);
    expect(records.length).toBeGreaterThan(1);
    expect(Math.max(...records.map(({ value }) => value?.length ?? 0))).toBeLessThanOrEqual(2000);
    expect(emitted(storage)).toEqual(names.map((name) => `${name}@0`));
    const counts = records.map(({ headers }) => Number(headers[HEADER.samples]));
    expect(counts.reduce((sum, count) => sum + count, 0)).toBe(400);
  });
});

describe('records lost to retention', () => {
  test('are counted and logged once with their offset range', async () => {
    const storage = new SimulatedStorage();
    storage.append(TOPICS.samples, 0, [request('a', 0)].map(recordOf));
    await runToEnd(storage, ...instanceOn(storage));
    storage.append(
      TOPICS.samples,
      0,
      [1, 2, 3, 4, 5].map((at) => recordOf(request('a', at))),
    );
    storage.retain(TOPICS.samples, 0, 4);
    const metrics = createMetrics({ version: 'test', processMetrics: false });
    const lines: (readonly [LogFields, string])[] = [];
    const logger: Logger = { ...NO_LOGGER, error: (fields, message) => lines.push([fields, message]) };
    await runToEnd(storage, ...instanceOn(storage, { metrics, logger }));
    expect(emitted(storage)).toEqual(['x@0', 'x@4', 'x@5']);
    expect(await metrics.render()).toContain('tandem_dedup_lost_to_retention_records_total 3');
    expect(lines).toEqual([
      [{ topic: 'samples', partition: 0, from: 1, to: 4 }, 'retention or damage removed records before they were read'],
    ]);
  });

  test('stay at zero when dedup keeps up', async () => {
    const { text } = await runDedup([request('a', 0), request('a', 1)].map(recordOf));
    expect(text).toContain('tandem_dedup_lost_to_retention_records_total 0');
  });
});

describe('elections', () => {
  test('are recorded with their interval and reason', async () => {
    const { storage, text } = await runDedup(
      [request('a', 0), request('b', 15), request('b', 30, { samples: [['x', 25]] })].map(recordOf),
    );
    const elections = storage.records(TOPICS.elections).map((record) => electionRecord.decode(record));
    expect(elections).toMatchObject([
      { value: { epoch: 1, replica: 'a', reason: 'first-seen', fromTimestampMs: null, previousReplica: null } },
      {
        value: {
          epoch: 2,
          replica: 'b',
          reason: 'failover',
          fromTimestampMs: T0 + 25_000,
          previousReplica: 'a',
          previousReceivedAtMs: T0,
          sourceOffset: 2,
        },
      },
    ]);
    expect(text).toContain('tandem_ha_tracker_elected_replica_changes_total{user="t",cluster="c"} 1');
    expect(text).toContain('tandem_dedup_elections_total{user="t",cluster="c",reason="failover"} 1');
  });

  test('only the elected replica has the status metric', async () => {
    const storage = new SimulatedStorage();
    storage.append(TOPICS.samples, 0, [request('a', 0), request('b', 15), request('b', 30)].map(recordOf));
    const metrics = createMetrics({ version: 'test', processMetrics: false });
    const log = new SimulatedLog(storage);
    const service = createInstance({ log, leases: new ScriptedLeases(), metrics });
    await service.start(new AbortController().signal);
    await waitFor(() => storage.drained(TOPICS.samples), 'the end');
    const status = (await metrics.render()).match(/^tandem_ha_tracker_elected_replica_status\{.*$/gmu);
    expect(status).toEqual(['tandem_ha_tracker_elected_replica_status{user="t",cluster="c",replica="b"} 1']);
    await service.stop();
    expect(await metrics.render()).not.toContain('replica="b"');
  });

  test('only an idle cluster’s metrics are removed', async () => {
    const { text } = await runDedup(
      [request('a', 0), request('b', 1), request('a', 3600, { cluster: 'd' })].map(recordOf),
    );
    const clusters = new Set(Array.from(text.matchAll(/cluster="([^"]+)"/gu), ([, cluster]) => cluster));
    expect([...clusters]).toEqual(['d']);
  });

  test('a cluster over the limit is dropped', async () => {
    const settings = { ...SETTINGS, elections: { ...SETTINGS.elections, maxClusters: 1 } };
    const { storage, text } = await runDedup(
      [request('a', 0), request('a', 1, { cluster: 'd' })].map(recordOf),
      settings,
    );
    expect(emitted(storage)).toEqual(['x@0']);
    expect(text).toContain('tandem_dedup_dropped_samples_total{reason="too-many-clusters"} 1');
    expect(text).toContain('tandem_dedup_discarded_samples_total{user="t",reason="too-many-clusters"} 1');
  });
});

describe('a tenant over its cluster limit', () => {
  test('is named in the status and in the log', async () => {
    const settings = { ...SETTINGS, elections: { ...SETTINGS.elections, maxClusters: 1 } };
    const lines: LogFields[] = [];
    const logger: Logger = { ...NO_LOGGER, warn: (fields) => lines.push(fields) };
    const storage = new SimulatedStorage();
    storage.append(TOPICS.samples, 0, [request('a', 0), request('a', 1, { cluster: 'd' })].map(recordOf));
    const [service] = instanceOn(storage, { settings, logger });
    await service.start(new AbortController().signal);
    await waitFor(() => storage.drained(TOPICS.samples) && lines.length > 0, 'everything to be committed');
    expect(service.status().degraded).toEqual([
      'samples of cluster "d" are dropped: tenant "t" has reached its cluster limit (dedup.max_clusters)',
    ]);
    expect(lines).toEqual([{ tenant: 't', cluster: 'd' }]);
    await service.stop();
  });
});

describe('invalid records', () => {
  test.each([
    ['bad headers', { ...recordOf(request('a', 1)), headers: { version: '9' } }, 'bad-headers'],
    ['no value', withValue(recordOf(request('a', 1)), null), 'no-value'],
    ['invalid snappy', withValue(recordOf(request('a', 1)), garbage), 'corrupt-snappy'],
    ['invalid protobuf', withValue(recordOf(request('a', 1)), compress(Buffer.from([0xff, 0xff, 0xff]))), 'malformed'],
    [
      'too large when decompressed',
      withValue(recordOf(request('a', 1)), compress(Buffer.alloc(1_000_001))),
      'too-large',
    ],
  ])('%s: the record is rejected with a reason and processing continues', async (_what, record, reason) => {
    const { storage, text } = await runDedup([recordOf(request('a', 0)), record, recordOf(request('a', 2))]);
    expect(emitted(storage)).toEqual(['x@0', 'x@2']);
    const [reject] = storage.records(TOPICS.rejects);
    expect(rejectRecord.decode({ value: reject?.value ?? null, headers: reject?.headers ?? {} })).toMatchObject({
      value: {
        by: 'dedup',
        reason,
        sourceTopic: 'samples',
        sourcePartition: 0,
        sourceOffset: 1,
        headers: record.headers,
      },
    });
    expect(text).toContain(`tandem_dedup_rejected_records_total{reason="${reason}"} 1`);
  });

  test('samples from a truncated body do not count as repeats when resent', async () => {
    const { storage } = await runDedup([
      recordOf(request('a', 0)),
      truncated(recordOf(request('a', 1))),
      recordOf(request('a', 1)),
    ]);
    expect(emitted(storage)).toEqual(['x@0', 'x@1']);
    expect(storage.records(TOPICS.rejects)).toHaveLength(1);
  });

  test('an oversized series is rejected and the next record is emitted', async () => {
    const name = Array.from({ length: 3000 }, (_, i) => (i ** 3).toString(36)).join('');
    const huge = recordOf(request('a', 0, { samples: [[name, 0]] }));
    const body = encode('v1', [
      { labels: [{ name: '__name__', value: name }], samples: [{ value: 1, timestampMs: T0 }] },
    ]);
    expect(compress(body).length).toBeGreaterThan(5000);
    const { storage, text } = await runDedup([huge, recordOf(request('a', 1))], { ...SETTINGS, maxRecordBytes: 5000 });
    expect(emitted(storage)).toEqual(['x@1']);
    expect(text).toContain('tandem_dedup_rejected_records_total{reason="too-large"} 1');
  });
});

describe.each(['1.0', '2.0'] as const)('compact records of %s', (protocol) => {
  const bytesOf = ({ value }: Pick<TestRecord, 'value'>): Buffer => {
    const decoded = decompress(value ?? garbage, Infinity);
    return Buffer.from(decoded.ok ? decoded.data : []);
  };
  const asCompact = (record: TestRecord): TestRecord => ({
    ...withValue(record, compressAs('compact', bytesOf(record))),
    headers: { ...record.headers, protocol: `${protocol}+compact` },
  });

  test('give the same output and elections as snappy ones, and stay compact', async () => {
    const samples = (at: number): TestRequest['samples'] =>
      Array.from({ length: 60 }, (_, i) => [`x${(i ** 7).toString(36)}`, at]);
    // The requests have a repeat and a failover.
    const requests = [0, 15, 15, 30].flatMap((at) => ['a', 'b'].map((replica) => ({ at, replica })));
    requests.push(...Array.from({ length: 12 }, (_, i) => ({ at: 45 + 15 * i, replica: 'b' })));
    const records = requests.map((each) => recordOf({ ...each, protocol, samples: samples(each.at) }));
    const { storage: snappy } = await runDedup(records);
    const { storage: compact } = await runDedup(records.map(asCompact));
    expect(emitted(snappy)).toContain('x0@90');
    expect(bodiesOf(compact).map(bytesOf)).toEqual(bodiesOf(snappy).map(bytesOf));
    expect(compact.records(TOPICS.elections)).toEqual(snappy.records(TOPICS.elections));

    const { storage: split } = await runDedup(records.map(asCompact), { ...SETTINGS, maxRecordBytes: 400 });
    expect(emitted(split)).toEqual(emitted(snappy));
    expect(bodiesOf(split).length).toBeGreaterThan(bodiesOf(snappy).length);
    const forms = [...bodiesOf(compact), ...bodiesOf(split)].map(
      ({ value, headers }) => `${value && encodingOf(value)} ${headers[HEADER.protocol]}`,
    );
    expect(new Set(forms)).toEqual(new Set([`compact ${protocol}+compact`]));
  });
});
