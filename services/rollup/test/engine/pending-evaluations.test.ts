import { describe, expect, test } from '@jest/globals';

import { PendingEvaluations, type Progress, type RecordedBefore } from '../../src/engine/index.ts';

const PATIENCE = { waitMs: 100, most: 3 };
const NOTHING: RecordedBefore = { recordedMs: -Infinity, pastMs: 0 };

/** Feeds in empty partials by source and time, and describes the result as text. */
class Place {
  readonly pending: PendingEvaluations;
  #position = 0;

  constructor(before = NOTHING, sources = 2) {
    this.pending = new PendingEvaluations(sources, PATIENCE, before);
  }

  take(source: number, timeMs: number, { appendedMs = 0, isOpen = false } = {}): string {
    const place = { position: this.#position++, appendedMs };
    return inWords(this.pending.take({ source, timeMs, isOpen, tenants: new Map() }, place));
  }
}

function inWords({ complete, leftOut }: Progress): string {
  return [...complete.map(({ timeMs }) => String(timeMs)), ...(leftOut > 0 ? [`${leftOut} left out`] : [])].join();
}

describe('an evaluation', () => {
  test("completes exactly once, when every source has sent all its partials", () => {
    const place = new Place();
    expect(place.take(0, 10)).toBe('');
    expect(place.take(1, 10, { isOpen: true })).toBe('');
    expect(place.take(1, 10)).toBe('10');
    expect([place.take(0, 10), place.take(1, 10)]).toEqual(['', '']);
  });

  test("is skipped if a source started after it", () => {
    const place = new Place();
    place.take(0, 10);
    place.take(0, 20);
    expect(place.take(1, 20)).toBe('20,1 left out');
  });

  test("times out in log time, however fast a backlog is read", () => {
    const place = new Place();
    place.take(0, 10, { appendedMs: 1000 });
    expect(place.take(0, 20, { appendedMs: 1100 })).toBe('');
    expect(place.take(0, 30, { appendedMs: 1101 })).toBe('1 left out');
    expect(place.take(1, 20, { appendedMs: 1101 })).toBe('20');
  });

  test("is skipped, oldest first, if too many are waiting", () => {
    const place = new Place();
    for (const timeMs of [10, 20, 30]) expect(place.take(0, timeMs)).toBe('');
    expect(place.take(0, 40)).toBe('1 left out');
    expect(place.take(1, 20)).toBe('20');
  });
});

describe("the replay for the next owner", () => {
  test("covers the last evaluation and the pending ones", () => {
    const place = new Place();
    expect(place.pending.from).toBeUndefined();
    for (const timeMs of [10, 20]) for (const source of [0, 1]) place.take(source, timeMs);
    expect(place.pending.from).toBe(2);
    place.take(0, 30);
    expect(place.pending.from).toBe(2);
  });

  test("covers the history that later evaluations read", () => {
    const place = new Place({ recordedMs: 30, pastMs: 15 });
    const given = [10, 15, 20, 30, 40].map((timeMs) => [place.take(0, timeMs), place.take(1, timeMs)][1]);
    expect(given).toEqual(['', '15', '20', '30', '40']);
    // Only 30 and 40 are needed, and each earlier evaluation took two records.
    expect(place.pending.from).toBe(6);
  });

  test("does not count skipped evaluations again", () => {
    const place = new Place({ recordedMs: 30, pastMs: 30 });
    place.take(0, 10);
    place.take(0, 40);
    expect([place.take(1, 20), place.take(1, 40)]).toEqual(['', '40']);
  });
});
