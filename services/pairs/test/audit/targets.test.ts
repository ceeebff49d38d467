import { describe, expect, test } from '@jest/globals';
import { START_TIME } from '@tandem/prometheus/series';

import { T0 } from '../ha-log.ts';
import {
  failing,
  faultsOf,
  later,
  onlyA,
  PairLog,
  removed,
  selfScrape,
  type Sent,
  target,
  without,
} from './pair-log.ts';

type Emit = (one: Sent) => readonly Sent[];

async function logOf(sent: readonly Sent[], emit?: Emit): Promise<PairLog> {
  return (await new PairLog().create()).write(sent, emit);
}

async function audited(sent: readonly Sent[], emit: Emit = onlyA): Promise<string[]> {
  return faultsOf(await (await logOf(sent, emit)).audit());
}

const API = target(['load', 'info', 'memory']);
/** Replica b spells a bucket differently. */
const SPELLED = target(['load', 'le_1']).map((one) =>
  one.name === 'le_1' && one.replica === 'b' ? { ...one, name: 'le_1_0' } : one,
);

function marker(name: string, replica: string, time: number): Sent {
  return { name, replica, time, at: time, value: 'stale', instance: 'api:80' };
}

/** Leaves out one series of a replica in a span of time. */
function lacking(sent: readonly Sent[], name: string, replica: string, from: number, to = Infinity): Sent[] {
  return sent.filter((one) => one.name !== name || one.replica !== replica || one.at < from || one.at >= to);
}

function fill(one: Sent): readonly Sent[] {
  return [{ ...one, isFill: true }];
}

/** Emits replica a until it is replaced at a time. */
function failingOver(at: number): Emit {
  return (one) => (one.at < at ? onlyA(one) : one.replica === 'b' ? [{ ...one, epoch: 2 }] : []);
}

/** Both replicas replace the series `info` by `renamed` at their scrape after 600 s. */
const RENAMED = [
  ...API.map((one) => (one.name === 'info' && one.at >= 600 ? { ...one, name: 'renamed' } : one)),
  marker('info', 'a', 600),
  marker('info', 'b', 605),
];

describe('a series that the elected replica lacks in scrapes that succeed', () => {
  test.each<[string, readonly Sent[]]>([
    ['in one scrape', lacking(API, 'info', 'a', 600, 601)],
    ['from some time on', lacking(API, 'info', 'a', 600)],
    ['after its stale marker', [...lacking(API, 'info', 'a', 600), marker('info', 'a', 600)]],
    ['always', SPELLED],
  ])('%s is not owed', async (_when, sent) => {
    expect(await audited(sent)).toEqual([]);
  });

  test('is not blamed for a gap of the target, unlike those that both have', async () => {
    const sent = without(lacking(target(['load', 'info']), 'info', 'a', 0), 'a', 600, 601);
    expect(await audited(sent)).toEqual(['gap load 585-615', 'gap up 585-615']);
  });

  test('leaves a gap of the target unowed if the replicas spell it differently, because a fill would mix both', async () => {
    expect(await audited(without(SPELLED, 'a', 600, 601))).toEqual([]);
  });

  test('is not kept in memory', async () => {
    const long = lacking(target(['load', 'info'], 'api:80', 3600), 'info', 'a', 0);
    const shares: number[] = [];
    const audit = await (await logOf(long, onlyA)).audit({ maxPoints: 500, onProgress: (one) => shares.push(one) });
    expect([audit.series, shares]).toEqual([3, shares.toSorted((a, b) => a - b)]);
  });
});

test.each<[string, (one: Sent) => boolean]>([
  ['gap info 585-615', ({ at }) => at === 600],
  ['stopped info 585-', ({ at }) => at >= 600],
  ['missing info -', () => true],
])('what the elected replica sends is owed: %s', async (fault, isLost) => {
  expect(await audited(API, (one) => (one.name === 'info' && isLost(one) ? [] : onlyA(one)))).toEqual([fault]);
});

test('a gauge need not be filled by a scrape in which the counters of its target would fall', async () => {
  const behind = (seconds: number): Sent[] =>
    without(target(['requests_total', 'limit']), 'a', 600, 601).map((one) => ({
      ...one,
      value: one.name === 'requests_total' ? one.at - (one.replica === 'b' ? seconds : 0) : 1,
    }));
  expect(await audited(behind(25))).toEqual([]);
  expect(await audited(behind(0))).toEqual(['gap limit 585-615', 'gap requests_total 585-615', 'gap up 585-615']);
});

describe('a target from two replicas', () => {
  test('is mixed if a series that the elected replica has ended is filled, which is reported once', async () => {
    const emit: Emit = (one) =>
      one.name === 'info' && one.replica === 'b' && one.at > 600 && one.at < 700 ? fill(one) : onlyA(one);
    expect(await audited([...lacking(API, 'info', 'a', 600, 700), marker('info', 'a', 600)], emit)).toEqual([
      'mixed info 605-',
    ]);
  });

  test('is mixed even if both have the same timestamps', async () => {
    const sent = [...lacking(API, 'info', 'a', 600), marker('info', 'a', 600)].map((one) =>
      one.replica === 'b' ? { ...one, time: one.time - 5 } : one,
    );
    const emit: Emit = (one) => (one.name === 'info' && one.at > 900 ? fill(one) : onlyA(one));
    expect(await audited(sent, emit)).toEqual(['mixed info 900-']);
  });

  test('has two spellings if each has series that the other lacks', async () => {
    const emit: Emit = (one) => (one.name === 'le_1_0' && one.at > 300 ? fill(one) : onlyA(one));
    expect(await audited(SPELLED, emit)).toEqual(['two-spellings le_1_0 305-']);
  });

  test('has one spelling while it stays whole with a standby for a while', async () => {
    const emit: Emit = (one) => {
      if (one.name === 'up' || one.at < 300 || one.at >= 390) {
        return [...onlyA(one), ...(one.at === 390 && one.name === 'load' ? fill(marker('le_1_0', 'a', 390)) : [])];
      }
      if (one.replica === 'a') return [];
      return [one, ...(one.at === 305 && one.name === 'load' ? [marker('le_1', 'b', 305)] : [])].flatMap(fill);
    };
    expect(await audited(SPELLED, emit)).toEqual([]);
  });

  test('is not mixed by whole scrapes, or by the rest of the last scrape of a dying replica', async () => {
    expect(await audited(without(API, 'a', 600, 601), (one) => (one.at === 605 ? fill(one) : onlyA(one)))).toEqual([]);
    const dying = without(lacking(API, 'info', 'a', 600), 'a', 601);
    const emit: Emit = (one) => (one.name === 'info' && one.at === 605 ? [one] : failingOver(610)(one));
    expect(await audited(dying, emit)).toEqual([]);
  });

  test('is not mixed if one queue of a dying replica ended two scrapes before the others', async () => {
    const dying = without(lacking(lacking(API, 'info', 'a', 585), 'memory', 'a', 585), 'a', 601);
    const emit: Emit = (one) =>
      ['info', 'memory'].includes(one.name) && one.at >= 585 ? [one] : failingOver(610)(one);
    expect(await audited(dying, emit)).toEqual([]);
  });

  test('is not mixed if it stamps its own samples', async () => {
    const stamped = lacking(target(['load', 'info', 'other']), 'info', 'a', 600, 700).map((one) => ({
      ...one,
      time: one.time - (one.name === 'other' ? 3 : 0),
    }));
    const emit: Emit = (one) =>
      one.name === 'info' && one.replica === 'b' && one.at > 600 && one.at < 700 ? fill(one) : onlyA(one);
    expect(await audited(stamped, emit)).toEqual([]);
  });
});

describe('a target that differs by replica', () => {
  const missed = without(selfScrape(), 'a', 600, 601);

  test('is not owed from a standby', async () => {
    expect(await audited(missed)).toEqual([]);
    expect(await audited(without(selfScrape(), 'a', 300, 900))).toEqual([]);
  });

  test.each([
    { startedOnB: -50, faults: [] },
    { startedOnB: -60, faults: ['gap cpu_total 585-615', 'gap process_start_time_seconds 585-615'] },
  ])('shows in its start times, even if its counters are alike: %j', async ({ startedOnB, faults }) => {
    const started = (one: Sent): Sent => ({ ...one, value: T0 / 1000 + (one.replica === 'b' ? startedOnB : -60) });
    const sent = target(['cpu_total', START_TIME]).map((one) => (one.name === START_TIME ? started(one) : one));
    const found = await audited(without(sent, 'a', 600, 601), (one) =>
      one.name === 'up' && one.at === 605 ? fill(one) : onlyA(one),
    );
    expect(found).toEqual(faults);
  });

  test('has a spliced counter if it is filled from one', async () => {
    expect(await audited(missed, (one) => (one.at === 605 ? fill(one) : onlyA(one)))).toEqual([
      'spliced appended_total 585-605',
    ]);
  });

  test('may jump at a failover', async () => {
    expect(await audited(without(selfScrape(), 'a', 600), failingOver(600))).toEqual([]);
  });

  test('has no false reset if only some of its counters fall at a failover', async () => {
    const sent = without(target(['cpu_total', 'appended_total']), 'a', 600).map((one) => ({
      ...one,
      value: 1 + one.at + (one.name === 'cpu_total' && one.replica === 'a' ? 25 : 0),
    }));
    expect(await audited(sent, failingOver(600))).toEqual([]);
  });
});

describe('the end of a series', () => {
  const holding =
    (held: Sent, untilAt: number): Emit =>
    (one) => [
      ...(one.value === 'stale' ? [] : onlyA(one)),
      ...(one.at === untilAt && one.name === 'load' ? [held] : []),
    ];

  test('is late if its successor came out before the marker that was sent with it', async () => {
    expect(await audited(RENAMED)).toEqual([]);
    expect(await audited(RENAMED, holding(marker('info', 'a', 600), 615))).toEqual(['late-end info 585-600']);
    expect(await audited(RENAMED, holding(marker('info', 'a', 600), Infinity))).toEqual(['late-end info 585-']);
  });

  test('is not late if the marker itself came late, in a slower queue', async () => {
    expect(await audited(RENAMED.map((one) => (one.value === 'stale' ? { ...one, at: one.at + 25 } : one)))).toEqual(
      [],
    );
  });

  test('is not late if the marker had to wait for samples with old timestamps', async () => {
    const old = without(target(['info']), 'b', 0).flatMap((one) =>
      one.at < 600 ? [{ ...one, at: one.at + 130 }] : [],
    );
    const sent = [...old, marker('info', 'a', 600), ...without(target(['load'], 'other:80'), 'b', 0)];
    expect(await audited(sent, holding(marker('info', 'a', 600), 720))).toEqual([]);
  });

  test('is not late if the samples before the marker had to wait', async () => {
    const held = RENAMED.filter(({ name, replica, at }) => name === 'info' && replica === 'a' && at >= 585);
    const emit: Emit = (one) => {
      if (one.name === 'load' && one.at === 630) return [one, ...held.flatMap(fill)];
      return held.includes(one) ? [] : onlyA(one);
    };
    expect(await audited(RENAMED, emit)).toEqual([]);
  });

  test('is no gap if it covers a backlog that was filled from a replica without the series', async () => {
    const isCut = ({ at }: Sent): boolean => at >= 600 && at < 660;
    const sent = SPELLED.map((one) => (one.replica === 'a' && isCut(one) ? { ...one, at: 659 } : one));
    const emit: Emit = (one) => {
      if (!isCut(one)) return onlyA(one);
      if (one.replica === 'a' || one.name === 'le_1_0') return [];
      return [one, ...(one.at === 605 && one.name === 'load' ? [marker('le_1', 'b', 605)] : [])].flatMap(fill);
    };
    expect(await audited(sent, emit)).toEqual([]);
  });

  test('is not false if it is filled from a third replica that lacks it', async () => {
    const third = later(lacking(without(API, 'a', 0), 'info', 'b', 0), -3).map((one) => ({ ...one, replica: 'c' }));
    const emit: Emit = (one) => {
      if (one.at < 600) return onlyA(one);
      if (one.replica !== 'c') return [];
      return [one, ...(one.at === 602 && one.name === 'load' ? [marker('info', 'c', 602)] : [])].flatMap(fill);
    };
    const found = await audited([...without(API, 'a', 600), ...third], emit);
    expect(found).toEqual([]);
  });

  test('is late if the elected replica never sends its marker after a restart, but the standby does', async () => {
    const restarted = RENAMED.filter(({ replica, value }) => replica === 'b' || value !== 'stale');
    expect(await audited(restarted)).toEqual(['late-end info 585-']);
  });

  test('is late long after every replica has ended its whole target', async () => {
    const gone = target(['info']).filter(({ name, at }) => name === 'info' && at < 600);
    const sent = [
      ...gone,
      marker('info', 'a', 600),
      marker('info', 'b', 605),
      ...later(target(['load'], 'other:80'), 1),
    ];
    expect(await audited(sent, holding(marker('info', 'a', 600), 646))).toEqual([]);
    expect(await audited(sent, holding(marker('info', 'a', 600), 706))).toEqual(['late-end info 585-600']);
  });

  test('is late if its target moves to a replica that lacks it, and it gets no marker', async () => {
    const sent = without(SPELLED, 'a', 600);
    const ending: Emit = (one) => [
      ...failingOver(600)(one),
      ...(one.at === 605 && one.name === 'load' ? [marker('le_1', 'b', 605)] : []),
    ];
    expect(await audited(sent, failingOver(600))).toEqual(['late-end le_1 585-']);
    expect(await audited(sent, ending)).toEqual([]);
  });
});

test('passes keep small targets whole and divide a large one, and audit each series once', async () => {
  const names = Array.from({ length: 80 }, (_, index) => `s${index}`);
  // Only its counter shows that the gauges of this target are not owed.
  const gauges = target(names.slice(0, 10), 'localhost:9090', 600)
    .filter(({ name }) => name !== 'up')
    .map((one) => ({ ...one, value: 1 }));
  const small = later([...selfScrape(600), ...gauges], 0.5);
  const sent = without([...target(names, 'api:80', 600), ...small], 'a', 300, 301);
  const audit = await (await logOf(sent, onlyA)).audit({ maxPoints: 6000 });
  expect([audit.series, audit.counts]).toEqual([94, { gap: 81 }]);
});

test('a pass knows of a new target that it does not follow', async () => {
  const pods = Array.from({ length: 8 }, (_, pod) =>
    later(failing(target(['load'], `pod-${pod}:80`, 750), 'a', 300, 390), pod / 2),
  ).flat();
  const counts = async (sent: readonly Sent[]): Promise<object> =>
    (await (await logOf(sent, onlyA)).audit({ maxPoints: 600 })).counts;
  expect(await counts(pods)).toEqual({ 'false-end': 8 });
  expect(await counts([...pods, ...later(target([], 'new:80', 450), 292)])).toEqual({});
});

test.each<[string, readonly Sent[]]>([
  ['two spellings, a missed scrape and a failover', without(without(SPELLED, 'a', 300, 301), 'a', 700)],
  ['failed scrapes', failing(API, 'a', 600, 700)],
  [
    'a target that the standby removes later',
    [...removed(removed(API, 'a', 600), 'b', 620), ...later(target(['load'], 'other:80'), 2)],
  ],
  ['a renamed series', without(RENAMED, 'b', 590, 700)],
  ['a target that differs by replica', without(without(selfScrape(), 'a', 300, 301), 'a', 700)],
  ['a target that only a standby has', [...API, ...without(target(['far', 'away'], 'far:80'), 'a', 0)]],
])('the real dedup has no fault with %s', async (_what, sent) => {
  expect(faultsOf(await (await (await logOf(sent)).dedup({})).audit())).toEqual([]);
});
