// A standby continues the elected replica's targets, but never adds a second version of one.

import { describe, expect, test } from '@jest/globals';
import { Random, testRuns, testSeed } from '@tandem/testing';

import { NO_HANDOVERS, play, type Stored } from '../play/play.ts';
import { instant, named, secondsBetween, widestGap } from '../play/queries.ts';
import type { Labels, Line, Loop, Replica } from '../play/senders.ts';
import { background, containers, phasesOf } from '../play/shapes.ts';

const LINES: readonly Line[] = [
  ['memory', {}, 16],
  ['node:memory', {}, 16],
];

/** Returns the seconds at which a query afterwards finds more than a number of series of a name. */
function excess(stored: readonly Stored[], name: string, series: number, until: number): readonly number[] {
  const own = named(stored, name);
  return secondsBetween(0, until).filter((at) => instant(own, at, 'afterwards').length > series);
}

const RENAMES: Readonly<Record<string, (node: number) => Labels>> = {
  instance: (node) => ({ job: 'node', instance: `node-${node}` }),
  job: (node) => ({ job: 'machines', instance: `10.0.0.${node}` }),
  'job and instance': (node) => ({ job: 'machines', instance: `node-${node}` }),
  'another label': (node) => ({ job: 'node', instance: `10.0.0.${node}`, team: 'data' }),
};

describe.each(Object.entries(RENAMES))('a change of %s', (name, renamed) => {
  const rollouts = [
    ['a', 'reload', 15],
    ['a', 'reload', 60],
    ['b', 'reload', 15],
    ['b', 'reload', 60],
    ['a', 'restart', 15],
    ['b', 'restart', 30],
  ] as const;

  test.each(rollouts)('that reaches %s first by a %s counts nothing twice at %i s', async (first, how, every) => {
    const random = new Random(testSeed() * 1000 + name.length + every);
    const isNew = (replica: Replica, at: number): boolean => at >= (replica === first ? 300 : 540);
    const loops = [0, 1, 2].flatMap((node) => {
      const phases = phasesOf(random, every);
      const version = (labels: Labels, after: boolean): Loop => {
        return { labels, every, phases, shows: (replica, at) => (isNew(replica, at) === after ? LINES : undefined) };
      };
      return [version({ job: 'node', instance: `10.0.0.${node}` }, false), version(renamed(node), true)];
    });
    const stops = how === 'restart' ? { [first]: [294, 306] } : {};
    const { sent, stored } = await play(
      { seconds: 800, loops: [...background(), ...loops], stops, shards: random.pick([1, 2]) },
      2,
    );
    for (const metric of ['memory', 'node:memory']) {
      // A restarted replica does not end its old series, so the plain way has both for five minutes. After a reload,
      // it has both for two milliseconds.
      expect(excess(stored, metric, 3, 700).length).toBeLessThanOrEqual(
        excess(sent.a, metric, 3, 700).length + (how === 'restart' && first === 'a' ? every : 0),
      );
      expect(instant(named(stored, metric), 700, 'afterwards')).toHaveLength(3);
    }
  });
});

describe('a job that the elected replica renames in a short restart', () => {
  const PHASES = [
    { a: 12.568, b: 2.504 },
    { a: 1.772, b: 9.834 },
    { a: 6.816, b: 14.039 },
  ];

  /** The names decide which series share a queue, and so which of them the standby fills during the restart. */
  async function renamed(from: string, to: string): Promise<readonly Stored[]> {
    const loops = PHASES.flatMap((phases, node) =>
      [from, to].map((job): Loop => ({
        labels: { job, instance: `10.0.0.${node}` },
        every: 15,
        phases,
        shows: (replica, at) => (at >= (replica === 'a' ? 300 : 540) === (job === to) ? LINES : undefined),
      })),
    );
    const stops = { a: [294, 306] } as const;
    return (await play({ seconds: 800, loops: [...background(), ...loops], stops, shards: 2 }, 2)).stored;
  }

  test.each([
    ['node', 'machines'],
    ['old', 'new'],
  ])("does not get the standby's samples as %s once it has come back as %s", async (from, to) => {
    const stored = await renamed(from, to);
    const returnedAt = named(stored, 'up').find(({ labels }) => labels['job'] === to)?.arrivedAt ?? 0;
    const old = stored.filter(({ labels, value }) => labels['job'] === from && value !== 'stale');
    expect(old.filter(({ arrivedAt }) => arrivedAt > returnedAt)).toEqual([]);
  });

  test('ends under its old name if the standby has filled only the `up` of a target', async () => {
    // The old name ends an interval after its last scrape, as it does in a Prometheus that reloads.
    expect(excess(await renamed('node', 'machines'), 'memory', 3, 700).length).toBeLessThanOrEqual(15);
  });

  test('leaves no gap in the jobs that keep their names', async () => {
    const kept = named(await renamed('node', 'machines'), 'background_total');
    expect(widestGap(kept)).toBeLessThanOrEqual(22.5);
  });
});

describe.each(Object.entries(RENAMES))('a change of %s that is taken back', (name, renamed) => {
  test.each(['a', 'b'] as const)('leaves no second version behind if only %s had it', async (first) => {
    const phases = phasesOf(new Random(testSeed() + name.length), 15);
    const isNew = (replica: Replica, at: number): boolean => replica === first && at >= 200 && at < 280;
    const version = (labels: Labels, after: boolean): Loop => {
      return { labels, every: 15, phases, shows: (replica, at) => (isNew(replica, at) === after ? LINES : undefined) };
    };
    const loops = [version({ job: 'node', instance: '10.0.0.0' }, false), version(renamed(0), true)];
    const { stored } = await play({ seconds: 450, loops: [...background(), ...loops] }, 2, NO_HANDOVERS);
    for (const metric of ['memory', 'node:memory']) expect(excess(stored, metric, 1, 440)).toEqual([]);
  });
});

test('a new label on the series alone, whose old versions end late, counts nothing twice', async () => {
  const version = (labels: Labels, isNew: boolean, hasUp: boolean): Loop => ({
    labels: { job: 'node', instance: 'host', ...labels },
    every: 15,
    phases: { a: 0.6, b: 4.3 },
    hasUp,
    shows: (replica, at) => (hasUp ? [] : at >= (replica === 'a' ? 150 : 220) === isNew ? LINES : undefined),
  });
  const loops = [version({}, false, true), version({}, false, false), version({ zone: 'west' }, true, false)];
  const { sent, stored } = await play({ seconds: 350, loops: [...background(), ...loops] }, 2, NO_HANDOVERS);
  expect(excess(stored, 'memory', 1, 340)).toEqual([]);
  const endsOf = (samples: readonly Stored[]): readonly number[] =>
    named(samples, 'memory').flatMap(({ value, arrivedAt }) => (value === 'stale' ? [arrivedAt] : []));
  expect(endsOf(stored)).toEqual(endsOf(sent.a));
});

/**
 * With the first two seeds, dedup looks at the standby's samples with the old labels again after it has elected that
 * replica. With the others, a container's timestamps are even by chance, or one of them comes under both labels.
 */
const RARE_SEEDS = [1013, 1066, 11_109, 11_265, 11_592, 11_960];
const SEEDS = [...RARE_SEEDS, ...Array.from({ length: testRuns(12) }, (_, n) => 1000 * testSeed() + n)];

test.each(SEEDS)(
  'the old version of a series does not come back when the elected replica dies after the rollout (seed %i)',
  async (seed) => {
    const random = new Random(seed);
    const phases = phasesOf(random, 15);
    const renamedAt = { a: 100, b: 100 + random.between(10, 90) };
    // A label on the target changes its `up` too.
    const hasUp = seed % 2 === 0;
    const version = (labels: Labels, isNew: boolean): Loop => ({
      labels: { job: 'node', instance: 'host', ...labels },
      every: 15,
      phases,
      hasUp,
      shows: (replica, at) => (at >= renamedAt[replica] === isNew ? [['memory', {}, 16]] : undefined),
    });
    const up: Loop = { ...version({}, false), hasUp: true, shows: () => [] };
    const loops = [
      ...background(),
      ...(hasUp ? [] : [up]),
      version({}, false),
      version({ zone: 'west', ...(seed % 4 === 0 && { job: 'machines' }) }, true),
    ];
    // Dedup forwards what the standby sends after the elected replica's last request, so the old labels must come sooner.
    const diesAt = renamedAt.b + random.between(40, 80);
    const sender = { shards: random.pick([1, 2]), readsEvery: random.pick([0.01, 15]) };
    const { stored } = await play({ seconds: diesAt + 90, loops, stops: { a: [diesAt, Infinity] }, ...sender }, 2);
    const old = named(stored, 'memory').filter(({ labels, value }) => !('zone' in labels) && value !== 'stale');
    expect(old.map(({ at }) => at).filter((at) => at > renamedAt.a + 15)).toEqual([]);
  },
);

test.each(SEEDS)(
  'the old version of a series with timestamps of its own does not come back either (seed %i)',
  async (seed) => {
    const random = new Random(seed);
    const linesAt = containers(random.fork(), 0);
    const renamedAt = { a: 150, b: 150 + random.between(20, 90) };
    const shows: Loop['shows'] = (replica, at) =>
      linesAt(at).map(([name, labels, ...rest]) => [
        name,
        { ...labels, zone: at < renamedAt[replica] ? '' : 'west' },
        ...rest,
      ]);
    const loop = { labels: { job: 'kubelet', instance: 'node' }, every: 15, phases: phasesOf(random, 15), shows };
    const diesAt = renamedAt.b + random.between(30, 80);
    const pair = { seconds: diesAt + 90, loops: [...background(), loop], shards: random.pick([1, 2]) };
    const { stored } = await play({ ...pair, stops: { a: [diesAt, Infinity] } }, 2);
    const samples = named(stored, 'container_cpu_seconds_total').filter(({ value }) => value !== 'stale');
    const isBesideNew = (old: Stored): boolean =>
      samples.some(({ labels, at }) => 'zone' in labels && labels['pod'] === old.labels['pod'] && at < old.at);
    const doubled = samples.filter((sample) => !('zone' in sample.labels) && isBesideNew(sample));
    expect(doubled).toEqual([]);
  },
);

test('the series of guests whose replicas have other names are forwarded at once', async () => {
  const { stored } = await play({ seconds: 150, loops: background(), guests: ['x', 'y'] }, 2);
  const times = named(stored, 'elections_total').map(({ at }) => at);
  expect([times[0], (times.at(-1) ?? 0) > 140, widestGap(named(stored, 'elections_total'))]).toEqual([1, true, 5]);
  expect(named(stored, 'elections_total')[0]?.arrivedAt).toBeLessThan(8);
});

test.each([
  ['has followed', 190],
  ['still has the old name', Infinity],
])('a rename without stale markers is not undone when a standby that %s is elected', async (_, followsAt) => {
  const renamedAt = { a: 100, b: followsAt };
  const loops = ['old', 'new'].map((job): Loop => ({
    labels: { job, instance: 'host' },
    every: 15,
    phases: { a: 3.3, b: 9.9 },
    shows: (replica, at) => (at < renamedAt[replica] === (job === 'old') ? [['cores', {}, 48]] : 'skipped'),
  }));
  const { stored } = await play({ seconds: 330, loops: [...background(), ...loops], stops: { a: [240, Infinity] } }, 2);
  const old = named(stored, 'cores').filter(({ labels, value }) => labels['job'] === 'old' && value !== 'stale');
  expect(old.map(({ at }) => at).filter((at) => at > 100 && at < 230)).toEqual([]);
});

test.each([
  ['has followed', 170, 400],
  ['has followed', 170, 620],
  ['still has the old name', Infinity, 400],
])(
  'a standby that %s, and has filled the scrape before a rename, adds no later one once elected (%d, away at %d s)',
  async (_, followsAt, awayAt) => {
    const renamedAt = { a: 106, b: followsAt };
    const loops = ['old', 'new'].map((job): Loop => ({
      labels: { job, instance: 'host' },
      every: 15,
      phases: job === 'old' ? { a: 2, b: 4.5 } : { a: 0.5, b: 9 },
      shows: (replica, at) => (at < renamedAt[replica] === (job === 'old') ? [['cores', {}, 48]] : 'skipped'),
    }));
    const stops = { a: [240, 300], b: [awayAt, awayAt + 25] } as const;
    const { stored } = await play({ seconds: awayAt + 60, loops: [...background(), ...loops], stops }, 2, NO_HANDOVERS);
    const old = named(stored, 'cores').filter(({ labels, value }) => labels['job'] === 'old' && value !== 'stale');
    expect(old.map(({ at }) => at).filter((at) => at > 121 && at < 230)).toEqual([]);
  },
);

test('a series that replaces another while the elected replica is away begins with the standby’s first sample', async () => {
  const state: Loop = {
    labels: { job: 'state', instance: 'host' },
    every: 15,
    phases: { a: 3.3, b: 6.6 },
    shows: (_, at) => [
      ['nodes', {}, 3],
      ['pod_info', { ip: at < 110 ? 'old' : 'new' }, 1],
    ],
  };
  const { stored } = await play({ seconds: 200, loops: [...background(), state], stops: { a: [111, Infinity] } });
  const first = named(stored, 'pod_info').find(({ labels }) => labels['ip'] === 'new');
  expect(first?.at).toBe(111.6);
  expect(first?.arrivedAt).toBeLessThan(135);
});

describe('a target that only the standby has', () => {
  const only = (has: (replica: Replica, at: number) => boolean, hasUp = true): Loop => ({
    labels: { job: 'worker', instance: 'pod' },
    every: 15,
    phases: { a: 3.3, b: 9.9 },
    hasUp,
    shows: (replica, at) => (has(replica, at) ? LINES : undefined),
  });

  test('is left out, so a replica that scrapes itself later makes no counter fall', async () => {
    const own = (replica: Replica, at: number): readonly Line[] => [
      ['queries_total', {}, (replica === 'b' ? 9e6 : 0) + at],
    ];
    const loop: Loop = {
      ...only(() => true),
      shows: (replica, at) => (at > (replica === 'b' ? 100 : 300) ? own(replica, at) : undefined),
    };
    const { stored, sent } = await play({ seconds: 450, loops: [...background(), loop] }, 2);
    const values = (all: readonly Stored[]): unknown => named(all, 'queries_total').map(({ value }) => value);
    expect(values(stored)).toEqual(values(sent.a));
  });

  test.each([true, false])('stays removed if the elected replica has removed it (with up: %s)', async (hasUp) => {
    const loop = only((replica, at) => replica === 'b' || at < 100, hasUp);
    const { stored } = await play({ seconds: 1000, loops: [...background(), loop] }, 3, NO_HANDOVERS);
    expect(named(stored, 'memory').at(-1)).toMatchObject({ at: 108.302, value: 'stale' });
  });
});

test.each([
  [100, 125],
  [115, 125],
  [115, 140],
  [130, 140],
  [115, 152],
])("a rolling restart does not mix the replicas' own counters (standby down from %i to %i s)", async (from, until) => {
  const stops = { a: [150, 168], b: [from, until] } as const;
  const shows: Loop['shows'] = (replica, at) => {
    const [, startedAt] = stops[replica];
    // Most of a process' work is done at its start.
    return [['cpu_seconds_total', {}, (replica === 'a' ? 40 : 45) + (at > startedAt ? at - startedAt : at) / 2]];
  };
  const loop = { labels: { job: 'prometheus', instance: 'localhost' }, every: 15, phases: { a: 4, b: 9 }, shows };
  const { stored, sent } = await play({ seconds: 280, loops: [...background(), loop], stops }, 2);
  const times = (all: readonly Stored[]): unknown => named(all, 'cpu_seconds_total').map(({ at }) => at);
  expect(times(stored)).toEqual(times(sent.a));
});

test('an exporter whose pod has moved is never there twice, also while the standby has yet to fail', async () => {
  const info: readonly Line[] = [['pod_info', { pod: 'web' }, 1]];
  const job = 'state';
  const loops: readonly Loop[] = [
    {
      labels: { job, instance: 'old' },
      every: 30,
      phases: { a: 21, b: 19 },
      shows: (_, at) => (at < 110 ? info : at < 150 ? 'down' : undefined),
    },
    {
      labels: { job, instance: 'new' },
      every: 30,
      phases: { a: 1, b: 24 },
      shows: (_, at) => (at > 115 ? info : undefined),
    },
  ];
  const stored = named((await play({ seconds: 250, loops: [...background(), ...loops] })).stored, 'pod_info');
  expect(excess(stored, 'pod_info', 1, 200)).toEqual([]);
  expect(secondsBetween(60, 200).filter((at) => instant(stored, at, 'live').length > 1).length).toBeLessThanOrEqual(1);
});
