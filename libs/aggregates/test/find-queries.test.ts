import { gzipSync } from 'node:zlib';

import { expect, test } from '@jest/globals';

import { findQueries } from '../src/savings/files/find-queries.ts';

const json = JSON.stringify;
const DASHBOARD = json({
  title: 'Web',
  __inputs: [{ name: 'DS_LINES', pluginId: 'loki' }],
  panels: [
    { title: 'Row', panels: [{ title: 'Hits', targets: [{ expr: 'a', query: 'SELECT 1' }, { expr: '' }] }] },
    { title: 'By type', datasource: { type: 'loki' }, targets: [{ expr: '{a="b"} |= "c"' }] },
    { title: 'By variable', datasource: '$lines', targets: [{ expr: '{a="b"}' }] },
    { title: 'By input', datasource: { uid: '${DS_LINES}' }, targets: [{ expr: '{a="b"}' }] },
    { title: 'By panel', type: 'logs', targets: [{ expr: '{a="b"}' }] },
    { title: 'Rows', datasource: { type: 'influxdb' }, targets: [{ query: 'SELECT 1' }] },
    {
      title: 'Mixed',
      datasource: { type: 'datasource', uid: '-- Mixed --' },
      targets: [
        { datasource: { type: 'prometheus' }, expr: 'm' },
        { datasource: { type: '__expr__' }, refId: 'B', expression: '$A * 2' },
      ],
    },
  ],
  annotations: { list: [{ name: 'Deploys', expr: 'changes(d[1m])' }] },
  templating: {
    list: [
      { name: 'pod', type: 'query', definition: 'label_values(b, pod)', query: { query: 'label_values(b, pod)' } },
      { name: 'series', type: 'query', query: 's{job="web"}' },
      { name: 'lines', type: 'datasource', query: 'loki' },
      { name: 'range', type: 'interval', query: '1m,5m' },
    ],
  },
});
const IN_DASHBOARD = [
  'Row › Hits: a',
  'Mixed: m',
  'Deploys: changes(d[1m])',
  'pod: label_values(b, pod)',
  'series: s{job="web"}',
];
const inDashboard = (place: string): string[] => IN_DASHBOARD.map((each) => `${place} › Web › ${each}`);
const resource = (kind: string, more: object): string =>
  json({ apiVersion: 'v1', kind, metadata: { name: 'r' }, ...more });
const plugin = (kind: string, spec: object): object => ({ plugin: { kind, spec } });
const USES_LIBRARY = { title: 'Web', panels: [{ libraryPanel: { uid: 'mem', name: 'Memory' } }] };
const unread = (place: string, reason: string): unknown =>
  expect.stringMatching(new RegExp(`^unread ${place}: .*${reason}`, 'u'));

function foundIn(...texts: readonly string[]): readonly string[] {
  return findQueries(texts.map((text) => ({ name: 'f', text }))).flatMap((file) => [
    ...file.queries.map(({ place, text }) => `${place}: ${text}`),
    ...file.unread.map(({ place, reason }) => `unread ${place}: ${reason}`),
  ]);
}

test.each([
  ['a dashboard', `\uFEFF${DASHBOARD}`, inDashboard('f')],
  ['a ConfigMap', `kind: ConfigMap\ndata:\n  web.json: |-\n    ${DASHBOARD}\n`, inDashboard('f › web.json')],
  [
    'a ConfigMap with rules',
    resource('ConfigMap', { data: { 'a.yml': 'groups:\n- name: g\n  rules:\n  - alert: A\n    expr: a' } }),
    ['f › r › a.yml › g › A: a'],
  ],
  [
    'a Secret',
    resource('Secret', { data: { 'web.json': btoa(DASHBOARD), password: btoa('query: hunter2') } }),
    inDashboard('f › r › web.json'),
  ],
  [
    'a packed GrafanaDashboard',
    resource('GrafanaDashboard', { spec: { gzipJson: gzipSync(DASHBOARD).toString('base64') } }),
    inDashboard('f › r › gzipJson'),
  ],
  [
    'a dashboard in the second schema',
    json({
      elements: {
        a: { title: 'A', query: { kind: 'DataQuery', group: 'prometheus', spec: { expr: 'a' } } },
        b: { title: 'B', query: { kind: 'DataQuery', group: 'loki', spec: { expr: '{a="b"}' } } },
      },
      variables: [
        { kind: 'CustomVariable', spec: { name: 'c', query: 'x,y' } },
        { kind: 'QueryVariable', spec: { name: 'q', query: { spec: { __legacyStringValue: 'label_values(pod)' } } } },
      ],
    }),
    ['f › A: a', 'f › q: label_values(pod)'],
  ],
  [
    'a dashboard of Perses',
    json({
      panels: [
        {
          display: { name: 'A' },
          queries: [{ kind: 'TimeSeriesQuery', spec: plugin('PrometheusTimeSeriesQuery', { query: 'a' }) }],
        },
        { queries: [{ kind: 'LogQuery', spec: plugin('LokiLogQuery', { query: '{a="b"}' }) }] },
      ],
      variables: [
        { name: 'pod', ...plugin('PrometheusLabelValuesVariable', { labelName: 'pod', matchers: ['b', 'c'] }) },
        { name: 'top', ...plugin('PrometheusPromQLVariable', { labelName: 'pod', expr: 'topk(1, d)' }) },
      ],
    }),
    ['f › A: a', 'f › pod: label_values(b, pod)', 'f › pod: label_values(c, pod)', 'f › top: topk(1, d)'],
  ],
  [
    'an autoscaler',
    resource('ScaledObject', { spec: { triggers: [{ type: 'prometheus', metadata: { query: 'sum(a)' } }] } }),
    ['f › r: sum(a)'],
  ],
  [
    'objectives',
    `---\n${resource('PrometheusServiceLevel', { events: { errorQuery: 'e', totalQuery: 't' } })}\n---\n${resource('ServiceLevelObjective', { errors: { metric: 'm' } })}`,
    ['f › r: e', 'f › r: t', 'f › r: m'],
  ],
  [
    "an alert's template",
    json({
      alert: 'A',
      expr: 'a',
      annotations: { text: '{{ with printf "b{pod=\'%s\'}" $labels.pod | query }}x{{ end }} {{ printf "%d" 1 }}' },
    }),
    ['f › A: a', "f › A: b{pod='${filled}'}"],
  ],
  [
    'several documents, one of them broken',
    'groups: [{ name: g, rules: [{ alert: A, expr: &e a }, { record: r, expr: *e }] }]\r\n---\r\nb: [\r\n---\r\nexpr: b',
    ['f › g › A: a', 'f › g › r: a', 'f: b', unread('f', '\\d+:\\d+: ')],
  ],
  ['a file without queries', 'a: 1', []],
  ['a file that a generator has left empty', 'null\n', []],
  ['a program', 'local g = import "g.libsonnet"; g.new()', [unread('f', 'neither JSON nor YAML')]],
  ['a deep file', `${'['.repeat(50_000)}${']'.repeat(50_000)}`, [unread('f', 'nested too deeply')]],
  ['an odd source', '{"expr":"a","datasource":{"type":{"toString":1}}}', ['f: a']],
  ['a library panel', json(USES_LIBRARY), [unread('f › Web › Memory', 'library panel')]],
  [
    'a dashboard from elsewhere',
    resource('GrafanaDashboard', { spec: { grafanaCom: { id: 1 } } }),
    [unread('f › r', 'grafanaCom')],
  ],
  ['a free filter', json({ templating: { list: [{ name: 'any', type: 'adhoc' }] } }), [unread('f › any', 'any label')]],
])('the queries of %s', (_, text, expected) => {
  expect(foundIn(text)).toEqual(expected);
});

test("a library panel's model may be in another file", () => {
  const model = { result: { uid: 'mem', name: 'Memory', model: { targets: [{ expr: 'a' }] } } };
  expect(foundIn(json(USES_LIBRARY), json(model))).toEqual(['f › Memory: a']);
});
