import { describe, expect, test } from '@jest/globals';
import { testCases } from '@tandem/testing';

import { type Agent, Agents, homeOf, type Labels, scraped } from './agents.ts';
import { expectRight, sum } from './expected.ts';
import { Pager } from './pager.ts';
import { START_MS } from './senders.ts';
import { Stage } from './stage.ts';

const STEP = 15;
const SILENT = 'TandemClusterSilent';
const NOW = `vector(time() - ${START_MS / 1000})`;
const EDGE = { cluster: 'edge' };
const METRICS = ['up', 'x', 'y', 'z'];

const GROUPS = [
  { name: 'own records', rules: [{ record: 'own_x', expr: 'sum(x)' }] },
  {
    name: 'own alerts',
    rules: [
      { alert: 'Own', expr: 'count(rate(x[1m])) > 0' },
      { alert: 'Stuck', expr: 'time() - max(timestamp(x)) > 60' },
    ],
  },
  {
    name: 'fleet',
    rules: [
      { alert: 'Across', expr: 'count(rate(x[1m])) > 0' },
      { alert: 'Absent', expr: `absent_over_time(x[1m]) and on () ${NOW} > 60` },
    ],
  },
].map((group) => ({ ...group, interval: `${STEP}s` }));

/** It keeps the tenant alive, and has no series that a rule reads. */
const PROD: Agent = { scrape: (at) => [scraped(at, { cluster: 'prod' }, ['up'])] };

const cutOff =
  (from: number, until: number) =>
  (at: number): number =>
    at < from ? at : Math.max(at, until);

interface Scene {
  readonly stage: Stage;
  readonly agents: Agents;
  /** Returns what people were told, by the name of the alert. */
  readonly stories: () => Record<string, string>;
}

async function play(senders: readonly Agent[], script: (scene: Scene) => Promise<void>): Promise<void> {
  const pager = new Pager();
  const agents = new Agents([...senders, PROD]);
  const { arrivals } = agents;
  const stage = new Stage({ rules: {}, groups: GROUPS, interval: `${STEP}s`, requests: [], arrivals, pager });
  const stories = (): Record<string, string> => {
    const told: Record<string, string> = {};
    for (const { name, isFiring } of pager.pages)
      told[name] = [told[name] ?? [], isFiring ? 'firing' : 'resolved'].flat().join(', ');
    return told;
  };
  await stage.run(() => script({ stage, agents, stories }));
}

const QUIET = { Own: 'firing', Across: 'firing' };
const ENDED = { Own: 'firing, resolved', Across: 'firing, resolved', Absent: 'firing' };

describe('an agent with a cluster label and no replica label', () => {
  const arrival = cutOff(100, 360);
  const scrapes: Readonly<Record<string, Agent['scrape']>> = {
    'sends each scrape at once': (at) => [scraped(at, EDGE, METRICS)],
    'sends up apart, and scrapes an exporter with a cluster label': (at) => [
      [...scraped(at, EDGE, ['x', 'y']), ...scraped(at, { cluster: 'cache' }, ['keys'])],
      scraped(at, EDGE, ['up']),
      scraped(at, { cluster: 'cache' }, ['hits']),
    ],
  };

  test.each(Object.keys(scrapes))('pages only as silent while it is cut off, if it %s', async (kind) => {
    await play([{ scrape: scrapes[kind] ?? PROD.scrape, arrival }], async ({ stage, agents, stories }) => {
      await stage.passTo(270, STEP);
      expect(stories()).toEqual({ ...QUIET, [SILENT]: 'firing' });
      await stage.restartAt(270);
      agents.restartIngest();
      await stage.passTo(450, STEP);
      expect(stories()).toEqual({ ...QUIET, [SILENT]: 'firing, resolved' });
      await expectRight(stage, { rule: 'own_x edge', metric: 'x', oracle: sum }, { from: 15, until: 420, every: STEP });
    });
  });

  test('is waited for after a restart if the first requests of a vmagent’s backlog come last', async () => {
    const isFirst = (at: number): boolean => at === 106 || at === 121;
    const others: Agent = {
      scrape: (at) => (isFirst(at) ? [] : [scraped(at, EDGE, METRICS)]),
      arrival: (at) => (at < 100 ? at : Math.max(at, at < 140 ? 495 : 510)),
    };
    const first: Agent = {
      scrape: (at) => (isFirst(at) ? [scraped(at, EDGE, METRICS)] : []),
      arrival: cutOff(100, 555),
    };
    await play([others, first], async ({ stage }) => {
      await stage.passTo(420, STEP);
      await stage.restartAt(420);
      await stage.passTo(690, STEP);
      await expectRight(stage, { rule: 'own_x edge', metric: 'x', oracle: sum }, { from: 90, until: 240, every: STEP });
    });
  });

  test('is waited for if one request of a vmagent is overtaken by the next ones', async () => {
    const only = (isWanted: (at: number) => boolean): Agent => ({
      scrape: (at) => (isWanted(at) ? [scraped(at, EDGE, METRICS)] : []),
    });
    const retried = { ...only((at) => at === 106), arrival: cutOff(100, 160) };
    await play([only((at) => at !== 106), retried], async ({ stage }) => {
      await stage.passTo(300, 5);
      await expectRight(stage, { rule: 'own_x edge', metric: 'x', oracle: sum }, { from: 90, until: 195, every: STEP });
    });
  });

  test('ends with all its alerts when it is retired, which is refused while it sends', async () => {
    const agent = { scrape: (at: number) => [scraped(at, EDGE, METRICS)], arrival: cutOff(100, Infinity) };
    await play([agent], async ({ stage, stories }) => {
      await stage.passTo(90, STEP);
      await stage.retire('edge', homeOf('edge'));
      await stage.passTo(270, STEP);
      expect(stories()).toEqual({ ...QUIET, [SILENT]: 'firing' });
      await stage.retire('edge', homeOf('edge'));
      await stage.passTo(510, STEP);
      expect(stories()).toEqual({ ...ENDED, [SILENT]: 'firing, resolved' });
    });
  });

  test('keeps the shipped alert quiet while the built-in one waits for its longer time', async () => {
    const { arrivals } = new Agents([
      { scrape: (at) => [scraped(at, EDGE, METRICS)], arrival: cutOff(40, Infinity) },
      PROD,
    ]);
    const pager = new Pager();
    const alerting = { silent_cluster: { after: '10m' } };
    const stage = new Stage({ rules: { Up: 'up < 0' }, interval: '1m', requests: [], arrivals, pager, alerting });
    await stage.run(async () => {
      await stage.passTo(150, STEP);
      expect(pager.pages).toEqual([]);
      expect(await stage.metrics.render()).toMatch(/^tandem_rollup_silent_cluster_covered\{.*"edge"\} 1$/mu);
    });
  });

  test('holds nothing in the partitions whose series have stopped without markers', async () => {
    const scrape = (at: number): ReturnType<Agent['scrape']> => [scraped(at, EDGE, at < 100 ? METRICS : ['up'])];
    await play([{ scrape }], async ({ stage, stories }) => {
      await stage.passTo(210, STEP);
      expect(stories()).toEqual({ ...ENDED, Stuck: 'firing' });
    });
  });

  test('lives as long as another one with the same label does', async () => {
    const other = (at: number): ReturnType<Agent['scrape']> => [scraped(at, { ...EDGE, job: 'other' }, ['up'])];
    const dying = { scrape: (at: number) => [scraped(at, EDGE, METRICS)], arrival: cutOff(100, Infinity) };
    await play([dying, { scrape: other, from: 8 }], async ({ stage, stories }) => {
      await stage.passTo(270, STEP);
      expect(stories()).toEqual({ ...ENDED, Stuck: 'firing' });
    });
  });

  test('is not missed once it has a replica label', async () => {
    const labelsAt = (at: number): Labels => (at < 100 ? EDGE : { ...EDGE, __replica__: 'a' });
    await play(
      [{ scrape: (at) => [scraped(at, labelsAt(at), at < 100 ? ['up', 'y'] : METRICS)] }],
      async ({ stage, stories }) => {
        await stage.passTo(270, STEP);
        expect(stories()).toEqual({ ...QUIET, Absent: 'firing, resolved' });
      },
    );
  });
});

const manyX = (at: number): ReturnType<typeof scraped> =>
  Array.from({ length: 12 }, (_, pod) => scraped(at, { ...EDGE, pod: String(pod) }, ['x'])).flat();

test.each(
  testCases(1, [
    ['has up in every request', (at: number) => [scraped(at, EDGE, METRICS)]],
    ['fills its first requests without up', (at: number) => [manyX(at), scraped(at, EDGE, at < -600 ? ['y'] : ['up'])]],
  ]),
)('rules begin with the twelve minutes of backlog of a first agent that %s', async (_, scrape) => {
  const arrival = (at: number): number => Math.max(at, 2 + (at + 719) / 24);
  const { arrivals } = new Agents([{ scrape, from: -719, arrival }]);
  const groups = [{ name: 'own', interval: `${STEP}s`, rules: [{ record: 'own_x', expr: 'sum(x)' }] }];
  const stage = new Stage({ rules: { all_x: 'sum(x)' }, groups, interval: `${STEP}s`, requests: [], arrivals });
  await stage.run(async () => {
    await stage.passTo(40, 2);
    await stage.passTo(200, 10);
    await stage.untilRecorded('all_x', 120);
    for (const rule of ['all_x', 'own_x edge'])
      await expectRight(stage, { rule, metric: 'x', oracle: sum }, { from: -705, until: 120, every: STEP });
    expect((await stage.metrics.render()).match(/^tandem_\w+_(?:late|incomplete)\w+(?:\{.*\})? [1-9].*/gmu)).toBeNull();
  });
});

describe('a Prometheus without a cluster label', () => {
  const DB = { cluster: 'db' };
  const own = (at: number): ReturnType<typeof scraped> => scraped(at, { job: 'self' }, ['up']);
  const scrapes: Readonly<Record<string, Agent['scrape']>> = {
    'an exporter with the label': (at) => [own(at), ...(at < 100 ? [scraped(at, DB, ['x'])] : [])],
    'a target with the label, which ends with markers beside other series': (at) => [
      [...own(at), ...(at < 120 ? scraped(at, DB, METRICS, at >= 100) : [])],
    ],
    'a target with the label, which ends with markers': (at) => [
      own(at),
      ...(at < 120 ? [scraped(at, DB, METRICS, at >= 100)] : []),
    ],
  };

  test.each(testCases(1, Object.keys(scrapes)))('neither pages nor holds alerts when it loses %s', async (kind) => {
    await play([{ scrape: scrapes[kind] ?? PROD.scrape }], async ({ stage, stories }) => {
      await stage.passTo(270, STEP);
      const { Stuck: _, ...told } = stories();
      expect(told).toEqual(ENDED);
    });
  });
});
