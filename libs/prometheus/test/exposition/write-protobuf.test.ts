import { join } from 'node:path';

import { describe, expect, test } from '@jest/globals';
import protobuf from 'protobufjs';

import { negotiateFormat } from '../../src/exposition/negotiate-format.ts';
import type { ExpositionWriter } from '../../src/exposition/writer.ts';
import { CUSTOM, EXPONENTIAL } from './histograms.ts';

const schema = new protobuf.Root().loadSync(join(import.meta.dirname, '../../../../proto/metric_family.proto'));
const MetricFamily = schema.lookupType('io.prometheus.client.MetricFamily');

function writerOf(escaping: string): ExpositionWriter {
  const type = 'application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited';
  return negotiateFormat(`${type};escaping=${escaping}`).createWriter();
}

/** Decodes the writer's output with protobufjs and the .proto schema. */
function written(write: (writer: ExpositionWriter) => void, escaping = 'allow-utf-8'): readonly unknown[] {
  const writer = writerOf(escaping);
  write(writer);
  const reader = protobuf.Reader.create(writer.finish());
  const families: unknown[] = [];
  while (reader.pos < reader.len) {
    const family = MetricFamily.decodeDelimited(reader);
    families.push(MetricFamily.toObject(family, { enums: String, longs: Number }));
  }
  return families;
}

const labels = [
  { name: 'job.name', value: 'ä' },
  { name: 'instance', value: '' },
];
const sample = { labels, timestampMs: 1_700_000_000_000 };

describe('the delimited protobuf format', () => {
  test('writes each value in the field for its family type', () => {
    const families = written((writer) => {
      writer.family({ name: 'a.b', type: 'counter', help: 'sum(x_total)' });
      writer.sample({ ...sample, value: 1.5 });
      writer.sample({ ...sample, labels: [], value: NaN });
      writer.family({ name: 'g', type: 'gauge' });
      writer.sample({ ...sample, value: -1, timestampMs: -5 });
      writer.family({ name: 'u', type: 'untyped' });
      writer.sample({ ...sample, value: Infinity });
    });
    const timed = { label: labels, timestampMs: sample.timestampMs };
    expect(families).toEqual([
      {
        name: 'a.b',
        help: 'sum(x_total)',
        type: 'COUNTER',
        metric: [
          { ...timed, counter: { value: 1.5 } },
          { counter: { value: NaN }, timestampMs: sample.timestampMs },
        ],
      },
      { name: 'g', type: 'GAUGE', metric: [{ ...timed, gauge: { value: -1 }, timestampMs: -5 }] },
      { name: 'u', type: 'UNTYPED', metric: [{ ...timed, untyped: { value: Infinity } }] },
    ]);
  });

  test('writes every NaN with the same bits, because a scraper compares those of a sample that it gets again', () => {
    const [other = 0] = new Float64Array(BigUint64Array.of(0xfff8_0000_0000_0123n).buffer);
    const bytesOf = (value: number): Uint8Array => {
      const writer = writerOf('allow-utf-8');
      writer.family({ name: 'u', type: 'untyped' });
      writer.sample({ ...sample, value });
      return writer.finish();
    };
    expect(bytesOf(other)).toEqual(bytesOf(NaN));
  });

  test('keeps a family of many chunks in one message', () => {
    const long = [{ name: 'long', value: 'ü'.repeat(20_000) }];
    const families = written((writer) => {
      writer.family({ name: 'u', type: 'untyped' });
      for (let value = 1; value <= 20; value++) writer.sample({ ...sample, labels: long, value });
    });
    const metric = Array.from({ length: 20 }, (_, index) => ({ label: long, untyped: { value: index + 1 } }));
    expect(families).toMatchObject([{ name: 'u', metric }]);
  });

  test('writes native histograms in float form', () => {
    const [family] = written((writer) => {
      writer.family({ name: 'h', type: 'gaugehistogram' });
      writer.sample({ ...sample, value: EXPONENTIAL });
    });
    expect(family).toMatchObject({
      type: 'GAUGE_HISTOGRAM',
      metric: [
        {
          histogram: {
            sampleCountFloat: 12.5,
            sampleSum: 18.4,
            schema: 1,
            zeroThreshold: 0.001,
            zeroCountFloat: 2,
            negativeSpan: [{ offset: 2, length: 1 }],
            negativeCount: [4],
            positiveSpan: [
              { offset: -1, length: 2 },
              { offset: 3, length: 1 },
            ],
            positiveCount: [1, 2.5, 3],
          },
        },
      ],
    });
  });

  test('keeps an empty histogram recognisable as native', () => {
    const empty = { ...EXPONENTIAL, zeroCount: 0, count: 0, sum: 0, positive: { indexes: [3], counts: [0] } };
    const [family] = written((writer) => {
      writer.family({ name: 'h', type: 'histogram' });
      writer.sample({ ...sample, value: { ...empty, negative: { indexes: [], counts: [] } } });
    });
    expect(family).toMatchObject({ metric: [{ histogram: { positiveSpan: [{ offset: 0, length: 0 }] } }] });
    expect(family).not.toHaveProperty('metric.0.histogram.positiveCount');
  });

  test('writes custom buckets as a classic histogram', () => {
    const [family] = written((writer) => {
      writer.family({ name: 'h', type: 'histogram' });
      writer.sample({ ...sample, value: CUSTOM });
    });
    const bucket = [
      { upperBound: 0.5, cumulativeCountFloat: 4 },
      { upperBound: 1, cumulativeCountFloat: 4 },
      { upperBound: 2.5, cumulativeCountFloat: 9 },
    ];
    expect(family).toHaveProperty('metric.0.histogram', { sampleCountFloat: 10, sampleSum: 12.75, bucket });
  });

  test('applies the requested name escaping', () => {
    const [family] = written((writer) => {
      writer.family({ name: 'a.b', type: 'gauge' });
      writer.sample({ ...sample, value: 1 });
    }, 'underscores');
    expect(family).toMatchObject({ name: 'a_b', metric: [{ label: [{ name: 'job_name' }, { name: 'instance' }] }] });
  });
});
