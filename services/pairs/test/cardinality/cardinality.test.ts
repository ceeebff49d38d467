import { describe, expect, test } from '@jest/globals';
import type { Cardinality } from '@tandem/api/pairs';
import type { OutgoingRecord } from '@tandem/log';
import type { Label } from '@tandem/prometheus/series';
import { clusterKey, encodeDedupedHeaders } from '@tandem/records';
import { compress, encode } from '@tandem/remote-write';
import { relabelConfigs, relabelingOf } from '@tandem/remote-write/relabel-config';
import { parse } from 'yaml';

import { blameOf } from '../../src/cardinality/blame.ts';
import { type CardinalityQuery, findCardinality } from '../../src/cardinality/cardinality.ts';
import { clusterOutput, T0, TOPICS } from '../ha-log.ts';
import { SamplesLog } from '../samples-log.ts';

const HOUR_MS = 3_600_000;

function seriesOf(metric: string, label: string, values: number): Label[][] {
  return Array.from({ length: values }, (_, at) => [
    { name: '__name__', value: metric },
    { name: label, value: `v${at}` },
  ]);
}

function emitted(tenant: string, series: readonly Label[][]): OutgoingRecord {
  const samples = [{ value: 1, timestampMs: T0 }];
  const headers = encodeDedupedHeaders({
    tenant,
    pair: { cluster: 'prod', replica: 'a' },
    epoch: 1,
    protocol: '1.0',
    samples: series.length,
    span: { minTimestampMs: T0, maxTimestampMs: T0 },
    receivedAtMs: T0,
    sourcePartition: 0,
    sourceOffset: 0,
  });
  const body = encode(
    'v1',
    series.map((labels) => ({ labels, samples })),
  );
  return { topic: TOPICS.deduped, partition: 0, key: clusterKey(tenant, 'prod'), value: compress(body), headers };
}

/** Emits each list twice, an hour apart. */
async function count(
  before: readonly OutgoingRecord[],
  now: readonly OutgoingRecord[],
  query: Partial<CardinalityQuery> = {},
): Promise<Cardinality> {
  const stage = await new SamplesLog().create();
  if (before.length > 0) await stage.at(0, ...before, ...before);
  await stage.at(HOUR_MS, ...now, ...now);
  const times = { nowMs: T0 + HOUR_MS + 1000, windowMs: 300_000, sinceMs: HOUR_MS };
  return findCardinality(stage.log, TOPICS, { ...times, limit: 2, ...query });
}

const STEADY = [...seriesOf('large', 'instance', 500), ...seriesOf('small', 'instance', 3)];

describe('a label that explodes beside a larger metric', () => {
  const requests = (ids: number): Label[][] =>
    ['http.requests_sum', 'http.requests_count'].flatMap((metric) => seriesOf(metric, 'request "id"', ids));
  const others = [...STEADY, ...seriesOf('httpXrequests_sum', 'request "id"', 1)];
  const found = (): Promise<Cardinality> =>
    count([emitted('t', [...others, ...requests(2)])], [emitted('t', [...others, ...requests(100)])]);

  test('is listed with its growth', async () => {
    expect(await found()).toMatchObject({
      series: 704,
      growth: 196,
      notes: [],
      metrics: [{ name: 'large', count: 500, growth: 0 }, { name: 'http.requests_count' }],
      grownMetrics: [{ count: 100, growth: 98 }, { growth: 98 }],
      grownLabels: [{ name: 'request "id"', count: 100, growth: 98 }],
    });
  });

  test('gets a rule that drops its series and no others', async () => {
    const relabel = relabelingOf(relabelConfigs.parse(parse((await found()).blame?.rule ?? '')));
    expect([...others, ...requests(100)].filter((labels) => relabel?.(labels) !== undefined)).toEqual(others);
  });
});

test.each([
  ['a healthy cluster', [], null],
  ['a label with many values', seriesOf('logins', 'session', 5000), { label: 'session', metrics: ['logins'] }],
])('without a past to compare with, it judges %s', async (_, more, blame) => {
  const found = await count([], [emitted('t', [...STEADY, ...more])]);
  expect(found).toMatchObject({ blame });
});

test('the rule for one tenant names it', async () => {
  const found = await count([], [emitted('t', seriesOf('logins', 'session', 1000))], { tenant: 't' });
  expect(found.blame).toMatchObject({ label: 'session', tenant: 't' });
});

test('the rule for one cluster spares the others, and covers any number of metrics', () => {
  const metrics = Array.from({ length: 60 }, (_, at) => ({ name: `m${at}`, count: 100, growth: 99 }));
  const census = {
    metrics: new Map(metrics.map(({ name }) => [name, { series: 100, labels: new Set(['id']) }])),
    labels: new Map([['id', 100]]),
    clusterLabels: ['site'],
  };
  const blame = blameOf(census, { metrics, labels: [{ name: 'id', count: 100, growth: 99 }] }, { cluster: 'eu.1' });
  const relabel = relabelingOf(relabelConfigs.parse(parse(blame?.rule ?? '')));
  const isKept = (value: string): boolean =>
    relabel?.([...(seriesOf('m59', 'id', 1)[0] ?? []), { name: 'site', value }]) !== undefined;
  expect(['eu.1', 'euX1', 'us'].filter(isKept)).toEqual(['euX1', 'us']);
});

test('a rule that cannot spare the other clusters says so', async () => {
  const records = [clusterOutput({ tenant: 't', cluster: 'prod' }), emitted('t', seriesOf('logins', 'session', 1000))];
  expect((await count([], records, { cluster: 'prod' })).notes[0]).toMatch(/also applies to other clusters/u);
});

test('equal series of two tenants count twice, unless one tenant is asked for', async () => {
  const records = [emitted('t', STEADY), emitted('u', STEADY)];
  expect(await count(records, records)).toMatchObject({ series: 1006, clusters: [{ count: 503 }, { count: 503 }] });
  expect(await count(records, records, { tenant: 'u' })).toMatchObject({ series: 503, clusters: [{ name: 'u/prod' }] });
});

test('the names of metrics and their labels count towards the bound on memory', async () => {
  const named = Array.from({ length: 100 }, (_, at) => seriesOf(`user_${at}`, 'job', 1)).flat();
  const { notes } = await count([], [emitted('t', named), emitted('t', STEADY)], { maxEntries: 300 });
  expect(notes[0]).toBe('only the first 100 series were counted');
});

test.each([
  ['a log that is too young', [], {}, /growth since 1h.* ago is unknown/u],
  ['too many series', [emitted('t', STEADY)], { maxEntries: 100 }, /only the first 503 series/u],
  ['a damaged record', [{ ...emitted('t', STEADY), value: Buffer.from('damaged') }], {}, /2 records/u],
])('says what it could not count: %s', async (_, before, query, says) => {
  const { notes, growth } = await count(before, [emitted('t', STEADY)], query);
  expect({ notes: notes.join(), growth }).toEqual({ notes: expect.stringMatching(says), growth: null });
});
