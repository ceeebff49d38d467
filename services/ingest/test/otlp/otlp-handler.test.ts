import { gzipSync } from 'node:zlib';

import { describe, expect, it } from '@jest/globals';
import { LogError } from '@tandem/log';
import type { HttpResponse } from '@tandem/runtime/server';
import protobuf from 'protobufjs';

import { ingestSection } from '../../src/config.ts';
import { SETTINGS, T0 } from '../requests.ts';
import { attributes, Door, JSON_TYPE, MESSAGES, nanos, requestOf, toProtobuf } from './door.ts';
import { linesOfRecords, written } from './stored.ts';

type Texts = Readonly<Record<string, string>>;

const point = (texts: Texts = {}, more: object = {}): object => ({
  attributes: attributes(texts),
  timeUnixNano: nanos(T0),
  asInt: '1',
  ...more,
});
const gauge = (...dataPoints: object[]): object => ({ name: 'm', gauge: { dataPoints } });
const jsonOf = ({ body }: HttpResponse): unknown => JSON.parse(String(body));
const ONE = requestOf([gauge(point())]);
const ONE_LINE = `{__name__="m"} ${T0} 1`;

describe('a request', () => {
  it.each([
    ['protobuf', toProtobuf(ONE), {}, ''],
    ['protobuf in gzip', gzipSync(toProtobuf(ONE)), { 'content-encoding': 'gzip' }, ''],
    ['JSON with a charset', ONE, { 'content-type': 'Application/JSON; charset=utf-8' }, '{}'],
    ['JSON in gzip', gzipSync(JSON.stringify(ONE)), { ...JSON_TYPE, 'content-encoding': 'gzip' }, '{}'],
  ])('in %s is appended, counted and answered in its own type', async (_, sent, headers, body) => {
    const door = new Door();
    const type = body === '' ? 'application/x-protobuf' : 'application/json';
    expect(await door.post(sent, headers)).toEqual({ status: 200, headers: { 'content-type': type }, body });
    expect(linesOfRecords(door.records)).toEqual([ONE_LINE]);
    expect(await door.metrics.render()).toContain('tandem_ingest_samples_total{protocol="otlp"} 1');
  });

  it.each([new Uint8Array(), '', '{}'])('that is empty succeeds', async (body) => {
    const door = new Door();
    expect([(await door.post(body)).status, door.records]).toEqual([200, []]);
  });

  it('in JSON may have exact numbers for nanoseconds, names of the .proto files and unknown fields', async () => {
    const door = new Door();
    const id =
      '{"key":"id","value":{"intValue":9007199254740993}},{"key":"x","value":{"stringValue":"Nano\\":1234567890123456789 "}}';
    const points = `[{"time_unix_nano": ${nanos(T0 - 1, 999_999)},"asDouble":"-Infinity","attributes":[${id}],"new":[{}]}]`;
    const sum = `{"aggregationTemporality":"AGGREGATION_TEMPORALITY_CUMULATIVE","dataPoints":${points}}`;
    await door.post(`{"resourceMetrics":[{"resource":null,"scopeMetrics":[{"metrics":[{"name":"m","sum":${sum}}]}]}]}`);
    const labels = '{__name__="m",id="9007199254740993",x="Nano\\":1234567890123456789 "}';
    expect(linesOfRecords(door.records)).toEqual([`${labels} ${T0 - 1} -Infinity`]);
  });

  it.each(['asInt', 'as_int'])('in JSON may have the largest %s as a number', async (key) => {
    const door = new Door();
    const metric = `{"name":"m","gauge":{"dataPoints":[{"timeUnixNano":${nanos(T0)},"${key}":9223372036854775807}]}}`;
    await door.post(`{"resourceMetrics":[{"scopeMetrics":[{"metrics":[${metric}]}]}]}`);
    expect(linesOfRecords(door.records)).toEqual([`{__name__="m"} ${T0} ${2 ** 63}`]);
  });

  it('keeps a future point apart, and makes no target_info for the time until then', async () => {
    const door = new Door();
    const aheadMs = T0 + 1_800_000;
    const points = gauge(point(), point({}, { timeUnixNano: nanos(aheadMs) }));
    const response = await door.post(requestOf([points], { 'service.name': 's', zone: 'z' }));
    expect(jsonOf(response)).toEqual({});
    const times = door.records.map((record) => linesOfRecords([record]).map((line) => Number(line.split(' ').at(-2))));
    expect(times).toEqual([
      [T0, T0],
      [aheadMs, aheadMs],
    ]);
  });

  it('keeps start times, type, help and unit', async () => {
    const door = new Door();
    const data = { aggregationTemporality: 2, dataPoints: [point({}, { startTimeUnixNano: nanos(T0 - 5) })] };
    const counter = { name: 'c', description: 'Sent.', unit: 'By/s', sum: { ...data, isMonotonic: true } };
    await door.post(requestOf([counter, { name: 'h', exponentialHistogram: data }]));
    const [{ symbols, timeseries } = { symbols: [], timeseries: [] }] = door.records.map(written);
    const metadata = { type: 1, helpRef: symbols.indexOf('Sent.'), unitRef: symbols.indexOf('bytes_per_second') };
    expect(timeseries).toMatchObject([
      { metadata, samples: [{ startTimestamp: T0 - 5 }] },
      { metadata: { type: 3 }, histograms: [{ startTimestamp: T0 - 5 }] },
    ]);
  });

  it('has its buckets above scale 8 merged by their bounds, also after empty ones', async () => {
    const door = new Door();
    const dataPoints = [point({}, { scale: 9, count: 11, positive: { offset: -2, bucketCounts: [1, 0, 0, 0, 5, 5] } })];
    await door.post(requestOf([{ name: 'h', exponentialHistogram: { aggregationTemporality: 2, dataPoints } }]));
    expect(linesOfRecords(door.records)).toEqual([expect.stringMatching(/schema=8 .* positive\(0:1 2:10\)/u)]);
  });

  it('has the tenant, the relabeling and the reloaded keys of remote write', async () => {
    const door = new Door({ relabel_configs: [{ action: 'labeldrop', regex: 'id' }] });
    const request = requestOf([gauge(point({ id: '7' }))], { zone: 'z' });
    await door.post(request, { 'x-scope-orgid': 'team' });
    door.ingest.reload({
      ...SETTINGS,
      otlp: ingestSection.parse({ otlp: { promote_resource_attributes: ['zone'] } }).otlp,
    });
    await door.post(request);
    expect(door.records.map(({ headers }) => headers?.['tenant'])).toEqual(['team', 'anonymous']);
    expect(linesOfRecords(door.records)).toEqual([`{__name__="m",id="7",zone="z"} ${T0} 1`, ONE_LINE]);
  });

  it.each([
    [0.5, 0.5],
    [0, 1e-128],
  ])('with the zero threshold %d has %d in the log', async (zeroThreshold, expected) => {
    const dataPoints = [{ timeUnixNano: nanos(T0), count: 1, zeroCount: 1, zeroThreshold }];
    const request = requestOf([{ name: 'h', exponentialHistogram: { aggregationTemporality: 2, dataPoints } }]);
    for (const body of [request, toProtobuf(request)]) {
      const door = new Door();
      await door.post(body);
      expect(linesOfRecords(door.records)).toEqual([expect.stringContaining(` zeroThreshold=${expected} `)]);
    }
  });

  it('may make more samples than it may have data points', async () => {
    const door = new Door({ max_samples: 1 });
    expect(jsonOf(await door.post(requestOf([{ name: 's', summary: { dataPoints: [point()] } }])))).toEqual({});
    expect(linesOfRecords(door.records)).toHaveLength(2);
  });

  it('with a clock in 1970 gets target_info only around its points', async () => {
    const door = new Door();
    const points = [point({ old: '1' }, { timeUnixNano: nanos(1700) }), point()];
    await door.post(requestOf([gauge(...points)], { 'service.name': 's', zone: 'z' }));
    const infos = linesOfRecords(door.records).filter((line) => line.includes('target_info'));
    expect(infos.map((line) => Number(line.split(' ')[1]))).toEqual([1_699_999_951_700, 1700, T0]);
  });
});

describe('a partial success', () => {
  const many = Object.fromEntries(Array.from({ length: 1025 }, (_, at) => [`k${at}`, 'v']));
  const exponential = (more: object): object => ({
    name: 'h',
    exponentialHistogram: { aggregationTemporality: 2, dataPoints: [point({}, more)] },
  });
  const delta = { name: 'd', sum: { aggregationTemporality: 1, dataPoints: [point(), point({ a: 'b' })] } };

  it.each([
    ['delta-temporality', delta, 2, /"d".*TEMPORALITY_PREFERENCE=cumulative/u],
    ['no-metric-name', { ...gauge(point()), name: '...' }, 1, /no usable name/u],
    ['empty-label-name', gauge(point({ '..': 'x' })), 1, /an attribute has no usable name/u],
    ['invalid-point', gauge({ asInt: '1' }), 1, /no time/u],
    ['too-far-in-future', gauge(point({}, { timeUnixNano: nanos(T0 + 600_001) })), 1, /max_future/u],
    ['too-many-labels', gauge(point(many)), 1, /more than 1024/u],
    ['label-value-too-long', gauge(point({ a: 'x'.repeat(65_537) })), 1, /65536/u],
    ['invalid-histogram', exponential({ scale: -53 }), 1, /schema/u],
    ['invalid-histogram', exponential({ count: 3 }), 1, /3 observations/u],
  ])('keeps the rest, and counts and explains %s', async (reason, bad, rejected, says) => {
    const door = new Door({ max_future: '10m' });
    const response = await door.post(requestOf([bad, gauge(point())]));
    const partialSuccess = { rejectedDataPoints: String(rejected), errorMessage: expect.stringMatching(says) };
    expect([response.status, jsonOf(response)]).toEqual([200, { partialSuccess }]);
    expect(linesOfRecords(door.records)).toEqual([ONE_LINE]);
    expect(await door.metrics.render()).toContain(
      `tandem_ingest_dropped_samples_total{reason="${reason}"} ${rejected}`,
    );
  });

  const classic = (texts: Texts): object => ({
    name: 'h',
    histogram: {
      aggregationTemporality: 2,
      dataPoints: [point(texts, { sum: 1, explicitBounds: [1], bucketCounts: [0, 0] })],
    },
  });
  const summary = (texts: Texts): object => ({
    name: 's_count',
    summary: { dataPoints: [point(texts, { quantileValues: [{}] })] },
  });
  const LONG = { a: 'x'.repeat(5000) };
  const SHORT_VALUES = { max_label_value_length: '4KiB' };

  it.each([
    ['a histogram with a long label', SHORT_VALUES, [classic(LONG)], {}, 1],
    ['a summary with a long label', SHORT_VALUES, [summary(LONG)], {}, 1],
    [
      'a histogram, a summary and target_info beyond a limit',
      { max_series_per_tenant: 3 },
      [classic({}), summary({})],
      { zone: 'z' },
      2,
    ],
    ['target_info with a long label', SHORT_VALUES, [], LONG, 0],
    ['target_info with too many labels', {}, [], many, 0],
  ])('counts data points and not series for %s', async (_, keys, bad, resource, rejected) => {
    const door = await new Door(keys).start();
    const good = gauge(point(), point({ a: '1' }), point({ a: '2' }));
    const response = await door.post(requestOf([good, ...bad], { 'service.name': 's', ...resource }));
    await door.stop();
    expect(jsonOf(response)).toMatchObject({ partialSuccess: { rejectedDataPoints: String(rejected) } });
    expect(linesOfRecords(door.records)).toHaveLength(3);
  });

  it('leaves no label or exemplar of a series beyond a limit in the log', async () => {
    const door = await new Door({ max_series_per_tenant: 1 }).start();
    const dataPoints = ['known', 'beyond'].map((id) => point({ id }, { exemplars: [{ asInt: '1' }] }));
    await door.post(requestOf([{ name: 'c', sum: { aggregationTemporality: 2, dataPoints } }]));
    await door.stop();
    const [stored] = door.records.map(written);
    expect(stored?.symbols).not.toContain('beyond');
    expect(stored?.timeseries).toMatchObject([{ exemplars: [{ value: 1 }] }]);
  });

  it('is protobuf if the request is', async () => {
    const { body } = await new Door().post(toProtobuf(requestOf([delta])));
    const response = MESSAGES.lookupType('ExportMetricsServiceResponse').decode(body as Uint8Array);
    expect(response.toJSON()).toMatchObject({ partialSuccess: { rejectedDataPoints: '2' } });
  });
});

describe('a refusal', () => {
  it.each([
    [400, 3, /cannot decode the request/u, '{', {}],
    [400, 3, /timeUnixNano is no valid fixed64/u, requestOf([gauge({ timeUnixNano: '-1' })]), {}],
    [400, 3, /header check/u, ONE, { 'content-encoding': 'gzip' }],
    [400, 3, /invalid tenant/u, ONE, { 'x-scope-orgid': '../x' }],
    [413, 8, /more than 2 data points: send smaller/u, requestOf([gauge(point(), point(), point())]), {}],
    [415, 3, /must be one of gzip, /u, ONE, { 'content-encoding': 'br' }],
  ])('with %i has the code %i and says %s', async (status, code, says, body, headers) => {
    const door = new Door({ max_samples: 2 });
    const response = await door.post(body, headers);
    expect([response.status, jsonOf(response)]).toEqual([status, { code, message: expect.stringMatching(says) }]);
    expect(door.records).toEqual([]);
  });

  it('of another content type is a Status in protobuf', async () => {
    const { status, body } = await new Door().post(ONE, { 'content-type': 'text/plain' });
    const { root } = protobuf.parse('syntax = "proto3"; message Status { int32 code = 1; string message = 2; }');
    const said = root
      .lookupType('Status')
      .decode(body as Uint8Array)
      .toJSON();
    expect([status, said]).toEqual([415, { code: 3, message: expect.stringMatching(/Content-Type/u) }]);
  });

  it.each([new LogError('unavailable', 'no broker'), new Error('a bug')])('is retried after %s', async (failure) => {
    const door = new Door();
    door.failure = failure;
    expect(await door.post(ONE)).toMatchObject({ status: 503, headers: { 'retry-after': '5' } });
  });

  it('is retried at a rate limit', async () => {
    const door = new Door({ max_samples_per_second: 1 });
    await door.post(requestOf([gauge(...Array.from({ length: 20 }, (_, at) => point({ at: String(at) })))]));
    expect(await door.post(ONE)).toMatchObject({ status: 429, headers: { 'retry-after': '1' } });
  });
});

describe('a collector of a pair', () => {
  const PAIR = { cluster: 'c', __replica__: 'a' };

  it.each([
    ['its resource', PAIR, {}, ''],
    ['its points', {}, PAIR, ''],
    ['both', { cluster: 'c' }, { __replica__: 'a' }, ''],
    ['its URL', {}, {}, 'cluster=c&replica=a'],
    ['its URL and its points', {}, { cluster: 'c' }, 'replica=a'],
  ])('that is named by %s makes one record, with target_info', async (_, resource, own, query) => {
    const door = new Door();
    await door.post(requestOf([gauge(point(own))], { 'service.name': 's', zone: 'z', ...resource }), {}, query);
    expect(door.records).toMatchObject([{ headers: { cluster: 'c', replica: 'a' } }]);
    expect(linesOfRecords(door.records)).toEqual([expect.stringContaining('"m"'), expect.stringContaining('zone')]);
  });

  test('that is named by its resource keeps that cluster in target_info, whatever its points have', async () => {
    const door = new Door();
    await door.post(requestOf([gauge(point({ cluster: 'redis' }))], { 'service.name': 's', ...PAIR }));
    expect(linesOfRecords(door.records)).toEqual([
      `{__name__="m",__replica__="a",cluster="redis",job="s"} ${T0} 1`,
      `{__name__="target_info",__replica__="a",cluster="c",job="s"} ${T0} 1`,
    ]);
  });

  test.each([
    ['cluster', 'a rule', { action: 'labeldrop', regex: 'cluster' }, PAIR, 1],
    ['__replica__', 'a rule', { action: 'labelkeep', regex: '__name__|cluster' }, PAIR, 1],
    ['cluster', 'the sender', { action: 'labeldrop', regex: 'id' }, { __replica__: 'a' }, 0],
  ])('that lacks %s because of %s is reported as that', async (label, _, rule, own, byRule) => {
    const door = new Door({ relabel_configs: [rule] });
    await door.post(requestOf([gauge(point(own))]));
    const notes = door.records.filter(({ headers }) => headers?.['kind'] !== undefined);
    const counted = (await door.metrics.render()).match(/(?<=^tandem_ingest_relabel_unpaired_requests_total).*/gmu);
    expect([notes.length, counted]).toEqual(byRule === 1 ? [0, [`{label="${label}"} 1`]] : [1, null]);
  });

  test('that is named by its URL gets the cluster as a label, unless a point has its own', async () => {
    const door = new Door();
    const points = [gauge(point({})), gauge(point({ cluster: 'redis' }))];
    await door.post(requestOf(points, { 'service.name': 's', zone: 'z' }), {}, 'cluster=team1&replica=a');
    const clusters = linesOfRecords(door.records).map((line) => /team1|redis/u.exec(line)?.[0] ?? '');
    expect(clusters.toSorted()).toEqual(['redis', 'team1', 'team1']);
  });
});
