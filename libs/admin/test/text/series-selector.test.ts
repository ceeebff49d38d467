import { describe, expect, it } from '@jest/globals';
import { parseTime } from '@tandem/runtime/config';
import * as fc from 'fast-check';

import { parseSelector } from '../../src/text/series-selector.ts';
import { formatSeries, matches } from '../../src/text/series.ts';

function matchersOf(text: string): Record<string, string> {
  const read = parseSelector(text);
  if (!read.ok) throw new Error(read.problem);
  return Object.fromEntries(read.matchers);
}

describe('a selector', () => {
  it.each<[string, Record<string, string>]>([
    ['up', { __name__: 'up' }],
    ['job:up:sum{}', { __name__: 'job:up:sum' }],
    ['up{a="1", b=\'2\',c=`3`,}', { __name__: 'up', a: '1', b: '2', c: '3' }],
    [' { __name__ = "up" } ', { __name__: 'up' }],
    ['{"my.metric", "my label"="x"}', { __name__: 'my.metric', 'my label': 'x' }],
    ['{a="", "up"}', { __name__: 'up', a: '' }],
    [String.raw`{a="\"\\\n\x41\101A\U0001F600\xc3\xa9"}`, { a: '"\\\nAAA😀é' }],
    ["{a='\"\\''}", { a: '"\'' }],
    ['{a=`\\n`}', { a: '\\n' }],
    ['up{a="1",a="1"}', { __name__: 'up', a: '1' }],
    ['up{__name__="up"}', { __name__: 'up' }],
    [' offset ', { __name__: 'offset' }],
    ['inf {a="1"}', { __name__: 'inf', a: '1' }],
  ])('reads %s', (text, matchers) => {
    expect(matchersOf(text)).toEqual(matchers);
  });

  it.each([
    ['', 'unexpected end of input, at column 1'],
    ['up{a=~"1"}', 'expected "=" after "a": other matchers are not supported'],
    ['up{a!="1"}', 'other matchers are not supported'],
    ['up{a=="1"}', 'unexpected <op:==>, at column 5'],
    ['up{a}', 'unexpected "}", at column 5'],
    ['up{a=1}', 'unexpected number "1", at column 6'],
    ['up{a="1"', 'unexpected end of input, at column 9'],
    ['up{a="1" b="2"}', 'at column 10'],
    ['up{,}', 'unexpected ",", at column 4'],
    ['up{a="1}', 'unterminated quoted string, at column 6'],
    ['up{a="1\n"}', 'unterminated quoted string, at column 6'],
    ['up{a=`1}', 'unterminated quoted string, at column 6'],
    [String.raw`up{a="\q"}`, 'invalid escape sequence, at column 7'],
    [String.raw`up{a="\'"}`, 'invalid escape sequence, at column 7'],
    [String.raw`up{a="\ud800"}`, 'invalid escape sequence, at column 7'],
    [String.raw`up{a="\xff"}`, 'the value of "a" is not valid UTF-8'],
    ['up{""="x"}', 'invalid label name: ""'],
    ['up{"down"}', '"__name__" has two different values'],
    ['up{a="1"}[5m]', 'unexpected "[", at column 10'],
    ['up offset 5m', 'unexpected <offset>, at column 4'],
    ['my$metric', "unexpected character: '$', at column 3"],
  ])('rejects %j', (text, problem) => {
    expect(parseSelector(text)).toEqual({ ok: false, problem: expect.stringContaining(problem) as unknown });
  });

  it('round-trips through formatSeries', async () => {
    const text = fc.string({ unit: 'grapheme', minLength: 1 });
    const labels = fc
      .dictionary(text, text)
      .map((entries) => Object.entries(entries).map(([name, value]) => ({ name, value })));
    await fc.assert(
      fc.property(text, labels, (metric, others) => {
        const series = [{ name: '__name__', value: metric }, ...others.filter(({ name }) => name !== '__name__')];
        const read = parseSelector(formatSeries(series));
        expect(read).toEqual({ ok: true, matchers: new Map(series.map(({ name, value }) => [name, value])) });
      }),
    );
  });

  it('matches by label, treating an empty value as absent', () => {
    const series = [
      { name: '__name__', value: 'up' },
      { name: 'job', value: 'x' },
    ];
    const selects = (text: string): boolean => {
      const read = parseSelector(text);
      return read.ok && matches(read.matchers, series);
    };
    expect([selects('up'), selects('up{job="x"}'), selects('{other=""}')]).toEqual([true, true, true]);
    expect([selects('down'), selects('up{job="y"}'), selects('up{job=""}')]).toEqual([false, false, false]);
  });
});

describe('a time', () => {
  it.each<[string, number | undefined]>([
    ['2026-03-01T12:00:00Z', Date.UTC(2026, 2, 1, 12)],
    ['2026-03-01t12:00:00.5z', Date.UTC(2026, 2, 1, 12) + 500],
    ['2026-03-01 13:00:00+01:00', Date.UTC(2026, 2, 1, 12)],
    ['1772366400', 1_772_366_400_000],
    ['1772366400.25', 1_772_366_400_250],
    ['2026-02-30T12:00:00Z', undefined],
    ['2026-03-01', undefined],
    ['2026-03-01T12:00:00', undefined],
    ['yesterday', undefined],
    ['-5', undefined],
    ['', undefined],
  ])('%j is %s', (text, timeMs) => {
    expect(parseTime(text)).toBe(timeMs);
  });
});
