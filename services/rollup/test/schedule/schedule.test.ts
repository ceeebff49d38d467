import { describe, expect, test } from '@jest/globals';
import { groupNameOf, type PlannedGroup } from '@tandem/rules/groups';
import { levelAt, PER_TENANT } from '@tandem/rules/lanes';

import { Schedule } from '../../src/schedule/schedule.ts';

const MINUTE = 60_000;

function groupOf(id: string, intervalMs: number, queryOffsetMs = 0, evaluationOffsetMs = 0): PlannedGroup {
  const group = { name: id, file: 'f', intervalMs, evaluationOffsetMs, queryOffsetMs, limit: 0 };
  return {
    id,
    group,
    rules: [],
    leaves: [],
    historyLeaves: [],
    stepsMs: [],
    isCumulative: false,
    laneScheme: PER_TENANT,
  };
}

const fast = groupOf('fast', MINUTE);
const slow = groupOf('slow', 2 * MINUTE, MINUTE);

/** Formats the due evaluations as group and minute, like `fast 3`. */
function due(schedule: Schedule, watermarkMs: number): readonly string[] {
  return schedule.advance(watermarkMs).map(({ group, timeMs }) => `${group.id} ${timeMs / MINUTE}`);
}

describe('the schedule', () => {
  test('starts after the first watermark if there is no earlier progress', () => {
    const schedule = new Schedule([fast], { recorded: new Map() });
    expect([due(schedule, 5.5 * MINUTE), due(schedule, 7 * MINUTE)]).toEqual([[], ['fast 6', 'fast 7']]);
  });

  test('resumes from the newest watermark in the order of the due times, honouring intervals and query offsets', () => {
    const schedule = new Schedule([slow, fast], { watermarkMs: 3 * MINUTE, recorded: new Map() });
    expect(due(schedule, 5 * MINUTE)).toEqual(['fast 4', 'slow 4', 'fast 5']);
  });

  test('resumes an empty source from the recorded progress, so that nothing is skipped', () => {
    const schedule = new Schedule([fast], { recorded: new Map([['fast', levelAt(4 * MINUTE)]]) });
    expect(due(schedule, 6 * MINUTE)).toEqual(['fast 5', 'fast 6']);
  });

  test('begins a group without results in an empty source where the others stopped, as before an outage', () => {
    const schedule = new Schedule([slow], { recorded: new Map([['fast', levelAt(4 * MINUTE)]]) });
    expect(due(schedule, 9 * MINUTE)).toEqual(['slow 4', 'slow 6', 'slow 8']);
  });

  test('honours the evaluation offset of a group', () => {
    const late = groupOf('late', 2 * MINUTE, MINUTE, MINUTE / 2);
    const schedule = new Schedule([late], { watermarkMs: 4 * MINUTE, recorded: new Map() });
    expect([due(schedule, 5.4 * MINUTE), due(schedule, 5.5 * MINUTE), due(schedule, 9 * MINUTE)]).toEqual([
      [],
      ['late 4.5'],
      ['late 6.5'],
    ]);
  });

  test('emits each evaluation once, even if the watermark moves back', () => {
    const schedule = new Schedule([fast], { watermarkMs: 3 * MINUTE, recorded: new Map() });
    expect([due(schedule, 5 * MINUTE), due(schedule, 4 * MINUTE), due(schedule, 6 * MINUTE)]).toEqual([
      ['fast 4', 'fast 5'],
      [],
      ['fast 6'],
    ]);
  });

  test('takes no sample to be late for a group that a reload added, until that has run', () => {
    const groups = [fast, groupOf('new', MINUTE)];
    const before = new Schedule([fast], { watermarkMs: 3 * MINUTE, recorded: new Map() });
    const reloadedTwice = new Schedule(groups, new Schedule(groups, before.progress).progress);
    const lateFor = (): readonly string[] =>
      reloadedTwice.emittedSince(3 * MINUTE, 't', '').map(({ group }) => group.id);
    expect([due(reloadedTwice, 4 * MINUTE), lateFor()]).toEqual([['fast 4'], ['fast']]);
    expect([due(reloadedTwice, 5 * MINUTE), lateFor()]).toEqual([
      ['fast 5', 'new 5'],
      ['fast', 'new'],
    ]);
  });

  test('begins a group that a restart added at that time, and takes no earlier sample to be late for it', () => {
    const addedMs = new Map([[groupNameOf(fast.id), 5 * MINUTE]]);
    const schedule = new Schedule([fast], { watermarkMs: 3 * MINUTE, recorded: new Map(), addedMs });
    expect([schedule.emittedSince(4 * MINUTE, 't', ''), due(schedule, 6 * MINUTE)]).toEqual([[], ['fast 6']]);
  });

  test('does not start a new group at the old watermark of an idle source', () => {
    const before = { watermarkMs: 0, recorded: new Map([['fast', levelAt(0)]]), beginsAfterMs: 100 * MINUTE };
    const schedule = new Schedule([fast, groupOf('new', MINUTE)], before);
    const all = schedule.advance(102 * MINUTE);
    expect(all.filter(({ group }) => group === fast)).toHaveLength(102);
    expect(all.filter(({ group }) => group !== fast).map(({ timeMs }) => timeMs / MINUTE)).toEqual([101, 102]);
  });
});
