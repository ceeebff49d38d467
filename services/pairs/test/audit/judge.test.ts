import { describe, expect, test } from '@jest/globals';

import {
  failing,
  faultsOf,
  later,
  losing,
  onlyA,
  PairLog,
  removed,
  scrapes,
  selfScrape,
  type Sent,
  target,
  without,
} from './pair-log.ts';

type Emit = (one: Sent) => readonly Sent[];

const LOAD = scrapes('load', 15);
const COUNTER = scrapes('work_total', 15);
const API = target(['load', 'work_total']);
/** Another target keeps both replicas sending, whatever happens to the one under test. */
const STEADY = later(target([], 'steady:80'), 2);
/** The exporter stamps its samples at uneven times before the scrape. */
const UNEVEN = scrapes('uneven', 15).map((one) => ({ ...one, time: one.time - ((one.at * 7) % 11) }));

async function logOf(sent: readonly Sent[], emit?: Emit): Promise<PairLog> {
  return (await new PairLog().create()).write(sent, emit);
}

async function audited(sent: readonly Sent[], emit: Emit = onlyA): Promise<string[]> {
  return faultsOf(await (await logOf(sent, emit)).audit());
}

/** Emits what replica a sends, and as fills what replica b sends at these times. */
function filling(...times: readonly number[]): Emit {
  return (one) => (one.replica === 'b' && times.includes(one.at) ? [{ ...one, isFill: true }] : onlyA(one));
}

/** Elects replica b at 630 s. */
function failingOver(before: Emit = onlyA): Emit {
  return (one) => (one.at < 630 ? before(one) : one.replica === 'b' ? [{ ...one, epoch: 2 }] : []);
}

function changed(sent: readonly Sent[], name: string, valueOf: (one: Sent) => number): Sent[] {
  return sent.map((one) => (one.name === name ? { ...one, value: valueOf(one) } : one));
}

describe('a sample of the elected replica that does not come out', () => {
  test.each<[string, readonly Sent[]]>([
    ['gap load 585-615', losing(LOAD, 600, 601)],
    ['gap uneven 582-611', losing(UNEVEN, 600, 601)],
    ['gap load 285-900', losing(LOAD, 300, 900)],
    ['stopped load 585-', losing(LOAD, 600)],
    ['missing load -', [...losing(LOAD, 0), ...STEADY]],
    ['missing load -', losing(scrapes('load', 15, { end: 285 }), 0)],
    ['late-end load 585-', [...losing(removed(LOAD, 'a', 600), 600), ...STEADY]],
  ])('is the fault %s', async (fault, sent) => {
    expect(await audited(sent)).toEqual([fault]);
  });

  test('may have a stand-in, and may be left out for 30 s more', async () => {
    expect(await audited(losing(COUNTER, 600, 645), filling(605))).toEqual([]);
    expect(await audited(losing(COUNTER, 600, 675), filling(605))).toEqual(['gap work_total 605-675']);
  });

  test('is no fault if a later one had come out before it arrived', async () => {
    const overtaken = losing(LOAD, 600, 601).map((one) => (one.isLost === true ? { ...one, at: 616 } : one));
    expect(await audited(overtaken)).toEqual([]);
  });

  test('is no fault between an election and the first sample of the new replica', async () => {
    expect(await audited(losing(without(LOAD, 'b', 500, 630), 600), failingOver())).toEqual([]);
  });
});

test.each<[string, readonly Sent[]]>([
  ['a skipped scrape', without(API, 'a', 600, 601)],
  ['a restart that ends before an election', without(API, 'a', 600, 625)],
  ['failed scrapes', failing(API, 'a', 600, 700)],
  ['a target that only the standby has', without(API, 'a', 0)],
  ['a target that the elected replica has lost', without(API, 'a', 600)],
  ['a target that it has removed', removed(API, 'a', 600)],
])('the hole of %s is no fault', async (_, sent) => {
  expect(await audited([...sent, ...STEADY])).toEqual([]);
});

test('a shard that has only a standby’s series needs no output', async () => {
  const log = await (await new PairLog({ shards: 4 }).create(4)).write(without(LOAD, 'a', 0), onlyA);
  expect(await log.audit()).toMatchObject({ series: 1, faults: [] });
});

describe('the hole of a failover', () => {
  const killed = without(API, 'a', 600);

  test('is a gap in each series, unless it is filled', async () => {
    expect(await audited(killed, failingOver())).toEqual([
      'gap load 585-635',
      'gap up 585-635',
      'gap work_total 585-635',
    ]);
    expect(await audited(killed, failingOver(filling(605, 620)))).toEqual([]);
  });

  test('is a gap if it is filled only in part', async () => {
    expect(await audited(without(LOAD, 'a', 600), failingOver(filling(605)))).toEqual(['gap load 605-635']);
  });

  test('is a fault if no election ever ends it', async () => {
    expect(await audited(without(LOAD, 'a', 600))).toEqual(['stopped load 585-']);
  });

  test.each<[string, readonly Sent[]]>([
    ['the standby has no sample for it', without(killed, 'b', 595, 630)],
    ['the standby has just started', without(killed, 'b', 0, 585)],
    ['a counter of the target is reset in it', changed(killed, 'work_total', ({ at }) => at % 595)],
    [
      'a counter of the target would fall',
      changed(killed, 'work_total', ({ at, replica }) => at + (replica === 'a' ? 25 : 0)),
    ],
    [
      'the standby lacks a series of the target',
      killed.filter(({ name, replica }) => name !== 'load' || replica === 'a'),
    ],
    ['the target differs by replica', without(selfScrape(), 'a', 600)],
    ['the series has uneven timestamps', without(UNEVEN, 'a', 600)],
  ])('is no fault if %s', async (_, sent) => {
    expect(await audited(sent, failingOver())).toEqual([]);
  });
});

describe('output that should not be there', () => {
  const at600 =
    (emit: Emit): Emit =>
    (one) =>
      one.at === 600 ? emit(one) : onlyA(one);
  const behind = changed(COUNTER, 'work_total', ({ at, replica }) => at + (replica === 'a' ? 25 : 0));

  test.each<[string, readonly Sent[], Emit]>([
    ['double load 600-600', LOAD, at600((one) => [one, one])],
    ['double load 600-605', LOAD, filling(605)],
    ['invented load 601-601', LOAD, at600((one) => [{ ...one, time: 601 }])],
    ['invented load 600-600', LOAD, at600((one) => [{ ...one, value: 7 }])],
    ['false-end load 600-615', LOAD, at600((one) => [one, { ...one, time: 604, value: 'stale', isFill: true }])],
    ['false-reset work_total 585-605', without(behind, 'a', 600, 601), filling(605)],
    ['spliced appended_total 585-605', without(selfScrape(), 'a', 600, 601), filling(605)],
  ])('is the fault %s', async (fault, sent, emit) => {
    expect(await audited(sent, emit)).toEqual([fault]);
  });

  test('is not a fill that shows a true reset', async () => {
    const reset = changed(COUNTER, 'work_total', ({ at }) => at % 595);
    expect(await audited(without(reset, 'a', 600, 601), filling(605))).toEqual([]);
  });

  test('is not what a plain tracker gives at an election', async () => {
    expect(
      await audited(
        behind,
        failingOver((one) => (one.at === 615 ? [one] : onlyA(one))),
      ),
    ).toEqual([]);
  });
});

describe('the real dedup', () => {
  const faultsWith = async (sent: readonly Sent[], dedup: object = {}): Promise<string[]> =>
    faultsOf(await (await (await logOf(sent)).dedup(dedup)).audit());
  const mixed = [...API, ...scrapes('late', 30, { delay: 600 }), ...scrapes('slow', 120)];

  test.each<[string, readonly Sent[]]>([
    ['a skipped scrape and a failover', without(without(mixed, 'a', 300, 301), 'a', 601)],
    ['failed scrapes', failing(API, 'a', 600, 700)],
    ['a target that the standby removes later', [...removed(removed(API, 'a', 600), 'b', 620), ...STEADY]],
    ['a target that differs by replica', without(selfScrape(), 'a', 700)],
    ['a target that only a standby has', [...API, ...without(target(['far'], 'far:80'), 'a', 0)]],
  ])('has no fault with %s, however late it reads the log', async (_, sent) => {
    expect(await faultsWith(sent)).toEqual([]);
  });

  test('leaves a gap at a failover without fills, and the audit finds it', async () => {
    expect(await faultsWith(without(target(['load']), 'a', 601), { fill: false })).toEqual([
      'gap load 600-635',
      'gap up 600-635',
    ]);
  });
});
