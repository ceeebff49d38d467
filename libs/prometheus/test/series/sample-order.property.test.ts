import { describe, expect, test } from '@jest/globals';
import { testRuns } from '@tandem/testing';
import * as fc from 'fast-check';

import { type SampleOrder, SeriesTable } from '../../src/series/series-table.ts';

const MAX_DISTANCE_MS = 0x3fffffff;

/** An accepted sample. */
interface Passed {
  readonly timestampMs: number;
  readonly epoch: number;
}

/** Generates the samples of one series, with non-decreasing epochs. */
const arrivals = (times: fc.Arbitrary<number>): fc.Arbitrary<readonly Passed[]> =>
  fc
    .array(fc.record({ timestampMs: times, next: fc.boolean() }), { maxLength: 40 })
    .map((steps) => steps.map(({ timestampMs }, i) => ({ timestampMs, epoch: epochAt(steps, i) })));

function epochAt(steps: readonly { readonly next: boolean }[], until: number): number {
  return 1 + steps.slice(0, until + 1).filter(({ next }, i) => next && i % 4 === 3).length;
}

const near = fc.integer({ min: -15, max: 15 });

/** A reference model that classifies a sample against the full history of accepted samples. */
function orderOf(passed: readonly Passed[], { timestampMs, epoch }: Passed): SampleOrder {
  const newest = Math.max(-Infinity, ...passed.map((one) => one.timestampMs));
  if (timestampMs > newest) return 'newer';
  const last = passed.at(-1);
  if (last?.epoch !== epoch) return 'repeat';
  const own = passed.filter((one) => one.epoch === epoch).map((one) => one.timestampMs);
  const newestFour = own.toSorted((a, b) => b - a).slice(0, 4);
  if (newestFour.includes(timestampMs)) return 'repeat';
  const isBounded = newestFour.length === 4 || own.length < passed.length;
  return isBounded && timestampMs < Math.min(...newestFour) ? 'repeat' : 'out-of-order';
}

/** Feeds samples to a table. `isPassed` decides which out-of-order samples are accepted. */
function run(samples: readonly Passed[], isPassed: (n: number) => boolean) {
  const table = new SeriesTable({ capacity: 0 });
  const passed: Passed[] = [];
  const verdicts = samples.map((sample, n) => {
    const { timestampMs, epoch } = sample;
    table.setSource(epoch);
    const expected = orderOf(passed, sample);
    const order = table.orderOf(table.rowOf(1, 2), timestampMs);
    if (order === 'newer' || (order === 'out-of-order' && isPassed(n))) {
      table.record(table.rowOf(1, 2), timestampMs);
      passed.push(sample);
    }
    return { order, expected };
  });
  return { verdicts, passed };
}

describe('sample order', () => {
  test('samples are classified like in the reference model', async () => {
    await fc.assert(
      fc.property(arrivals(near), fc.boolean(), (samples, allowed) => {
        const { verdicts } = run(samples, () => allowed);
        expect(verdicts.map(({ order }) => order)).toEqual(verdicts.map(({ expected }) => expected));
      }),
      { numRuns: testRuns(800) },
    );
  });

  test('no sample is accepted twice', async () => {
    await fc.assert(
      fc.property(arrivals(near), (samples) => {
        const { passed } = run(samples, () => true);
        expect(new Set(passed.map(({ timestampMs }) => timestampMs)).size).toBe(passed.length);
      }),
    );
  });

  test('a table rebuilt from a suffix of the history agrees on samples newer than the omitted prefix', async () => {
    const probes = Array.from({ length: 41 }, (_, i) => i - 20);
    await fc.assert(
      fc.property(arrivals(near), fc.array(fc.boolean()), fc.nat({ max: 40 }), (samples, allowed, cut) => {
        const { passed } = run(samples, (n) => allowed[n] ?? true);
        const from = Math.min(cut, passed.length);
        const floorMs = Math.max(-Infinity, ...passed.slice(0, from).map(({ timestampMs }) => timestampMs));
        const epoch = passed.at(-1)?.epoch ?? 1;
        const tableOf = (since: number): SeriesTable => {
          const table = new SeriesTable({ capacity: 0 });
          for (const one of passed.slice(since)) {
            table.setSource(one.epoch);
            table.record(table.rowOf(1, 2), one.timestampMs);
          }
          return table;
        };
        // Only the sample before a boundary shows that there is one.
        const startsSource = from > 0 && passed[from - 1]?.epoch !== epoch && passed[from]?.epoch === epoch;
        const knownMs = startsSource ? Math.max(floorMs, passed[from]?.timestampMs ?? floorMs) : floorMs;
        for (const probe of probes.filter((timestampMs) => timestampMs > knownMs)) {
          for (const asked of [epoch, epoch + 1]) {
            const verdicts = [tableOf(0), tableOf(from)].map((table) => {
              table.setSource(asked);
              return table.orderOf(table.rowOf(1, 2), probe);
            });
            expect(verdicts[1]).toBe(verdicts[0]);
          }
        }
      }),
      { numRuns: testRuns(800) },
    );
  });

  test('a sample more than 12 days back never counts as out of order', () => {
    const table = new SeriesTable();
    table.advance(1, 2, 0);
    table.advance(1, 2, MAX_DISTANCE_MS);
    expect([table.orderOf(table.rowOf(1, 2), 0), table.orderOf(table.rowOf(1, 2), 1)]).toEqual([
      'repeat',
      'out-of-order',
    ]);
    table.advance(1, 2, 2 * MAX_DISTANCE_MS + 1);
    expect(table.orderOf(table.rowOf(1, 2), MAX_DISTANCE_MS)).toBe('repeat');
    expect(table.orderOf(table.rowOf(1, 2), MAX_DISTANCE_MS + 1)).toBe('out-of-order');
    table.record(table.rowOf(1, 2), MAX_DISTANCE_MS + 1);
    expect(table.orderOf(table.rowOf(1, 2), MAX_DISTANCE_MS + 1)).toBe('repeat');
    table.record(table.rowOf(1, 2), MAX_DISTANCE_MS + 700_000_000);
    expect(table.orderOf(table.rowOf(1, 2), MAX_DISTANCE_MS + 700_000_000)).toBe('repeat');
    expect(table.orderOf(table.rowOf(1, 2), MAX_DISTANCE_MS + 1)).toBe('repeat');
    expect(table.orderOf(table.rowOf(1, 2), MAX_DISTANCE_MS + 2)).toBe('out-of-order');
  });

  test('timestamps survive when the table grows', () => {
    const table = new SeriesTable({ capacity: 0 });
    table.setSource(3);
    for (let i = 0; i < 1000; i++) for (const at of [10, 40, 30]) table.record(table.rowOf(i, i), at);
    expect([10, 20, 30, 35, 40].map((at) => table.orderOf(table.rowOf(7, 7), at))).toEqual([
      'repeat',
      'out-of-order',
      'repeat',
      'out-of-order',
      'repeat',
    ]);
    table.setSource(4);
    expect(table.orderOf(table.rowOf(7, 7), 20)).toBe('repeat');
  });
});
