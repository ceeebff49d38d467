import { describe, expect, it } from '@jest/globals';
import { compress } from '@tandem/remote-write';

import { T0 } from '../requests.ts';
import { COMPRESSED } from './compressed.ts';
import { attributes, Door, JSON_TYPE, nanos, requestOf, toProtobuf } from './door.ts';
import { linesOfRecords } from './stored.ts';

const textOf = ({ body = '' }: { readonly body?: string | Uint8Array }): string => Buffer.from(body).toString();

describe.each(COMPRESSED)('a request in %s', (encoding, body) => {
  const headers = { ...JSON_TYPE, 'content-encoding': encoding };

  it('is taken', async () => {
    const door = new Door();
    expect((await door.post(body, headers)).status).toBe(200);
    expect(linesOfRecords(door.records)).toEqual([`{__name__="m",a="b"} ${T0} 1`]);
  });

  it('is refused if it inflates beyond the limit, or is cut short', async () => {
    const door = new Door({ max_decoded_size: '64KiB' });
    const large = await door.post(body, headers);
    expect([large.status, textOf(large)]).toEqual([413, expect.stringContaining('ingest.max_decoded_size')]);
    const cut = await new Door().post(body.subarray(0, -9), headers);
    expect([cut.status, textOf(cut)]).toEqual([400, expect.stringContaining('cannot decode')]);
  });
});

it('a stream of snappy may have stored, empty and skippable chunks', async () => {
  const chunk = (type: number, content: Uint8Array): Buffer =>
    Buffer.from([type, content.length + 4, 0, 0, ...Buffer.alloc(4), ...content]);
  const plain = toProtobuf(requestOf([GOOD]));
  const chunks = [chunk(1, plain.subarray(0, 9)), chunk(1, Buffer.alloc(0)), chunk(0xfe, plain)];
  const body = Buffer.concat([STREAM_START, ...chunks, STREAM_START, chunk(0, compress(plain.subarray(9)))]);
  const door = new Door();
  await door.post(body, { 'content-encoding': 'x-snappy-framed' });
  expect(linesOfRecords(door.records)).toEqual([GOOD_LINE]);
});

const STREAM_START = Buffer.from('\xff\x06\0\0sNaPpY', 'latin1');
const POINT = { timeUnixNano: nanos(T0), asInt: '1' };
const GOOD = { name: 'good', gauge: { dataPoints: [POINT] } };
const GOOD_LINE = `{__name__="good"} ${T0} 1`;
const LONG = 'm '.repeat(40_000);

const withPoint = (fields: object): object => ({
  name: 'bad',
  sum: { aggregationTemporality: 2, dataPoints: [{ ...POINT, ...fields }] },
});
const withValue = (value: object): object => withPoint({ attributes: [{ key: 'k', value }] });
const ofMetric = (metric: object): object => ({ scopeMetrics: [{ metrics: [metric] }] });
const ofScope = (fields: object): object => ({ scopeMetrics: [{ metrics: [withPoint({})], ...fields }] });
const ofResource = (texts: Record<string, string>): object => ({
  ...ofScope({}),
  resource: { attributes: attributes(texts) },
});

describe('a text beyond the limit costs only its own points, and the answer names it', () => {
  it.each<[string, object]>([
    ['its name', ofMetric({ ...GOOD, name: LONG })],
    ['its unit', ofMetric({ ...GOOD, unit: LONG })],
    ['its description', ofMetric({ ...GOOD, description: LONG })],
    ['the name of its attribute "m m', ofMetric(withPoint({ attributes: attributes({ [LONG]: 'v' }) }))],
    ['the value of its attribute "k"', ofMetric(withValue({ stringValue: LONG }))],
    ['the value of its attribute "k"', ofMetric(withValue({ arrayValue: { values: [{ stringValue: LONG }] } }))],
    ['the value of its attribute "k"', ofMetric(withValue({ kvlistValue: { values: [{ key: LONG }] } }))],
    ['the trace or span ID', ofMetric(withPoint({ exemplars: [{ traceId: 'ab'.repeat(70_000) }] }))],
    ['the value of its attribute "service.name"', ofResource({ 'service.name': LONG })],
    ['the value of its attribute "cluster"', ofResource({ cluster: LONG })],
    ['the version of its scope', ofScope({ scope: { name: 's', version: LONG } })],
    ['the value of its attribute "k"', ofScope({ scope: { name: 's', attributes: attributes({ k: LONG }) } })],
  ])('%s', async (field, resource) => {
    const request = { resourceMetrics: [resource, ofMetric(GOOD)] };
    for (const body of [request, toProtobuf(request)]) {
      const door = new Door({ otlp: { promote_scope_metadata: true } });
      const response = await door.post(body);
      expect(textOf(response).replaceAll('\\"', '"')).toMatch(new RegExp(`as ${field}.* longer than 65536`, 'u'));
      expect([response.status, linesOfRecords(door.records)]).toEqual([200, [GOOD_LINE]]);
    }
  });
});

it('a long attribute of a resource costs only target_info, and one of an exemplar only itself', async () => {
  const door = new Door();
  const metric = withPoint({ exemplars: [{ asInt: '1', filteredAttributes: attributes({ k: LONG }) }] });
  const response = await door.post(requestOf([metric], { 'service.name': 's', k: LONG, [LONG]: 'v' }));
  expect(JSON.parse(textOf(response))).toMatchObject({ partialSuccess: { rejectedDataPoints: '0' } });
  expect(linesOfRecords(door.records)).toEqual([expect.stringContaining('"bad"'), `{__name__="bad",job="s"} ${T0} 1`]);
});

it.each([
  ['the name or unit of a metric', (text: string) => ({ ...GOOD, unit: text })],
  ['the name of an attribute', (text: string) => withPoint({ attributes: attributes({ [text]: 'v' }) })],
  ['the value of an attribute', (text: string) => withValue({ arrayValue: { values: [{ stringValue: text }] } })],
])('a request with megabytes to rewrite is refused at %s', async (field, metricOf) => {
  const metrics = Array.from({ length: 140 }, (_, at) => metricOf('m'.repeat(60_000 + at)));
  const response = await new Door().post(requestOf(metrics));
  expect([response.status, textOf(response)]).toEqual([413, expect.stringContaining(field)]);
});
