import { describe, expect, test } from '@jest/globals';

import { type Distances, SenderWatch, WATCH_WINDOW_MS } from '../../src/senders/sender-watch.ts';

interface SenderProfile {
  readonly replica: string;
  /** The delay between a sample and its receipt. */
  readonly delayMs?: number;
  /** The number of repeated samples per record. */
  readonly repeats?: number;
}

const spaced = (series: Distances[]) => ({ distances: () => series });

/** Feeds the watch a record from each sender every 15 s. */
function watched(
  seconds: { readonly from: number; readonly to: number },
  profiles: readonly SenderProfile[],
  watch = new SenderWatch(),
) {
  for (let at = seconds.from; at < seconds.to; at += 15) {
    for (const { replica, delayMs = 500, repeats = 0 } of profiles) {
      const timestampMs = at * 1000;
      const maxTimestampMs = timestampMs - delayMs;
      watch.observe({
        replica,
        timestampMs,
        receivedAtMs: timestampMs,
        maxTimestampMs,
        samples: 100,
        checksum: checksums++,
      });
      watch.filtered(replica, repeats, spaced([]));
    }
  }
  return watch;
}

let checksums = 0;

const verdicts = (watch: SenderWatch) =>
  Object.fromEntries(watch.reports().map((each) => [each.replica, each.verdict]));

describe('SenderWatch', () => {
  test('reports nothing before a full window has passed', () => {
    expect(watched({ from: 0, to: WATCH_WINDOW_MS / 1000 - 15 }, [{ replica: 'a' }]).reports()).toEqual([]);
  });

  test('reports a healthy pair as ok', () => {
    const watch = watched({ from: 0, to: 400 }, [{ replica: 'a' }, { replica: 'b', delayMs: 4000 }]);
    expect(verdicts(watch)).toEqual({ a: 'ok', b: 'ok' });
  });

  test('reports a single replica as alone', () => {
    expect(verdicts(watched({ from: 0, to: 400 }, [{ replica: 'a' }]))).toEqual({ a: 'alone' });
  });

  test('omits a replica that was silent for two windows and reports its peer as alone', () => {
    const watch = watched({ from: 0, to: 100 }, [{ replica: 'a' }, { replica: 'b' }]);
    watched({ from: 100, to: 1000 }, [{ replica: 'a' }], watch);
    expect(verdicts(watch)).toEqual({ a: 'alone' });
  });

  test('detects a shared replica name from repeats', () => {
    const watch = watched({ from: 0, to: 400 }, [
      { replica: 'a', repeats: 10 },
      { replica: 'b', repeats: 9 },
    ]);
    expect(verdicts(watch)).toEqual({ a: 'shared', b: 'ok' });
  });

  test('does not mistake retries for a shared name', () => {
    const watch = new SenderWatch();
    for (let at = 0; at < 400; at += 15) {
      const record = { replica: 'a', receivedAtMs: at * 1000, maxTimestampMs: at * 1000, samples: 100 };
      watch.observe({ ...record, timestampMs: at * 1000, checksum: at });
      watch.observe({ ...record, timestampMs: at * 1000 + 5000, checksum: at });
      watch.filtered('a', 100, spaced([]));
    }
    expect(verdicts(watch)).toEqual({ a: 'alone' });
  });

  test.each<[string, Distances, string]>([
    ['alternating short and long', [7000, 8000, 7000], 'shared'],
    ['alternating with slight jitter', [4000, 11_000, 4010], 'shared'],
    ['even', [15_000, 15_000, 15_000], 'alone'],
    ['even with a few ms of jitter', [15_002, 14_998, 15_001], 'alone'],
    ['two senders exactly half an interval apart', [7500, 7500, 7500], 'alone'],
    ['a scrape missed', [15_000, 30_000, 15_000], 'alone'],
    ['two scrapes missed', [45_000, 15_000, 45_000], 'alone'],
    ['irregular, as with explicit timestamps', [7000, 8000, 3000], 'alone'],
  ])('checks sample spacing for two senders: %s', (_what, distances, verdict) => {
    const watch = new SenderWatch();
    for (let at = 0; at < 400; at += 15) {
      const timestampMs = at * 1000;
      watch.observe({
        replica: 'a',
        timestampMs,
        receivedAtMs: timestampMs,
        maxTimestampMs: timestampMs,
        samples: 10,
        checksum: checksums++,
      });
      watch.filtered('a', 0, spaced(Array.from({ length: 10 }, () => distances)));
    }
    expect(verdicts(watch)).toEqual({ a: verdict });
  });

  test('ignores uneven spacing in a single check or in too few series', () => {
    const watch = new SenderWatch();
    const uneven: Distances = [7000, 8000, 7000];
    const even: Distances = [15_000, 15_000, 15_000];
    for (let at = 0; at < 400; at += 15) {
      const timestampMs = at * 1000;
      watch.observe({
        replica: 'a',
        timestampMs,
        receivedAtMs: timestampMs,
        maxTimestampMs: timestampMs,
        samples: 10,
        checksum: checksums++,
      });
      // Only the first three checks have enough series, and one of them is uneven.
      const series = Array.from({ length: at <= 120 ? 10 : 3 }, () => (at === 0 || at === 120 ? even : uneven));
      watch.filtered('a', 0, spaced(series));
    }
    expect(verdicts(watch)).toEqual({ a: 'alone' });
  });

  test('reports how far a clock is ahead', () => {
    const watch = watched({ from: 0, to: 400 }, [
      { replica: 'a', delayMs: 1000 },
      { replica: 'b', delayMs: -19_000 },
    ]);
    expect(watch.reports()).toEqual([
      { replica: 'a', verdict: 'ok', aheadMs: 0 },
      { replica: 'b', verdict: 'clock-ahead', aheadMs: 20_000 },
    ]);
  });

  test('does not take the faster of two paths for a clock', () => {
    const watch = watched({ from: 0, to: 400 }, [
      { replica: 'a', delayMs: 1000 },
      { replica: 'b', delayMs: 7000 },
    ]);
    expect(verdicts(watch)).toEqual({ a: 'ok', b: 'ok' });
  });

  test('compares a single replica’s clock with log time', () => {
    expect(verdicts(watched({ from: 0, to: 400 }, [{ replica: 'a', delayMs: -6000 }]))).toEqual({ a: 'clock-ahead' });
  });

  test('starts over after a long silence', () => {
    const watch = watched({ from: 0, to: 400 }, [{ replica: 'a' }]);
    watched({ from: 10_000, to: 10_100 }, [{ replica: 'a' }], watch);
    expect(watch.reports()).toEqual([]);
  });

  test('ignores replicas over the limit', () => {
    const profiles = Array.from({ length: 40 }, (_, i) => ({ replica: `r${i}` }));
    expect(watched({ from: 0, to: 400 }, profiles).reports()).toHaveLength(16);
  });
});
