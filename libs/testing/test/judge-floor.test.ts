// Each pair of rows stands on the two sides of one reason for which a store may differ from a tracker's.
import { expect, test } from '@jest/globals';

import { judgeFloor } from '../src/floor/judge-floor.ts';
import type { Delivered, SeriesRun } from '../src/floor/run.ts';

/** Times are seconds. A replica in capitals is elected when its sample arrives, which is at once unless it says when. */
type Sent = readonly [replica: 'A' | 'B' | 'a' | 'b', at: number, value: number | 'stale', arrives?: number];

/** The store gets each of the kept samples as it arrives. */
function seriesOf(name: string, kept: readonly Sent[], leftOut: readonly Sent[] = []): SeriesRun {
  const deliveredOf = ([replica, at, value, arrives = at]: Sent): Delivered => ({
    replica: replica.toLowerCase(),
    timestampMs: 1000 * at,
    value: value === 'stale' ? NaN : value,
    stale: value === 'stale',
    arrivedMs: 1000 * arrives,
    isElected: replica === replica.toUpperCase(),
  });
  return {
    name,
    target: 'job',
    isCounter: name.endsWith('_total'),
    isUp: false,
    intervalMs: 15_000,
    delivered: [...kept, ...leftOut].map(deliveredOf).sort((one, other) => one.arrivedMs - other.arrivedMs),
    stored: kept.map(deliveredOf).map((sample) => ({ ...sample, storedMs: sample.arrivedMs })),
  };
}

function sent(...samples: readonly Sent[]): readonly Sent[] {
  return samples;
}

const OF_SUCCESSOR = seriesOf('new', sent(['B', 45, 1, 48]), sent(['B', 15, 1, 46], ['B', 30, 1, 47]));

const ENDED = seriesOf('old', sent(['A', 0, 1], ['A', 15, 1], ['b', 22, 'stale'], ['A', 30, 1]));
const SLOWER = seriesOf('load', sent(['A', 0, 1], ['b', 20, 'stale'], ['A', 60, 1], ['A', 120, 1]));
const RESET_UNSEEN = seriesOf('work_total', sent(['A', 0, 60_000], ['b', 100, 55_000]), sent(['a', 115, 70_000]));
const RESET_OFTEN = seriesOf('work_total', sent(['A', 0, 1000], ['b', 15, 16_000], ['b', 30, 16_100]));

/** The store has the standby's samples up to 20 s. It lacks one that the elected replica scraped at `seconds` and stamped 600 s. */
function lackingScrapeOf(seconds: number): SeriesRun {
  const series = seriesOf('load', sent(['b', 5, 1], ['b', 20, 1]), sent(['A', 600, 1, 50]));
  const scraped = (sample: Delivered): Delivered =>
    sample.isElected ? { ...sample, scrapedMs: 1000 * seconds } : sample;
  const before = seriesOf('load', sent(['A', -10, 1]));
  return {
    ...series,
    delivered: [...before.delivered, ...series.delivered.map(scraped)],
    stored: [...before.stored, ...series.stored],
  };
}

/** The store gets the last sample of a series so many seconds after its arrival. */
function holdingLast(seconds: number, samples: readonly Sent[], leftOut: readonly Sent[] = []): SeriesRun {
  const series = seriesOf('load', samples, leftOut);
  const stored = series.stored.map((one, at) =>
    at === samples.length - 1 ? { ...one, storedMs: one.storedMs + 1000 * seconds } : one,
  );
  return { ...series, stored };
}

const PUNCTUAL = sent(['A', 0, 1], ['A', 15, 1]);
/** Its second request has been held up for 45 s. */
const BACKLOG = sent(['A', 0, 1], ['A', 15, 1, 60]);

test.each<[string, readonly SeriesRun[], readonly string[]]>([
  ['a sample has a stand-in within an interval', [seriesOf('load', sent(['b', 0, 1]), sent(['A', 15, 1]))], []],
  ['a sample has a stand-in further away', [seriesOf('load', sent(['b', 0, 1]), sent(['A', 17, 1]))], ['missing']],
  ['a value has only a marker near it', [seriesOf('load', sent(['b', 10, 'stale']), sent(['A', 15, 1]))], ['missing']],
  ['a marker has a value near it', [seriesOf('load', sent(['b', 10, 1]), sent(['A', 15, 'stale']))], []],
  [
    'only another series of the target has a stand-in',
    [seriesOf('old', sent(['A', 10, 1], ['A', 25, 1])), OF_SUCCESSOR],
    ['missing'],
  ],
  ['a counter would fall after a fill', [seriesOf('work_total', sent(['b', 0, 200]), sent(['A', 30, 190]))], []],
  [
    'a counter stays out for a minute after a fill, because it would fall',
    [seriesOf('work_total', sent(['b', 0, 200]), sent(['A', 60, 190]))],
    ['missing'],
  ],
  ['a punctual sample waits for a commit', [holdingLast(1, PUNCTUAL)], []],
  ['a punctual sample waits for longer', [holdingLast(2, PUNCTUAL)], ['delayed']],
  [
    "a marker waits for a standby's next scrape",
    [holdingLast(7, sent(['A', 0, 1], ['A', 15, 'stale']), sent(['b', 7, 1], ['b', 22, 'stale']))],
    ['delayed'],
  ],
  ['a sample of a backlog waits for 70 s', [holdingLast(70, BACKLOG)], []],
  ['a sample of a backlog waits for 80 s', [holdingLast(80, BACKLOG)], ['delayed']],
  ['a sample waits while its sender catches up', [holdingLast(10, [...BACKLOG, ['A', 120, 1]])], []],
  ['a sample waits until its sender has long caught up', [holdingLast(30, [...BACKLOG, ['A', 120, 1]])], ['delayed']],
  [
    'a sample from the future is lacking that would have made a counter fall',
    [seriesOf('work_total', sent(['b', 20, 200], ['b', 80, 5]), sent(['A', 600, 190, 21]))],
    [],
  ],
  [
    'a sample from the future is lacking that would have continued a counter',
    [seriesOf('work_total', sent(['b', 20, 200], ['b', 80, 5]), sent(['A', 600, 210, 21]))],
    ['missing'],
  ],
  ['a sample from the future is lacking that was scraped at the time of a fill', [lackingScrapeOf(22)], []],
  ['a sample from the future is lacking that was scraped after the fills', [lackingScrapeOf(49)], ['missing']],
  [
    'a punctual sample is lacking that would have made a counter leap from a fill',
    [seriesOf('work_total', sent(['b', 5, 50], ['b', 20, 200]), sent(['A', 60, 90_000]))],
    ['missing'],
  ],
  [
    'a clock that was ahead gives two scrapes one timestamp',
    [seriesOf('load', sent(['A', 600, 1, 5], ['A', 600, 1]))],
    [],
  ],
  [
    'a request that came twice is stored twice',
    [seriesOf('load', sent(['A', 600, 1], ['A', 600, 1, 605]))],
    ['doubled'],
  ],
  [
    'a series is ended while another replica is elected, and its own is then elected again',
    [ENDED, seriesOf('new', sent(['B', 20, 1]))],
    [],
  ],
  ['a series is ended between samples that may have a longer interval', [SLOWER], ['foreign-marker']],
  ['a series is ended in a hole, and its interval is known to stay', [{ ...SLOWER, keepsInterval: true }], []],
  ['a series is ended although it keeps its known interval', [{ ...ENDED, keepsInterval: true }], ['foreign-marker']],
  [
    'a series is ended while its replica stays elected',
    [ENDED, seriesOf('new', [], sent(['b', 20, 1]))],
    ['foreign-marker'],
  ],
  ['a counter falls in a hole in which it has gained less than at its true pace', [{ ...RESET_UNSEEN, gain: 1 }], []],
  [
    'a counter falls in a hole in which it has gained at its true pace',
    [{ ...RESET_UNSEEN, gain: 0.1 }],
    ['false-step'],
  ],
  ['a counter gains at its true pace, which its samples do not show', [{ ...RESET_OFTEN, gain: 1 }], []],
  ['a counter gains far more than at its true pace', [{ ...RESET_OFTEN, gain: 0.1 }], ['false-step']],
])('the judge of the floor, if %s', (_, series, rules) => {
  expect(judgeFloor({ series, untilMs: Infinity }).map(({ rule }) => rule)).toEqual(rules);
});
