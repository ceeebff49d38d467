import { describe, expect, test } from '@jest/globals';

import { type Delivery, type Emitted, judgeSeries, judgeTarget } from './judge.ts';

/**
 * Parses samples such as `a10 b25=7 a30! b35+60`. Each has a replica and a timestamp in seconds. It may go on with a
 * value or `!` for a stale marker, and with the seconds that it took to arrive. The default value is the timestamp.
 */
function parse(samples: string): (Delivery & Emitted)[] {
  return samples.split(' ').map((each) => {
    const [, replica = '', at = '', value = at, marker, delay = '1'] =
      /^(\w)(-?[\d.]+)(?:=(\d+))?(!)?(?:\+(-?\d+))?$/.exec(each) ?? [];
    const timestampMs = Number(at) * 1000;
    const stale = marker !== undefined;
    const arrivedMs = timestampMs + Number(delay) * 1000;
    return { replica, timestampMs, value: stale ? NaN : Number(value), stale, arrivedMs, resets: 0, outOfOrder: false };
  });
}

/** Judges a counter that is scraped every 10 s. Replica `a` has delivered its first three samples. */
function rulesBroken(sent: string, emitted: string, resetsFromMs = Infinity): readonly string[] {
  const deliveries = parse(`a-10 a0 a10 ${sent}`)
    .map((each) => ({ ...each, resets: Number(each.timestampMs >= resetsFromMs) }))
    .sort((x, y) => x.arrivedMs - y.arrivedMs);
  const heardMs = new Map(
    ['a', 'b'].map((name) => [
      name,
      deliveries.filter(({ replica }) => replica === name).map((each) => each.arrivedMs),
    ]),
  );
  const truth = { interval: { shortestMs: 10_000, longestMs: 10_000 }, isCounter: true, endMs: 1_000_000 };
  const output = parse(`a-10 a0 a10 ${emitted}`);
  return [judgeSeries, judgeTarget]
    .flatMap((judge) => judge({ ...truth, deliveries, heardMs }, output))
    .map(({ rule }) => rule);
}

describe('the judge', () => {
  test.each([
    ['gap', 'a gap that the standby could fill', 'b23 b33 a40', 'a40'],
    ['gap', 'one missed scrape', 'b10 b20 a30', 'a30'],
    ['gap', 'a gap that the elected replica could fill', 'a20 a30', 'a30'],
    ['gap', 'a gap that a current standby could fill within ten seconds', 'b3 b23+27 b33+17 a40', 'a40'],
    ['gap', 'a series that resumes late', 'a20! b33 b43 a50', 'a20! a50'],
    ['gap', 'a series that a timestamp from far ahead blocks', 'a620+-600 b203 b213 b223 b233 b243', 'a620+-600'],
    ['stop', 'a series that just stops', 'a20 b33 b43 b53 b63 b73 b83 b93', 'a20'],
    ['no-end', 'a series that goes on although all replicas ended it', 'a20 a30! b13 b23!', 'a20'],
    ['no-end', 'a pause without a marker', 'a20! b13 b23! a50', 'a50'],
    ['double', 'a sample that comes twice', 'a20', 'a20 a20'],
    ['double', 'one scrape from both replicas', 'a20 b23', 'a20 b23'],
    ['double', 'a series that dedup ends again', 'a20!', 'a20! b23!'],
    ['order', 'samples that do not ascend', 'a20 a30', 'a30 a20'],
    ['invented', 'a sample that nobody sent', 'a20', 'a20=99'],
    ['invented', 'a sample under the name of another replica', 'a20', 'b20'],
    ['false-reset', 'a counter that falls because of a clock', 'b20=5', 'b20=5'],
  ])('reports "%s" for %s', (rule, _, sent, emitted) => {
    expect(rulesBroken(sent, emitted)).toEqual([rule]);
  });

  test.each([
    ['a filled gap', 'b13 b23 b33 a40', 'b23 b33 a40'],
    ['a gap that no replica could fill', 'b13 b37 a40', 'a40'],
    ['a gap whose backlog came after ten seconds', 'b3 b23+30 b33+20 a40', 'a40'],
    ['a gap that a silent replica could fill only afterwards', 'b23+27 b33+17 a40', 'a40'],
    ['a gap that only a clock that is far ahead could fill', 'b23+-40 b33+-40 a40', 'a40'],
    ['a gap that only a falling counter could fill', 'b23=5 b33=6 a40', 'a40'],
    ['a long gap with a lone sample of the standby', 'b23 a50', 'a50'],
    ['a series that resumes one scrape after the standby’s', 'a20! b13 b23! b43 a50', 'a20! a50'],
    ['the marker of a failed scrape before the standby’s next one', 'b3 a20! b23', 'a20! b23'],
    ['a series that all replicas ended', 'a20! b13 b23!', 'a20!'],
    ['an added marker for a series that only a gone replica had', 'a20', 'a20 a30!'],
    ['a sample that both replicas sent', 'b10 b12', 'b12'],
  ])('accepts %s', (_, sent, emitted) => {
    expect(rulesBroken(sent, emitted)).toEqual([]);
  });

  test('accepts a real reset at a change of source', () => {
    expect(rulesBroken('b20=5', 'b20=5', 15_000)).toEqual([]);
  });

  test('allows a series to miss only its first minutes', () => {
    const gapsBefore = (seconds: number): number => {
      const deliveries = parse(Array.from({ length: seconds / 10 + 1 }, (_, i) => `b${i * 10}`).join(' '));
      const truth = { interval: { shortestMs: 10_000, longestMs: 10_000 }, isCounter: false, endMs: 1_000_000 };
      return judgeTarget({ ...truth, deliveries, heardMs: new Map() }, deliveries.slice(-1)).length;
    };
    expect([gapsBefore(120), gapsBefore(300)]).toEqual([0, 1]);
  });
});
