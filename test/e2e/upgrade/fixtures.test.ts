// The tests on stored data judge what a user sees, so some would also pass on a recording that lacks a format.
import { expect, test } from '@jest/globals';

import { archiveOf, type FixtureName, recordingOf } from './fixtures.ts';

const IN_BOTH_LOGS = [
  'begun with an added rule',
  'part-bytes',
  'renamed targets',
  'aggregates of forward',
  'aggregator steps',
  'aggregator snapshots with totals',
  'aggregate forms',
  'aggregate entries',
  'layout with spread',
];

test.each<[FixtureName, readonly string[]]>([
  ['embedded', IN_BOTH_LOGS],
  ['kafka', [...IN_BOTH_LOGS, 'layout with isLean']],
  ['partitioned', ['retired', 'layout with mergePartitions']],
])('the fixture %s of e9a8ea2f holds the formats of that release, and no path of a machine', (name, wanted) => {
  const { formats = {} } = recordingOf('e9a8ea2f', name);
  expect(wanted.filter((format) => (formats[format] ?? 0) === 0)).toEqual([]);
  const archive = archiveOf('e9a8ea2f', name);
  expect(['/home/', '/root/', '/tmp/', '/Users/'].filter((start) => archive.includes(start))).toEqual([]);
});
