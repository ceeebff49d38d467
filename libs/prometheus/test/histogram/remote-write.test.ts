import { describe, expect, test } from '@jest/globals';

import { CUSTOM_BUCKETS } from '../../src/histogram/float-histogram.ts';
import { fromMessage, type HistogramMessage, toMessage } from '../../src/histogram/remote-write.ts';
import { buckets, custom, exponential } from './histograms.ts';

/** The buckets hold 1 in (0.5, 1], 3 in (1, 2], 2 in (8, 16] and 4 in [−2, −1). */
const integer: HistogramMessage = {
  countInt: 12,
  sum: 7.5,
  schema: 0,
  zeroThreshold: 0.001,
  zeroCountInt: 2,
  positiveSpans: [
    { offset: 0, length: 2 },
    { offset: 2, length: 1 },
  ],
  positiveDeltas: [1, 2, -1],
  positiveCounts: [],
  negativeSpans: [{ offset: 1, length: 1 }],
  negativeDeltas: [4],
  negativeCounts: [],
  resetHint: 0,
  customValues: [],
};

const customBuckets: HistogramMessage = {
  ...integer,
  schema: CUSTOM_BUCKETS,
  zeroThreshold: 0,
  zeroCountInt: 0,
  countInt: 6,
  negativeSpans: [],
  negativeDeltas: [],
  customValues: [0.5, 1, 2, 4],
};

const expected = exponential({
  zeroThreshold: 0.001,
  zeroCount: 2,
  sum: 7.5,
  positive: { indexes: [0, 1, 4], counts: [1, 3, 2] },
  negative: buckets(1, 4),
});

describe('a message is decoded', () => {
  test('with integer counts, which are sent as deltas', () => {
    expect(fromMessage(integer)).toEqual({ ok: true, value: expected });
  });

  test('with float counts, and written back', () => {
    const message = toMessage(expected);
    expect(message).toMatchObject({ positiveSpans: integer.positiveSpans, positiveCounts: [1, 3, 2], countFloat: 12 });
    expect(fromMessage(message)).toEqual({ ok: true, value: expected });
  });

  test('with custom buckets', () => {
    const value = { ...custom([0.5, 1, 2, 4]), sum: 7.5, count: 6, positive: expected.positive };
    expect(fromMessage(customBuckets)).toEqual({ ok: true, value });
  });

  test('with a reserved schema, which is reduced', () => {
    const spans = [{ offset: 2 ** 30, length: 1 }];
    const message = { ...integer, schema: 40, countInt: 7, positiveSpans: spans, positiveDeltas: [1] };
    const index = 2 ** (30 - 32);
    expect(fromMessage(message)).toMatchObject({ value: { schema: 8, positive: { indexes: [Math.ceil(index)] } } });
  });

  test('with NaN observations, which are in no bucket', () => {
    expect(fromMessage({ ...integer, countInt: 13, sum: NaN })).toMatchObject({ ok: true, value: { count: 13 } });
  });

  test.each([
    [0, 'unknown'],
    [1, 'reset'],
    [2, 'unknown'],
    [3, 'gauge'],
  ])('with reset hint %i as %s, since "not reset" is unreliable after a failover', (resetHint, hint) => {
    expect(fromMessage({ ...integer, resetHint })).toMatchObject({ value: { resetHint: hint } });
  });
});

describe('a message is rejected', () => {
  test.each<[string, HistogramMessage]>([
    ['its spans do not match its buckets', { ...integer, positiveDeltas: [1, 2] }],
    ['its spans do not match its buckets', { ...integer, positiveSpans: [{ offset: 0, length: 4_000_000_000 }] }],
    [
      'its spans do not match its buckets',
      { ...integer, positiveSpans: [...integer.positiveSpans.slice(0, 1), { offset: -1, length: 1 }] },
    ],
    ['it has a negative count', { ...integer, positiveDeltas: [1, 2, -4] }],
    ['it has 13 observations but 12 in its buckets', { ...integer, countInt: 13 }],
    ['its schema -5 is not known', { ...integer, schema: -5 }],
    ['its zero threshold is not a positive number', { ...integer, zeroThreshold: NaN }],
    ['it has exponential buckets and custom bounds', { ...integer, customValues: [1] }],
    ['it has more buckets than custom bounds', { ...customBuckets, customValues: [1, 2, 3] }],
    ['its custom bounds are not finite and ascending', { ...customBuckets, customValues: [1, 2, 2, 3] }],
    ['its custom bounds are not finite and ascending', { ...customBuckets, customValues: [1, 2, 3, Infinity] }],
    [
      'it combines custom buckets with a zero bucket or negative buckets',
      { ...customBuckets, zeroCountInt: 1, countInt: 7 },
    ],
  ])('because %s', (error, message) => {
    expect(fromMessage(message)).toEqual({ ok: false, error });
  });
});
