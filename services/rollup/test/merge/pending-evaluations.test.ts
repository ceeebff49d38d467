import { describe, expect, test } from '@jest/globals';
import { levelAt, PER_TENANT } from '@tandem/rules/lanes';

import { PendingEvaluations, type Progress } from '../../src/pending/pending-evaluations.ts';

const GROUP = {
  id: 'g',
  group: { name: 'g', file: 'f', intervalMs: 10, evaluationOffsetMs: 0, queryOffsetMs: 0, limit: 0 },
  rules: [],
  leaves: [],
  historyLeaves: [],
  stepsMs: [],
  isCumulative: false,
  laneScheme: PER_TENANT,
};
const TIMEOUTS = { timeoutMs: 100, maxPending: 3 };
const ROOMY = { ...TIMEOUTS, maxPending: 100 };

/** Feeds in empty partials by source and time, and describes the result as text. */
class TestPartition {
  readonly pending: PendingEvaluations;
  #position = 0;

  constructor(recordedMs = -Infinity, sources = 2, limits = TIMEOUTS) {
    this.pending = new PendingEvaluations(GROUP, sources, limits, levelAt(recordedMs));
  }

  take(source: number, timeMs: number, { appendedMs = 0, isOpen = false } = {}): string {
    const position = isOpen ? undefined : levelAt(timeMs);
    return inWords(this.pending.add({ source, timeMs, position, tenants: new Map() }, this.#position++, appendedMs));
  }
}

function inWords({ complete, skipped }: Progress): string {
  return [...complete.map(({ timeMs }) => String(timeMs)), ...(skipped > 0 ? [`${skipped} left out`] : [])].join();
}

describe('an evaluation', () => {
  test('completes exactly once, when every source has sent all its partials', () => {
    const partition = new TestPartition();
    expect(partition.take(0, 10)).toBe('');
    expect(partition.take(1, 10, { isOpen: true })).toBe('');
    expect(partition.take(1, 10)).toBe('10');
    expect([partition.take(0, 10), partition.take(1, 10)]).toEqual(['', '']);
  });

  test('is skipped if a source started after it', () => {
    const partition = new TestPartition(0);
    partition.take(0, 10);
    partition.take(0, 20);
    expect(partition.take(1, 20)).toBe('20,1 left out');
  });

  test('is not missed if it precedes the first one of its group', () => {
    const partition = new TestPartition(-Infinity, 2, ROOMY);
    for (const timeMs of [10, 20, 30, 40]) partition.take(0, timeMs);
    expect([partition.take(1, 20), partition.take(1, 40)]).toEqual(['20', '40,1 left out']);
  });

  test('times out in log time, however fast a backlog is read', () => {
    const partition = new TestPartition(-Infinity, 2, ROOMY);
    for (let step = 0; step <= 4; step++)
      expect(partition.take(0, 10 + step, { appendedMs: 1000 + 25 * step })).toBe('');
    expect(partition.take(0, 30, { appendedMs: 1101 })).toBe('1 left out');
    expect(partition.take(1, 11, { appendedMs: 1101 })).toBe('11');
  });

  test('outlasts an outage that is longer than the timeout', () => {
    const partition = new TestPartition();
    partition.take(0, 10, { appendedMs: 1000 });
    expect(partition.take(0, 20, { appendedMs: 9000 })).toBe('');
    expect(partition.take(1, 10, { appendedMs: 9001 })).toBe('10');
  });

  test('waits for a slow source for as long as that moves on', () => {
    const partition = new TestPartition(-Infinity, 2, ROOMY);
    const times = Array.from({ length: 20 }, (_, index) => index + 1);
    for (const timeMs of times) partition.take(0, timeMs);
    expect(times.map((timeMs) => partition.take(1, timeMs, { appendedMs: 20 * timeMs }))).toEqual(times.map(String));
  });

  test('waits again for a source that has sent it by a clock that was ahead', () => {
    const partition = new TestPartition(-Infinity, 2, ROOMY);
    for (const timeMs of [10, 20, 100_000]) partition.take(0, timeMs, { appendedMs: 100_000 });
    expect([partition.take(0, 10), partition.take(1, 10), partition.take(1, 20)]).toEqual(['', '10', '']);
    expect(partition.take(0, 20)).toBe('20');
  });

  test('is skipped, oldest first, if too many are waiting', () => {
    const partition = new TestPartition();
    for (const timeMs of [10, 20, 30]) expect(partition.take(0, timeMs)).toBe('');
    expect(partition.take(0, 40)).toBe('1 left out');
    expect(partition.take(1, 20)).toBe('20');
  });
});

describe('the replay for the next owner', () => {
  test('covers the last evaluation and the pending ones', () => {
    const partition = new TestPartition();
    expect(partition.pending.from).toBeUndefined();
    for (const timeMs of [10, 20]) for (const source of [0, 1]) partition.take(source, timeMs);
    expect(partition.pending.from).toBe(2);
    partition.take(0, 30);
    expect(partition.pending.from).toBe(2);
  });

  test('begins with the last recorded evaluation', () => {
    const partition = new TestPartition(30);
    const given = [20, 30, 40].map((timeMs) => [partition.take(0, timeMs), partition.take(1, timeMs)][1]);
    expect(given).toEqual(['', '30', '40']);
  });

  test('does not count skipped evaluations again', () => {
    const partition = new TestPartition(30);
    partition.take(0, 30);
    partition.take(0, 40);
    expect([partition.take(1, 20), partition.take(1, 40)]).toEqual(['', '40']);
  });
});
