import { describe, expect, test } from '@jest/globals';
import { readRuleFile } from '@tandem/rules/files';
import { laneOf } from '@tandem/rules/lanes';
import { planGroups } from '@tandem/rules/planning';
import { Random, testRuns, testSeed, until } from '@tandem/testing';

import { Schedule } from '../src/schedule/schedule.ts';
import { minuteOf, snapshotsIn, summaryOf } from './alerting/alerting-pipeline.ts';
import { MINUTE, PARTITIONS, Pipeline, START_MS } from './pipeline.ts';

const LABELS = { general: 'cluster', ofTenants: [] };
const MINUTES = 24;
const RULES = [
  { record: 'r:sum', expr: 'sum(rate(load[3m]))' },
  { record: 'r:each', expr: 'load * 2' },
  { alert: 'High', expr: 'sum(load) > 0', for: '6m' },
];
const READER = { name: 'reader', rules: [{ record: 'r:past', expr: 'sum(sum_over_time(r:each[4m]))' }] };

function plan(...added: readonly object[]): Pipeline['groups'] {
  const text = JSON.stringify({ groups: [{ name: 'g', rules: [...RULES, ...added] }, READER] });
  const file = readRuleFile(text, 'f', { intervalMs: MINUTE, queryOffsetMs: 0, withAlerting: true });
  if (!file.ok) throw new Error(JSON.stringify(file.problems));
  return planGroups(
    file.groups.map((group) => ({ ...group, perCluster: LABELS })),
    { maxWindowMs: 60 * MINUTE },
  ).groups;
}

interface Trouble {
  /** The minute in which the scrape of a minute arrives from the cluster `edge`. */
  readonly arrival?: (minute: number) => number;
  readonly change?: (pipeline: Pipeline, minute: number) => Promise<void>;
  readonly stopMinutes?: number;
}

/** One of the two series of each cluster ends in minute 6. */
async function run({ arrival = (minute) => minute, change, stopMinutes = 60 }: Trouble): Promise<Pipeline> {
  const pipeline = new Pipeline({ groups: [] });
  pipeline.groups = plan();
  pipeline.external = { ...pipeline.external, clusters: { labels: LABELS, stopMs: stopMinutes * MINUTE } };
  const scrape = (cluster: string, minute: number): Promise<void> => {
    const series = (minute > 6 ? ['a'] : ['a', 'b']).map((host) => ({
      labels: Object.entries({ __name__: 'load', cluster, host }).map(([name, value]) => ({ name, value })),
      samples: [
        { timestampMs: START_MS + minute * MINUTE, value: minute ** 2 + 1, stale: host === 'b' && minute === 6 },
      ],
    }));
    return pipeline.write(0, series, 'anonymous', cluster);
  };
  await pipeline.startInstance();
  for (let minute = 0; minute <= MINUTES + 1; minute++) {
    pipeline.nowMs = START_MS + minute * MINUTE;
    await scrape('prod', minute);
    for (let sent = 0; sent <= minute; sent++) if (arrival(sent) === minute) await scrape('edge', sent);
    for (let partition = 0; partition < PARTITIONS; partition++)
      await pipeline.watermark(partition, pipeline.nowMs - 30_000);
    if (minute > 1)
      await until(() => pipeline.recorded().has(`${minute - 1} __name__ r:past cluster prod `), {
        what: `minute ${minute}`,
        intervalMs: 2,
      });
    await change?.(pipeline, minute);
  }
  if (arrival(MINUTES) < Infinity) await pipeline.untilRecorded(START_MS + MINUTES * MINUTE);
  await pipeline.endAll();
  return pipeline;
}

/** The first stale markers after a change of the rules lie 1 ms before their minute. */
function resultsOf(pipeline: Pipeline): object {
  const all = [...pipeline.recorded()].filter(([key]) => !key.includes('r:added'));
  return Object.fromEntries(all.map(([key, values]) => [key.replace(/^\S+/u, (at) => Number(at).toFixed(2)), values]));
}

describe('a cluster that is cut off', () => {
  const calm = run({});

  /** With these a series ends at the cluster's first tick after the change, which can be the new version's first too. */
  const rareSeeds = [75_505_569, 75_505_577, 75_505_578];

  test.each([...Array.from({ length: testRuns(4) }, (_, at) => testSeed() + at), ...rareSeeds])(
    'gets the results that it would have had, through kills and a change of the rules (seed %d)',
    async (seed) => {
      const random = new Random(seed);
      const [from, until, changed] = [random.between(3, 7), random.between(14, 20), random.between(8, 13)];
      const change = async (pipeline: Pipeline, minute: number): Promise<void> => {
        if (minute === changed) pipeline.groups = plan({ record: 'r:added', expr: 'max(load)' });
        if (minute === changed && seed % 2 === 0) pipeline.reload();
        else if (minute === changed || (minute > 2 && !pipeline.isChanging && random.chance(0.3))) {
          await pipeline.endInstance('killed');
          await pipeline.startInstance();
        }
      };
      const arrival = (minute: number): number => (minute < from ? minute : Math.max(minute, until + (minute >> 3)));
      expect(resultsOf(await run({ arrival, change }))).toEqual(resultsOf(await calm));
    },
  );

  test('keeps its alerts until it counts as gone', async () => {
    const pipeline = await run({ arrival: (minute) => (minute < 10 ? minute : Infinity), stopMinutes: 10 });
    const last = snapshotsIn(pipeline).findLast(({ cluster }) => cluster === 'edge');
    expect([last?.isFinal, last?.rules.flatMap(({ alerts }) => alerts.map(summaryOf))]).toEqual([
      true,
      ['High edge resolved 0 6 10'],
    ]);
    const held = snapshotsIn(pipeline).filter(
      ({ isSummary, rules }) => isSummary && rules.some(({ alerts }) => alerts.length === 2),
    );
    expect(minuteOf(held.at(-1)?.timeMs)).toBe(18);
    expect(await pipeline.metrics.render()).toMatch(/cluster_evaluations_skipped_total\{rule_group="f;g"\} 9\n/u);
  });

  test('takes turns with the other clusters while it catches up, and leaves out nothing', () => {
    const [edge, prod] = [laneOf('t', 'edge'), laneOf('t', 'prod')];
    const schedule = new Schedule(plan(), { watermarkMs: START_MS, recorded: new Map() });
    const round = (minute: number, edgeMinute: number): Record<'edge' | 'prod', number[]> => {
      const nowMs = START_MS + minute * MINUTE;
      const of = (lane: string): number => (lane === edge ? START_MS + edgeMinute * MINUTE : nowMs);
      const steps = schedule.advance(-Infinity, { lanesOf: () => [edge, prod], ofOthers: () => nowMs, of });
      const minutesOf = (lane: string): number[] =>
        steps.flatMap(({ group, lanes, timeMs }) =>
          group.group.name === 'g' && lanes.includes(lane) ? (timeMs - START_MS) / MINUTE : [],
        );
      return { edge: minutesOf(edge), prod: minutesOf(prod) };
    };
    for (let minute = 1; minute <= 60; minute++) round(minute, 0);
    const rounds = Array.from({ length: 40 }, (_, at) => round(61 + at, 61 + at));
    expect(rounds.map((each) => each.prod)).toEqual(rounds.map((_, at) => [61 + at]));
    expect(Math.max(...rounds.map((each) => each.edge.length))).toBeLessThan(5);
    expect(rounds.flatMap((each) => each.edge)).toEqual(Array.from({ length: 100 }, (_, at) => at + 1));
  });
});
