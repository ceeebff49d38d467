import { describe, expect, it, jest } from '@jest/globals';
import type { Relabeling } from '@tandem/prometheus/relabel';
import { compareText, type Label } from '@tandem/prometheus/series';
import * as fc from 'fast-check';

import { encode, Relabeler } from '../../src/index.ts';
import { bytesOf, type Pair, request, type SeriesModel } from '../arbitraries.ts';
import { message, request as requestOf, text } from '../bytes.ts';
import { io } from '../generated/remote-write-v2.js';
import { asCarried, expectOk, readBack, timesOf } from '../oracle.ts';

const hasValue = ([, value]: Pair): boolean => value !== '';
const countSamples = (series: readonly SeriesModel[]): number => series.flatMap(timesOf).length;
const toLabels = (pairs: readonly Pair[]): Label[] => pairs.map(([name, value]) => ({ name, value }));

function withoutEmptyLabels(series: SeriesModel): SeriesModel {
  const exemplars = series.exemplars.map((exemplar) => ({ ...exemplar, labels: exemplar.labels.filter(hasValue) }));
  return { ...series, labels: series.labels.filter(hasValue), exemplars };
}

/** Replaces the first label by a new one that has the second one's value. */
const edit: Relabeling = ([, ...rest]) => [...rest, { name: 'ünï', value: rest[0]?.value ?? '☃' }];
const mixed: Relabeling = (labels) => [undefined, labels, edit(labels)][labels.length % 3];

describe.each(['v1', 'v2'] as const)('relabeling a %s request', (protocol) => {
  const bodyOf = (...series: readonly Record<string, string>[]): Uint8Array =>
    encode(
      protocol,
      series.map((labels) => ({ labels: toLabels(Object.entries(labels)), samples: [{ value: 1, timestampMs: 1 }] })),
    );
  const numbered = (length: number, name = 'n'): Uint8Array =>
    bodyOf(...Array.from({ length }, (_, n) => ({ [name]: String(n) })));

  it('changes only labels, and counts the samples of dropped series', async () => {
    const relabeler = new Relabeler(mixed, 50);
    await fc.assert(
      fc.property(request, ({ series, families }) => {
        const sorted = series.map((each) => ({
          ...each,
          labels: each.labels.toSorted(([a], [b]) => compareText(a, b)),
        }));
        const model = asCarried(protocol, { series: [...sorted, ...sorted], families });
        const expected = model.series.map(withoutEmptyLabels).flatMap((each) => {
          const labels = mixed(toLabels(each.labels))?.map(({ name, value }): Pair => [name, value]);
          return labels === undefined ? [] : [{ ...each, labels }];
        });
        const bytes = bytesOf(protocol, model);
        const { body = bytes, droppedSamples } = expectOk(relabeler.relabel(protocol, bytes));
        const actual = readBack(protocol, body);
        expect(actual.series.map(withoutEmptyLabels)).toEqual(expected);
        expect(actual.families).toEqual(model.families);
        expect(droppedSamples).toBe(countSamples(model.series) - countSamples(expected));
      }),
    );
  });

  it('builds no body if nothing changes, and an empty one if nothing remains', () => {
    expect(expectOk(new Relabeler((labels) => [...labels]).relabel(protocol, numbered(3))).body).toBeUndefined();
    expect(expectOk(new Relabeler(() => undefined).relabel(protocol, numbered(3))).body).toHaveLength(0);
  });

  it('treats a series the same with and without empty labels', () => {
    const bytes = bodyOf({ a: '1', c: '2' }, { _: '', a: '1', b: '', c: '2' });
    const { body = bytes } = expectOk(new Relabeler(edit).relabel(protocol, bytes));
    const labels = readBack(protocol, body).series.map((series) => series.labels.join(' '));
    expect(labels).toEqual(['c,2 ünï,2', 'c,2 ünï,2']);
  });

  it('evaluates only the series that a full cache lacks, and later makes room for new ones', () => {
    const rules = jest.fn(edit);
    const relabeler = new Relabeler(rules, 1500);
    const evaluations = (body: Uint8Array): number => {
      rules.mockClear();
      relabeler.relabel(protocol, body);
      return rules.mock.calls.length;
    };
    const old = numbered(1600);
    const fresh = numbered(1500, 'fresh');
    expect([old, old].map(evaluations)).toEqual([1600, 100]);
    expect(Array.from({ length: 6 }, () => evaluations(fresh)).at(-1)).toBe(0);
  });
});

it('leaves neither removed text nor duplicates among the symbols of 2.0', () => {
  const labels = toLabels(Object.entries({ email: 'private', job: 'é' }));
  const bytes = encode('v2', [{ labels, samples: [{ value: 1, timestampMs: 1 }] }]);
  const { body = bytes } = expectOk(new Relabeler(edit).relabel('v2', bytes));
  expect(io.prometheus.write.v2.Request.decode(body).symbols).toEqual(['', 'job', 'é', 'ünï']);
});

it('keeps the 1.0 labels around one that is long, has its value first, or has an unknown field', () => {
  const label = (name: string, value: string, ...more: number[][]): number[] =>
    message(1, text(1, name), text(2, value), ...more);
  const long = 'x'.repeat(200);
  const reversed = message(1, text(2, '4'), text(1, 'e'));
  const labels = [label('a', '0'), label('b', '1'), label('c', long), label('d', '3'), reversed, label('f', '5')];
  const bytes = requestOf(message(1, ...labels, label('g', '6', text(9, '?')), label('h', '7'), label('i', '8')));
  const { body = bytes } = expectOk(new Relabeler(([, ...rest]) => rest).relabel('v1', bytes));
  expect(readBack('v1', body).series[0]?.labels.join(' ')).toBe(`b,1 c,${long} d,3 e,4 f,5 g,6 h,7 i,8`);
});

it('gives neighbouring series their own edits, also from the cache', () => {
  const values = ['a', 'a', 'b', 'a'];
  const samples = [{ value: 1, timestampMs: 1 }];
  const bytes = encode(
    'v1',
    values.map((value, id) => ({
      labels: toLabels([
        ['id', String(id)],
        ['v', value],
      ]),
      samples,
    })),
  );
  const relabeler = new Relabeler(edit);
  for (let pass = 0; pass < 2; pass++) {
    const { body = bytes } = expectOk(relabeler.relabel('v1', bytes));
    expect(readBack('v1', body).series.map(({ labels }) => labels.at(-1)?.[1])).toEqual(values);
  }
});
