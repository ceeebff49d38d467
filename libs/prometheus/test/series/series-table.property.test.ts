import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';

import type { SampleList } from '../../src/series/sample-list.ts';
import { SeriesTable } from '../../src/series/series-table.ts';
import { STALE_MARKER_HIGH, STALE_MARKER_LOW } from '../../src/series/stale-marker.ts';

const half = fc.oneof(fc.integer({ min: -3, max: 3 }), fc.integer());
const advance = fc.record({ high: half, low: half, timestampMs: fc.integer({ min: -20, max: 20 }) });
const step = fc.oneof(
  { weight: 40, arbitrary: advance },
  { weight: 1, arbitrary: fc.record({ beforeMs: fc.integer({ min: -20, max: 20 }) }) },
);

/** A reference implementation backed by a Map. */
class Model {
  readonly newest = new Map<string, number>();

  static key(high: number, low: number): string {
    return `${high} ${low}`;
  }

  advance(high: number, low: number, timestampMs: number): boolean {
    const key = Model.key(high, low);
    const known = this.newest.get(key);
    if (known !== undefined && timestampMs <= known) return false;
    this.newest.set(key, timestampMs);
    return true;
  }

  prune(beforeMs: number): number {
    const old = [...this.newest].filter(([, timestampMs]) => timestampMs < beforeMs);
    for (const [key] of old) this.newest.delete(key);
    return old.length;
  }
}

interface ListedSample {
  readonly high: number;
  readonly timestampMs: number;
  readonly value: number | 'stale';
}

function listOf(samples: readonly ListedSample[]): SampleList {
  const { length } = samples;
  const doubles = new Float64Array(3 * (1 + length));
  const list = { doubles, words: new Int32Array(doubles.buffer), from: 1, length, valuesFrom: 2 * (1 + length) };
  for (const [i, { high, timestampMs, value }] of samples.entries()) {
    list.words.set([high, ~high], (1 + i) * 4);
    doubles[(1 + i) * 2 + 1] = timestampMs;
    if (value === 'stale') list.words.set([STALE_MARKER_LOW, STALE_MARKER_HIGH], 2 * (list.valuesFrom + i));
    else doubles[list.valuesFrom + i] = value;
  }
  return list;
}

function rowsOf(table: SeriesTable): string {
  const facts = (row: number): readonly unknown[] => [
    [table.high(row), table.lastMs(row), table.value(row), table.hasEnded(row), table.source(row)],
    [table.seenMs(row), table.intervalMs(row), table.oldestMs(row)],
  ];
  return Array.from({ length: table.size }, (_, row) => facts(row).join()).join('\n');
}

describe('a series table', () => {
  it('behaves like a Map through growth and pruning', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 400 }), (steps) => {
        const table = new SeriesTable({ capacity: 1 });
        const model = new Model();
        const take = (of: SeriesTable | Model, s: typeof step extends fc.Arbitrary<infer T> ? T : never): unknown =>
          'beforeMs' in s ? of.prune(s.beforeMs) : of.advance(s.high, s.low, s.timestampMs);
        for (const s of steps) expect(take(table, s)).toBe(take(model, s));
        const held = new Map<string, number>();
        for (let row = 0; row < table.size; row++) held.set(`${table.high(row)} ${table.low(row)}`, table.lastMs(row));
        expect(held).toEqual(model.newest);
        expect(table.size).toBe(held.size);
        for (const [key, timestampMs] of held) {
          const [high = 0, low = 0] = key.split(' ').map(Number);
          expect(table.get(high, low)).toBe(timestampMs);
        }
      }),
    );
  });

  it('records a batch like individual samples, in whatever order its series come', async () => {
    const series = 150;
    const stepMs = fc.constantFrom(15_000, 15_000, 15_000, 0, -15_000, -7000, 2 ** 30, 2 ** 30 - 1);
    const value = fc.constantFrom<ListedSample['value']>(0, 7, NaN, 'stale');
    const odd = fc.array(fc.record({ at: fc.nat(series - 1), high: fc.nat(series), shiftMs: stepMs, value }), {
      maxLength: 3,
    });
    const scrape = fc.record({ stepMs, source: fc.constantFrom(1, 1, 1, 2), isReversed: fc.boolean(), odd });
    await fc.assert(
      fc.property(fc.array(scrape, { maxLength: 12 }), (scrapes) => {
        const single = new SeriesTable({ capacity: 1 });
        const batched = new SeriesTable({ capacity: 1 });
        let nowMs = 0;
        for (const { stepMs, source, isReversed, odd } of scrapes) {
          nowMs += stepMs;
          for (const table of [single, batched]) table.setSource(source, nowMs + 2000);
          const samples = Array.from({ length: series }, (_, i): ListedSample => {
            const { high = isReversed ? series - i : i, shiftMs = 0, value = i } = odd.find(({ at }) => at === i) ?? {};
            return { high, timestampMs: nowMs + shiftMs, value };
          });
          for (const { high, timestampMs, value } of samples) {
            single.record(single.rowOf(high, ~high), timestampMs, value === 'stale' ? NaN : value, value === 'stale');
          }
          batched.recordAll(listOf(samples));
          expect(rowsOf(batched)).toBe(rowsOf(single));
        }
      }),
    );
  });

  it('stops a batch exactly at the samples that follow a hole', async () => {
    const distances = fc.array(fc.constantFrom(1000, 14_000, 15_000, 22_500, 30_000, 600_000, 700_000), {
      maxLength: 9,
    });
    await fc.assert(
      fc.property(distances, (all) => {
        const table = new SeriesTable();
        const row = table.rowOf(1, ~1);
        table.record(row, 0);
        for (const distanceMs of all) {
          const timestampMs = table.lastMs(row) + distanceMs;
          const isOnTime = distanceMs <= 1.5 * table.intervalMs(row);
          expect(table.continueAll(listOf([{ high: 1, timestampMs, value: 0 }]), 0, 1, true)).toBe(Number(isOnTime));
          table.record(row, timestampMs);
        }
      }),
    );
  });

  it('records nothing beyond the range that it is given, whatever batch came before', () => {
    const table = new SeriesTable();
    const scrapeAt = (timestampMs: number) => listOf([1, 2, 3, 4].map((high) => ({ high, timestampMs, value: 0 })));
    for (const timestampMs of [1000, 2000, 3000, 4000, 5000]) table.recordAll(scrapeAt(timestampMs));
    const next = scrapeAt(6000);
    table.record(table.rowOf(1, ~1), 6000);
    expect(table.continueAll(next, 1, 2, true)).toBe(2);
    expect([1, 2, 3, 4].map((high) => table.get(high, ~high))).toEqual([6000, 6000, 5000, 5000]);
  });
});
