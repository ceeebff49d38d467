import { describe, expect, test } from '@jest/globals';
import { METRIC_TYPE } from '@tandem/remote-write';
import { toLabels } from '@tandem/rules/test/prometheus/recording';

import type { AggregateEntry } from '../src/entries/index.ts';
import { Inventory } from '../src/savings/inventory.ts';
import { judgeEntries } from '../src/savings/judge-entries.ts';
import { labelCosts } from '../src/savings/label-costs.ts';
import { proposeEntries } from '../src/savings/propose-entries.ts';
import { readMention, type ReadQuery, readQuery } from '../src/savings/read-query.ts';

const ENTRY: AggregateEntry = { match: ['{job="web"}'], without: ['pod', 'instance'], gauges: 'sum' };

/** Four pods on two nodes have each metric with two codes. */
function inventoryOf(
  metrics: readonly string[],
  more: Readonly<Record<string, string>> = {},
  scrapeMs = 15_000,
): Inventory {
  const inventory = new Inventory(300_000);
  for (const __name__ of metrics) {
    for (let at = 0; at < 8; at++) {
      const pod = at >> 1;
      const labels = { __name__, job: 'web', pod: `p${pod}`, instance: `i${pod}`, code: `${at % 2}`, ...more };
      const seen = inventory.add('t', toLabels(labels));
      const counts = /_total$|_bucket$|^faults$/u.test(__name__);
      for (let scrape = 0; scrape < 5; scrape++) inventory.note(seen, scrape * scrapeMs, counts ? scrape : 20);
    }
  }
  return inventory;
}

const INVENTORY = inventoryOf(['hits_total', 'took_bucket', 'queue']);
const read = (text: string): ReadQuery => readQuery({ place: 'here', text }, 60_000);

test.each([
  ['sum(rate(hits_total[5m]))', undefined],
  ['sum by (code) (increase(hits_total{job=~"$job"}[$__range])) / 60', undefined],
  ['sum(rate(hits_total[$__rate_interval]) * 8) or vector(0)', undefined],
  ['sum without (pod, instance) (queue)', undefined],
  ['sum(sum by (pod) (queue))', undefined],
  ['histogram_quantile(0.9, sum by (le) (rate(took_bucket[1m])))', undefined],
  ['sum(queue * on (job) group_left (team) owner{job="db"})', undefined],
  ['topk($n, sum by (code) (queue{pod=~".*"}))', undefined],
  ['count(count by (code) (queue))', undefined],
  ['absent(queue) or other{job="db"} and on (job) queue', undefined],
  ['label_values(hits_total, code)', undefined],
  ['rate(hits_total{job="db"}[5m])', undefined],
  ['panics_total{job!~"web|api"}', undefined],
  ['sum(rate(panics_total[5m]))', undefined],
  ['up == 0', undefined],
  ['took{quantile="0.9"}', undefined],
  ['metrics(hits.*)', undefined],
  ['sum(rate(hits_total{job="{{args.job}}"}[{{.window}}]))', undefined],
  ['rate(hits_total[5m])', 'changes'],
  ['sum(hits_total)', 'changes'],
  ['sum(rate(queue[5m]))', 'changes'],
  ['max(rate(hits_total[5m]))', 'changes'],
  ['sum(irate(hits_total[5m]))', 'changes'],
  ['sum without (pod) (queue)', 'changes'],
  ['avg(queue)', 'changes'],
  ['max(queue)', 'changes'],
  ['count(queue)', 'changes'],
  ['sum(queue > 3)', 'changes'],
  ['sum(queue + 1)', 'changes'],
  ['sum(1 / queue)', 'changes'],
  ['sum(queue / other)', 'changes'],
  ['sum(other * on (job) group_left queue)', 'changes'],
  ['sum(max_over_time(queue[5m]))', 'changes'],
  ['sum by ($group) (queue)', 'changes'],
  ['sum(rate(hits_${unit}[5m]))', 'changes'],
  ['sum(rate($metric[5m])) + sum by ("$label") (queue)', 'changes'],
  ['label_values(queue, $label)', 'changes'],
  ['absent(rate(hits_total[1m]))', 'changes'],
  ['label_names(queue)', 'changes'],
  ['count({__name__=~".+"})', 'changes'],
  ['sum by (pod) (rate(hits_total[5m]))', 'breaks'],
  ['avg by (instance) (queue)', 'breaks'],
  ['sum(queue{pod=~"$pod"})', 'breaks'],
  ['sum(queue{pod=""})', 'breaks'],
  ['sum(queue * on (pod) group_left () owner)', 'breaks'],
  ['sum by (host) (label_replace(queue, "host", "$1", "instance", "(.*):.*"))', 'breaks'],
  ['sum(rate(hits_total[20s]))', 'breaks'],
  ['sum by (pod) (rate(hits_total{code=~"5.."}[5m]))', 'breaks'],
  ['sum by (pod) (rate(panics_total[5m]))', 'breaks'],
  ['sum by (pod) ({__name__=~"panics_.*"})', 'breaks'],
  ['label_values(queue{job="$job"}, pod)', 'breaks'],
  ['label_values(instance)', 'breaks'],
])('without pod and instance, %s: %s', (query, effect) => {
  const [judged] = judgeEntries({ entries: [ENTRY], intervalMs: undefined }, INVENTORY, [read(query)]);
  expect(judged?.queries[0]?.effect).toBe(effect);
});

test.each([
  ['1m', 30_000, 'changes'],
  ['2m', 30_000, undefined],
  ['1m', 60_000, 'breaks'],
])('a rate over %s with an aggregate every %d ms: %s', (range, intervalMs, effect) => {
  const [judged] = judgeEntries({ entries: [ENTRY], intervalMs }, INVENTORY, [read(`sum(rate(hits_total[${range}]))`)]);
  expect(judged?.queries[0]?.effect).toBe(effect);
});

test.each(['$metric', 'label_values($metric, pod)', 'sum($metric)'])('%s is named as unreadable', (query) => {
  expect(read(query).isUnreadable).toBe(true);
});

test('an entry is announced with the series and samples that it saves', () => {
  expect(judgeEntries({ entries: [ENTRY], intervalMs: 30_000 }, INVENTORY, [])).toMatchObject([
    { series: 24, aggregates: 6, samplesPerMinute: 96, aggregateSamplesPerMinute: 12, problems: [] },
  ]);
});

test('labels that change together are listed together', () => {
  expect(labelCosts(INVENTORY, (label) => label !== '__name__')).toEqual([
    { labels: ['instance', 'pod'], series: 18, metrics: 3 },
    { labels: ['code'], series: 12, metrics: 3 },
  ]);
});

const isOfPods = (label: string): boolean => ENTRY.without.includes(label);

describe('a metric that would be sent raw is named, and never proposed', () => {
  const colliding = inventoryOf(['queue']);
  colliding.add('t', toLabels({ __name__: 'queue', job: 'web', code: '0' }));
  test.each([
    ['the quantiles of a summary cannot be merged', inventoryOf(['queue'], { quantile: '0.5' })],
    ['less often than every two minutes', inventoryOf(['queue'], {}, 150_000)],
    ['has the labels that an aggregate would have', colliding],
  ])('%s', (problem, inventory) => {
    const [judged] = judgeEntries({ entries: [{ ...ENTRY, match: ['queue'] }], intervalMs: undefined }, inventory, []);
    expect(judged).toMatchObject({ series: 0, problems: [expect.stringContaining(problem)] });
    expect(proposeEntries({ inventory, queries: [read('sum(queue)')], isDroppable: isOfPods }).entries).toEqual([]);
  });
});

test('metadata goes before a name, and an entry that contradicts it is named', () => {
  const inventory = inventoryOf(['threads_count']);
  inventory.types.declare([{ name: 'threads_count', type: METRIC_TYPE.gauge }]);
  const judged = [ENTRY, { ...ENTRY, type: 'counter' } as const].flatMap((entry) =>
    judgeEntries({ entries: [entry], intervalMs: undefined }, inventory, [read('sum(threads_count)')]),
  );
  expect(judged).toMatchObject([
    { problems: [], queries: [] },
    { problems: [expect.stringContaining('its metadata says that it is a gauge')], queries: [{ effect: 'changes' }] },
  ]);
});

test('a proposal drops what no query needs, of the metrics that a query combines', () => {
  const inventory = inventoryOf(['hits_total', 'faults', 'queue', 'shown', 'listed', 'boot_time', 'up', 'ALERTS']);
  const queries = [
    'sum by (code) (rate(hits_total[5m]))',
    'sum(rate(faults[5m]))',
    'max by (pod) (queue)',
    'shown',
    'label_values(listed, job)',
    'sum(up) + sum(ALERTS)',
  ].map(read);
  const { entries, unused } = proposeEntries({ inventory, queries, isDroppable: () => true });
  expect(entries).toEqual([
    { match: ['faults'], without: ['code', 'instance', 'pod'], gauges: 'sum', type: 'counter' },
    { match: ['hits_total'], without: ['instance', 'pod'], gauges: 'sum' },
    { match: ['queue'], without: ['code', 'instance'], gauges: 'max' },
  ]);
  expect(unused).toEqual([{ metric: 'boot_time', series: 8 }]);
  expect(
    judgeEntries({ entries, intervalMs: undefined }, inventory, queries).flatMap((entry) => entry.queries),
  ).toEqual([]);
});

test('a query without a metric keeps its labels of all, and is named', () => {
  const queries = ['sum(queue)', 'label_values(pod)', 'label_values(job)'].map(read);
  const { entries, obstacles } = proposeEntries({
    inventory: INVENTORY,
    queries,
    isDroppable: (label) => label !== 'job',
  });
  expect(entries).toEqual([{ match: ['queue'], without: ['code', 'instance'], gauges: 'sum' }]);
  expect(obstacles.map(({ text }) => text)).toEqual(['label_values(pod)']);
});

test('a text that cannot be read keeps the metrics that it names', () => {
  const queries = [read('sum(queue)'), readMention({ place: 'here', text: 'expr: {{ include "x" }} queue' })];
  expect(proposeEntries({ inventory: INVENTORY, queries, isDroppable: isOfPods }).entries).toEqual([]);
});
