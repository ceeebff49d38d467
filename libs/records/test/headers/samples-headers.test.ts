import { describe, expect, test } from '@jest/globals';

import {
  bodyProtocolOf,
  decodeDedupedHeaders,
  decodeSamplesHeaders,
  encodeDedupedHeaders,
  encodeSamplesHeaders,
  encodeWatermark,
  isWatermark,
  type SamplesHeaders,
  watermarkOf,
} from '../../src/index.ts';

const HEADERS: SamplesHeaders = {
  tenant: 'anonymous',
  pair: { cluster: 'eu-1', replica: 'a' },
  shard: 3,
  protocol: '2.0',
  samples: 2000,
  span: { minTimestampMs: 1_700_000_000_000, maxTimestampMs: 1_700_000_005_000 },
  receivedAtMs: 1_700_000_005_100,
  downTargets: ['00000000deadbeef', '0123456789abcdef'],
  upSamples: 12,
  downSamples: 3,
  replicaLabel: 'prometheus_replica',
};

describe('headers of samples', () => {
  test('round-trip', () => {
    expect(decodeSamplesHeaders(encodeSamplesHeaders(HEADERS))).toEqual({ ok: true, headers: HEADERS });
  });

  test('an unpaired record has neither cluster nor replica', () => {
    const { pair, shard, ...unpaired } = HEADERS;
    const encoded = encodeSamplesHeaders(unpaired);
    expect(pair === undefined || shard === undefined).toBe(false);
    expect(Object.keys(encoded)).not.toEqual(expect.arrayContaining(['cluster']));
    expect(decodeSamplesHeaders(encoded)).toEqual({ ok: true, headers: unpaired });
  });

  test('a body without samples has no span', () => {
    const { span, ...empty } = { ...HEADERS, samples: 0 };
    expect(span).toBeDefined();
    expect(decodeSamplesHeaders(encodeSamplesHeaders(empty))).toEqual({ ok: true, headers: empty });
  });

  test('header names and formats are stable', () => {
    expect(encodeSamplesHeaders(HEADERS)).toEqual({
      tenant: 'anonymous',
      cluster: 'eu-1',
      replica: 'a',
      shard: '3',
      protocol: '2.0',
      samples: '2000',
      'min-ts': '1700000000000',
      'max-ts': '1700000005000',
      'received-at': '1700000005100',
      'down-targets': '00000000deadbeef,0123456789abcdef',
      'up-samples': '12',
      'down-samples': '3',
      'replica-label': 'prometheus_replica',
    });
  });

  test('only the first 64 down targets are listed', () => {
    const encoded = encodeSamplesHeaders({ ...HEADERS, downTargets: Array<string>(70).fill('00000000deadbeef') });
    expect(encoded['down-targets']?.split(',')).toHaveLength(64);
    expect(decodeSamplesHeaders(encoded).ok).toBe(true);
  });

  test('a compact value is named in the protocol', () => {
    const headers = { ...HEADERS, protocol: '2.0', encoding: 'compact' } as const;
    const encoded = encodeSamplesHeaders(headers);
    expect([encoded['protocol'], bodyProtocolOf(encoded)]).toEqual(['2.0+compact', '2.0']);
    expect(decodeSamplesHeaders(encoded)).toEqual({ ok: true, headers });
  });

  test('unknown headers are ignored', () => {
    const encoded = { ...encodeSamplesHeaders(HEADERS), version: '1', 'new-thing': 'x' };
    expect(decodeSamplesHeaders(encoded)).toEqual({ ok: true, headers: HEADERS });
  });

  test.each([
    ['tenant', '', 'it is missing'],
    ['cluster', '', 'a replica without a cluster'],
    ['replica', '', 'a cluster without a replica'],
    ['protocol', '3.0', '"3.0" is neither "1.0" nor "2.0"'],
    ['protocol', '1.0+other', '"1.0+other" is neither'],
    ['samples', '-1', '"-1" is not a whole number of at least 0'],
    ['samples', '1e3', '"1e3" is not a whole number of at least 0'],
    ['min-ts', '', 'it is missing'],
    ['min-ts', '1700000005001', 'is after max-ts'],
    ['max-ts', '99999999999999999999', 'is not a whole number'],
    ['min-ts', String(-(2 ** 52)), 'is beyond 2^52 ms'],
    ['received-at', 'soon', '"soon" is not a whole number'],
    ['shard', '-1', 'is not a whole number of at least 0'],
    ['down-targets', 'up', 'is not 16 hexadecimal digits'],
    ['down-targets', Array(65).fill('00000000deadbeef').join(','), 'more than 64 targets'],
  ])('an invalid %s (%j) is reported', (header, value, problem) => {
    const decoded = decodeSamplesHeaders({ ...encodeSamplesHeaders(HEADERS), [header]: value });
    expect(decoded).toMatchObject({ ok: false, header });
    expect(decoded).toHaveProperty('problem', expect.stringContaining(`cannot read header "${header}"`));
    expect(decoded).toHaveProperty('problem', expect.stringContaining(problem));
  });

  test('headers are not read from the prototype', () => {
    expect(decodeSamplesHeaders({})).toMatchObject({ ok: false, header: 'samples' });
  });
});

describe('headers of deduped', () => {
  const { downTargets, upSamples, downSamples, replicaLabel, ...common } = HEADERS;
  const deduped = { ...common, epoch: 4, sourcePartition: 2, sourceOffset: 991, highTimestampMs: 1_699_999_999_000 };

  test('round-trip', () => {
    expect([downTargets.length, upSamples, downSamples, replicaLabel]).toEqual([2, 12, 3, 'prometheus_replica']);
    expect(decodeDedupedHeaders(encodeDedupedHeaders(deduped))).toEqual({ ok: true, headers: deduped });
  });

  test('the watermark, the time of a backlog and the out-of-order flag round-trip', () => {
    const more = { ...deduped, watermarkMs: 1_699_999_930_000, behindMs: 1_699_999_000_000, outOfOrder: true as const };
    expect(decodeDedupedHeaders(encodeDedupedHeaders(more))).toEqual({ ok: true, headers: more });
  });

  test('a paired record requires an epoch', () => {
    expect(decodeDedupedHeaders({ ...encodeDedupedHeaders(deduped), epoch: '' })).toMatchObject({ header: 'epoch' });
    expect(decodeDedupedHeaders({ ...encodeDedupedHeaders(deduped), epoch: '-1' })).toMatchObject({ header: 'epoch' });
  });

  test('an unpaired record has no epoch', () => {
    const { pair, epoch, ...unpaired } = deduped;
    expect(pair === undefined || epoch === 0).toBe(false);
    expect(decodeDedupedHeaders(encodeDedupedHeaders(unpaired))).toEqual({ ok: true, headers: unpaired });
  });
});

describe('a watermark', () => {
  test('is distinct from sample records and carries its time', () => {
    const headers = encodeWatermark(1_699_999_930_000);
    expect([isWatermark(headers), watermarkOf(headers)]).toEqual([true, 1_699_999_930_000]);
    expect([isWatermark(encodeSamplesHeaders(HEADERS)), watermarkOf(encodeSamplesHeaders(HEADERS))]).toEqual([
      false,
      undefined,
    ]);
  });

  test('is undefined if it cannot be parsed', () => {
    expect(watermarkOf({ ...encodeWatermark(0), watermark: 'soon' })).toBeUndefined();
  });
});
