import { describe, expect, test } from '@jest/globals';

import { standbyWithRightClock } from '../../src/election/clock-ahead.ts';
import { ago, NO_HANDOVERS, NOW_MS, scoring, sentAgo, type Stage, staged } from './staged-cluster.ts';

describe('an elected replica whose timestamp is ahead', () => {
  const ahead: Stage = { record: { maxTimestampMs: NOW_MS + 30_001 } };

  test.each<[string, string, Stage]>([
    ['b', 'the cool-down has just passed', { state: { handedOverAtMs: ago(600) } }],
    ['b', 'that was seen just within the failover timeout', { b: sentAgo(30) }],
    ['b', 'that is 10 s ahead', { b: { highMs: NOW_MS + 10_000 } }],
    ['b', 'that is 30 s behind', { b: { highMs: ago(30) } }],
    ['b', 'two standbys are alike', { c: {} }],
    ['c', 'that scores best', { b: scoring(0.9), c: {} }],
  ])('gives way to %s if %s', (successor, _name, stage) => {
    expect(standbyWithRightClock(...staged('a', ahead, stage))?.replica).toBe(successor);
  });

  test.each<[string, Stage]>([
    ['it is only 30 s ahead', { record: { maxTimestampMs: NOW_MS + 30_000 } }],
    ['it is pinned', { state: { pinned: true } }],
    ['handovers are disabled', { settings: NO_HANDOVERS }],
    ['the cool-down has not passed', { state: { handedOverAtMs: ago(599.999) } }],
    ['the standby was not seen within the failover timeout', { b: sentAgo(30.001) }],
    ['the standby is over 10 s ahead', { b: { highMs: NOW_MS + 10_001 } }],
    ['the standby is over 30 s behind', { b: { highMs: ago(30.001) } }],
  ])('stays if %s', (_name, stage) => {
    expect(standbyWithRightClock(...staged('a', ahead, stage))).toBeUndefined();
  });
});
