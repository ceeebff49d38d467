import { Buffer } from 'node:buffer';
import { readFileSync } from 'node:fs';
import path from 'node:path';

import { describe, expect, test } from '@jest/globals';
import type { OutgoingRecord } from '@tandem/log';
import { readValue } from '@tandem/promql/notation';
import { windowOf } from '@tandem/promql/test/window-of';
import { createWindow, type Point, pointsByTime, Summary } from '@tandem/promql/window';
import {
  ByteReader,
  ByteWriter,
  decodeName,
  encodeName,
  nameToText,
  type PartSeries,
  readChunk,
  readSeries,
  readSummary,
  writeChunk,
  writeSeries,
  writeSummary,
} from '@tandem/rules/parts';
import { Random, testSeed } from '@tandem/testing';

import { encodePart, PartDecoder } from '../../src/long-windows/part-records.ts';

const START_MS = 1_764_000_000_000;
const NAME = { cluster: 'eu', labels: [{ name: '__name__', value: 'größe' }] };
const IDENTITY = { tenant: 'a', high: -2_000_000_000, low: 7, samples: 5, name: encodeName(nameToText(NAME)) };

/** Parts stay in the log for as long as their window, so these bytes must stay readable. Never rewrite the file. */
const FIXTURE = path.join(import.meta.dirname, 'stored-parts.json');

const VALUES = {
  integers: ['3', '300', '300', '-2', '70000'],
  floats: ['0.1', '-0', '1e-300', '1e100', '2.5'],
  mixed: [
    '{{schema:1 count:9 sum:4.5 z_bucket:1 z_bucket_w:0.01 offset:-2 buckets:[1 4] n_offset:3 n_buckets:[3]}}',
    '1',
    '{{schema:0 count:2 sum:1 buckets:[2] counter_reset_hint:reset}}',
    '{{schema:0 count:3 sum:2 buckets:[3] counter_reset_hint:not_reset}}',
    '{{schema:-53 count:3 sum:2 custom_values:[1 2] buckets:[1 2] counter_reset_hint:gauge}}',
  ],
};

function toHex(writeData: (writer: ByteWriter) => void): string {
  const data = new ByteWriter();
  const writer = new ByteWriter();
  writeData(data);
  writeSeries(writer, { ...IDENTITY, data: data.written });
  return Buffer.from(writer.written).toString('hex');
}

function dataOf(hex = ''): ByteReader {
  const { data, ...identity } = readSeries(new ByteReader(Uint8Array.from(Buffer.from(hex, 'hex'))), 'a') ?? {};
  expect(identity).toEqual(IDENTITY);
  return new ByteReader(data ?? new Uint8Array());
}

describe.each(Object.entries(VALUES))('the stored bytes of %s', (kind, texts) => {
  const points = texts.map((text, at): Point => ({
    timeMs: START_MS + at * 15_000 + (at % 2),
    value: readValue(text),
  }));
  const summary = new Summary().addWindow(windowOf(points), 'all');
  const stored = (JSON.parse(readFileSync(FIXTURE, 'utf8')) as Record<string, { chunk: string; summary: string }>)[
    kind
  ];

  test('are read as their samples and their summary', () => {
    const window = createWindow();
    readChunk(dataOf(stored?.chunk), { fromMs: 0, toMs: Infinity }, window);
    expect([pointsByTime(window), window.ended]).toEqual([points, true]);
    expect(readSummary(dataOf(stored?.summary), new Summary())).toEqual(summary);
    expect(decodeName(IDENTITY.name)).toEqual(NAME);
  });

  test('are written the same, so that an older instance reads them', () => {
    expect(toHex((writer) => writeChunk(writer, windowOf(points), [START_MS + 75_000]))).toBe(stored?.chunk);
    expect(toHex((writer) => writeSummary(writer, summary))).toBe(stored?.summary);
  });
});

describe('the records of a part', () => {
  const random = new Random(testSeed());
  const part = Object.entries({ a: [10, 1_300_000, 10], b: [300_000, 300_000] }).flatMap(([tenant, sizes]) =>
    sizes.map((size, low) => ({
      ...IDENTITY,
      tenant,
      low,
      data: new Uint8Array(size).map(() => random.between(0, 255)),
    })),
  );
  const records = [...encodePart({ topic: 'windows', partition: 0, key: 'part' }, part)];

  const plain = ({ data, name, ...rest }: PartSeries) => ({
    ...rest,
    bytes: Buffer.concat([name, data]).toString('base64'),
  });

  function decode(some: readonly OutgoingRecord[]): readonly unknown[] {
    const decoder = new PartDecoder('part');
    const series = [] as unknown[];
    for (const [offset, { headers = {}, ...record }] of some.entries()) {
      decoder.decode({ ...record, headers, offset, timestampMs: 0 }, (one) => series.push(plain(one)));
    }
    return series;
  }

  test('carry a series that is larger than a record, among the records of other parts', () => {
    const others = [...encodePart({ topic: 'windows', partition: 0, key: 'other' }, part.slice(0, 1))];
    expect(Math.max(...records.map(({ value }) => value?.length ?? 0))).toBeLessThan(1_000_000);
    expect(decode(records.flatMap((record) => [...others, record]))).toEqual(part.map(plain));
  });

  test('yield only the series before a record that is missing', () => {
    expect(decode(records.toSpliced(2, 1))).toEqual(part.slice(0, 1).map(plain));
  });
});
