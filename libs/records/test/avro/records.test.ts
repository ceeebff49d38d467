import { describe, expect, test } from '@jest/globals';

import { type Cluster, clusterRecord, type Election, electionRecord, rejectRecord } from '../../src/index.ts';

const ELECTION: Election = {
  tenant: 'anonymous',
  cluster: 'eu-1',
  epoch: 2,
  replica: 'b',
  reason: 'failover',
  electedAtMs: 1_700_000_030_000,
  fromTimestampMs: 1_700_000_025_000,
  previousReplica: 'a',
  previousReceivedAtMs: 1_700_000_000_000,
  previousHighTimestampMs: 1_699_999_990_000,
  detail: 'lagging',
  sourcePartition: 1,
  sourceOffset: 4711,
};

const VACANT: Cluster = {
  tenant: 'anonymous',
  cluster: 'eu-1',
  epoch: 2,
  replica: null,
  electedAtMs: null,
  receivedAtMs: null,
  fromTimestampMs: null,
  sourceOffset: 4711,
  heardAtMs: 0,
  silentMs: 0,
  pinned: false,
  unheardMs: null,
  behindMs: null,
  hasSenders: true,
  own: null,
  upAtMs: null,
  lastTarget: null,
  sites: null,
  merge: null,
  verdicts: [],
  shards: 1,
  activeMs: 0,
  handedOverAtMs: null,
  failoverTimeoutMs: null,
  replicas: [],
};

const REPLICA: Cluster['replicas'][number] = {
  replica: 'b',
  lastRecordMs: 1_700_000_030_000,
  highTimestampMs: 1_700_000_029_000,
  health: {
    lagMs: 1000,
    openLagMs: null,
    weighedSamples: 1 / 3,
    weighedSpanMs: 600_000.123,
    weighedToMs: 1_700_000_015_000,
    openSamples: 7,
    upSamples: 0.1 + 0.2,
    downSamples: 0,
    pausesMs: [14_000, 16_000],
    better: 3,
  },
  signs: {
    firstMs: 1_700_000_000_000,
    lastMs: 1_700_000_030_000,
    samples: 0.1 + 0.7,
    lifeShortfall: 0,
    healthShortfall: 1 / 7,
    signMs: 1_700_000_030_000,
    signActiveMs: 90_000,
    gapMs: 15_000,
    earlierGapMs: 0,
    pauseMs: 15_000,
    resumedMs: 1_700_000_030_000,
    hasTargets: false,
    isLapsed: false,
    missedScrapes: -2.5,
  },
};

describe('Avro records', () => {
  test('round-trip', () => {
    expect(electionRecord.decode(electionRecord.encode(ELECTION))).toEqual({ ok: true, value: ELECTION });
    const open: Cluster = { ...VACANT, replica: 'b', replicas: [REPLICA] };
    expect(clusterRecord.decode(clusterRecord.encode(open))).toEqual({ ok: true, value: open });
    expect(clusterRecord.decode(clusterRecord.encode(VACANT))).toEqual({ ok: true, value: VACANT });
  });

  test('use single-object encoding, byte for byte', () => {
    const { value, headers } = clusterRecord.encode(VACANT);
    const body = Buffer.concat([
      Buffer.from([18]),
      Buffer.from('anonymous'),
      Buffer.from([8]),
      Buffer.from('eu-1'),
      Buffer.from([4, 0, 0, 0, 0, 0xce, 0x49, 0, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, 1, 0, 0, 0, 0, 0]),
    ]);
    expect(Buffer.from(value).subarray(0, 2).toString('hex')).toBe('c301');
    expect(Buffer.from(value).subarray(10).toString('hex')).toBe(body.toString('hex'));
    expect(headers).toEqual({});
  });

  test.each([
    ['no value', { value: null, headers: {} }, 'it has no value'],
    ['other bytes', { value: Buffer.alloc(20), headers: {} }, 'it is not in single-object encoding'],
    ['too few bytes', { value: Buffer.from('c301', 'hex'), headers: {} }, 'single-object'],
    ['another schema', clusterRecord.encode(VACANT), 'is not known'],
  ])('report a specific problem for %s', (_what, record, problem) => {
    const decoded = electionRecord.decode(record);
    expect(decoded).toHaveProperty('problem', expect.stringContaining('cannot read Election: '));
    expect(decoded).toHaveProperty('problem', expect.stringContaining(problem));
  });

  test('report truncation at any byte without throwing', () => {
    const { value, headers } = electionRecord.encode(ELECTION);
    for (let length = 0; length < value.length; length++) {
      expect(electionRecord.decode({ value: value.subarray(0, length), headers })).toMatchObject({ ok: false });
    }
  });
});

describe('rejects', () => {
  const source = {
    by: 'dedup',
    reason: 'malformed',
    detail: 'cannot read',
    sourceTopic: 'tandem.samples',
    sourcePartition: 0,
    sourceOffset: 9,
    timestampMs: 1,
    key: Buffer.from('k'),
    headers: { tenant: 't' },
    value: Buffer.alloc(1000, 7),
  };

  test('include the original record if it fits', () => {
    const decoded = rejectRecord.decode(rejectRecord.encode(source, 1_048_576));
    expect(decoded).toEqual({ ok: true, value: { ...source, valueOmitted: false } });
  });

  test('flag an omitted value', () => {
    const encoded = rejectRecord.encode({ ...source, detail: 'x'.repeat(5000), value: Buffer.alloc(10_000) }, 10_000);
    expect(encoded.value.length).toBeLessThan(10_000);
    expect(rejectRecord.decode(encoded)).toMatchObject({ ok: true, value: { value: null, valueOmitted: true } });
  });

  test('do not flag a null value as omitted', () => {
    expect(rejectRecord.decode(rejectRecord.encode({ ...source, value: null, key: null }, 1000))).toMatchObject({
      value: { key: null, value: null, valueOmitted: false },
    });
  });
});
