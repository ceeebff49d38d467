import { join } from 'node:path';

import { describe, expect, it } from '@jest/globals';
import { encodeDedupedHeaders } from '@tandem/records';
import { compress, compressAs, decompressSnappy, inflate, type Protocol, rewriteBlock } from '@tandem/remote-write';
import protobuf from 'protobufjs';

import { FamilyCache } from '../../src/prepare/family-cache.ts';
import type { Preparer } from '../../src/prepare/preparer.ts';
import { hashesOf } from '../../src/queue/divide.ts';
import { createPreparer, METADATA } from './create-preparer.ts';

const schema = protobuf.loadSync(
  ['proto/remote_write_v1.proto', 'proto/remote_write_v2.proto'].map((file) =>
    join(import.meta.dirname, '../../../..', file),
  ),
);
const MESSAGES = {
  v1: schema.lookupType('prometheus.WriteRequest'),
  v2: schema.lookupType('io.prometheus.write.v2.Request'),
};

type Input = Parameters<Preparer['prepare']>[0];

/** Builds a record as dedup would write it. */
function recordOf(protocol: Protocol, request: object, samples: number, tenant = 'team'): Input {
  const block = compress(MESSAGES[protocol].encode(request).finish());
  const inflated = inflate(block, Infinity, (data) =>
    rewriteBlock(protocol, block, data, { replicaLabel: '__replica__' }),
  );
  const rewritten = inflated.ok ? inflated.value : inflated;
  if (!rewritten.ok) throw new Error(rewritten.problem.message);
  const headers = encodeDedupedHeaders({
    tenant,
    protocol: protocol === 'v1' ? '1.0' : '2.0',
    samples,
    span: { minTimestampMs: 5, maxTimestampMs: 5 },
    receivedAtMs: 0,
    sourcePartition: 0,
    sourceOffset: 0,
  });
  return { headers, value: rewritten.block ?? compress(new Uint8Array()), timestampMs: 0 };
}

/** Returns the decoded requests, their number of samples, and the drop counts that are not zero. */
function sent(
  preparer: Preparer,
  record: Input,
  to: Protocol,
): { requests: object[]; samples: number; dropped: object } {
  const prepared = preparer.prepare(record, to);
  if (!prepared.ok) throw new Error(prepared.detail);
  return {
    requests: prepared.bodies.map(({ body, protocol }) => {
      const inflated = decompressSnappy(body, Infinity);
      if (!inflated.ok) throw new Error(inflated.problem.message);
      expect(protocol).toBe(to);
      return MESSAGES[to].toObject(MESSAGES[to].decode(inflated.data), { longs: Number });
    }),
    samples: prepared.bodies.reduce((sum, body) => sum + body.samples, 0),
    dropped: Object.fromEntries(Object.entries(prepared.dropped).filter(([, count]) => count > 0)),
  };
}

const labels = [{ name: '__name__', value: 'x' }];
const labelsRefs = [1, 2];
const symbols = ['', '__name__', 'x', 'Help.', 'bytes'];
const samples = [{ value: 1, timestamp: 5 }];
const exemplars = [{ value: 2, timestamp: 4 }];
const histograms = [{ schema: 3, timestamp: 5 }];
const metadata = { type: 1, helpRef: 3, unitRef: 4 };
const family = { metricFamilyName: 'x', type: 1, help: 'Help.', unit: 'bytes' };

/** Builds a record whose series are all named `x`. */
function seriesRecord(protocol: Protocol, count: number, ...series: readonly object[]): Input {
  return recordOf(protocol, { symbols, timeseries: series.map((each) => ({ labels, labelsRefs, ...each })) }, count);
}

describe.each(['v1', 'v2'] as const)('a record of %s', (from) => {
  const plain = seriesRecord(from, 1, { samples });
  const lone = seriesRecord(from, 0, { exemplars });

  it.each(['v1', 'v2'] as const)('is sent as the same %s request if it is compact', (to) => {
    const full = seriesRecord(from, 2, { samples, exemplars, metadata }, { histograms });
    const compact = inflate(full.value ?? new Uint8Array(), Infinity, (data) => compressAs('compact', data));
    const headers = { ...full.headers, protocol: `${full.headers['protocol']}+compact` };
    const record = { ...full, headers, value: compact.ok ? compact.value : null };
    expect(sent(createPreparer(), record, to)).toEqual(sent(createPreparer(), full, to));
  });
  const floatsOnly = { sendExemplars: false, sendNativeHistograms: false };

  it.each([{}, floatsOnly])('is passed on untouched if %j changes nothing', (settings) => {
    const prepared = createPreparer(settings).prepare(plain, from);
    expect(prepared.ok && prepared.bodies[0]?.body).toBe(plain.value);
  });

  it('loses exemplars on request, and histograms only in 1.0', () => {
    const record = seriesRecord(from, 2, { samples, exemplars }, { histograms });
    expect(sent(createPreparer(floatsOnly), record, 'v1')).toEqual({
      requests: [{ timeseries: [{ labels, samples }] }],
      samples: 1,
      dropped: { 'exemplars-disabled': 1, 'native-histograms-disabled': 1 },
    });
    const timeseries = [{ samples }, { histograms }].map((each) => ({ labelsRefs, metadata: {}, ...each }));
    expect(sent(createPreparer(floatsOnly), record, 'v2')).toEqual({
      requests: [{ symbols: symbols.slice(0, 3), timeseries }],
      samples: 2,
      dropped: { 'exemplars-disabled': 1 },
    });
  });

  it.each(['v1', 'v2'] as const)('gives no %s request if nothing is left', (to) => {
    expect(sent(createPreparer(floatsOnly), lone, to).requests).toEqual([]);
  });

  it('keeps a lone exemplar for the next sample of its series in 2.0', () => {
    const preparer = createPreparer();
    expect(sent(preparer, lone, 'v2')).toEqual({ requests: [], samples: 0, dropped: {} });
    expect(sent(preparer, plain, 'v2').requests).toMatchObject([{ timeseries: [{ samples, exemplars }] }]);
    expect(sent(preparer, plain, 'v2').requests).not.toHaveProperty('0.timeseries.0.exemplars');
  });

  it('has its lone exemplars counted if they wait too long or are too many', () => {
    const preparer = createPreparer();
    sent(preparer, lone, 'v2');
    const other = recordOf('v1', { metadata: [family] }, 0);
    expect(sent(preparer, { ...other, timestampMs: 300_000 }, 'v2').dropped).toEqual({});
    expect(sent(preparer, { ...other, timestampMs: 300_001 }, 'v2').dropped).toEqual({ 'exemplar-without-sample': 1 });
    const many = seriesRecord(from, 0, { exemplars: Array<object>(25_000).fill({}) });
    expect(sent(preparer, many, 'v2').dropped).toEqual({ 'exemplar-without-sample': 25_000 });
  });

  it('has its lone exemplars counted if the target falls back to 1.0 meanwhile', () => {
    const preparer = createPreparer();
    sent(preparer, lone, 'v2');
    expect(sent(preparer, { ...plain, timestampMs: 300_001 }, 'v1').dropped).toEqual({ 'exemplar-without-sample': 1 });
  });

  it('is unreadable if its body is damaged', () => {
    const damaged = { ...plain, value: compress(Uint8Array.of(0x2a, 9)) };
    expect(createPreparer().prepare(damaged, 'v2')).toEqual({
      ok: false,
      reason: 'unreadable',
      detail: 'length 9 at byte 2 exceeds its message',
      samples: 1,
    });
  });
});

describe('a 2.0 record with everything', () => {
  const series = [
    { samples: [{ value: 1, timestamp: 5, startTimestamp: 2 }], exemplars, metadata },
    { histograms: [{ schema: -53, customValues: [0.5], timestamp: 5, startTimestamp: 2 }] },
  ];
  const timeseries = series.map((each) => ({ labelsRefs: [1, 2, 5, 6], ...each }));
  const record = recordOf('v2', { symbols: [...symbols, '__replica__', 'left'], timeseries }, 2);

  it('loses only the replica label in 2.0', () => {
    const { requests, ...counts } = sent(createPreparer(), record, 'v2');
    expect(requests).toMatchObject([{ timeseries: series.map((each) => ({ labelsRefs, ...each })) }]);
    expect(counts).toEqual({ samples: 2, dropped: {} });
  });

  it('has classic series in 1.0, and its start timestamps counted', () => {
    expect(sent(createPreparer(), record, 'v1')).toMatchObject({
      requests: [{ timeseries: [{ labels, samples, exemplars }] }, {}, { metadata: [family] }],
      samples: 5,
      dropped: { 'start-timestamp-on-1.0': 1 },
    });
  });

  it.each([
    [true, [3, 2, 3]],
    [false, [2, 2, 2]],
  ])('repeats its metadata each interval if send is %s', (send, requests) => {
    const preparer = createPreparer({ metadata: { ...METADATA, send, sendIntervalMs: 1000 } });
    expect(
      [0, 999, 1000].map((timestampMs) => sent(preparer, { ...record, timestampMs }, 'v1').requests.length),
    ).toEqual(requests);
  });
});

describe('1.0 metadata', () => {
  const record = recordOf('v1', { metadata: [family, family, family] }, 0);

  it('follows metadata_config in 1.0', () => {
    const requests = (settings: object): object[] =>
      sent(createPreparer({ metadata: { ...METADATA, ...settings } }), record, 'v1').requests;
    expect(requests({ maxSamplesPerSend: 2 })).toEqual([{ metadata: [family, family] }, { metadata: [family] }]);
    expect(requests({ send: false })).toEqual([]);
  });

  it('describes the series of its tenant in other partitions in 2.0', () => {
    const families = new FamilyCache();
    expect(sent(createPreparer({}, families), record, 'v2').requests).toEqual([]);
    const requests = (tenant: string): object[] =>
      sent(createPreparer({}, families), recordOf('v1', { timeseries: [{ labels, samples }] }, 1, tenant), 'v2')
        .requests;
    expect(requests('team')).toEqual([{ symbols, timeseries: [{ labelsRefs, samples, metadata }] }]);
    expect(requests('other')).toHaveProperty('0.timeseries.0.metadata', {});
  });

  it('is forgotten when the cache is full, unless it was announced again', () => {
    const cache = new FamilyCache().of('team');
    const help = 'x'.repeat(1_048_576);
    for (let i = 0; i < 40; i++) for (const name of ['repeated', `m${i}`]) cache.add({ name, type: 1, help, unit: '' });
    expect(['repeated', 'm0', 'm20', 'm39'].filter((name) => cache.get(name) === undefined)).toEqual(['m0']);
  });
});

it('sends a 2.0 request in parts if it is too large as one of 1.0', () => {
  const names = Array.from({ length: 9 }, (_, number) => `label${number}`);
  const instances = Array.from({ length: 4000 }, (_, number) => String(number));
  const symbols = ['', '__name__', 'wide', 'instance', 'x'.repeat(4000), ...names, ...instances];
  const long = names.flatMap((_, number) => [5 + number, 4]);
  const timeseries = instances.map((_, number) => ({
    labelsRefs: [1, 2, 3, 5 + names.length + number, ...long],
    samples: [{ value: 1, timestamp: 5 }],
  }));
  const prepared = createPreparer().prepare(recordOf('v2', { symbols, timeseries }, instances.length), 'v1');
  expect(prepared).toMatchObject({ ok: true });
  const bodies = prepared.ok ? prepared.bodies.filter(({ isMetadata }) => isMetadata !== true) : [];
  expect(bodies.map((body) => [body.samples, hashesOf(body).length])).toEqual([
    [2000, 2000],
    [2000, 2000],
  ]);
});
