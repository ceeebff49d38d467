import { describe, expect, test } from '@jest/globals';

import { silenceAfter } from '../../src/election/silence.ts';
import { ago, sentAgo, type Stage, staged, UNSEEN, usually } from './staged-cluster.ts';

const SLOW = { pausesMs: usually(60) };

/** Returns the seconds of silence after a record of the standby. The failover timeout is 30 s. */
function silenceOf(...stages: readonly Stage[]): number {
  const [state, record, { failoverTimeoutMs }] = staged('b', ...stages);
  return silenceAfter(state, record, failoverTimeoutMs) / 1000;
}

describe('after 4 s of silence, a record of the standby', () => {
  const silent: Stage = { state: { silentMs: 4000, receivedAtMs: ago(9), heardAtMs: ago(5) } };

  test.each<[number, string, Stage]>([
    [9, 'it comes 5 s later', {}],
    [19, 'it follows a long outage', { state: { receivedAtMs: ago(604), heardAtMs: ago(600) } }],
    [19, 'it is punctual, but the elected replica is not slow', { b: sentAgo(20), state: { heardAtMs: ago(20) } }],
    [9, 'the elected replica has yet to send', { a: UNSEEN }],
    [0, 'the elected replica sends every 330 s', { a: { pausesMs: usually(330) }, b: SLOW }],
    [9, 'its pauses are too long for a scrape interval', { a: { pausesMs: usually(331) }, b: SLOW }],
    [0, 'it is new, and its longest pause is slow', { a: { pausesMs: [10_000, 60_000] }, b: SLOW }],
    [0, 'it has sent once, and the standby is slow', { a: { pausesMs: [] }, b: sentAgo(60) }],
    [9, 'it has sent more often, and only the standby is slow', { b: sentAgo(60) }],
    [9, 'only the elected replica is slow', { a: SLOW }],
    [0, 'the standby is too new to show that', { a: SLOW, b: { firstMs: ago(59) } }],
    [0, 'both send as often as the timeout', { a: { pausesMs: usually(30) }, b: SLOW }],
    [9, 'it sends more often than that', { a: { pausesMs: usually(29.999) }, b: SLOW }],
  ])('makes it %d s if %s', (seconds, _name, stage) => {
    expect(silenceOf(silent, stage)).toBe(seconds);
  });
});

describe('the silence of an overdue replica that sends once a minute', () => {
  const overdue: Stage = {
    a: SLOW,
    b: { ...SLOW, ...sentAgo(60) },
    state: { receivedAtMs: ago(70), heardAtMs: ago(60) },
  };

  test.each<[string, Stage]>([
    ['comes a quarter of the timeout after it was due', { state: { receivedAtMs: ago(67.5) } }],
    ['is 1 s late', { b: { lastRecordMs: ago(61) } }],
    ['is 6 s early', { b: { lastRecordMs: ago(54) } }],
    ['has a step just over 6 s', { b: sentAgo(6.001) }],
    ['has a step 6 s above the usual pause', { b: sentAgo(66) }],
  ])('reaches the timeout at once if the standby’s record %s', (_name, stage) => {
    expect(silenceOf(overdue, stage)).toBe(30);
  });

  test.each<[string, Stage, number]>([
    ['comes within a quarter of the timeout', { state: { receivedAtMs: ago(67.499) } }, 7.499],
    ['is over 1 s late', { b: { lastRecordMs: ago(61.001) } }, 10],
    ['is over 6 s early', { b: { lastRecordMs: ago(53.999) } }, 10],
    ['has a step of only 6 s', { b: sentAgo(6) }, 10],
    ['has a step over 6 s above the usual pause', { b: sentAgo(66.001) }, 10],
    ['is its first', { b: UNSEEN }, 10],
    ['comes just as ingest has resumed', { record: { isResumed: true } }, 10],
    [
      'follows others since then',
      { b: sentAgo(2), state: { receivedAtMs: ago(80), heardAtMs: ago(2), silentMs: 18_000 } },
      20,
    ],
  ])('counts from when it was due if the standby’s record %s', (_name, stage, seconds) => {
    expect(silenceOf(overdue, stage)).toBe(seconds);
  });

  test('goes on growing once it has reached the timeout', () => {
    expect(silenceOf(overdue, { state: { silentMs: 30_000 } })).toBe(45);
  });
});
