import { describe, expect, test } from '@jest/globals';

import { type PlannedGroup } from '../../src/engine/index.ts';
import { Schedule } from '../../src/engine/source/schedule.ts';

const MINUTE = 60_000;

function groupOf(id: string, intervalMs: number, queryOffsetMs = 0, evaluationOffsetMs = 0): PlannedGroup {
  const group = { name: id, file: 'f', intervalMs, evaluationOffsetMs, queryOffsetMs, limit: 0 };
  return { id, group, rules: [], leaves: [], windows: [], pastMs: 0, addsUp: false };
}

const fast = groupOf('fast', MINUTE);
const slow = groupOf('slow', 2 * MINUTE, MINUTE);

/** Evaluations as `fast 3`: the group, and the minute. */
function due(schedule: Schedule, watermarkMs: number): readonly string[] {
  return schedule.advance(watermarkMs).map(({ group, timeMs }) => `${group.id} ${timeMs / MINUTE}`);
}

describe('what is due', () => {
  test('begins behind the first watermark where nothing is known', () => {
    const schedule = new Schedule([fast], { recordedMs: new Map() });
    expect([due(schedule, 5.5 * MINUTE), due(schedule, 7 * MINUTE)]).toEqual([[], ['fast 6', 'fast 7']]);
  });

  test('goes on from the newest watermark, each group at its interval and its offset later, by time', () => {
    const schedule = new Schedule([slow, fast], { watermarkMs: 3 * MINUTE, recordedMs: new Map() });
    expect(due(schedule, 5 * MINUTE)).toEqual(['slow 4', 'fast 4', 'fast 5']);
  });

  test('goes on from what all places have recorded where nothing came of the source, so that none is left out', () => {
    const schedule = new Schedule([fast], { recordedMs: new Map([['fast', 4 * MINUTE]]) });
    expect(due(schedule, 6 * MINUTE)).toEqual(['fast 5', 'fast 6']);
  });

  test('is at the offset that a group has, which is waited for, too', () => {
    const late = groupOf('late', 2 * MINUTE, MINUTE, MINUTE / 2);
    const schedule = new Schedule([late], { watermarkMs: 4 * MINUTE, recordedMs: new Map() });
    expect([due(schedule, 5.4 * MINUTE), due(schedule, 5.5 * MINUTE), due(schedule, 9 * MINUTE)]).toEqual([
      [],
      ['late 4.5'],
      ['late 6.5'],
    ]);
  });

  test('is given once, also where a watermark falls back', () => {
    const schedule = new Schedule([fast], { watermarkMs: 3 * MINUTE, recordedMs: new Map() });
    expect([due(schedule, 5 * MINUTE), due(schedule, 4 * MINUTE), due(schedule, 6 * MINUTE)]).toEqual([
      ['fast 4', 'fast 5'],
      [],
      ['fast 6'],
    ]);
  });

  test('does not begin where the watermark of a silent source is from long ago', () => {
    const before = { watermarkMs: 0, recordedMs: new Map([['fast', 0]]), beginsAfterMs: 100 * MINUTE };
    const schedule = new Schedule([fast, groupOf('new', MINUTE)], before);
    const all = schedule.advance(102 * MINUTE);
    expect(all.filter(({ group }) => group === fast)).toHaveLength(102);
    expect(all.filter(({ group }) => group !== fast).map(({ timeMs }) => timeMs / MINUTE)).toEqual([101, 102]);
  });
});
