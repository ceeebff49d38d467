import { expect, it } from '@jest/globals';

import { judgePaging, type Page } from './judge.ts';

const fires = (name: string, atMs: number): Page => ({ name, status: 'firing', atMs });
const ends = (name: string, atMs: number): Page => ({ name, status: 'resolved', atMs });

it.each<[string, Page[], string[]]>([
  ['a page that is just in time', [fires('a', 21_000), ends('a', 60_000)], []],
  ['a late page', [fires('a', 21_001), ends('a', 60_000)], ['a paged 20001 ms after Alertmanager']],
  ['a missing page', [], ['a never paged']],
  ['an early end', [fires('a', 0), ends('a', 59_999), ends('a', 70_000)], ['a was resolved while it fired']],
  ['an end that never was', [fires('a', 0), ends('a', 60_000), ends('b', 0)], ['b was resolved while it fired']],
  ['a missing end', [fires('a', 0)], ['a was never resolved']],
  ['an ignored silence', [fires('a', 0), ends('a', 60_000), fires('s', 0)], ['s paged although it was silenced']],
])('the judge of paging recognises %s', (_name, tandem, violations) => {
  const alertmanager = [fires('a', 1000), fires('a', 9000), fires('s', 1000)];
  const run = { tandem, alertmanager, ended: new Map([['a', 60_000]]), silenced: new Set(['s']) };
  expect(judgePaging(run).violations).toEqual(violations);
});
