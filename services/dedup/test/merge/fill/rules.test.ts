// Times are seconds. The series has an interval of 15 s, and its last sample in the output is the elected replica's at 100.
import { describe, expect, test } from '@jest/globals';

import {
  election,
  end,
  failure,
  type Heard,
  isOpenInSilence,
  type LastSample,
  type Offer,
  orphanFromMs,
  orphanMarkerMs,
  SILENCE,
  silentFromMs,
  wasSkipped,
} from '../../../src/merge/fill/rules.ts';

const RUNNING: LastSample = { timestampMs: 100_000, isStale: false, value: 1, valueMs: 100_000, isOfStandby: false };
const SUPPLIED: LastSample = { ...RUNNING, isOfStandby: true };
/** The elected replica's scrape at 115 has failed. */
const ENDED: LastSample = { ...RUNNING, timestampMs: 115_000, isStale: true };

function value(at: number, more: Partial<Offer> = {}): Offer {
  const scrape = { hasCompany: false, hasSucceeded: true, isOutlived: false, scrapesMs: () => [] };
  const sample = { timestampMs: 1000 * at, value: 1, isStale: false, isUp: false };
  return { ...sample, ...scrape, intervalMs: 15_000, last: RUNNING, ...more };
}

const marker = (at: number, more: Partial<Offer> = {}): Offer => value(at, { isStale: true, value: NaN, ...more });
const FAILED = { hasSucceeded: false };

type Row = readonly [name: string, offer: Offer, isTaken: boolean];

describe('Silence', () => {
  const up = (arrivedAt: number, interval = 15): Heard => ({
    arrivedMs: 1000 * arrivedAt,
    intervalMs: 1000 * interval,
  });

  test.each([
    ['ten seconds after the last up of a busy replica', 108, [up(86), up(100)], 110],
    ['when the only up is six seconds overdue', 108, [up(100)], 121],
    ['at the first of several that is overdue', 108, [up(50, 60), up(100, 60)], 116],
    ['never for an up that was overdue before, as that of a removed target', 108, [up(40), up(100, NaN)], Infinity],
    ['never while the standby is silent too', 103, [up(86), up(100)], Infinity],
  ])('begins %s', (_, standbyAt, ups, expected) => {
    expect(silentFromMs(100_000, 1000 * standbyAt, ups) / 1000).toBe(expected);
  });

  test.each([
    ['is open while the replica is away', -Infinity, 95, 500, true],
    ['stays open for an interval and six seconds after its return', 130, 95, 151, true],
    ['closes then', 130, 95, 152, false],
    ['closes at its own next up', 130, 131, 132, false],
  ])('a target %s', (_, returnedAt, arrivedAt, now, expected) => {
    const silence = { silentAtMs: 110_000, returnedAtMs: 1000 * returnedAt };
    expect(isOpenInSilence(silence, up(arrivedAt), 1000 * now)).toBe(expected);
  });

  test.each<Row>([
    ['the next value', value(123), true],
    ['a value after a hole', value(124), false],
    ['a long step while the standby has kept scraping', value(134, { scrapesMs: () => [111_000, 126_000] }), true],
    ['a long step across a scrape that it has missed', value(150, { scrapesMs: () => [111_000, 141_000] }), false],
    ['the end of a series in a scrape that has succeeded', marker(112), true],
    ['the marker of a failed scrape', marker(112, FAILED), false],
    ['an up of 0', value(112, { isUp: true, value: 0 }), false],
    ['an up that stays 0', value(112, { isUp: true, value: 0, last: { ...RUNNING, value: 0 } }), true],
    ['a new series beside filled ones', value(112, { last: undefined, hasCompany: true }), true],
    ['a new series by itself', value(112, { last: undefined }), false],
    ['a series that the elected replica has ended', value(120, { last: ENDED }), false],
    ['a series that the standby has paused', value(160, { last: { ...ENDED, isOfStandby: true } }), true],
  ])('%s', (_, offer, isTaken) => expect(SILENCE.takes(offer)).toBe(isTaken));
});

describe('Failure, with the newest up of 0 at 115,', () => {
  test.each<Row>([
    ['resumes a series after the marker', value(120, { last: ENDED }), true],
    ['goes on until the next up is overdue', value(138, { last: ENDED }), true],
    ['goes no further', value(139, { last: ENDED }), false],
    ['continues a series that gets no markers', value(120), true],
    ['does not overtake the queue that has its marker', value(130), false],
    ['ends a series if the standby fails before the next scrape', marker(120, FAILED), true],
    [
      'does not if that scrape may have succeeded',
      marker(135, { ...FAILED, last: { ...SUPPLIED, timestampMs: 120_000 } }),
      false,
    ],
    ['begins a series beside filled ones', value(120, { last: undefined, hasCompany: true }), true],
    ['begins none by itself', value(120, { last: undefined }), false],
  ])('%s', (_, offer, isTaken) => expect(failure(115_000).takes(offer)).toBe(isTaken));
});

describe('Election', () => {
  test.each<Row>([
    ['takes a value after a hole', value(200), true],
    ['takes an up of 0', value(112, { isUp: true, value: 0 }), true],
    ['takes the marker of a failure that lasts', marker(112, FAILED), true],
    ['leaves out that of one which is over', marker(112, { ...FAILED, isOutlived: true }), false],
    ['leaves out a marker that lies far beyond the timestamps of its series', marker(3000), false],
    ['begins a series beside others', value(112, { last: undefined, hasCompany: true }), true],
    ['begins none before those', value(112, { last: undefined }), false],
  ])('%s', (_, offer, isTaken) => expect(election(false).takes(offer)).toBe(isTaken));

  test.each<Row>([
    ['takes the next value', value(112), true],
    ['leaves a hole to the request that may have been overtaken', value(200), false],
  ])('of a replica that is catching up %s', (_, offer, isTaken) => expect(election(true).takes(offer)).toBe(isTaken));
});

describe('End', () => {
  test.each<readonly [...Row, isRemoved: boolean]>([
    ['ends a series that the standby has supplied', marker(115, { last: SUPPLIED }), true, false],
    ['ends none of the elected replica', marker(115), false, false],
    ['takes no marker of a failed scrape', marker(115, { ...FAILED, last: SUPPLIED }), false, false],
    ['takes any marker of a removed target', marker(115, { ...FAILED, last: SUPPLIED }), true, true],
    ['takes no value', value(115, { last: SUPPLIED }), false, false],
  ])('%s', (_, offer, isTaken, isRemoved) => expect(end(isRemoved).takes(offer)).toBe(isTaken));
});

describe('Orphan', () => {
  const series = { lastMs: 100_000, arrivedMs: 103_000, intervalMs: 15_000 };

  test.each([
    ['two intervals after the last sample', series, -Infinity, 130],
    ['an interval after the elected replica has come back', series, 200, 215],
    ['never if its timestamps are old', { ...series, arrivedMs: 130_000 }, -Infinity, Infinity],
    ['never if its interval is unknown', { ...series, intervalMs: NaN }, -Infinity, Infinity],
  ])('is due %s', (_, given, resumedAt, expected) => {
    expect(orphanFromMs(given, 1000 * resumedAt) / 1000).toBe(expected);
  });

  test.each([
    ['the scrape that continues its target', [104, 119, 134], 119],
    ['the scrape after a hole, until which the others stand too', [104, 134], 134],
    ['one interval on if its whole target is gone', [], 115],
  ])('ends at %s', (_, scrapes, expected) => {
    const scrapesMs = scrapes.map((at) => 1000 * at);
    expect(orphanMarkerMs(series, scrapesMs) / 1000).toBe(expected);
  });

  test.each([
    ['was skipped if the others have a result in between', 130, [115], true],
    ['was not if they have the same hole', 130, [], false],
    ['was not if only another group has recorded that name just before', 130, [127], false],
    ['was not if it goes on at once', 115, [115], false],
  ])('that is resumed %s', (_, nextAt, results, expected) => {
    const resultsMs = results.map((at) => 1000 * at);
    expect(wasSkipped(series, 1000 * nextAt, resultsMs)).toBe(expected);
  });
});
