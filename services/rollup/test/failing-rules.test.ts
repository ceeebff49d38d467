// In Prometheus a rule that fails records nothing, not even stale markers. Its readers find its last results for five
// minutes, and then none.
import { afterEach, expect, test } from '@jest/globals';
import { readSeries } from '@tandem/promql/notation';
import { stateOf } from '@tandem/rules/snapshots';

import { snapshotsIn } from './alerting/alerting-pipeline.ts';
import { MINUTE, PARTITIONS, Pipeline, planOf, START_MS } from './pipeline.ts';

const JOINING = { record: 'joined', expr: 'disk * on (job) group_left (version) build' };
const READERS = [
  { alert: 'Missing', expr: 'absent(joined)' },
  { alert: 'Full', expr: 'joined > 0.9' },
  { record: 'seen', expr: 'sum(joined) or vector(0)' },
];

let pipeline: Pipeline;
afterEach(() => pipeline.endAll());

/** A group called `each` runs for each cluster. */
async function start(...groups: readonly object[]): Promise<void> {
  pipeline = new Pipeline({ groups: [] });
  pipeline.groups = planOf({ groups }, undefined, 'each');
  await pipeline.startInstance();
  for (let partition = 0; partition < PARTITIONS; partition++) await pipeline.watermark(partition, START_MS);
}

/** A second version of `build` appears in the third minute. */
async function run(first: number, last: number): Promise<void> {
  for (let minute = first; minute <= last; minute++) {
    pipeline.nowMs = START_MS + minute * MINUTE;
    const names = ['up{', 'disk{', 'build{version="1",', ...(minute >= 3 ? ['build{version="2",'] : [])];
    const samples = [{ timestampMs: pipeline.nowMs - 1000, value: 1 }];
    await pipeline.write(
      1,
      names.map((name) => ({ labels: readSeries(`${name}cluster="c",job="j"}`), samples })),
    );
    for (let partition = 0; partition < PARTITIONS; partition++) await pipeline.watermark(partition, pipeline.nowMs);
  }
  await pipeline.untilRecorded(pipeline.nowMs);
}

function firingMinutesOf(name: string): readonly number[] {
  const firing = snapshotsIn(pipeline).filter(({ rules }) =>
    rules.some((rule) => rule.name === name && rule.alerts.some((alert) => stateOf(alert) === 'firing')),
  );
  return [...new Set(firing.map(({ timeMs }) => (timeMs - START_MS) / MINUTE))].sort((a, b) => a - b);
}

function seenByMinute(): string {
  const seen = [...pipeline.recorded()].filter(([key]) => key.includes(' seen '));
  return seen.map(([, values]) => values.join()).join(' ');
}

test.each([
  ['an ambiguous join', [{ name: 'all', rules: [JOINING, ...READERS] }]],
  ['an ambiguous join in one cluster', [{ name: 'each', rules: [JOINING, ...READERS] }]],
  [
    'the limit of its group',
    [
      { name: 'limited', limit: 1, rules: [{ record: 'joined', expr: 'build' }] },
      { name: 'all', rules: READERS },
    ],
  ],
])('the readers of a rule that fails for %s have its last results for five minutes', async (_, groups) => {
  await start(...groups);
  await run(1, 8);
  expect(firingMinutesOf('Full')).toEqual([1, 2, 3, 4, 5, 6]);
  expect(firingMinutesOf('Missing')).toEqual([7, 8]);
  expect(seenByMinute()).toBe('1 1 1 1 1 1 0 0');
});

test('after a restart, which forgets those results, alerts stay as they are for five minutes', async () => {
  await start({ name: 'all', rules: [JOINING, ...READERS] });
  await run(1, 4);
  await pipeline.endInstance('killed');
  await pipeline.startInstance();
  await run(5, 10);
  expect(firingMinutesOf('Full')).toEqual([1, 2, 3, 4, 5, 6, 7, 8]);
  expect(firingMinutesOf('Missing')).toEqual([9, 10]);
});
