// The tests on stored data judge what a user sees, so some would also pass on a recording that lacks a format.
import { describe, expect, test } from '@jest/globals';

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

describe.each(['e9a8ea2f', '54508533', 'eb306fb6'] as const)('the fixture of %s', (commit) => {
  test.each<[FixtureName, readonly string[]]>([
    ['embedded', IN_BOTH_LOGS],
    ['kafka', [...IN_BOTH_LOGS, 'layout with isLean']],
    ['partitioned', ['retired', 'layout with mergePartitions']],
  ])('%s holds the formats of that release, and no path of a machine', (name, wanted) => {
    const { formats = {} } = recordingOf(commit, name);
    expect(wanted.filter((format) => (formats[format] ?? 0) === 0)).toEqual([]);
    const archive = archiveOf(commit, name);
    expect(['/home/', '/root/', '/tmp/', '/Users/'].filter((start) => archive.includes(start))).toEqual([]);
  });
});

test.each<FixtureName>(['embedded', 'kafka', 'partitioned'])(
  'the fixture %s of 54508533 is laid out by cluster',
  (name) => {
    expect(archiveOf('54508533', name).includes('"isByCluster":true')).toBe(true);
  },
);
