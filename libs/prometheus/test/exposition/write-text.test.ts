import { describe, expect, test } from '@jest/globals';

import { negotiateFormat } from '../../src/exposition/negotiate-format.ts';
import type { FamilyHead, WrittenSample } from '../../src/exposition/writer.ts';
import { CUSTOM } from './histograms.ts';

type Family = Partial<FamilyHead> & { readonly samples?: readonly Partial<WrittenSample>[] };

/** Writes families and returns the output lines. */
function linesOf(families: readonly Family[], escaping = 'underscores'): readonly string[] {
  const writer = negotiateFormat(`text/plain;escaping=${escaping}`).createWriter();
  for (const { samples = [{}], ...head } of families) {
    writer.family({ name: 'm', type: 'untyped', ...head });
    for (const sample of samples) writer.sample({ labels: [], value: 1, timestampMs: 5, ...sample });
  }
  const text = new TextDecoder().decode(writer.finish());
  return text.split('\n').slice(0, -1);
}

describe('the text format', () => {
  test('writes a family’s metadata before its timestamped samples', () => {
    const requests = { name: 'requests', type: 'counter', help: 'of all\njobs \\ "all"' } as const;
    expect(linesOf([requests, { name: 'up', type: 'gauge', samples: [{ value: 0 }, { value: 1 }] }])).toEqual([
      String.raw`# HELP requests of all\njobs \\ "all"`,
      '# TYPE requests counter',
      'requests 1 5',
      '# TYPE up gauge',
      'up 0 5',
      'up 1 5',
    ]);
  });

  test('keeps label order and empty labels', () => {
    const labels = [
      { name: 'b', value: 'a "b"\n\\' },
      { name: 'a', value: '' },
    ];
    expect(linesOf([{ samples: [{ labels }] }])[1]).toBe(String.raw`m{b="a \"b\"\n\\",a=""} 1 5`);
  });

  test.each([
    [0, '0'],
    [-0, '0'],
    [-1.5, '-1.5'],
    [999_999, '999999'],
    [1_000_000, '1e+06'],
    [123_456_789.5, '1.234567895e+08'],
    [0.0001, '0.0001'],
    [0.000_012, '1.2e-05'],
    [5e-324, '5e-324'],
    [NaN, 'NaN'],
    [Infinity, '+Inf'],
    [-Infinity, '-Inf'],
  ])('writes the number %p as Go does', (value, text) => {
    expect(linesOf([{ samples: [{ value }] }])[1]).toBe(`m ${text} 5`);
  });

  test('writes custom buckets as a classic histogram', () => {
    const samples = [{ labels: [{ name: 'job', value: 'a' }], value: CUSTOM }];
    expect(linesOf([{ type: 'histogram', samples }])).toEqual([
      '# TYPE m histogram',
      'm_bucket{job="a",le="0.5"} 4 5',
      'm_bucket{job="a",le="1"} 4 5',
      'm_bucket{job="a",le="2.5"} 9 5',
      'm_bucket{job="a",le="+Inf"} 10 5',
      'm_sum{job="a"} 12.75 5',
      'm_count{job="a"} 10 5',
    ]);
  });

  test.each([
    ['underscores', '# TYPE a_b__1_c gauge', 'a_b__1_c{_d_e="x"} 1 5'],
    ['allow-utf-8', '# TYPE "a.b_ü1 c" gauge', '{"a.b_ü1 c","1d.e"="x"} 1 5'],
    ['dots', '# TYPE a_dot_b____1__c gauge', 'a_dot_b____1__c{__d_dot_e="x"} 1 5'],
    ['values', '# TYPE U__a_2e_b___fc_1_20_c gauge', 'U__a_2e_b___fc_1_20_c{U___31_d_2e_e="x"} 1 5'],
  ])('writes names in UTF-8 with escaping=%s', (escaping, type, line) => {
    const samples = [{ labels: [{ name: '1d.e', value: 'x' }] }];
    expect(linesOf([{ name: 'a.b_ü1 c', type: 'gauge', samples }], escaping)).toEqual([type, line]);
  });

  test('is empty without families', () => {
    expect(linesOf([])).toEqual([]);
  });
});
