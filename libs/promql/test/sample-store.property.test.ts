import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { SampleStore } from '../src/window/sample-store.ts';
import { createSamples, type WindowSamples } from '../src/window/samples.ts';

interface Sample {
  readonly timeMs: number;
  /** `undefined` stands for a stale marker. */
  readonly value: number | undefined;
}

/** Gaps between samples, both typical and too long for one block. */
const steps = fc.oneof(
  { weight: 8, arbitrary: fc.integer({ min: 1, max: 60_000 }) },
  fc.integer({ min: 60_000, max: 1e9 }),
);
const counters = fc.integer({ min: 0, max: 1000 }).map((value) => 1e12 + value);
const anything = fc.oneof(fc.double(), fc.constantFrom(0, -0, NaN, Infinity, -Infinity));
const values = fc.oneof({ weight: 6, arbitrary: counters }, anything, fc.constant(undefined));
const series = fc.array(fc.record({ step: steps, value: values }), { maxLength: 60 }).map((samples): Sample[] => {
  let timeMs = 1_764_000_000_000;
  return samples.map(({ step, value }) => ({ timeMs: (timeMs += step), value }));
});

/** Adds samples round-robin so that blocks interleave, and checks that duplicates are rejected. */
function fill(store: SampleStore, all: readonly (readonly Sample[])[]): void {
  for (const number of all.keys()) store.open(number);
  const turns = Math.max(...all.map(({ length }) => length));
  for (let turn = 0; turn < turns; turn++) {
    for (const [number, samples] of all.entries()) {
      const sample = samples[turn];
      if (sample === undefined) continue;
      const { timeMs, value } = sample;
      expect(value === undefined ? store.addStaleMarker(number, timeMs) : store.add(number, timeMs, value)).toBe(true);
      expect(store.add(number, timeMs, 1)).toBe(false);
    }
  }
}

function read(store: SampleStore, number: number, range: { fromMs: number; toMs: number }): readonly Sample[] {
  const window: WindowSamples = {
    floats: createSamples(),
    histograms: { length: 0, points: [] },
    ended: false,
    activeSinceMs: Infinity,
  };
  store.read(number, range, window);
  const { length, times, values: found } = window.floats;
  return Array.from({ length }, (_, index) => ({ timeMs: times[index] ?? 0, value: found[index] }));
}

describe('stored samples', () => {
  test('are read back bit for bit over any range', async () => {
    await fc.assert(
      fc.property(fc.array(series, { minLength: 1, maxLength: 4 }), fc.nat(60), fc.nat(60), (all, from, to) => {
        const store = new SampleStore();
        fill(store, all);
        for (const [number, samples] of all.entries()) {
          const range = { fromMs: samples[from]?.timeMs ?? 0, toMs: samples[to]?.timeMs ?? Infinity };
          const wanted = samples.filter(({ timeMs }) => timeMs > range.fromMs && timeMs <= range.toMs);
          expect(read(store, number, range)).toEqual(wanted.filter(({ value }) => value !== undefined));
        }
      }),
    );
  });

  test('survive when older blocks are freed and reused', async () => {
    await fc.assert(
      fc.property(series, series, fc.nat(60), (first, second, dropped) => {
        const store = new SampleStore();
        const range = { fromMs: first[dropped]?.timeMs ?? 0, toMs: Infinity };
        for (const number of [0, 1]) store.open(number);
        for (const { timeMs, value } of first) store.add(0, timeMs, value ?? 0);
        store.dropBefore(0, range.fromMs);
        for (const { timeMs, value } of second) store.add(1, timeMs, value ?? 0);

        const kept = first.filter(({ timeMs }) => timeMs > range.fromMs);
        expect(read(store, 0, range)).toEqual(kept.map(({ timeMs, value }) => ({ timeMs, value: value ?? 0 })));
        expect(read(store, 1, { fromMs: 0, toMs: Infinity })).toHaveLength(second.length);
      }),
    );
  });
});
