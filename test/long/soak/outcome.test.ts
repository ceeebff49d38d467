import { expect, test } from '@jest/globals';

import { soakOutcomeOf } from './outcome.ts';
import type { Books } from './outside.ts';
import { DAY_MS, END_MS, HOUR_MS } from './plan.ts';
import type { Run } from './run.ts';

type Curves = Readonly<Record<string, (day: number) => number>>;

const PAGES = Array.from({ length: 504 }, (_, at) => 5 * at)
  .filter((pod) => pod % 20 !== 0)
  .flatMap((pod) =>
    ['Starting', 'Sick'].flatMap((name) => [`${name} pod-${pod} firing`, `${name} pod-${pod} resolved`]),
  );
const LEVEL: Curves = {
  'main heap': () => 5e7,
  descriptors: () => 40,
  deduped: (day) => (day > 3 && day <= 4 ? 8e6 : 1e6),
  windows: (day) => 1e5 * Math.min(day, 2),
  silences: (day) => 1e4 * Math.min(day, 5),
};

function findingsOf(curves: Curves = {}, books: Partial<Books> = {}, rest: Partial<Run> = {}): readonly string[] {
  const readings = Array.from({ length: 28 }, (_, before) => (before + 1) / 4).map((day) => ({
    atMs: day * DAY_MS,
    values: Object.fromEntries(Object.entries({ ...LEVEL, ...curves }).map(([name, of]) => [name, of(day)])),
  }));
  const sound: Books = {
    acknowledged: 100,
    missing: [],
    surplus: [],
    scrapesGivenUp: 0,
    pages: PAGES,
    refusing: { fromMs: 4 * DAY_MS - 4 * HOUR_MS, toMs: 4 * DAY_MS },
    windows: [{ atMs: END_MS, result: 9, stored: 9 }],
  };
  const run = { readings, books: { ...sound, ...books }, countedLost: 0, refusedPosts: [], cpuSeconds: 1 };
  return soakOutcomeOf({ ...run, ...rest }).findings;
}

test('curves that fill up at first, or swell during the outage, have levelled off', () => {
  expect(findingsOf()).toEqual([]);
});

test.each<[string, Curves[string]]>([
  ['main heap', (day) => 5e7 + 2e6 * day],
  ['descriptors', (day) => 40 + 2 * day],
  ['windows', (day) => 1e5 * day],
  ['silences', (day) => 1e4 * day],
  ['deduped', (day) => (day > 3 ? 8e6 : 1e6)],
  ['rules heap', () => NaN],
])('%s that grows, stays up or was not measured is a finding', (name, curve) => {
  expect(findingsOf({ [name]: curve })).toEqual([expect.stringContaining(`${name} does not level off`)]);
});

test('a lost sample is a finding unless Tandem has counted it', () => {
  expect(findingsOf({}, { missing: ['a', 'b'] }, { countedLost: 2 })).toEqual([]);
  expect(findingsOf({}, { missing: ['a', 'b'] }, { countedLost: 1 })).toEqual([expect.stringContaining('counted 1')]);
});

test('a full log excuses the pages of rules, but not those of alerts from outside', () => {
  const without = (page: string): Partial<Books> => ({ pages: PAGES.filter((each) => each !== page) });
  expect(findingsOf({}, without('Sick pod-1425 firing'))).toEqual([]);
  expect(findingsOf({}, without('Starting pod-1425 firing'))).toEqual([expect.stringContaining('never came')]);
  expect(findingsOf({}, { pages: [...PAGES, 'Sick pod-1420 firing'] })).toEqual([]);
  expect(findingsOf({}, without('Sick pod-5 resolved'))).toEqual([expect.stringContaining('never came')]);
});

test.each<[string, Partial<Books>]>([
  ['from both replicas', { surplus: ['a'] }],
  ['in spite of a silence', { pages: [...PAGES, 'Sick pod-20 firing'] }],
  ['pages never came', { pages: PAGES.slice(0, 4) }],
  ['95 for 100', { windows: [{ atMs: END_MS, result: 95, stored: 100 }] }],
  ['never filled', { refusing: undefined }],
  ['while the store was there', { refusing: { fromMs: 4 * DAY_MS, toMs: 5 * DAY_MS } }],
  ['differ from the store', { windows: [{ atMs: END_MS, result: 8, stored: 9 }] }],
  ['no result at the end', { windows: [] }],
])('the books show "%s"', (finding, books) => {
  expect(findingsOf({}, books)).toEqual([expect.stringContaining(finding)]);
});
