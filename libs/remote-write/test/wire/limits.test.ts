import { describe, expect, it } from '@jest/globals';

import { decode, MAX_TEXT_BYTES, type Protocol, scan, split, splitBySize, toCanonical } from '../../src/index.ts';
import { integer, message, request, text, varint } from '../bytes.ts';

const LABELS = { clusterLabel: 'cluster', replicaLabel: '__replica__' };
const LIMITS = { maxLabels: 128, maxNameBytes: 1024, maxValueBytes: 1 << 20, maxExpandedBytes: 1 << 20 };
const SAMPLE = message(2, integer(2, 5));

type Fields = readonly number[];

/** Symbol 3 is the given text. */
const v2 = (symbol: string, ...series: Fields[]): Uint8Array =>
  request(...['', '__name__', 'm', symbol].map((each) => text(4, each)), ...series);
const seriesV2 = (...fields: Fields[]): Fields => message(5, message(1, [1, 2]), SAMPLE, ...fields);
const label = (name: string, value: string): Fields => message(1, text(1, name), text(2, value));
const seriesV1 = (...fields: Fields[]): Fields => message(1, label('__name__', 'm'), SAMPLE, ...fields);

describe('references to a symbol count for its size', () => {
  it.each([
    ['labels', message(5, message(1, [1, 2, 2, 3]), SAMPLE)],
    ['labels', seriesV2(integer(1, 2), integer(1, 3))],
    ['exemplar labels', seriesV2(message(4, message(1, [2, 3])))],
    ['help texts and units', seriesV2(message(5, integer(3, 3)))],
    ['help texts and units', seriesV2(message(5, integer(4, 3)))],
  ])('in %s', (field, series) => {
    const scanOf = (count: number): unknown =>
      scan('v2', v2('x'.repeat(1000), ...Array.from({ length: count }, () => series)), LABELS, LIMITS);
    expect(scanOf(1030)).toMatchObject({ summary: { series: 1030, suspectSeries: 0 } });
    expect(scanOf(1050)).toMatchObject({
      problem: { code: 'too-large', message: expect.stringMatching(`more than 1 MiB .* mostly in ${field}:`) },
    });
  });
});

describe('a text that is no label of a series may be as long as the limit, and beyond it costs only its owner', () => {
  const v1 = (field: Fields): Uint8Array => request(seriesV1(), field);

  it.each<[Protocol, string, (long: string) => Uint8Array]>([
    ['v1', 'has a name', (long) => v1(message(3, text(2, long)))],
    ['v1', '"f" has a help text', (long) => v1(message(3, text(2, 'f'), text(4, long)))],
    ['v1', '"f" has a unit', (long) => v1(message(3, text(2, 'f'), text(5, long)))],
    ['v1', 'has an exemplar with a label', (long) => v1(seriesV1(message(3, label('a', long))))],
    ['v2', 'has a help text', (long) => v2(long, seriesV2(), seriesV2(message(5, integer(3, 3))))],
    ['v2', 'has a unit', (long) => v2(long, seriesV2(), seriesV2(message(5, integer(4, 3))))],
    ['v2', 'has an exemplar with a label', (long) => v2(long, seriesV2(), seriesV2(message(4, message(1, [3, 2]))))],
  ])('%s: %s', (protocol, says, make) => {
    expect(toCanonical(protocol, make('x'.repeat(MAX_TEXT_BYTES)), LIMITS)).toMatchObject({ dropped: [] });
    const data = make('x'.repeat(MAX_TEXT_BYTES + 1));
    expect(scan(protocol, data, LABELS, LIMITS)).toMatchObject({ summary: { suspectSeries: 1 } });
    const canonical = toCanonical(protocol, data, LIMITS);
    expect(canonical).toMatchObject({ dropped: [{ first: expect.stringContaining(`${says} longer than 65536`) }] });
    const body = canonical.ok ? canonical.body : data;
    expect(body.length).toBeLessThan(100);
    expect(decode(protocol, body)).toMatchObject({ series: [{}] });
  });
});

it('a request is not split into parts that repeat a symbol without end', () => {
  const clusters = Array.from({ length: 1200 }, (_, at) => text(4, String(at)));
  const series = clusters.map((_, at) => message(5, message(1, [1, 3, 4], varint(at + 5)), SAMPLE));
  const data = v2('x'.repeat(60_000), text(4, 'cluster'), ...clusters, ...series);
  const refused = { problem: { code: 'too-large', message: expect.stringContaining('repeat more than 64 MiB') } };
  expect(split('v2', data, { ...LABELS, partitions: 1, named: { replica: 'a' } })).toMatchObject(refused);
  expect(splitBySize('v2', data, 60_050)).toMatchObject(refused);
});
