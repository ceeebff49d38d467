import { afterEach, expect, test } from '@jest/globals';
import { readSeries } from '@tandem/promql/notation';
import { withDuplicateLeaves } from '@tandem/rules/planning';

import { MINUTE, PARTITIONS, Pipeline, planOf, START_MS } from './pipeline.ts';

const RENAMING = { record: 'free_bytes', expr: 'free' };
/** A minute's samples by series. */
type Scrape = Readonly<Record<string, number | 'stale'>>;

let pipeline: Pipeline;
afterEach(() => pipeline.endAll());

/** Returns the values of `seen` after the last scrape, by host. A group called `each` runs for each cluster. */
async function seenAfter(groups: readonly object[], scrapes: readonly Scrape[]): Promise<Record<string, unknown>> {
  pipeline = new Pipeline({ groups: [] });
  pipeline.groups = planOf({ groups }, undefined, 'each').map(withDuplicateLeaves);
  await pipeline.startInstance();
  for (let partition = 0; partition < PARTITIONS; partition++) await pipeline.watermark(partition, START_MS);
  for (const [index, scrape] of scrapes.entries()) {
    pipeline.nowMs = START_MS + (index + 1) * MINUTE;
    const series = Object.entries(scrape).map(([text, value]) => ({
      labels: readSeries(text.replace('{', '{cluster="c",')),
      samples: [{ timestampMs: pipeline.nowMs - 1000, value: value === 'stale' ? 0 : value, stale: value === 'stale' }],
    }));
    await pipeline.write(1, series);
    for (let partition = 0; partition < PARTITIONS; partition++) await pipeline.watermark(partition, pipeline.nowMs);
    await pipeline.untilRecorded(pipeline.nowMs);
  }
  const last = [...pipeline.recorded()].filter(([key]) => key.startsWith(`${scrapes.length} __name__ seen `));
  const found = last.filter(([, [value]]) => value !== 'stale');
  return Object.fromEntries(found.map(([key, values]) => [/host (\w+)/u.exec(key)?.[1] ?? 'all', values.join()]));
}

const MIXED: Scrape = {
  'free{host="old"}': 1,
  'free_bytes{host="new"}': 20,
  'free{host="both"}': 300,
  'free_bytes{host="both"}': 4000,
};

const READERS: readonly (readonly [string, Record<string, string>])[] = [
  ['free_bytes', { old: '1', new: '20', both: '300' }],
  ['free_bytes > 1000', {}],
  ['sum(free_bytes)', { all: '321' }],
  ['sum_over_time(free_bytes[2m])', { old: '2', new: '40', both: '600' }],
  ['max_over_time(free_bytes[2m]) > 1000', {}],
  ['sum(max_over_time(free_bytes[1d]))', { all: '321' }],
  ['sum({__name__=~"free.*"})', { all: '622' }],
  ['absent(free_bytes{host="new"})', {}],
];

test.each(['all', 'each'].flatMap((name) => READERS.map(([expr, expected]) => ({ name, expr, expected }))))(
  '$expr reads sent and recorded series, and the recorded one of two with the same labels (group $name)',
  async ({ name, expr, expected }) => {
    const groups = [{ name, rules: [RENAMING, { record: 'seen', expr }] }];
    expect(await seenAfter(groups, [MIXED, MIXED])).toEqual(expected);
  },
);

test.each([
  ['free_bytes', { a: '50' }],
  ['min_over_time(free_bytes[10m]) < 5', {}],
])('%s goes on with the sent series once the recorded one has ended', async (expr, expected) => {
  const groups = [{ name: 'all', rules: [RENAMING, { record: 'seen', expr }] }];
  const upgraded = { 'free{host="a"}': 'stale', 'free_bytes{host="a"}': 50 } as const;
  expect(await seenAfter(groups, [{ 'free{host="a"}': 1 }, upgraded])).toEqual(expected);
});

test('a rule that reads its own name follows the sent series', async () => {
  const rules = [
    { record: 'free_bytes', expr: 'free_bytes or free' },
    { record: 'seen', expr: 'free_bytes' },
  ];
  const scrapes = [7, 8, 9].map((value) => ({ 'free_bytes{host="a"}': value }));
  expect(await seenAfter([{ name: 'all', rules }], scrapes)).toEqual({ a: '9' });
});

test.each([
  (host: string): object => ({ record: 'limit', expr: '5', labels: { host } }),
  (host: string): object => ({ record: 'limit', expr: `label_replace(vector(5), "host", "${host}", "", "")` }),
])('a recorded constant meets the series that it is matched with in every partition (%#)', async (limitOf) => {
  const hosts = ['a', 'b', 'c', 'd', 'e'];
  const limits = hosts.map(limitOf);
  const groups = [{ name: 'all', rules: [...limits, { record: 'seen', expr: 'free > on (host) limit' }] }];
  const scrape = Object.fromEntries(hosts.map((host) => [`free{host="${host}"}`, 9]));
  expect(Object.keys(await seenAfter(groups, [scrape])).sort()).toEqual(hosts);
});

/** A replica runs `sum by (job) (queue)` too, and adds its external labels to the results. */
const JOBS = ['a', 'b', 'c', 'd'];
const WITH_COPIES: Scrape = Object.fromEntries(
  JOBS.flatMap((job) => [
    [`queue{job="${job}",instance="i"}`, 15],
    [`job:queue{job="${job}",region="eu"}`, 15],
  ]),
);
const SUMMING = { record: 'job:queue', expr: 'sum by (job) (queue)' };

test.each(
  ['all', 'each'].flatMap((name) =>
    [
      ['sum(job:queue)', '60'],
      ['sum by (region) (job:queue)', '60'],
      ['sum(job:queue offset 1m)', '60'],
      ['sum(max_over_time(job:queue[5m]))', '60'],
      ['sum(max_over_time(job:queue[1d]))', '60'],
      ['sum({__name__=~"job:.*"})', '60'],
      ['sum(job:queue{region="eu"})', '60'],
      ['job:queue and on (region) job:queue{region="eu"}', undefined],
    ].map(([expr, all]) => ({ name, expr, all })),
  ),
)("$expr does not read a replica's copy beside the result (group $name)", async ({ name, expr, all }) => {
  const groups = [{ name, rules: [SUMMING, { record: 'seen', expr }] }];
  expect(await seenAfter(groups, [WITH_COPIES, WITH_COPIES])).toEqual({ all });
  const seen = [...pipeline.recorded().keys()].filter((key) => key.startsWith('2 __name__ seen '));
  expect(seen).toHaveLength(all === undefined ? 0 : 1);
});

test("a target's own series is no copy of a sum that has its name", async () => {
  const groups = [{ name: 'all', rules: [SUMMING, { record: 'seen', expr: 'sum(job:queue)' }] }];
  const scrape = { 'queue{job="a",instance="old"}': 1, 'job:queue{job="a",instance="new"}': 20 };
  expect(await seenAfter(groups, [scrape])).toEqual({ all: '21' });
});
