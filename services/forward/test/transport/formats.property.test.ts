import { readFileSync } from 'node:fs';

import { describe, expect, test } from '@jest/globals';
import { type OutgoingRecord, partitionOf } from '@tandem/log';
import type { HistogramMessage } from '@tandem/prometheus/histogram';
import { anyCharacter } from '@tandem/testing/arbitraries';
import avro from 'avsc';
import * as fc from 'fast-check';

import { asTheyAre } from '../../src/prepare/classic-series.ts';
import { avroFormat } from '../../src/transport/kafka/avro-format.ts';
import type { Format } from '../../src/transport/kafka/format.ts';
import { jsonFormat } from '../../src/transport/kafka/json-format.ts';
import { REMOTE_WRITE_FORMAT } from '../../src/transport/kafka/remote-write-format.ts';
import type { Request } from '../../src/transport/transport.ts';
import { requestOf, type Series, textOf } from './support.ts';

const ADDRESS = { topic: 'metrics', partitions: 7, headers: { tenant: 'team-a' } };
const AT_MS = Date.parse('2026-03-01T12:00:00.250Z');
const SCHEMA_ID = 258;
const schema = readFileSync(new URL('../../assets/sample.avsc', import.meta.url), 'utf8');
const SAMPLE = avro.Type.forSchema(JSON.parse(schema) as avro.Schema);
const AVRO = avroFormat({ idOf: () => Promise.resolve(SCHEMA_ID) });

async function recordsOf(format: Format, request: Request): Promise<OutgoingRecord[]> {
  return (await format.encoder())(request, ADDRESS);
}

function up(...values: number[]): Series {
  return [{ __name__: 'up', job: 'node' }, values.map((value, index) => ({ value, timestampMs: AT_MS + index }))];
}

const text = fc.string({ unit: anyCharacter, minLength: 1 });
const anySeries = fc.tuple(
  fc.dictionary(fc.oneof(text, fc.constant('__name__')), text, { minKeys: 1, noNullPrototype: true }),
  fc.array(fc.record({ value: fc.double(), timestampMs: fc.integer({ min: -1e13, max: 1e14 }) }), { maxLength: 3 }),
);

describe.each([
  [
    'json',
    jsonFormat(),
    (value: Buffer): object => {
      const sample = JSON.parse(value.toString()) as { value: string; timestamp: string };
      const number = Number(sample.value.replace('Inf', 'Infinity'));
      return { ...sample, value: number, timestamp: Date.parse(sample.timestamp), stale: false, histogram: null };
    },
  ],
  ['avro', AVRO, (value: Buffer): object => ({ ...(SAMPLE.fromBuffer(value.subarray(5)) as object) })],
])('the format %s', (_, format, read) => {
  test('has each sample as it is, in order, and in the partition of its series', async () => {
    const holds = async (series: readonly Series[]): Promise<void> => {
      const records = await recordsOf(format, requestOf(series));
      const expected = series.flatMap(([labels, samples]) =>
        samples.map(({ value, timestampMs: timestamp }) => ({
          name: labels['__name__'] ?? '',
          labels,
          timestamp,
          value,
          stale: false,
          histogram: null,
        })),
      );
      expect(records.map(({ value }) => read(Buffer.from(value ?? [])))).toEqual(expected);
      expect(records.map(({ key }) => JSON.parse(textOf(key)) as unknown)).toEqual(
        expected.map(({ labels }) => labels),
      );
      for (const { key, partition } of records) expect(partition).toBe(partitionOf(key ?? Buffer.of(), 7));
    };
    const withoutPrototype = anySeries.filter(([labels]) => !Object.hasOwn(labels, '__proto__'));
    await fc.assert(fc.property(fc.array(withoutPrototype, { maxLength: 5 }), holds));
  });

  test('keeps earlier records whole while it writes many more', async () => {
    const series = Array.from({ length: 3000 }, (_, id): Series => [{ id: String(id).repeat(40) }, up(id)[1]]);
    const records = await recordsOf(format, requestOf(series));
    expect(records.map(({ value }) => read(Buffer.from(value ?? [])))).toMatchObject(
      series.map(([labels]) => ({ labels })),
    );
  });

  test('tells a stale marker from NaN by a header', async () => {
    const samples = [false, true].map((stale, index) => ({ value: NaN, timestampMs: AT_MS + index, stale }));
    const records = await recordsOf(format, requestOf([[{ __name__: 'up' }, samples]]));
    expect(records.map(({ headers }) => headers)).toEqual([{ tenant: 'team-a' }, { tenant: 'team-a', stale: 'true' }]);
  });

  test.each([
    ['a time that no date has', [{ a: 'b' }, [{ value: 1, timestampMs: -1e15 }]], 'content'],
    [
      'labels that its samples would repeat into gigabytes',
      [{ a: 'b'.repeat(1e6) }, up(...Array<number>(1000).fill(1))[1]],
      'size',
    ],
  ] as const)('refuses a request with %s, and goes on', async (_, series, fault) => {
    await expect(recordsOf(format, requestOf([series]))).rejects.toMatchObject({ fault });
    expect(textOf((await recordsOf(format, requestOf([up(1)])))[0]?.key)).toBe('{"__name__":"up","job":"node"}');
  });
});

test('json has the fields of prometheus-kafka-adapter, and writes values as Go does', async () => {
  const records = await recordsOf(jsonFormat(), requestOf([up(1, 1e21, 1e-7, -0, NaN, Infinity, -Infinity)]));
  expect(textOf(records[0]?.value)).toBe(
    '{"labels":{"__name__":"up","job":"node"},"name":"up","timestamp":"2026-03-01T12:00:00.250Z","value":"1"}',
  );
  const values = records.map(({ value }) => (JSON.parse(textOf(value)) as { value: string }).value);
  expect(values).toEqual(['1', '1000000000000000000000', '0.0000001', '-0', 'NaN', '+Inf', '-Inf']);
});

test('avro begins with a zero and the schema’s ID, and has a field for stale markers', async () => {
  const [record] = await recordsOf(AVRO, requestOf([[{ a: 'b' }, [{ value: 0, timestampMs: AT_MS, stale: true }]]]));
  const value = Buffer.from(record?.value ?? []);
  expect([...value.subarray(0, 5)]).toEqual([0, 0, 0, 1, 2]);
  expect(SAMPLE.fromBuffer(value.subarray(5))).toMatchObject({ value: NaN, stale: true });
});

describe('a native histogram', () => {
  const EXPONENTIAL: HistogramMessage = {
    countInt: 6,
    sum: 7.5,
    schema: 0,
    zeroThreshold: 0.75,
    zeroCountInt: 1,
    negativeSpans: [{ offset: 1, length: 1 }],
    negativeDeltas: [2],
    negativeCounts: [],
    positiveSpans: [{ offset: 0, length: 3 }],
    positiveDeltas: [2, -2, 1],
    positiveCounts: [],
    resetHint: 0,
    customValues: [],
  };
  const CUSTOM: HistogramMessage = {
    ...EXPONENTIAL,
    countInt: 3,
    schema: -53,
    zeroThreshold: 0,
    zeroCountInt: 0,
    negativeSpans: [],
    negativeDeltas: [],
    customValues: [1, 2.5],
  };

  async function valueOf(format: Format, message: HistogramMessage): Promise<Buffer> {
    const labels = [{ name: '__name__', value: 'wait' }];
    const [request = requestOf([])] = asTheyAre([{ key: '', labels, message, timestampMs: AT_MS }]);
    const records = await recordsOf(format, { tenant: 'team-a', ...request });
    expect(records).toHaveLength(1);
    return Buffer.from(records[0]?.value ?? []);
  }

  test.each([
    [EXPONENTIAL, '6', '[[1,"-2","-1","2"],[3,"-0.75","0.75","1"],[0,"0.75","1","2"],[0,"2","4","1"]]'],
    [CUSTOM, '3', '[[3,"-Inf","1","2"],[0,"2.5","+Inf","1"]]'],
  ])('is one record in json, written as the query API does', async (message, count, buckets) => {
    expect(String(await valueOf(jsonFormat(), message))).toBe(
      '{"labels":{"__name__":"wait"},"name":"wait","timestamp":"2026-03-01T12:00:00.250Z","value":"NaN",' +
        `"histogram":{"count":"${count}","sum":"7.5","buckets":${buckets}}}`,
    );
  });

  test('is one record in avro, which a reader whose schema lacks the field can read', async () => {
    const value = (await valueOf(AVRO, CUSTOM)).subarray(5);
    const buckets = [
      { boundaries: 3, lower: -Infinity, upper: 1, count: 2 },
      { boundaries: 0, lower: 2.5, upper: Infinity, count: 1 },
    ];
    expect(SAMPLE.fromBuffer(value)).toMatchObject({ value: NaN, histogram: { count: 3, sum: 7.5, buckets } });
    const { fields } = JSON.parse(schema) as avro.schema.RecordType;
    const reader = avro.Type.forSchema({ type: 'record', name: 'io.tandem.Sample', fields: fields.slice(0, 5) });
    expect(reader.fromBuffer(value, reader.createResolver(SAMPLE))).toMatchObject({ name: 'wait', stale: false });
  });
});

test.each(['v1', 'v2'] as const)(
  'remote_write has a request of %s as it is, and none for an empty one',
  async (protocol) => {
    const request = { ...requestOf([up(1)], protocol), sourcePartition: 9 };
    const headers = { tenant: 'team-a', 'content-encoding': 'snappy' };
    expect(await recordsOf(REMOTE_WRITE_FORMAT, request)).toMatchObject([
      { value: request.body, partition: 2, headers },
    ]);
    expect(await recordsOf(REMOTE_WRITE_FORMAT, requestOf([], protocol))).toEqual([]);
  },
);
