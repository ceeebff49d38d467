import { describe, expect, test } from '@jest/globals';
import { HEADER } from '@tandem/records';

import { MAX_NAMES_WITHOUT_UP } from '../../src/guests/guest-keeper.ts';
import type { DedupSettings } from '../../src/index.ts';
import { ledgerOf } from '../support/ledger.ts';
import {
  createInstance,
  emitted,
  emittedByCluster,
  recordOf,
  runToEnd,
  SETTINGS,
  type TestRequest,
  TOPICS,
} from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { SimulatedLog, SimulatedStorage } from '../support/simulated-log.ts';

const UNLIMITED: DedupSettings = { ...SETTINGS, elections: { ...SETTINGS.elections, maxClusters: 0 } };

/** Returns the requests with which a replica sends a series every 15 s, from one second to before another. */
function sending(
  replica: string,
  series: string,
  [from = 0, until = 0]: readonly number[],
  more: Partial<TestRequest> = {},
): readonly TestRequest[] {
  const times = Array.from({ length: Math.ceil((until - from) / 15) }, (_, scrape) => from + 15 * scrape);
  return times.map((at) => ({ at, replica, samples: [[series, at]], ...more }));
}

const of = (host: string): Partial<TestRequest> => ({ isGuest: true, host });

/** A new instance takes over at each of `takeovers`. */
async function run(
  requests: readonly TestRequest[],
  takeovers: readonly number[] = [],
  settings = UNLIMITED,
): Promise<SimulatedStorage> {
  const storage = new SimulatedStorage();
  const sorted = requests.toSorted((a, b) => a.at - b.at);
  let from = -Infinity;
  for (const until of [...takeovers, Infinity]) {
    storage.append(TOPICS.samples, 0, sorted.filter(({ at }) => at >= from && at < until).map(recordOf));
    const log = new SimulatedLog(storage);
    await runToEnd(storage, createInstance({ log, leases: new ScriptedLeases(), settings }), log);
    from = until;
  }
  return storage;
}

function timesOf(samples: readonly string[] = [], series = 'g'): readonly number[] {
  return samples.filter((sample) => sample.startsWith(`${series}@`)).map((sample) => Number(sample.split('@')[1]));
}

describe.each([[[]], [[20, 50, 80]]])('guests, with takeovers at %j', (takeovers: readonly number[]) => {
  const own = [...sending('a', 'up of c', [0, 120]), ...sending('b', 'up of c', [4, 120])];

  test('arrive once from a pair with other replicas than the cluster that they name, also when one dies', async () => {
    const guests = [...sending('x', 'g', [2, 40], of('m')), ...sending('y', 'g', [11, 120], of('m'))];
    expect(timesOf(emitted(await run([...own, ...guests], takeovers)))).toEqual([2, 17, 32, 56, 71, 86, 101, 116]);
  });

  test('go on when their sender’s replica of the elected name dies', async () => {
    const guests = [...sending('a', 'g', [2, 40], of('m')), ...sending('b', 'g', [11, 120], of('m'))];
    const times = timesOf(emitted(await run([...own, ...guests], takeovers)));
    expect(times.filter((at) => at !== 56 && at !== 71)).toEqual([2, 17, 32, 86, 101, 116]);
  });

  test('of two pairs that use one name both arrive', async () => {
    const first = [...sending('a', 'f', [0, 60], of('m')), ...sending('b', 'f', [4, 60], of('m'))];
    const second = [...sending('x', 'g', [2, 60], of('n')), ...sending('y', 'g', [11, 60], of('n'))];
    const output = emitted(await run([...first, ...second], takeovers));
    expect([timesOf(output, 'f'), timesOf(output)]).toEqual([
      [0, 15, 30, 45],
      [2, 17, 32, 47],
    ]);
  });

  test('that are none add nothing', async () => {
    const mistaken = [...sending('a', 'g', [2, 60]), ...sending('b', 'g', [11, 60], of('m'))];
    expect(timesOf(emitted(await run([...own, ...mistaken], takeovers)))).toEqual([2, 17, 32, 47]);
  });
});

test('guests that only the standby of their host has, as after a rename, stay out', async () => {
  const renamed = [...sending('b', 'f', [4, 40], of('m')), ...sending('b', 'g', [49, 120], of('m'))];
  expect(timesOf(emitted(await run([...sending('a', 'f', [0, 120], of('m')), ...renamed])))).toEqual([]);
});

describe.each([[[]], [[70, 130, 200]]])(
  'pairs that share a name, with takeovers at %j',
  (takeovers: readonly number[]) => {
    /** A replica scrapes a target, whose series come in one request with the `up` and in one without. */
    const scraping = (replica: string, target: string, span: readonly number[], upLabels: string): TestRequest[] => [
      ...sending(replica, `up of ${target}`, span, { upLabels }),
      ...sending(replica, target, span),
    ];
    const outputOf = async (...parts: readonly TestRequest[][]): Promise<readonly string[]> =>
      emitted(await run(parts.flat(), takeovers));
    const every15 = (from: number, until: number): number[] => sending('', '', [from, until]).map(({ at }) => at);

    test.each([
      ['the value of a label', '1,region=us', '1,region=eu'],
      ['a label that only one has', '2', '2,region=eu'],
      ['one label beside those of their targets', '1,region=us,pod', '1,pod=db-0,region=eu'],
    ])('each go on when different replicas die, if they differ in %s', async (_, ofUs, ofEu) => {
      // The elected name never pauses for long enough to count as silent.
      const us = [
        scraping('a', 'us', [0, 300], ofUs),
        scraping('a', 'db', [7, 300], ofUs),
        scraping('b', 'us', [4, 60], ofUs),
      ];
      const output = await outputOf(...us, scraping('a', 'eu', [2, 100], ofEu), scraping('b', 'eu', [11, 300], ofEu));
      expect(timesOf(output, 'us')).toEqual(every15(0, 300));
      expect(timesOf(output, 'eu')).toEqual([...every15(2, 100), ...every15(131, 300)]);
    });

    test('one arrives although its replica of the elected name has not started, and goes back to that', async () => {
      const us = [scraping('a', 'us', [0, 300], '1,region=us'), scraping('b', 'us', [4, 300], '1,region=us')];
      const eu = [scraping('a', 'eu', [242, 300], '1,region=eu'), scraping('b', 'eu', [11, 300], '1,region=eu')];
      const times = timesOf(await outputOf(...us, ...eu), 'eu');
      expect(times).toEqual([...every15(41, 240), ...every15(257, 300)]);
    });

    describe.each([
      ['an external label changes', '2,env=a', '2,env=b', undefined],
      ['the label of one job changes', '1,team=a', '1,team=b', '1,team=c'],
      ['one job gets a label', '1', '1,team=b', '1'],
      ['one job loses its label', '1,team=a', '1', '1'],
    ])('are not made up if %s', (_, before, after, ofOther) => {
      const replica = (name: string, from: number, changesAt: number): TestRequest[] => [
        ...scraping(name, 'old', [from, changesAt], before),
        ...scraping(name, 'new', [changesAt, 600], after),
        ...(ofOther === undefined ? [] : scraping(name, 'other', [from + 7, 600], ofOther)),
      ];

      test.each([
        ['elected replica', 90, 544],
        ['standby', 540, 94],
      ])('on the %s first', async (_first, ofElected, ofStandby) => {
        const output = await outputOf(replica('a', 0, ofElected), replica('b', 4, ofStandby));
        expect([timesOf(output, 'old'), timesOf(output, 'new')]).toEqual([
          every15(0, ofElected),
          every15(ofElected, 600),
        ]);
      });
    });
  },
);

describe('a name beyond the budget', () => {
  const budget = Array.from({ length: MAX_NAMES_WITHOUT_UP }, (_, name) =>
    sending('a', 'f', [0, 1], { cluster: `db-${name}`, ...of('m') }),
  ).flat();
  const hasElection = (storage: SimulatedStorage): boolean =>
    storage.records(TOPICS.elections).some(({ key }) => Buffer.from(key ?? []).toString() === 't/c');

  test.each([[[]], [[20, 50, 80]]])(
    'is deduplicated without a state of its own (takeovers: %j)',
    async (takeovers: readonly number[]) => {
      // Ingest has not yet recognised the first requests of `b`.
      const b = [...sending('b', 'g', [11, 30]), ...sending('b', 'g', [41, 120], of('m'))];
      const storage = await run([...budget, ...sending('a', 'g', [2, 40], of('m')), ...b], takeovers);
      expect(timesOf(emittedByCluster(storage).get('t/c'))).toEqual([2, 17, 32, 56, 71, 86, 101, 116]);
      const clusters = storage.records(TOPICS.clusters).filter(({ headers }) => !(HEADER.kind in headers));
      expect(new Set(clusters.map(({ key }) => String(key))).size).toBe(MAX_NAMES_WITHOUT_UP);
      const counted = (await ledgerOf(storage)).map(({ cluster }) => cluster);
      expect([counted.includes('c'), counted.includes('(other names)')]).toEqual([false, true]);
    },
  );

  test('keeps a new series with the replica that has the others', async () => {
    const both = (replica: string, at: number): TestRequest => ({
      at,
      replica,
      samples: [
        ['f', at],
        ['g', at],
      ],
    });
    const storage = await run([...budget, ...sending('a', 'f', [2, 20]), both('b', 20), both('a', 32), both('b', 35)]);
    expect(timesOf(emitted(storage))).toEqual([32]);
  });

  test('gets an election if it sends up, or if the operator calls it a cluster', async () => {
    const declared = { ...UNLIMITED, roleOf: () => 'cluster' as const };
    const storages = [
      await run([...budget, ...sending('a', 'g', [2, 20])]),
      await run([...budget, ...sending('a', 'up of c', [2, 20])]),
      await run([...budget, ...sending('a', 'g', [2, 20])], [], declared),
    ];
    expect(storages.map(hasElection)).toEqual([false, true, true]);
  });
});
