import { afterEach, describe, expect, test } from '@jest/globals';
import { CUSTOM_BUCKETS, type FloatHistogram, toMessage } from '@tandem/prometheus/histogram';
import type { SeriesInput } from '@tandem/remote-write';

import type { FederationSettings } from '../../src/settings.ts';
import { Federated, seriesOf, textOf, type Writing } from './federated.ts';

const NOW_MS = 1_700_000_000_000;
const EXPONENTIAL: FloatHistogram = {
  schema: 0,
  zeroThreshold: 0,
  customBounds: [],
  zeroCount: 0,
  count: 3,
  sum: 4.5,
  positive: { indexes: [1], counts: [3] },
  negative: { indexes: [], counts: [] },
  resetHint: 'unknown',
};
const CUSTOM: FloatHistogram = { ...EXPONENTIAL, schema: CUSTOM_BUCKETS, customBounds: [1, 2] };
const PROTOBUF = 'application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited';

const instances: Federated[] = [];

afterEach(() => Promise.all(instances.splice(0).map((instance) => instance.stop())));

function created(settings?: Partial<FederationSettings>): Federated {
  const instance = new Federated(NOW_MS, settings);
  instances.push(instance);
  return instance;
}

/** An instance that has read some series. */
async function reading(
  series: readonly SeriesInput[],
  settings?: Partial<FederationSettings>,
  writing?: Writing,
): Promise<Federated> {
  const instance = created(settings);
  await instance.write(series, writing);
  return instance.start();
}

const up = (samples: Parameters<typeof seriesOf>[1], job = 'a'): SeriesInput =>
  seriesOf({ __name__: 'up', job }, samples);
const histogram = (value: FloatHistogram): SeriesInput => ({
  labels: [{ name: '__name__', value: 'h' }],
  samples: [],
  histograms: [{ message: toMessage(value), timestampMs: NOW_MS }],
});

describe('GET /federate as Prometheus answers it', () => {
  test.each(['POST', 'HEAD', 'PUT'])('method: %s is not allowed', async (method) => {
    const answer = await created().ask('', { method });
    expect(answer).toMatchObject({ status: 405, headers: { allow: 'GET' } });
  });

  test('no match[]: 200 without a body; an empty one: 400', async () => {
    const instance = await reading([up([[NOW_MS, 1]])]);
    const answer = await instance.ask('');
    expect(answer.status).toBe(200);
    expect(textOf(answer.body)).toBe('');
    const body = 'unknown position: parse error: unexpected end of input\n';
    expect(await instance.ask('match[]=')).toEqual({ status: 400, body });
  });

  test('selector syntax: {} selects nothing, {foo=""} every series without foo', async () => {
    const instance = await reading([up([[NOW_MS, 1]]), seriesOf({ __name__: 'x', foo: 'a' }, [[NOW_MS, 1]])]);
    expect(await instance.lines('{}')).toEqual([]);
    expect(await instance.lines('{foo=""}')).toEqual([`up{job="a",instance=""} 1 ${NOW_MS}`]);
  });

  test('thousands of selectors are served, and only regular expressions have a limit', async () => {
    const instance = await reading([up([[NOW_MS, 1]])]);
    const others = (operator: string): string[] =>
      Array.from({ length: 3000 }, (_, index) => `{__name__${operator}"cluster:usage_${index}:sum"}`);
    expect(await instance.lines(...others('='), 'up')).toHaveLength(1);
    await expect(instance.lines(...others('=~'))).rejects.toThrow('over 50000 characters');
  });

  test('window: both ends are in the lookback', async () => {
    const instance = await reading([
      up([[NOW_MS - 300_000, 1]]),
      up([[NOW_MS - 300_001, 1]], 'b'),
      up([[NOW_MS, 1]], 'c'),
    ]);
    expect(await instance.lines('up')).toEqual([
      `up{job="a",instance=""} 1 ${NOW_MS - 300_000}`,
      `up{job="c",instance=""} 1 ${NOW_MS}`,
    ]);
  });

  test('window: a sample from a clock that was ahead is not served', async () => {
    const instance = await reading([up([[NOW_MS, 1]])]);
    instance.nowMs = NOW_MS - 3_600_000;
    expect(await instance.lines('up')).toEqual([]);
  });

  test('window: a future sample is hidden until its time', async () => {
    const instance = await reading([
      up([
        [NOW_MS - 5, 1],
        [NOW_MS + 10, 2],
        [NOW_MS + 20, 3],
      ]),
    ]);
    const valueAt = async (nowMs: number): Promise<readonly string[]> => {
      instance.nowMs = nowMs;
      return (await instance.lines('up')).map((line) => line.split(' ')[1] ?? '');
    };
    expect(await valueAt(NOW_MS)).toEqual(['1']);
    expect(await valueAt(NOW_MS + 10)).toEqual(['2']);
    expect(await valueAt(NOW_MS + 25)).toEqual(['3']);
  });

  test('stale: stale float and histogram series are omitted', async () => {
    const ended = { ...histogram(EXPONENTIAL), samples: [{ timestampMs: NOW_MS + 1, value: 0, stale: true }] };
    const instance = created();
    instance.nowMs = NOW_MS + 2;
    await instance.write([up([[NOW_MS, 1]]), ended]);
    await instance.write([up([[NOW_MS + 1, 'stale']])]);
    await instance.start();
    const answer = await instance.ask('match[]=up&match[]=h', { headers: { accept: PROTOBUF } });
    expect(answer.body).toHaveLength(0);
  });

  test('order: sorted by metric name', async () => {
    const names = ['b', 'a:b', 'B', 'a'];
    const instance = await reading(names.map((name) => seriesOf({ __name__: name }, [[NOW_MS, 1]])));
    const { body } = await instance.ask('match[]={job=""}');
    const types = textOf(body).match(/(?<=# TYPE )\S+/gu);
    expect(types).toEqual(['B', 'a', 'a:b', 'b']);
  });

  test('nameless series are left out', async () => {
    const instance = await reading([seriesOf({ job: 'a' }, [[NOW_MS, 1]]), up([[NOW_MS, 1]])]);
    expect(await instance.lines('{job="a"}')).toEqual([`up{job="a",instance=""} 1 ${NOW_MS}`]);
  });

  test('formats: text or protobuf by Accept, names escaped unless UTF-8 is allowed', async () => {
    const instance = await reading([seriesOf({ __name__: 'a.b' }, [[NOW_MS, 1]])]);
    const ask = (accept: string) => instance.ask('match[]={instance=""}', { headers: { accept } });
    const text = await ask('application/openmetrics-text;version=1.0.0');
    expect(text.headers?.['content-type']).toBe('text/plain; version=0.0.4; charset=utf-8; escaping=underscores');
    expect(textOf(text.body)).toContain('\na_b{instance=""} 1 ');
    expect(textOf((await ask('text/plain;escaping=allow-utf-8')).body)).toContain('\n{"a.b",instance=""} 1 ');
    const protobuf = await ask(PROTOBUF);
    expect(protobuf.headers).toMatchObject({
      'content-type': expect.stringContaining('encoding=delimited; escaping=underscores'),
      vary: 'Accept-Encoding',
    });
  });

  test('native histograms: exponential ones in protobuf only, custom ones as classic in text', async () => {
    const instance = await reading([histogram(EXPONENTIAL)]);
    expect(await instance.lines('h')).toEqual([]);
    expect((await instance.ask('match[]=h', { headers: { accept: PROTOBUF } })).body).not.toHaveLength(0);
    const custom = await reading([histogram(CUSTOM)]);
    expect(await custom.lines('h')).toEqual([
      `h_bucket{instance="",le="+Inf"} 3 ${NOW_MS}`,
      `h_bucket{instance="",le="1"} 0 ${NOW_MS}`,
      `h_bucket{instance="",le="2"} 3 ${NOW_MS}`,
      `h_count{instance=""} 3 ${NOW_MS}`,
      `h_sum{instance=""} 4.5 ${NOW_MS}`,
    ]);
  });

  test('mixed types under a name: one family for each', async () => {
    const floats = seriesOf({ __name__: 'h', job: 'a' }, [[NOW_MS, 1]]);
    const instance = await reading([floats, histogram(CUSTOM)]);
    const { body } = await instance.ask('match[]=h');
    expect(textOf(body).match(/# TYPE .*/gu)).toEqual(['# TYPE h untyped', '# TYPE h histogram']);
  });
});

describe('GET /federate beyond Prometheus', () => {
  test('every instance serves all partitions', async () => {
    const instance = created();
    await instance.write([up([[NOW_MS, 1]], 'a')], { partition: 0 });
    await instance.write([up([[NOW_MS, 1]], 'b')], { partition: 1 });
    await instance.start();
    expect(await instance.lines('up')).toHaveLength(2);
  });

  test('each tenant has its own series', async () => {
    const instance = await reading([up([[NOW_MS, 1]])], {}, { tenant: 'a' });
    const headers = { 'x-scope-orgid': 'a' };
    expect(textOf((await instance.ask('match[]=up', { headers })).body)).toContain('up{job="a"');
    expect(await instance.lines('up')).toEqual([]);
  });

  test('an older sample that is read later does not revive a stale series', async () => {
    const instance = created();
    await instance.write([up([[NOW_MS, 'stale']]), up([[NOW_MS, 1]], 'b')], { partition: 0 });
    await instance.start();
    await instance.write([up([[NOW_MS - 10, 1]]), up([[NOW_MS, 1]], 'c')], { partition: 1 });
    expect(await instance.lines('up{job="a"}')).toEqual([]);
  });
});
