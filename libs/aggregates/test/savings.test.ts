import { describe, expect, test } from '@jest/globals';
import { toLabels } from '@tandem/rules/test/prometheus/recording';

import type { AggregateEntry } from '../src/entries/index.ts';
import { findQueries } from '../src/savings/find-queries.ts';
import { Inventory } from '../src/savings/inventory.ts';
import { judgeEntries } from '../src/savings/judge-entries.ts';
import { labelCosts } from '../src/savings/label-costs.ts';
import { proposeEntries } from '../src/savings/propose-entries.ts';
import { type ReadQuery, readQuery } from '../src/savings/read-query.ts';

const INTERVAL_MS = 30_000;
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
      Object.assign(inventory.add('t', toLabels(labels)), { samples: 5, firstMs: 0, lastMs: 4 * scrapeMs });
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
  ['sum(queue * on (job) group_left (team) owner)', undefined],
  ['topk($n, sum by (code) (queue{pod=~".*"}))', undefined],
  ['count(count by (code) (queue))', undefined],
  ['absent(queue) or other and on (job) queue', undefined],
  ['label_values(hits_total, code)', undefined],
  ['rate(hits_total{job="db"}[5m])', undefined],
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
  ['sum(rate(hits_total[$__interval]))', 'breaks'],
  ['count({__name__=~".+"})', 'changes'],
  ['sum by (pod) (rate(hits_total[5m]))', 'breaks'],
  ['avg by (instance) (queue)', 'breaks'],
  ['sum(queue{pod=~"$pod"})', 'breaks'],
  ['sum(queue{pod=""})', 'breaks'],
  ['sum(queue * on (pod) group_left () owner)', 'breaks'],
  ['sum by (host) (label_replace(queue, "host", "$1", "instance", "(.*):.*"))', 'breaks'],
  ['sum(rate(hits_total[30s]))', 'breaks'],
  ['label_values(queue{job="$job"}, pod)', 'breaks'],
  ['label_values(instance)', 'breaks'],
])('without pod and instance, %s: %s', (query, effect) => {
  const [judged] = judgeEntries({ entries: [ENTRY], intervalMs: INTERVAL_MS }, INVENTORY, [read(query)]);
  expect(judged?.queries[0]?.effect).toBe(effect);
});

test.each(['$metric', 'label_values($metric, pod)', 'sum($metric)'])('%s is named as unreadable', (query) => {
  expect(read(query).isUnreadable).toBe(true);
});

test('an entry is announced with the series and samples that it saves', () => {
  expect(judgeEntries({ entries: [ENTRY], intervalMs: INTERVAL_MS }, INVENTORY, [])).toMatchObject([
    { series: 24, aggregates: 6, samplesPerMinute: 96, aggregateSamplesPerMinute: 12, problems: [] },
  ]);
});

test('labels that change together are listed together', () => {
  expect(labelCosts(INVENTORY, (label) => label !== '__name__')).toEqual([
    { labels: ['instance', 'pod'], series: 18, metrics: 3 },
    { labels: ['code'], series: 12, metrics: 3 },
  ]);
});

describe('an entry whose aggregates would be wrong is named, and never proposed', () => {
  const misnamed = inventoryOf(['threads_count']);
  misnamed.declared.set('threads_count', 'gauge');
  const colliding = inventoryOf(['queue']);
  colliding.add('t', toLabels({ __name__: 'queue', job: 'web', code: '0' }));
  test.each([
    ['the quantiles of a summary cannot be merged', inventoryOf(['took'], { quantile: '0.5' }), []],
    ['it is a gauge; add type: gauge', misnamed, ['gauge']],
    ['it is scraped every 60s', inventoryOf(['queue'], {}, 60_000), []],
    ['has the labels of an aggregate already', colliding, []],
  ])('%s', (problem, inventory, types) => {
    const [judged] = judgeEntries({ entries: [ENTRY], intervalMs: INTERVAL_MS }, inventory, []);
    expect(judged?.problems).toEqual([expect.stringContaining(problem)]);
    const isDroppable = (label: string): boolean => ENTRY.without.includes(label);
    expect(
      proposeEntries({ inventory, uses: [], intervalMs: INTERVAL_MS, isDroppable }).map(({ type }) => type),
    ).toEqual(types);
  });
});

test('a proposal drops all that no query needs', () => {
  const inventory = inventoryOf(['hits_total', 'faults', 'queue', 'shown', 'unread', 'up']);
  const queries = [
    'sum by (code) (rate(hits_total[5m]))',
    'sum(rate(faults[5m]))',
    'max by (pod) (queue)',
    'shown',
  ].map(read);
  const uses = queries.flatMap((query) => query.uses);
  const entries = proposeEntries({ inventory, uses, intervalMs: INTERVAL_MS, isDroppable: () => true });
  expect(entries).toEqual([
    { match: ['faults'], without: ['code', 'instance', 'pod'], gauges: 'sum', type: 'counter' },
    { match: ['unread'], without: ['code', 'instance', 'pod'], gauges: 'sum' },
    { match: ['hits_total'], without: ['instance', 'pod'], gauges: 'sum' },
    { match: ['queue'], without: ['code', 'instance'], gauges: 'max' },
  ]);
  expect(
    judgeEntries({ entries, intervalMs: INTERVAL_MS }, inventory, queries).flatMap((entry) => entry.queries),
  ).toEqual([]);
});

const DASHBOARD = JSON.stringify({
  title: 'Web',
  panels: [
    { title: 'Row', panels: [{ title: 'Hits', targets: [{ expr: 'a' }, { expr: '' }] }] },
    { title: 'Logs', datasource: { type: 'loki' }, targets: [{ expr: '{a="b"} |= "c"' }] },
  ],
  templating: {
    list: [
      { name: 'pod', query: { query: 'label_values(b, pod)' } },
      { name: 'source', query: 'prometheus' },
    ],
  },
});
const IN_DASHBOARD = ['f › Web › Row › Hits: a', 'f › Web › pod: label_values(b, pod)'];

test.each([
  ['a dashboard', `\uFEFF${DASHBOARD}`, IN_DASHBOARD],
  ['a ConfigMap', `kind: ConfigMap\ndata:\n  web.json: |-\n    ${DASHBOARD}\n`, IN_DASHBOARD],
  [
    'several documents',
    'groups: [{ name: g, rules: [{ alert: A, expr: &e a }, { record: r, expr: *e }] }]\r\n---\r\nspec: { groups: [{ name: h, rules: [{ record: s, expr: b }] }] }',
    ['f › g › A: a', 'f › g › r: a', 'f › h › s: b'],
  ],
  ['a file without queries', 'a: 1', 'f: expected rules or a dashboard, but found no query'],
  ['a deep file', `${'['.repeat(50_000)}${']'.repeat(50_000)}`, 'f: it is nested too deeply'],
  ['an odd source', '{"expr":"a","datasource":{"type":{"toString":1}}}', ['f: a']],
  ['a broken file', 'expr: a\n---\nb: [', expect.stringMatching(/^f:3:\d+: /u)],
])('the queries of %s', (_, text, expected) => {
  const found = findQueries({ name: 'f', text });
  expect(found.ok ? found.value.map((query) => `${query.place}: ${query.text}`) : found.error).toEqual(expected);
});
