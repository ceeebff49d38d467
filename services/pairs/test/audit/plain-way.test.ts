import { describe, expect, test } from '@jest/globals';

import { failing, faultsOf, later, onlyA, PairLog, removed, scrapes, type Sent, target, without } from './pair-log.ts';

type Emit = (one: Sent) => readonly Sent[];

/** Two targets of another job keep both replicas sending, whatever happens to the one under test. */
const STEADY = [2, 9].flatMap((phase) =>
  later(target(['steady'], `steady-${phase}:80`), phase).map((one) => ({ ...one, job: 'steady' })),
);
const API = target(['load', 'llm:tokens']);

async function audited(sent: readonly Sent[], emit: Emit = onlyA, steady: readonly Sent[] = STEADY): Promise<string[]> {
  const log = await (await new PairLog().create()).write([...steady, ...sent], emit);
  return faultsOf(await log.audit());
}

/** Emits what replica a sends, and as fills the chosen samples of replica b. */
function filling(isFilled: (one: Sent) => boolean): Emit {
  return (one) => (one.replica === 'b' && isFilled(one) ? [{ ...one, isFill: true }] : onlyA(one));
}

/** Both replicas send a series with the same timestamps, as for a rule or a federated series. */
function sameTimes(name: string, phase: number): Sent[] {
  return scrapes(name, 15).map((one) => ({ ...one, time: 15 * Math.floor(one.at / 15) + phase, at: one.at + phase }));
}

describe('a stale marker that no replica sent', () => {
  /** The exporter stamps its samples at uneven times before the scrape. */
  const container = scrapes('container', 30).map((one) => ({ ...one, time: one.time - ((one.at * 7) % 11) }));
  const marking: Emit = (one) =>
    one.name === 'container' && one.at === 600 && one.replica === 'a'
      ? [one, { ...one, time: one.time + 4, value: 'stale', isFill: true }]
      : onlyA(one);

  test('is a false end while both replicas still send the series, even between timestamps of its own', async () => {
    expect(await audited(container)).toEqual([]);
    expect(await audited(container, marking)).toEqual(['false-end container 591-620']);
  });

  test('is a false end right after the first sample of a series', async () => {
    const young = container.filter(({ at }) => at >= 600);
    expect(await audited(young, marking)).toEqual(['false-end container 591-620']);
  });

  test('is no fault if a replica no longer sends the series', async () => {
    expect(await audited(without(container, 'b', 500), marking)).toEqual([]);
  });
});

describe('a scrape that failed on the elected replica', () => {
  const sent = failing(API, 'a', 600, 705);
  const withoutMarkers =
    (emit: Emit): Emit =>
    (one) =>
      one.value === 'stale' ? [] : emit(one);
  const fillingOf = (...names: readonly string[]): Emit =>
    filling(({ name, at }) => names.includes(name) && at > 600 && at < 700);

  test('is owed from the standby in every series, whatever its name', async () => {
    expect(await audited(sent, withoutMarkers(fillingOf('load', 'llm:tokens')))).toEqual([]);
    expect(await audited(sent, withoutMarkers(fillingOf('load')))).toEqual(['gap llm:tokens 585-705']);
    expect(await audited(sent)).toEqual(['false-end llm:tokens 585-705', 'false-end load 585-705']);
  });

  test('is owed in series that keep a job and an instance of their own', async () => {
    const pushed = sent.map((one) => (one.name === 'up' ? one : { ...one, job: 'batch', instance: 'worker' }));
    expect(await audited(pushed)).toEqual(['false-end llm:tokens 585-705', 'false-end load 585-705']);
  });

  test('is not owed from data that the standby read before the failure', async () => {
    const early = API.map((one) => (one.replica === 'b' ? { ...one, time: one.time - 8, at: one.at - 8 } : one));
    expect(await audited(failing(failing(early, 'a', 600), 'b', 600))).toEqual([]);
  });

  test('is not owed if the elected replica has just begun another target of the job', async () => {
    const successor = later(target(['load'], 'new:80', 600), 596);
    expect(await audited([...sent, ...successor])).toEqual([]);
    expect(await audited([...sent, ...successor.map((one) => ({ ...one, job: 'other' }))])).toHaveLength(2);
  });

  test('must end its series once the elected replica has begun their successors', async () => {
    const replaced = [
      ...failing(failing(target(['info']), 'a', 600), 'b', 610),
      ...later(target(['info'], 'new:80', 600), 604),
    ];
    const held: Sent = {
      name: 'info',
      instance: 'api:80',
      replica: 'a',
      time: 600,
      at: 600,
      value: 'stale',
      isFill: true,
    };
    const holdingUntil =
      (at: number): Emit =>
      (one) => [...withoutMarkers(onlyA)(one), ...(one.at === at && one.name !== 'up' ? [held] : [])];
    expect(await audited(replaced, holdingUntil(604))).toEqual([]);
    expect(await audited(replaced, holdingUntil(624))).toContain('late-end info 585-600');
  });
});

describe('a scrape that the elected replica missed', () => {
  test('is owed although another scrape of the same job and instance went on', async () => {
    const icmp = later(target(['probe_icmp']), 6).map((one) => (one.name === 'up' ? { ...one, job: 'icmp' } : one));
    const sent = [...without(target(['probe_http']), 'a', 600, 601), ...icmp];
    expect(await audited(sent)).toEqual(['gap probe_http 585-615', 'gap up 585-615']);
  });

  test('is told from a sample that it sent and dedup lost, which is owed in any series', async () => {
    const uneven = scrapes('uneven', 15).map((one) => ({ ...one, time: one.time - ((one.at * 7) % 11) }));
    const emit: Emit = (one) => (one.name === 'uneven' && one.at === 600 ? [] : onlyA(one));
    expect(await audited(uneven, emit)).toEqual(['gap uneven 582-611']);
  });

  test.each([17, 40])('is not one if its clock was only set ahead by %i s', async (seconds) => {
    const sent = API.map((one) => (one.replica === 'a' && one.at < 600 ? { ...one, time: one.time - seconds } : one));
    expect(await audited(sent)).toEqual([]);
  });

  test('may be filled for long while the standby misses another target', async () => {
    const sent = [...without(API, 'a', 600, 690), ...without(later(target(['load'], 'far:80'), 1), 'b', 500, 800)];
    const emit = filling(({ instance, at }) => instance === 'api:80' && at > 600 && at < 670);
    expect(await audited(sent, emit)).toEqual([]);
  });

  test('is not owed before the fourth sample of a series', async () => {
    const from = (at: number): Sent[] => without(target(['load']), 'a', 600, 601).filter((one) => one.at >= at);
    expect([await audited(from(570)), await audited(from(555))]).toEqual([[], ['gap load 585-615', 'gap up 585-615']]);
  });
});

describe('a series without an up of its own', () => {
  const rule = without(sameTimes('slo:ratio', 5), 'a', 605, 606);

  test('may miss one sample while the elected replica misses no scrape', async () => {
    expect(await audited(rule)).toEqual([]);
  });

  test('is owed if the standby has two samples in the hole', async () => {
    expect(await audited(without(rule, 'a', 620, 621))).toEqual(['gap slo:ratio 590-635']);
  });

  test('is not owed where it pauses on both replicas, and the standby sees it last and first', async () => {
    const paused = later(scrapes('paused', 15), 1).filter(({ at }) => at < 610 || at > 680);
    expect(await audited(paused)).toEqual([]);
  });

  test('is owed for a single sample in a restart of the elected replica', async () => {
    const emit = filling(({ name, at }) => name !== 'slo:ratio' && at > 600 && at < 615);
    expect(await audited(rule, emit, without(STEADY, 'a', 600, 612))).toEqual(['gap slo:ratio 590-620']);
  });

  test('is not owed if only the standby has it, or has it for longer', async () => {
    const alert = sameTimes('ALERTS', 5);
    const resolved = alert.map((one): Sent =>
      one.replica === 'a' && one.at === 605 ? { ...one, value: 'stale' } : one,
    );
    expect(await audited(without(alert, 'a', 0))).toEqual([]);
    expect(await audited(without(resolved, 'a', 606))).toEqual([]);
    expect(await audited(without(resolved, 'a', 606, 700))).toEqual([]);
  });
});

describe('a target that the elected replica does not have', () => {
  test.each<[string, readonly Sent[]]>([
    ['only the standby has it', without(API, 'a', 0)],
    ['the standby finds it first', without(API, 'a', 0, 200)],
    ['it was lost at a restart', without(API, 'a', 600)],
    ['it was removed, and the standby goes on', removed(API, 'a', 600)],
    ['it was removed, and the standby has one more scrape', removed(removed(API, 'a', 600), 'b', 610)],
  ])('is not owed if %s', async (_when, sent) => {
    expect(await audited(sent)).toEqual([]);
  });

  test('is not owed if its pod was deleted, and the senders end it at once as vmagent does', async () => {
    const ends = (replica: string, at: number): Sent[] =>
      ['up', 'load', 'llm:tokens'].map((name) => ({ name, instance: 'api:80', replica, time: at, at, value: 'stale' }));
    const sent = [...without(without(API, 'a', 593), 'b', 611), ...ends('a', 593), ...ends('b', 611)];
    expect(await audited(sent)).toEqual([]);
  });

  test('may come from the standby that alone has it', async () => {
    expect(
      await audited(
        without(API, 'a', 0),
        filling(({ instance }) => instance === 'api:80'),
      ),
    ).toEqual([]);
  });

  test('ends too late if it comes from the standby after it was removed', async () => {
    const emit = filling(({ instance, at }) => instance === 'api:80' && at > 620);
    expect(await audited(removed(target(['load']), 'a', 600), emit)).toEqual([
      'late-end load 650-',
      'late-end up 650-',
    ]);
  });
});

describe('a target whose labels change on one replica first', () => {
  const renamed = (first: string, second: string): Sent[] => [
    ...removed(removed(target(['memory'], '10.0.0.1:80'), first, 600), second, 750),
    ...without(without(later(target(['memory'], 'node-1'), 1), first, 0, 600), second, 0, 750),
  ];

  test.each([
    ['a', 'b'],
    ['b', 'a'],
  ])('is no fault as the elected replica has it, if %s is first', async (first, second) => {
    expect(await audited(renamed(first, second))).toEqual([]);
  });

  test('has two spellings if the old labels go on from the standby', async () => {
    const emit: Emit = (one) =>
      one.replica === 'a' && one.value === 'stale'
        ? []
        : filling(({ instance, at }) => instance === '10.0.0.1:80' && at > 600)(one);
    expect(await audited(renamed('a', 'b'), emit)).toEqual(['two-spellings memory 650-', 'two-spellings up 650-']);
  });

  test('has two spellings if the new labels come from the standby', async () => {
    const emit = filling(({ instance, at }) => instance === 'node-1' && at < 740);
    expect(await audited(renamed('b', 'a'), emit)).toEqual(['two-spellings memory 651-', 'two-spellings up 651-']);
  });

  test('may overlap for an interval', async () => {
    const emit = filling(({ instance, at }) => instance === 'node-1' && at < 625);
    expect(await audited(renamed('b', 'a'), emit)).toEqual([]);
  });
});
