import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';

import type { FillEnds } from '../../src/fill/fill-markers.ts';
import { FillHarness, sampleOf, TARGET, type Value } from './fill-harness.ts';

/** Both replicas scrape every 15 s, and the elected replica sent a stale marker at 45 s. */
const lost = (): FillHarness => {
  const fill = new FillHarness().before(0, 15, 30);
  expect(fill.elected(45, 'stale')).toBe(false);
  return fill;
};

describe('a series of a filled target', () => {
  test('infers its interval from a single sample and the failed scrape’s stale marker', () => {
    const fill = new FillHarness().before(30);
    expect(fill.down(45).elected(45, 'stale')).toBe(false);
    expect(fill.standby(36)).toBe(false);
    expect(fill.standby(51)).toBe(true);
  });

  test('if abandoned, ends at least the send skew before the elected replica’s newest sample', () => {
    const fill = lost();
    expect(fill.standby(51)).toBe(true);
    fill.table.markers.leaderReached(68_000);
    expect(fill.table.markers.takeAbandoned()).toEqual([{ high: 1, low: 1, timestampMs: 58_000 }]);
  });

  test('if abandoned, ends right after its last sample when the standby’s clock is ahead', () => {
    const fill = lost();
    expect(fill.standby(51)).toBe(true);
    fill.table.markers.leaderReached(50_000);
    expect(fill.table.markers.takeAbandoned()).toEqual([{ high: 1, low: 1, timestampMs: 51_001 }]);
  });

  test('if unknown, does not start before the look-back window, where it may have ended', () => {
    const fill = new FillHarness('leader', 60).down(90);
    expect(fill.standby(55)).toBe(false);
    expect(fill.standby(65, 'stale')).toBe(false);
    expect(fill.standby(75)).toBe(true);
  });

  test('D2: infers a one-minute interval from a sample that was too old to emit', () => {
    const fill = new FillHarness();
    fill.table.historyLoader('elected')(1, 2, 100_000, sampleOf(1));
    fill.down(101);
    expect([fill.standby(50), fill.standby(110)]).toEqual([false, true]);
    expect([fill.elected(139), fill.elected(199)]).toEqual([false, true]);
  });

  test('does not infer a shorter interval from a stale marker written by another clock', () => {
    const fill = new FillHarness().before(0, 15, 30);
    fill.table.historyLoader('elected')(1, 1, 36_000, sampleOf('stale'));
    fill.before(45, 60);
    expect(fill.down(75).elected(75, 'stale')).toBe(false);
    expect(fill.standby(66)).toBe(false);
    expect(fill.standby(81)).toBe(true);
  });

  test('D4: does not infer an interval above one minute across a filled scrape', () => {
    const backAt = (seconds: number): boolean => {
      const fill = new FillHarness().before(0);
      fill.table.historyLoader('standby')(1, 1, 75_000, sampleOf(75));
      return fill.elected(seconds);
    };
    expect([backAt(104), backAt(105), backAt(120)]).toEqual([false, true, true]);
  });

  test('defers the standby’s samples while the elected replica still has it', () => {
    const fill = new FillHarness().before(0, 15, 30);
    expect(fill.standby(36)).toBe('waits');
    expect(fill.standby(51)).toBe('waits');
    expect(fill.elected(45)).toBe(true);
    // The first deferred sample is now older than the last emitted one.
    expect(fill.standby(36)).toBe(false);
    expect(fill.standby(51)).toBe('waits');
  });

  test('D2, D3: holds its stale marker and switches to the standby after half an interval', () => {
    const fill = lost();
    expect([fill.standby(37.4), fill.standby(37.5), fill.standby(52.5)]).toEqual([false, true, true]);
    expect(fill.table.markers.takeCounts()).toEqual({ held: 1, suppressed: 1 });
    expect(fill.table.markers.takeHeld()).toEqual([]);
  });

  test('D4: is handed back half an interval after the standby’s last emitted sample', () => {
    const fill = lost();
    fill.standby(54);
    expect(fill.elected(60)).toBe(false);
    expect(fill.standby(69)).toBe('waits');
    expect(fill.elected(75)).toBe(true);
    expect(fill.standby(69)).toBe(false);
  });

  describe('when the elected replica recovers and the standby is late', () => {
    /** The elected replica recovers at 90 s, and the last emitted sample is at 51 s. */
    const late = (): FillHarness => {
      const fill = lost();
      fill.table.advance(60_000);
      expect(fill.standby(51)).toBe(true);
      fill.table.advance(92_000);
      expect(fill.elected(90)).toBe(false);
      expect(fill.table.waits.takeAdded()).toBe(1);
      return fill;
    };
    const isWaiting = (fill: FillHarness): boolean => fill.table.waits.has(1, 1, 90_000);

    test('D2: waits for the standby’s samples to fill the gap', () => {
      const fill = late();
      expect([fill.standby(66), isWaiting(fill)]).toEqual([true, true]);
      expect(fill.table.waits.takeOver()).toBe(false);
      expect([fill.standby(81), isWaiting(fill)]).toEqual([true, false]);
      expect(fill.table.waits.takeOver()).toBe(true);
      expect([fill.returned(90), fill.elected(105)]).toEqual([true, true]);
    });

    test('D4: stops waiting when the standby skips past the gap', () => {
      const fill = late();
      expect([fill.standby(96), isWaiting(fill)]).toEqual(['waits', false]);
      expect(fill.table.waits.takeOver()).toBe(true);
      expect([fill.returned(90), fill.standby(96)]).toEqual([true, 'waits']);
    });

    test('D5: uses only the elected replica’s stale marker if both send one', () => {
      const fill = late();
      expect([fill.standby(81), fill.standby(96, 'stale')]).toEqual([true, 'waits']);
      expect(fill.table.waits.takeOver()).toBe(true);
      // The elected replica's marker is newer than the standby's, so it is held and emitted later.
      expect([fill.returned(90), fill.elected(105, 'stale'), fill.standby(96, 'stale')]).toEqual([true, false, false]);
      expect(fill.table.markers.takeHeld()).toHaveLength(1);
    });

    test('D10: waits no longer than the send skew', () => {
      const fill = late();
      fill.table.advance(101_999);
      expect(isWaiting(fill)).toBe(true);
      fill.table.advance(102_000);
      expect([isWaiting(fill), fill.returned(90)]).toEqual([false, true]);
      expect(fill.standby(81)).toBe(false);
    });

    test('D10: queues later samples and processes them in order', () => {
      const fill = late();
      expect([fill.elected(105), fill.elected(120, 'stale')]).toEqual([false, false]);
      expect(fill.returned(90)).toBe(false);
      expect(fill.table.waits.takeAdded()).toBe(3);
      fill.table.waits.endAll();
      expect(fill.table.waits.takeOver()).toBe(true);
      expect([fill.returned(90), fill.returned(105), fill.returned(120, 'stale')]).toEqual([true, true, false]);
      expect(fill.standby(126)).toBe(true);
    });

    test('D10: does not queue a sample older than the first waiting sample', () => {
      const fill = late();
      expect(fill.elected(72)).toBe(true);
      expect([fill.table.waits.takeAdded(), fill.table.waits.has(1, 1, 72_000), isWaiting(fill)]).toEqual([
        0,
        false,
        true,
      ]);
    });

    test('D10: ignores a retry of a waiting sample', () => {
      const fill = late();
      expect(fill.elected(90)).toBe(false);
      fill.table.waits.endAll();
      expect(fill.table.waits.takeOver()).toBe(true);
      expect([fill.returned(90), fill.elected(105)]).toEqual([true, true]);
    });
  });

  test('D2: also waits for a single missed scrape', () => {
    const fill = lost();
    expect(fill.elected(60)).toBe(false);
    expect([fill.standby(51), fill.table.waits.has(1, 1, 60_000)]).toEqual([true, false]);
    expect(fill.returned(60)).toBe(true);
  });

  test('fills a second failure from the deferred samples', () => {
    const fill = lost();
    fill.standby(54);
    expect(fill.elected(60)).toBe(false);
    expect(fill.standby(69)).toBe('waits');
    expect(fill.elected(75, 'stale')).toBe(false);
    expect(fill.standby(69)).toBe(true);
  });

  test('D5: replaces a held stale marker with the standby’s', () => {
    const fill = lost();
    expect(fill.standby(51, 'stale')).toBe(true);
    expect(fill.standby(52, 'stale')).toBe(false);
    expect(fill.table.markers.takeHeld()).toEqual([]);
  });

  test('D5: emits the held stale marker once if the standby’s is older', () => {
    const fill = lost();
    expect(fill.standby(44, 'stale')).toBe(false);
    expect(fill.table.markers.takeOrphans()).toEqual([{ high: 1, low: 1, timestampMs: 45_000 }]);
    expect(fill.table.markers.takeOrphans()).toEqual([]);
    expect(fill.standby(60)).toBe(true);
  });

  test('D5: emits the held stale marker once the standby is an interval plus 30 s past it', () => {
    const fill = lost();
    fill.table.markers.standbyReached(89_999);
    expect(fill.table.markers.takeOrphans()).toEqual([]);
    fill.table.markers.standbyReached(90_000);
    expect(fill.table.markers.takeOrphans()).toEqual([{ high: 1, low: 1, timestampMs: 45_000 }]);
    expect(fill.table.markers.takeOrphans()).toEqual([]);
  });

  test('if abandoned, ends with the fill, one interval after its last sample', () => {
    const fill = lost();
    fill.standby(51);
    fill.table.markers.leaderReached(76_000);
    expect(fill.table.markers.takeAbandoned()).toEqual([{ high: 1, low: 1, timestampMs: 66_000 }]);
    expect(fill.table.markers.takeAbandoned()).toEqual([]);
  });

  test('D5: gets no second stale marker from the elected replica in the next term', () => {
    const fill = new FillHarness();
    fill.table.historyLoader('standby')(1, 1, 36_000, sampleOf('stale'));
    expect(fill.elected(45, 'stale')).toBe(false);
    expect(fill.table.markers.takeHeld()).toEqual([]);
    expect([fill.elected(60), fill.elected(75, 'stale')]).toEqual([true, false]);
    expect(fill.table.markers.takeHeld()).toHaveLength(1);
  });

  test('D5: suppresses a retry of a second stale marker', () => {
    const fill = new FillHarness();
    fill.table.historyLoader('elected')(1, 1, 36_000, sampleOf('stale'));
    expect([fill.elected(60, 'stale'), fill.elected(60, 'stale')]).toEqual([false, false]);
  });

  test('holds a retried stale marker without counting it twice', () => {
    const fill = lost();
    expect(fill.elected(45, 'stale')).toBe(false);
    expect(fill.table.markers.takeCounts()).toEqual({ held: 1, suppressed: 0 });
  });

  test('if unknown, emits its stale marker', () => {
    expect(new FillHarness().elected(45, 'stale')).toBe(true);
  });

  test('is filled without a stale marker once a down report is older than the send skew', () => {
    const fill = new FillHarness().before(0, 15, 30);
    fill.table.down([TARGET], 45_000, 46_000);
    fill.table.advance(55_999);
    expect(fill.standby(51)).toBe('waits');
    fill.table.advance(56_000);
    expect(fill.table.takeChanged()).toBe(true);
    expect(fill.standby(51)).toBe(true);
  });

  test('if standby-only, starts once a down report settles, but not with a stale marker', () => {
    const fill = new FillHarness();
    expect(fill.standby(51)).toBe('waits');
    fill.down(45);
    expect(fill.standby(50, 'stale')).toBe(false);
    expect(fill.standby(51)).toBe(true);
  });

  test('D5: if filled on a down report alone and not recovered, ends with the fill', () => {
    const fill = new FillHarness().before(0, 15, 30).down(45);
    expect(fill.standby(51)).toBe(true);
    fill.table.markers.leaderReached(76_000);
    expect(fill.table.markers.takeAbandoned()).toEqual([{ high: 1, low: 1, timestampMs: 66_000 }]);
  });

  test('if standby-only, defers its stale marker and emits it after its samples', () => {
    const fill = new FillHarness();
    expect([fill.standby(51), fill.standby(58, 'stale')]).toEqual(['waits', 'waits']);
    fill.down(45);
    expect([fill.standby(51), fill.standby(58, 'stale')]).toEqual([true, true]);
  });

  test('suppresses a counter decrease from clock skew for up to two samples and 30 s', () => {
    const fill = lost();
    const counter = { monotonic: true };
    expect([
      fill.standby(38, 20, counter),
      fill.standby(53, 25, counter),
      fill.standby(60, 29, counter),
      fill.standby(61, 29.5, counter),
    ]).toEqual([false, false, true, true]);
  });

  test('does not affect other targets or scrape report series', () => {
    const fill = new FillHarness().down(45);
    expect(fill.elected(45, 'stale', { targetLow: 12 })).toBe(true);
    expect(fill.standby(51, 1, { targetLow: 12 })).toBe(false);
    expect(fill.elected(45, 0, { report: 'up' })).toBe(true);
    expect(fill.standby(51, 1, { report: 'up' })).toBe(false);
    expect(fill.standby(51, 0.1, { report: 'scrape' })).toBe(false);
  });

  test('with up set to any, uses the standby’s up until the elected replica recovers', () => {
    const fill = new FillHarness('any');
    const up = { report: 'up' } as const;
    expect([fill.elected(30, 1, up), fill.elected(45, 0, up)]).toEqual([true, true]);
    expect([fill.standby(51, 1, up), fill.standby(66, 1, up), fill.elected(75, 0, up)]).toEqual([false, true, false]);
    expect([fill.standby(81, 1, up), fill.elected(90, 1, up)]).toEqual([true, true]);
  });
});

describe('after a fill closes', () => {
  /** Series 1/1 ended at 51 s, and series 1/2 is still active. */
  const closed = (): FillEnds => {
    const fill = lost();
    fill.table.historyLoader('elected')(1, 2, 45_000, sampleOf(1));
    expect([fill.standby(46), fill.standby(51, 'stale')]).toEqual([true, true]);
    return fill.table.close(200_000);
  };
  const sent = (ends: FillEnds, low: number, at: number, value: Value = at): boolean =>
    ends.admits(1, low, at * 1000, sampleOf(value));

  test('D5: an ended series gets no second stale marker until it restarts', () => {
    const ends = closed();
    expect([sent(ends, 1, 50), sent(ends, 1, 60, 'stale'), ends.isOver(199_999)]).toEqual([true, false, false]);
    expect([sent(ends, 1, 75), ends.isOver(0), sent(ends, 1, 90, 'stale')]).toEqual([true, true, true]);
  });

  test('D5: another target’s ended series gets no second stale marker during or after the next fill', () => {
    const fill = lost();
    fill.table.ends.add(1, 2, 40_000);
    fill.table.ends.add(1, 3, 40_000);
    const other = { targetHigh: 1 };
    const next = (low: number, at: number, value: Value): boolean =>
      fill.table.elected.admits(1, low, at * 1000, sampleOf(value, other));
    expect([next(2, 45, 'stale'), next(3, 45, 45), next(3, 60, 'stale')]).toEqual([false, true, true]);
    const ends = fill.table.close(200_000);
    expect([sent(ends, 2, 75, 'stale'), sent(ends, 3, 75, 'stale')]).toEqual([false, true]);
  });

  test('a series that ended before the fill and restarted during it can end again', () => {
    const fill = new FillHarness();
    fill.table.ends.add(1, 1, 30_000);
    expect(fill.elected(45)).toBe(true);
    expect(sent(fill.table.close(200_000), 1, 60, 'stale')).toBe(true);
  });

  test('active series can end, and the suppression expires', () => {
    const ends = closed();
    expect([sent(ends, 2, 60, 'stale'), sent(ends, 3, 60, 'stale')]).toEqual([true, true]);
    expect(ends.isOver(200_000)).toBe(true);
  });
});

test('D1: a series is emitted in ascending order for any input from both replicas', () => {
  const event = fc.record({
    by: fc.constantFrom('elected', 'standby', 'down'),
    at: fc.integer({ min: 0, max: 200 }),
    value: fc.oneof(fc.constant('stale' as const), fc.integer({ min: 0, max: 9 })),
    monotonic: fc.boolean(),
  });
  fc.assert(
    fc.property(fc.array(event, { maxLength: 80 }), (events) => {
      const fill = new FillHarness();
      let last = -Infinity;
      for (const { by, at, value, monotonic } of events) {
        if (by === 'down') fill.down(at);
        const isEmitted =
          by === 'standby' ? fill.standby(at, value, { monotonic }) : by === 'elected' && fill.elected(at, value);
        // The record filter removes the elected replica's repeats, but the fill table must remove the standby's.
        if (isEmitted !== true || (by === 'elected' && at <= last)) continue;
        expect(at).toBeGreaterThan(last);
        last = at;
      }
    }),
    { numRuns: 2000 },
  );
});
