import { describe, expect, test } from '@jest/globals';
import type { DedupedHeaders, Election, SamplesHeaders } from '@tandem/records';

import type { TracedSample } from '../../data/traced-samples.ts';
import { Findings } from '../../judge/findings.ts';
import { auditDeduped } from '../../judge/log/audit-deduped.ts';
import { auditDelivery, mostRequestsRepeated } from '../../judge/log/audit-delivery.ts';
import { auditSamples } from '../../judge/log/audit-samples.ts';
import type { BodyRecord, LogContents } from '../../judge/log/contents.ts';
import { SentLedger } from '../../load/ledger.ts';

const FAILOVER_TIMEOUT_MS = 3000;
const COMMON = { tenant: 'anonymous', protocol: '1.0', samples: 1, receivedAtMs: 0 } as const;

function sample(replica: string, timestampMs: number): TracedSample {
  return { series: 'c0/s', replica, timestampMs, value: timestampMs };
}

/** A record of one sample, appended at the time of the sample. */
function sent(offset: number, replica: string, timestampMs: number): BodyRecord<SamplesHeaders> {
  const headers = { ...COMMON, pair: { cluster: 'c0', replica }, downTargets: [] };
  return { partition: 0, offset, appendedMs: timestampMs, headers, samples: [sample(replica, timestampMs)] };
}

function forwarded(
  offset: number,
  from: BodyRecord<SamplesHeaders>,
  epoch: number,
  highTimestampMs?: number,
): BodyRecord<DedupedHeaders> {
  const headers = {
    ...COMMON,
    ...from.headers,
    epoch,
    sourcePartition: 0,
    sourceOffset: from.offset,
    ...(highTimestampMs === undefined ? {} : { highTimestampMs }),
  };
  return {
    partition: 0,
    offset,
    appendedMs: 0,
    headers,
    samples: from.samples.map((one) => ({ ...one, replica: '' })),
  };
}

/** Replica a sends, repeats a request and goes silent. Then b takes over with the samples it sent meanwhile. */
const A1 = sent(0, 'a', 1000);
const B1 = sent(1, 'b', 1001);
const A2 = sent(2, 'a', 2000);
const A2_AGAIN = { ...sent(3, 'a', 2000), appendedMs: 2010 };
const B2 = sent(4, 'b', 3510);
const B3 = sent(5, 'b', 5010);
const SAMPLES = [A1, B1, A2, A2_AGAIN, B2, B3];
const DEDUPED = [forwarded(0, A1, 1), forwarded(1, A2, 1, 1000), forwarded(2, B2, 2, 2000), forwarded(3, B3, 2, 3510)];

function election(epoch: number, from: BodyRecord<SamplesHeaders>): Election {
  return {
    tenant: 'anonymous',
    cluster: 'c0',
    epoch,
    replica: from.headers.pair?.replica ?? '',
    reason: epoch === 1 ? 'first-seen' : 'failover',
    sourcePartition: 0,
    sourceOffset: from.offset,
    electedAtMs: from.appendedMs,
    fromTimestampMs: null,
    previousReplica: null,
    previousReceivedAtMs: null,
    previousHighTimestampMs: null,
    detail: null,
  };
}

const ELECTIONS = [election(1, A1), election(2, B3)];

/** The audit ignores these fields. */
const QUIET = {
  pinned: false,
  activeMs: 0,
  receivedAtMs: 0,
  handedOverAtMs: null,
  failoverTimeoutMs: null,
  replicas: [],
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
  heardAtMs: 0,
  silentMs: 0,
};

function auditOf(
  deduped: LogContents['deduped'],
  { samples = SAMPLES, elections = ELECTIONS, stored = elections }: Partial<Planted> = {},
): readonly string[] {
  const findings = new Findings();
  const contents: LogContents = {
    samples,
    deduped,
    watermarks: [],
    rollups: [],
    elections: elections.map((value) => ({ partition: 0, offset: 0, value })),
    clusters: stored.map((one) => ({ partition: 0, offset: 0, value: { ...one, ...QUIET } })),
    rejects: [],
  };
  auditDeduped(contents, FAILOVER_TIMEOUT_MS, findings);
  return findings.lines.map((line) => line.split(':')[0] ?? '');
}

interface Planted {
  readonly samples: LogContents['samples'];
  readonly elections: readonly Election[];
  /** The elections that `clusters` shows. */
  readonly stored: readonly Election[];
}

/** Forwards whole records under one epoch. */
function copyOf(records: LogContents['samples']): LogContents['deduped'] {
  return records.map((record, at) => forwarded(at, record, 1, records[at - 1]?.samples[0]?.timestampMs));
}

describe('the audit of deduped', () => {
  test('accepts a correct log', () => {
    expect(auditOf(DEDUPED)).toEqual([]);
  });

  test('holds each series to the promise', () => {
    expect(auditOf(DEDUPED.slice(0, 2))).toEqual(['a series stops while a replica delivers it']);
    expect(auditOf([...DEDUPED, forwarded(4, B3, 2, 5010)])).toEqual(['a sample twice']);
  });

  test('finds a standby’s sample in the output of a healthy elected replica', () => {
    const ofA = [1000, 2000, 3000, 4000].map((timestampMs, at) => sent(at, 'a', timestampMs));
    const ofB = sent(4, 'b', 3100);
    const log = { samples: [...ofA, ofB], elections: ELECTIONS.slice(0, 1) };
    expect(auditOf(copyOf(ofA), log)).toEqual([]);
    expect(auditOf(copyOf(ofA.with(2, ofB)), log)).toEqual(['not the samples of a healthy elected replica']);
  });

  test.each([0, 20_000])('finds a lost scrape of a replica whose samples reach the log after %d ms', (delayMs) => {
    const samples = [1000, 2000, 3000, 4000, 5000].map((timestampMs, at) => ({
      ...sent(at, 'a', timestampMs),
      appendedMs: timestampMs + delayMs,
    }));
    const log = { samples, elections: ELECTIONS.slice(0, 1) };
    expect(auditOf(copyOf(samples), log)).toEqual([]);
    for (const lost of samples.keys()) expect(auditOf(copyOf(samples.toSpliced(lost, 1)), log)).not.toEqual([]);
  });

  test('finds a series that comes out again under another name', () => {
    const again = { ...B3, samples: [{ ...sample('b', 5010), series: 'c0/again' }] };
    expect(auditOf([...DEDUPED, forwarded(4, again, 2, 5010)])).toContain('a sample that no replica sent');
  });

  test('expects each sample of a sender without HA labels once', () => {
    const alone = [1000, 2000, 2000].map((timestampMs, at) => ({
      ...sent(at, '', timestampMs),
      headers: { ...COMMON, downTargets: [] },
    }));
    const log = { samples: alone, elections: [] };
    expect(auditOf(copyOf(alone.slice(0, 2)), log)).toEqual([]);
    expect(auditOf(copyOf(alone), log)).toEqual(['not the samples of a sender without HA labels']);
    expect(auditOf(copyOf(alone.slice(0, 1)), log)).toEqual(['not the samples of a sender without HA labels']);
  });

  test.each<[kind: string, last: BodyRecord<DedupedHeaders>]>([
    ['replica label in deduped', { ...forwarded(3, B3, 2, 3510), samples: B3.samples }],
    ['record with the wrong epoch', forwarded(3, B3, 1, 3510)],
    ['record with the wrong epoch', forwarded(3, B3, 3, 3510)],
    ['high-ts wrong', forwarded(3, B3, 2, 2000)],
    ['record in the wrong partition', { ...forwarded(3, B3, 2), partition: 1 }],
  ])('finds: %s', (kind, last) => {
    expect(auditOf(DEDUPED.with(3, last))).toEqual([kind]);
  });

  test.each<[kind: string, planted: Partial<Planted>]>([
    ['an early failover', { elections: [election(1, A1), election(2, B2)] }],
    ['an epoch out of turn', { elections: [election(1, A1), election(3, B3)] }],
    ['clusters is out of date', { stored: [election(1, A1)] }],
  ])('finds: %s', (kind, planted) => {
    expect(auditOf(DEDUPED, planted)).toEqual([kind]);
  });
});

describe('the audit of samples', () => {
  const auditWith = (
    records: readonly BodyRecord<SamplesHeaders>[],
    acknowledged: readonly TracedSample[],
  ): readonly string[] => {
    const ledger = new SentLedger();
    ledger.sent([sample('a', 1000), sample('a', 2000), sample('b', 1001), sample('b', 3510), sample('b', 5010)]);
    ledger.acknowledged(acknowledged);
    const findings = new Findings();
    auditSamples(records, ledger, findings);
    return findings.lines.map((line) => line.split(':')[0] ?? '');
  };

  test('finds samples that are lost or were never sent', () => {
    expect(auditWith(SAMPLES, [sample('a', 1000), sample('b', 5010)])).toEqual([]);
    expect(auditWith(SAMPLES.slice(1), [sample('a', 1000)])).toEqual(['acknowledged, not in samples']);
    expect(auditWith([...SAMPLES, sent(5, 'a', 6000)], [])).toEqual(['in samples, never sent']);
  });

  test('finds a first copy after a newer sample from the same sender', () => {
    expect(auditWith([A2, A1], [sample('a', 1000), sample('a', 2000)])).toEqual([
      'acknowledged, but out of order in samples',
    ]);
  });
});

describe('the audit of deliveries', () => {
  const auditDeliveries = (
    order: readonly number[],
  ): { readonly kinds: readonly string[]; readonly repeats: number } => {
    const findings = new Findings();
    const deliveries = order.map((index) => ({ samples: DEDUPED[index]?.samples ?? [] }));
    const { repeats } = auditDelivery(deliveries, DEDUPED.slice(0, 3), findings);
    return { kinds: findings.lines.map((line) => line.split(':')[0] ?? ''), repeats };
  };

  test('allows whole requests to be resent', () => {
    expect(auditDeliveries([0, 1, 1, 0, 1, 2])).toEqual({ kinds: [], repeats: 3 });
  });

  test.each<[string, string, number]>([
    ['nothing again', '1 2 34', 0],
    ['a request again, with new samples', '1 23 234', 1],
    ['a request again in ever smaller parts, and then whole', '1234 12 1 12345', 1],
    ['two requests again', '12 34 1234', 2],
    ['three requests again', '1 2 3 1234', 3],
  ])('counts the requests that are repeated at once: %s', (_, requests, repeated) => {
    const deliveries = requests
      .split(' ')
      .map((seconds) => ({ samples: Array.from(seconds, (second) => sample('', 1000 * Number(second))) }));
    expect(mostRequestsRepeated(deliveries)).toBe(repeated);
  });

  test('finds skipped and undelivered records', () => {
    expect(auditDeliveries([0, 2, 1]).kinds).toEqual(['delivered out of order']);
    expect(auditDeliveries([0, 1]).kinds).toEqual(['never delivered']);
  });

  test.each<[string, Partial<TracedSample>]>([
    ['a doubled series', { series: 'c0/again' }],
    ['a value that is 5 % off', { value: 1050 }],
  ])('finds %s', (_, damage) => {
    const findings = new Findings();
    auditDelivery([...DEDUPED, { samples: [{ ...sample('', 1000), ...damage }] }], DEDUPED, findings);
    expect(findings.lines).toEqual([expect.stringContaining('delivery differs from deduped')]);
  });
});
