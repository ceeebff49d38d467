import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';

import { SeriesTable } from '../../src/series/series-table.ts';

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

describe('a series table', () => {
  it('behaves like a Map through growth and pruning', () => {
    fc.assert(
      fc.property(fc.array(step, { maxLength: 400 }), (steps) => {
        const table = new SeriesTable({ capacity: 1 });
        const model = new Model();
        const take = (of: SeriesTable | Model, s: typeof step extends fc.Arbitrary<infer T> ? T : never): unknown =>
          'beforeMs' in s ? of.prune(s.beforeMs) : of.advance(s.high, s.low, s.timestampMs);
        for (const s of steps) expect(take(table, s)).toBe(take(model, s));
        const held = new Map<string, number>();
        table.forEach((high, low, timestampMs) => held.set(`${high} ${low}`, timestampMs));
        expect(held).toEqual(model.newest);
        expect(table.size).toBe(held.size);
        for (const [key, timestampMs] of held) {
          const [high = 0, low = 0] = key.split(' ').map(Number);
          expect(table.get(high, low)).toBe(timestampMs);
        }
      }),
    );
  });

  it('classifies scrapes that repeat their order like individual samples', () => {
    const series = 150;
    const stepMs = fc.constantFrom(15_000, 15_000, 15_000, 0, -15_000, -7000, 2 ** 32, 2 ** 32 - 1);
    const odd = fc.array(fc.record({ at: fc.nat(series - 1), high: fc.nat(series), shiftMs: stepMs }), {
      maxLength: 3,
    });
    const scrapes = fc.array(fc.record({ stepMs, epoch: fc.constantFrom(1, 1, 1, 2), odd }), { maxLength: 12 });
    fc.assert(
      fc.property(scrapes, (all) => {
        const [single, batched] = [new SeriesTable({ capacity: 1 }), new SeriesTable({ capacity: 1 })];
        const buffer = new ArrayBuffer((1 + series) * 16);
        const list = { words: new Int32Array(buffer), doubles: new Float64Array(buffer), from: 1, length: series };
        let nowMs = 0;
        for (const scrape of all) {
          nowMs += scrape.stepMs;
          for (const table of [single, batched]) table.setEpoch(scrape.epoch);
          const orders = Array.from({ length: series }, (_, i) => {
            const { high = i, shiftMs = 0 } = scrape.odd.find(({ at }) => at === i) ?? {};
            list.words.set([high >> 1, high & 1], (1 + i) * 4);
            list.doubles[(1 + i) * 2 + 1] = nowMs + shiftMs;
            return single.classify(high >> 1, high & 1, nowMs + shiftMs);
          });
          const reported = new Array<string>(series).fill('newer');
          batched.classifyAll(list, (index, order) => (reported[index] = order));
          expect(reported).toEqual(orders);
          expect(batched.distances(series)).toEqual(single.distances(series));
        }
      }),
    );
  });

  it('classifies and records a batch like individual samples', () => {
    const samples = fc.array(fc.record({ high: half, low: half, timestampMs: fc.integer({ min: -20, max: 20 }) }), {
      maxLength: 300,
    });
    fc.assert(
      fc.property(samples, fc.nat(3), (all, from) => {
        const buffer = new ArrayBuffer((from + all.length) * 16);
        const list = {
          words: new Int32Array(buffer),
          doubles: new Float64Array(buffer),
          from,
          length: all.length,
        };
        for (const [i, { high, low, timestampMs }] of all.entries()) {
          list.words.set([high, low], (from + i) * 4);
          list.doubles[(from + i) * 2 + 1] = timestampMs;
        }
        const [one, other, noted, notedToo] = Array.from({ length: 4 }, () => new SeriesTable({ capacity: 1 }));
        const orders = all.map(({ high, low, timestampMs }) => one?.classify(high, low, timestampMs));
        const reported = new Map<number, string>();
        other?.classifyAll(list, (index, order) => reported.set(index, order));
        expect(all.map((_, i) => reported.get(i) ?? 'newer')).toEqual(orders);
        for (const { high, low, timestampMs } of all) noted?.record(high, low, timestampMs);
        notedToo?.recordAll(list);
        for (const { high, low, timestampMs } of all) {
          expect(notedToo?.classify(high, low, timestampMs - 1)).toBe(noted?.classify(high, low, timestampMs - 1));
        }
      }),
    );
  });
});
