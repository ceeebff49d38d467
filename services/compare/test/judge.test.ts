import { expect, test } from '@jest/globals';

import type { Copy } from '../src/judge/copy.ts';
import type { Origin } from '../src/judge/judge-values.ts';
import { judgeSeries } from '../src/judge/judge.ts';

/** All times in this file are in seconds. */
const RANGE = { fromMs: 100_000, toMs: 900_000 };

function every(interval: number, from = 0, to = 1000): number[] {
  return Array.from({ length: Math.floor((to - from) / interval) + 1 }, (_, at) => from + at * interval);
}

function copy(times: readonly number[], valueAt = (time: number) => time, hidden: readonly number[] = []): Copy {
  const sorted = times.toSorted((a, b) => a - b);
  const timesMs = sorted.map((time) => time * 1000);
  return { server: 'any', timesMs, values: sorted.map(valueAt), hiddenAtMs: hidden.map((time) => time * 1000) };
}

function kindsOf(references: readonly Copy[], stored: readonly Copy[], origin: Origin = 'exporter'): string[] {
  const { faults, isDoubtful } = judgeSeries({ labels: [], references, stored }, RANGE, origin);
  return [...new Set(faults.map(({ kind }) => kind)), ...(isDoubtful ? ['doubtful'] : [])];
}

const A = copy(every(10));
const B = copy(every(10, 9));
const ENDED = copy(every(10, 0, 500), undefined, every(5, 510, 790));
const without = (lost: number, times: readonly number[]): Copy => copy(times.filter((time) => time !== lost));
const A_FAILING = copy([...every(10, 0, 490), ...every(10, 530)], undefined, every(5, 500, 525));
type Case = readonly [name: string, references: readonly Copy[], stored: readonly Copy[]];

test.each<Case>([
  ['one replica’s samples', [A, B], [A]],
  ['another scrape phase', [A], [B]],
  ['a failover with a step of 1.5 intervals', [A], [copy([...every(10, 0, 500), ...every(10, 515)])]],
  ['a failover with a step of half an interval', [A], [copy([...every(10, 0, 500), ...every(10, 505)])]],
  ['a series that one replica saw a scrape longer', [copy(every(10, 291, 511))], [copy(every(10, 300, 510))]],
  [
    'a pause on all sides',
    [copy([...every(10, 9, 309), ...every(10, 591)])],
    [copy([...every(10, 0, 300), ...every(10, 600)])],
  ],
  ['replicas with different intervals, when the store follows the slower', [A, copy(every(60))], [copy(every(60))]],
  ['replicas with different intervals, when the store follows the faster', [A, copy(every(60))], [A]],
  [
    'a change of the interval',
    [copy([...every(10, 0, 400), ...every(60, 460)])],
    [copy([...every(10, 3, 403), ...every(60, 433)])],
  ],
  ['samples after the range that have not arrived', [A], [copy(every(10, 0, 900))]],
  ['a reference with both replicas under one label set', [copy([...every(10), ...every(10, 1)])], [A]],
  [
    'a scrape that both replicas missed',
    [without(500, every(10)), without(509, every(10, 9))],
    [without(500, every(10))],
  ],
  ['a gap in the reference', [copy([...every(10, 0, 300), ...every(10, 600)])], [A]],
  [
    'values rounded to 12 digits',
    [copy(every(10), (t) => t / 7)],
    [copy(every(10), (t) => Number((t / 7).toPrecision(12)))],
  ],
  ['a counter reset in another phase', [copy(every(10), (t) => t % 333)], [copy(every(10, 4), (t) => t % 333)]],
  [
    'a rule’s result that pauses one evaluation later on the other replica',
    [copy([...every(10, 0, 510), ...every(10, 550)], undefined, every(5, 520, 545))],
    [copy([...every(10, 0, 500), ...every(10, 550)], undefined, every(5, 510, 545))],
  ],
  [
    'a series that turns NaN, which the store does not keep',
    [{ ...ENDED, nanAtMs: ENDED.hiddenAtMs }],
    [copy(every(10, 0, 500))],
  ],
  [
    'a series that turns NaN, which the reference does not keep',
    [copy([...every(10, 0, 500), ...every(40, 540)])],
    [{ ...copy([...every(10, 0, 500), ...every(40, 540)], undefined, [635]), nanAtMs: [635_000] }],
  ],
  [
    'a series that comes and goes, and that the other replica sees twice each time',
    [copy(every(60, 10), undefined, every(60, 30))],
    [copy([...every(60), ...every(60, 15)], undefined, every(60, 35))],
  ],
  [
    'such a series while the reference is down',
    [copy([...every(60, 10, 430), ...every(60, 550)], undefined, [...every(60, 30, 390), ...every(60, 570)])],
    [copy([...every(60, 10, 430), 440, 485, 500, 545, 560, ...every(60, 610)], undefined, every(60, 35))],
  ],
  [
    'a flapping alert that skips an evaluation on the other replica',
    [copy([400, 420, 440, 460, ...every(10, 480, 560), 580, 600, 620], undefined, [415, 435, 455, 475, 575])],
    [copy([400, 420, 440, 460, 480, 490, 500, 510, 530, 540, 550, 560, 580, 600, 620], undefined, [525])],
  ],
  ['a rising gauge with a dip between two scrapes', [A], [copy(every(10, 5), (t) => (t === 505 ? 0 : t))]],
  ['a short life in a reference that mixes both replicas', [copy([500, 505, 530])], [copy([505])]],
  [
    'a later stale marker than in such a reference',
    [copy([500, 505], undefined, every(5, 510, 790))],
    [copy([505], undefined, every(5, 535, 790))],
  ],
  ['a series that ends on all sides', [ENDED], [ENDED]],
  ['a change of the replica label without an overlap', [A], [ENDED, copy(every(10, 510))]],
])('there is no finding for %s', (_, references, stored) => {
  expect(kindsOf(references, stored)).toEqual([]);
});

test.each<readonly [string, ...Case]>([
  ['missing', 'a series that the store lacks', [A], []],
  ['gap', 'one lost sample', [A, B], [copy(every(10).filter((time) => time !== 500))]],
  [
    'gap',
    'a scrape lost in a rolling restart',
    [without(500, every(10)), without(519, every(10, 9))],
    [without(500, every(10))],
  ],
  [
    'gap',
    'a scrape lost just before an outage of all',
    [copy([...every(10, 0, 510), ...every(10, 550)])],
    [copy([...every(10, 0, 500), ...every(10, 550)])],
  ],
  ['gap', 'a slow failover', [copy(every(10, 0, 500)), B], [copy([...every(10, 0, 500), ...every(10, 539)])]],
  [
    'gap',
    'a pause in which the reference comes back earlier',
    [copy([...every(10, 0, 400), ...every(10, 500)])],
    [copy([...every(10, 0, 400), ...every(10, 560)], undefined, [415, 559])],
  ],
  ['gap', 'every other sample lost', [A], [copy(every(20))]],
  ['gap', 'a series that stops', [A], [copy(every(10, 0, 500))]],
  ['gap', 'a series that starts late', [A], [copy(every(10, 500))]],
  ['doubled', 'two replica labels', [A, B], [A, B]],
  ['doubled', 'both replicas under one label set', [A], [copy([...every(10), ...every(10, 3)])]],
  ['doubled', 'an overlap of two scrapes', [A], [copy([...every(10, 0, 510), ...every(10, 495)])]],
  ['doubled', 'a timestamp that is stored twice', [A], [copy([...every(10), 500])]],
  ['different', 'one changed value', [A, B], [copy(every(10), (t) => (t === 500 ? 501 : t))]],
  ['different', 'a counter that is too high in another phase', [A], [copy(every(10, 5), (t) => 2 * t)]],
  ['vanishes', 'a false stale marker', [A, B], [copy(every(10), undefined, [505])]],
  [
    'vanishes',
    'a false stale marker after the first sample',
    [copy(every(10, 500))],
    [copy(every(10, 500), undefined, [505])],
  ],
  [
    'vanishes',
    'the stale marker of one replica while the other scrapes',
    [A_FAILING, B],
    [copy(every(10, 9), undefined, [505])],
  ],
  ['lingers', 'a lost stale marker', [ENDED], [copy(every(10, 0, 500))]],
])('it reports "%s" for %s', (kind, _, references, stored) => {
  expect(kindsOf(references, stored)).toEqual([kind]);
});

test('timestamps of the exporter’s own are neither gaps nor doubles', () => {
  let seed = 1;
  const random = (): number => (seed = (seed * 48_271) % 2_147_483_647) / 2_147_483_647;
  for (let run = 0; run < 300; run++) {
    let last = -30;
    const stamps = every(9).map(() => (last += 10 + 10 * random()));
    const interval = [10, 15, 30][run % 3] ?? 0;
    const scraped = (): Copy =>
      copy([
        ...new Set(every(interval, interval * random()).map((at) => stamps.findLast((stamp) => stamp <= at) ?? 0)),
      ]);
    expect(kindsOf([scraped()], [scraped()])).toEqual([]);
  }
});

test('values that differ by replica are judged only against the same scrape', () => {
  const slow = copy(every(10, 5), () => 2);
  const fast = copy(every(10), () => 1);
  expect(kindsOf([fast], [slow], 'replica')).toEqual([]);
  expect(kindsOf([fast], [slow], 'exporter')).toEqual(['different']);
});

test('a rule’s result may be that of a replica which is not among the references', () => {
  const other = copy(every(10), (time) => time + 1);
  expect(kindsOf([A], [other], 'rule')).toEqual([]);
  expect(kindsOf([A, A], [other], 'rule')).toEqual(['different']);
});

test.each<readonly [number, Origin, readonly string[]]>([
  [1, 'exporter', []],
  [20, 'exporter', ['different']],
  [0.05, 'exporter', ['different']],
  [4, 'exporter', ['doubtful']],
  [20, 'loopback', ['doubtful']],
  [20, 'rule', ['doubtful']],
  [20, 'replica', []],
])('a gauge that is %d times as high in another phase, with the origin "%s", gives %j', (factor, origin, kinds) => {
  const gauge = (time: number): number => 100 + 30 * Math.sin(time);
  expect(kindsOf([copy(every(10), gauge)], [copy(every(10, 5), (time) => factor * gauge(time))], origin)).toEqual(
    kinds,
  );
});
