import { describe, expect, test } from '@jest/globals';
import type { Value } from '@tandem/promql';
import { readHistogram } from '@tandem/promql/notation';
import { closeTo, numbersOf } from '@tandem/promql/test/close-to';
import { windowOf } from '@tandem/promql/test/window-of';
import {
  createWindow,
  type Point,
  pointsByTime,
  rangeFunctionOf,
  SampleStore,
  Summary,
  SUMMARY_FUNCTIONS,
} from '@tandem/promql/window';
import * as fc from 'fast-check';

import { ByteReader, ByteWriter } from '../src/parts/bytes.ts';
import { readChunk, replayChunk, writeChunk } from '../src/parts/chunk.ts';
import { readSummary, writeSummary } from '../src/parts/part-series.ts';
import { coverOf, sampleSpansOf, sealedUntil, SPAN_MS, spansOf, TOP_LEVEL } from '../src/parts/spans.ts';

const START_MS = 1_764_000_000_000;
const DAY = 86_400_000;

const integers = fc.oneof(fc.nat(50), fc.constantFrom(2 ** 50, -(2 ** 50), 2 ** 53, -0));
const floats = fc.oneof(fc.double(), integers);
const histograms = fc
  .tuple(fc.constantFrom('schema:0', 'schema:1', 'schema:-53 custom_values:[1 2]'), fc.nat(9), fc.nat(9))
  .map(([layout, a, b]) => readHistogram(`{{${layout} count:${a + b} sum:${a} buckets:[${a} ${b}]}}`));

function pointsOf(...kinds: readonly fc.Arbitrary<Value>[]): fc.Arbitrary<readonly Point[]> {
  const arrays = kinds.map((value) => fc.array(fc.tuple(fc.integer({ min: 1, max: 1e6 }), value), { maxLength: 30 }));
  return fc.oneof(...arrays).map((steps) => {
    let timeMs = START_MS;
    return steps.map(([stepMs, value]) => ({ timeMs: (timeMs += stepMs), value }));
  });
}

const anyPoints = pointsOf(integers, floats, histograms, fc.oneof(floats, histograms));

function storedSummaryOf(points: readonly Point[]): Summary {
  const writer = new ByteWriter();
  writeSummary(writer, new Summary().addWindow(windowOf(points), 'all'));
  const reader = new ByteReader(writer.written);
  const summary = readSummary(reader, new Summary());
  expect(reader.remaining).toBe(0);
  return summary;
}

describe('a chunk', () => {
  test('gives back exactly the samples in a left-open range, and whether a stale marker ends them', async () => {
    await fc.assert(
      fc.property(anyPoints, fc.array(fc.nat(30)), fc.nat(10), fc.nat(30), (all, staleIndexes, from, to) => {
        const stale = all.filter((_, index) => staleIndexes.includes(index));
        const writer = new ByteWriter();
        const samples = windowOf(all.filter((point) => !stale.includes(point)));
        writeChunk(
          writer,
          samples,
          stale.map(({ timeMs }) => timeMs),
        );
        const range = { fromMs: all[from - 1]?.timeMs ?? 0, toMs: all[to]?.timeMs ?? Infinity };
        const reader = new ByteReader(writer.written);
        const window = createWindow();
        readChunk(reader, range, window);
        const inRange = all.filter(({ timeMs }) => timeMs > range.fromMs && timeMs <= range.toMs);
        expect(pointsByTime(window)).toEqual(inRange.filter((point) => !stale.includes(point)));
        expect(window.ended).toBe(stale.some((point) => point === inRange.at(-1)));
        expect(reader.remaining).toBe(0);
      }),
    );
  });

  test('puts floats, histograms and stale markers back into a series in their order', async () => {
    await fc.assert(
      fc.property(anyPoints, fc.array(fc.nat(30)), (all, staleIndexes) => {
        const points = all.filter((_, index) => !staleIndexes.includes(index));
        const staleTimesMs = all.filter((point) => !points.includes(point)).map(({ timeMs }) => timeMs);
        const writer = new ByteWriter();
        writeChunk(writer, windowOf(points), staleTimesMs);
        const store = new SampleStore();
        store.open(0);
        replayChunk(new ByteReader(writer.written), store, 0);
        const range = { fromMs: 0, toMs: Infinity };
        const window = createWindow();
        store.read(0, range, window);
        expect([pointsByTime(window), store.staleTimes(0, range)]).toEqual([points, staleTimesMs]);
      }),
    );
  });
});

describe('a summary', () => {
  test('is read as it was written', async () => {
    await fc.assert(
      fc.property(anyPoints, (points) => {
        expect(storedSummaryOf(points)).toEqual(new Summary().addWindow(windowOf(points), 'all'));
      }),
    );
  });

  const small = fc.nat(50);
  const odd = fc.oneof({ weight: 6, arbitrary: small }, fc.constantFrom(NaN, Infinity, -Infinity));
  const tame = pointsOf(small, odd, histograms, fc.oneof(small, histograms));
  const cuts = fc.array(fc.nat(30), { minLength: 3, maxLength: 3 }).map((all) => all.toSorted((a, b) => a - b));

  /** Computes a function from all samples, and with two stored summaries in place of some. */
  function bothWays(name: string, points: readonly Point[], [from, cut, to]: readonly number[]): (Value | undefined)[] {
    const range = { fromMs: START_MS, toMs: (points.at(-1)?.timeMs ?? 0) + 1000 };
    const middle = storedSummaryOf(points.slice(from, cut)).join(storedSummaryOf(points.slice(cut, to)));
    const ends = { ...windowOf([...points.slice(0, from), ...points.slice(to)]), middle };
    const whole = { ...windowOf(points), middle: undefined };
    return [whole, middle.samples > 0 ? ends : whole].map((window) =>
      rangeFunctionOf(name)?.(window, range, 60, range.toMs + 5000),
    );
  }

  const FITTED = ['deriv', 'predict_linear'];
  const numbers = (value: Value | undefined) => numbersOf(value === undefined ? [] : [['', value]]);

  test.each([...SUMMARY_FUNCTIONS.keys()].filter((name) => !FITTED.includes(name)))(
    'stands in for its samples in %s',
    async (name) => {
      await fc.assert(
        fc.property(tame, cuts, (points, at) => {
          const [wanted, actual] = bothWays(name, points, at);
          expect(closeTo(numbers(actual), numbers(wanted))).toEqual(numbers(wanted));
        }),
      );
    },
  );

  test('fits a line through large values without losing digits', async () => {
    await fc.assert(
      fc.property(pointsOf(small), cuts, (points, at) => {
        fc.pre(points.length > (at[0] ?? 0) + 1 && at[0] !== at[2]);
        const line = points.map(({ timeMs }) => ({ timeMs, value: 1e15 + 3 * (timeMs - START_MS) }));
        expect(closeTo(numbers(bothWays('deriv', line, at)[1]), { '': 3000 })).toEqual({ '': 3000 });
      }),
    );
  });

  test('cannot average values whose sum overflows, although their samples can', () => {
    const points = [1e308, 1.5e308, 1e308, 1.5e308].map((value, at) => ({ timeMs: START_MS + at + 1, value }));
    const [ofSamples, ofSummary] = bothWays('avg_over_time', points, [1, 2, 3]);
    expect(Number(ofSamples) / 1.25e308).toBeCloseTo(1, 12);
    expect(ofSummary).toBe(Infinity);
  });
});

describe('spans', () => {
  test('tile a range with at most 14 per level below the top', async () => {
    await fc.assert(
      fc.property(fc.nat(1e6), fc.nat(3000), (first, count) => {
        const range = { fromMs: first * SPAN_MS, toMs: (first + count) * SPAN_MS };
        const spans = spansOf(range, TOP_LEVEL);
        expect([...spans.map(({ fromMs }) => fromMs), range.toMs]).toEqual([
          range.fromMs,
          ...spans.map(({ toMs }) => toMs),
        ]);
        expect(spans.filter(({ fromMs, toMs }) => fromMs % (toMs - fromMs) !== 0)).toEqual([]);
        for (let level = 0; level < TOP_LEVEL; level++) {
          expect(spans.filter((span) => span.level === level).length).toBeLessThanOrEqual(14);
        }
      }),
    );
  });

  const upTo = (mostMs: number) =>
    fc.oneof(
      fc.nat(mostMs),
      fc.nat(8).map((spans) => spans * SPAN_MS),
    );

  test('of a cover hold each sealed moment of its window once, and summarise nothing outside it', async () => {
    await fc.assert(
      fc.property(upTo(20 * DAY), upTo(DAY / 8), fc.boolean(), upTo(DAY), (length, offsetMs, isSummarised, afterMs) => {
        const timeMs = START_MS + afterMs;
        const rangeMs = length + SPAN_MS;
        const fromMs = timeMs - offsetMs - rangeMs;
        const toMs = Math.min(timeMs - offsetMs, sealedUntil(timeMs));
        const cover = coverOf({ rangeMs, offsetMs, isSummarised }, timeMs);
        const summarised = spansOf(cover.middle, TOP_LEVEL);
        expect(summarised.filter((span) => !isSummarised || span.fromMs < fromMs || span.toMs > toMs)).toEqual([]);
        let reachedMs = fromMs;
        for (const span of [...sampleSpansOf(cover), ...summarised].sort((a, b) => a.fromMs - b.fromMs)) {
          expect(Math.max(span.fromMs, fromMs)).toBe(reachedMs);
          reachedMs = span.toMs;
        }
        expect(reachedMs).toBeGreaterThanOrEqual(toMs);
        expect(reachedMs).toBeLessThanOrEqual(Math.max(fromMs, sealedUntil(timeMs)));
        expect(sampleSpansOf(cover).length).toBeLessThanOrEqual(isSummarised ? 2 : rangeMs / SPAN_MS + 2);
      }),
    );
  });
});
