import { describe, expect, test } from '@jest/globals';
import { SeriesTable } from '@tandem/prometheus/series';

import { EmittedTargets } from '../../src/output/emitted-targets.ts';
import { BodySamples } from '../../src/output/body-samples.ts';
import { SeriesIndex } from '../../src/output/series-index.ts';

const HOUR = 3_600_000;

describe('SeriesIndex', () => {
  test('uses the shared floor for a key until it has been looked up', () => {
    const index = new SeriesIndex(1000);
    expect(index.floorMs('k')).toBe(1000);
    index.replace('k', new EmittedTargets(new SeriesTable()), 200);
    expect([index.floorMs('k'), index.floorMs('other')]).toEqual([200, 1000]);
  });

  test('keeps the series of different keys separate', () => {
    const index = new SeriesIndex(-Infinity);
    expect(index.table('a').advance(1, 2, 10)).toBe(true);
    expect(index.table('b').advance(1, 2, 10)).toBe(true);
    expect(index.table('a').advance(1, 2, 10)).toBe(false);
    expect(index.size).toBe(2);
    expect(index.memoryBytes).toBeGreaterThan(0);
  });

  test('evicts idle keys and raises the floor', () => {
    const index = new SeriesIndex(-Infinity);
    for (const [key, heardMs] of [
      ['gone', 10 * HOUR],
      ['kept', 10 * HOUR + 1],
    ] as const) {
      index.touch(key, heardMs);
      index.table(key).advance(1, 2, 5000);
      index.advanced(key, 5000);
    }
    index.touch('metadata', 10 * HOUR);
    const bytes = index.memoryBytes;
    index.sweep(11 * HOUR, HOUR);
    expect([index.floorMs('gone'), index.floorMs('kept'), index.size]).toEqual([5000, -Infinity, 1]);
    expect(index.memoryBytes).toBe(bytes / 3);
  });

  test('uses little memory for a key with few series', () => {
    const index = new SeriesIndex(-Infinity);
    for (let i = 0; i < 1000; i++) index.table(`k${i}`).advance(i, 1, 1000);
    expect(index.memoryBytes).toBeLessThan(1000 * 300);
  });

  test('evicts idle series from a large table and raises its floor', () => {
    const index = new SeriesIndex(-Infinity);
    const table = index.table('k');
    for (let i = 0; i < 15_000; i++) table.advance(i, 1, 1000);
    index.advanced('k', 1000);
    index.prune('k');
    expect(index.floorMs('k')).toBe(-Infinity);
    for (let i = 0; i < 10_000; i++) table.advance(i, 2, 3 * HOUR);
    index.advanced('k', 3 * HOUR);
    const targets = index.targets('k');
    const samples = new BodySamples(table.size);
    const rows = Array.from({ length: table.size }, (_, row) => row);
    samples.words.set(rows.flatMap((row) => [table.high(row), table.low(row), 0, 0]));
    targets.noteBody(samples, { keys: rows.map((row) => (row < 5 ? 0 : 1 + (row % 2))), counts: rows.map(() => 1) });
    index.prune('k');
    expect([...targets.all.keys()].sort()).toEqual([1, 2]);
    const kept = targets.rowsOf(2);
    expect(new Set(kept.map((row) => table.high(row) % 2))).toEqual(new Set([1]));
    expect(kept).toHaveLength(5000);
    expect(index.size).toBe(10_000);
    expect(index.floorMs('k')).toBe(2 * HOUR - 1);
    expect(index.table('k').get(5, 2)).toBe(3 * HOUR);
  });
});

describe('half an hour after an explosion', () => {
  /** One series goes on, and each of its records asks about the time that `askedMs` returns. */
  function indexAfter(askedMs: (nowMs: number) => number): SeriesIndex {
    const index = new SeriesIndex(-Infinity);
    for (let id = 0; id < 30_000; id++) index.table('k').advance(id, 7 * id, HOUR);
    for (let nowMs = HOUR; nowMs <= 1.5 * HOUR; nowMs += 60_000) {
      index.touch('k', nowMs);
      index.prune('k');
      expect(index.covers('k', askedMs(nowMs))).toBe(true);
      index.table('k').advance(0, 0, nowMs);
      index.advanced('k', nowMs);
    }
    return index;
  }

  test('its series are forgotten, and a repeat of them has to be looked up', () => {
    const index = indexAfter((nowMs) => nowMs);
    expect([index.size, index.covers('k', HOUR)]).toEqual([1, false]);
  });

  test('they stay while samples of their time come, which would have them read again', () => {
    expect(indexAfter((nowMs) => nowMs - HOUR / 2).size).toBe(30_000);
  });
});
