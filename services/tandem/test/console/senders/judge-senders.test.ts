import { describe, expect, test } from '@jest/globals';
import type { Instance } from '@tandem/admin/status/instances';
import { judgeSenders } from '@tandem/pairs';

import { configFromText } from '../../../src/setup/config/load.ts';
import { nodes, type Server, Site } from './site.ts';

/** Returns all that the samples show, as text. */
function textOf(instances: readonly Instance[]): string {
  const { findings, of } = judgeSenders(instances);
  const cluster = of({ tenant: 'anonymous', cluster: 'c' });
  return [
    ...findings.flatMap(({ health, problem, remedy, paste = '' }) => [`${health}: ${problem}`, remedy, paste]),
    ...(cluster?.shared.map((replica) => `shared ${replica}`) ?? []),
    ...(cluster?.unlike('a').map((replica) => `unlike ${replica}`) ?? []),
  ].join('\n');
}

/** Returns the first thing that is said, or nothing. */
async function firstSaid(site: Site, seconds: number): Promise<string> {
  for (let second = 1; second <= seconds; second++) {
    const instances = await site.advance();
    const text = second % 3 === 0 ? textOf(instances) : '';
    if (text !== '') return text;
  }
  return '';
}

const two = (one: Server['labels'], other: Server['labels'], both: Partial<Server> = {}): Server[] =>
  [one, other].map((labels) => ({ labels, ...both }));
const pair = (cluster: string, both: Partial<Server> = {}, replicas = ['a', 'b']): Server[] =>
  replicas.map((replica) => ({ labels: { cluster, __replica__: replica }, ...both }));
const named = (replica: string) => ({ cluster: 'prod', replica });
const operator = (pod: string, resource = 'k8s') => ({
  prometheus: `monitoring/${resource}`,
  prometheus_replica: `prometheus-${resource}-${pod}`,
});
const A = { cluster: 'c', __replica__: 'a' };
const B = { cluster: 'c', __replica__: 'b' };
const started = (seconds: number) => ({ process_start_time_seconds: seconds, up: 1 });
const SELF = 'localhost:9090';

// prettier-ignore
const MISTAKES: readonly (readonly [name: string, servers: readonly Server[], said: RegExp])[] = [
  ['another replica label over 2.0', two(named('0'), named('1'), { protocol: 'v2' }), /replica_label: replica$/u],
  ['Thanos’ label', two({ cluster: 'c', replica: '0' }, { cluster: 'c', replica: '1' }), /label replica \(0, 1\).*\ndedup:\n {2}replica_label: replica$/su],
  ['Thanos’ label without up', two({ replica: '0' }, { replica: '1' }, { metrics: { load: 1 } }), /same external label cluster.*replica_label: replica$/su],
  ['any other label', two({ k8s_cluster: 'c', box: 'x' }, { k8s_cluster: 'c', box: 'y' }), /label box \(x, y\).*cluster_label: k8s_cluster\n {2}replica_label: box$/su],
  ['any other label on a local target', two({ box: 'x' }, { box: 'y' }, { targets: ['localhost:9100'], metrics: started(5) }), /label box/u],
  ['two other labels', two({ box: 'x', replica: '0' }, { box: 'y', replica: '1' }), /Remove the external label box.*replica_label: replica$/su],
  ['only the replica label', two({ __replica__: 'a' }, { __replica__: 'b' }), /label __replica__ \(a, b\).*external_labels:\n {4}cluster: my-pair/su],
  ['only the cluster label', two({ cluster: 'c' }, { cluster: 'c' }), /^failing: .*identical labels.*write_relabel_configs.*cluster: c #/su],
  ['no labels', two({}, {}), /^failing: .*identical labels.*__replica__: a # b on the other one$/su],
  ['no labels and the same timestamps', two({}, {}, { offset: 1 }), /identical labels/u],
  ['a replica that drops its label', two(A, { cluster: 'c' }), /label __replica__ \(a, missing\).*write_relabel_configs/su],
  ['a cluster value for each replica', two({ ...A, cluster: 'c0' }, { ...B, cluster: 'c1' }), /label cluster \(c0, c1\).*needs the same cluster/su],
  ['swapped labels', two({ cluster: 'a', __replica__: 'c' }, { cluster: 'b', __replica__: 'c' }), /may be swapped/u],
  ['a further label that differs', two({ ...A, ...named('0') }, { ...B, ...named('1') }), /labeldrop\n {4}regex: replica$/u],
  ['a shared replica name', two(A, A), /^shared a$/u],
  ['a shared name in the URL', two({}, {}, { query: 'cluster=c&replica=a' }), /^shared a$/u],
  ['a shared name beside a standby', [...two(A, A), { labels: B }], /^shared a$/u],
  ['two pairs with one cluster name', [...pair('c'), ...pair('c', { targets: nodes('db', 20) }, ['x', 'y'])], /^unlike x\nunlike y$/u],
  ['a target that is Tandem', [...pair('c', { offset: 1 }), { labels: { cluster: 'c' }, offset: 1, headers: { 'user-agent': 'tandem/1' } }], /^failing: Tandem receives its own output/u],
];

describe.each([15, 30])('at a scrape interval of %d s, the first finding comes within a minute', (interval) => {
  test.each(MISTAKES)('and names %s', async (_name, servers, said) => {
    expect(await firstSaid(new Site(servers.map((server) => ({ ...server, interval }))), 57)).toMatch(said);
  });
});

// prettier-ignore
const SOUND: readonly (readonly [name: string, servers: readonly Server[]])[] = [
  ['a pair', pair('c')],
  ['a pair that is named in the URL', ['a', 'b'].map((replica) => ({ labels: {}, query: `cluster=c&replica=${replica}` }))],
  ['two pairs that watch the same targets', [...pair('c'), ...pair('d')]],
  ['a pair that scrapes its own pods', [A, B].map((labels) => ({ labels, targets: [...nodes('node', 3), { instance: SELF, pod: labels.__replica__ }] }))],
  ['a server without labels', [{ labels: {} }]],
  ['single servers', ['eu', 'us'].map((site) => ({ labels: { site }, targets: [SELF, ...nodes(site, 1)] }))],
  ['single servers that scrape only themselves', two({ cluster: 'eu' }, { cluster: 'us' }, { targets: [SELF, 'localhost:9100'] })],
  ['single servers with a few targets in common', ['eu', 'us'].map((site) => ({ labels: { site }, targets: [...nodes('dns', 2), ...nodes(site, 6)] }))],
  ['single servers whose targets have the same names', [1, 2].map((site) => ({ labels: { site: `s${site}` }, metrics: started(site) }))],
  ['shards', ['0', 'shard-1-0'].map((pod) => ({ labels: operator(pod), targets: [SELF, ...nodes(pod, 5)] }))],
  ['the Operator’s labels', two(operator('0'), operator('1'))],
  ['two resources of the Operator', two(operator('0'), operator('0', 'apps'))],
  ['a target that is scraped in two ways', [{ labels: {}, offset: 1, targets: ['x', 'y'].map((port) => ({ instance: 'n', port })) }]],
  ['probes with two modules', [{ labels: {}, targets: ['icmp', 'http'].map((module) => ({ instance: 'n', module })) }]],
  ['a label that is changed', [{ labels: { box: 'x' }, until: 40 }, { labels: { box: 'y' }, from: 40 }]],
  ['a restart at another offset', [{ labels: A, until: 40 }, { labels: A, from: 45 }]],
  ['a sender whose every third scrape went to an instance that has stopped', [1, 16].map((offset) => ({ labels: A, offset, interval: 45 }))],
  ['retries', [{ labels: A, offset: 1 }, { labels: B }, { labels: A, offset: 1, headers: { 'retry-attempt': '1' } }]],
  ['another Tandem', [...pair('c'), { labels: { cluster: 'edge' }, headers: { 'user-agent': 'tandem/1' } }]],
];

test.each(SOUND)('nothing is said about %s', async (_name, servers) => {
  expect(await firstSaid(new Site(servers), 100)).toBe('');
});

test('a tenant with labels of its own gets an override to paste', async () => {
  const config = 'dedup: { overrides: [{ tenant: team, cluster_label: zone, replica_label: pod }] }';
  const site = new Site(pair('c', { headers: { 'x-scope-orgid': 'team' } }), undefined, config);
  const [, paste = ''] = /\n(dedup:.*)$/su.exec(await firstSaid(site, 57)) ?? [];
  expect(configFromText(paste).dedup.overrides).toMatchObject([
    { tenant: 'team', cluster_label: 'cluster', replica_label: '__replica__' },
  ]);
});

describe.each(['dedup: {}', 'dedup: { labels: prometheus-operator }'])('the Operator’s labels with %s', (config) => {
  const stack = (cluster: string, resource = 'k8s'): Server[] =>
    ['0', '1'].map((pod) => ({
      labels: { ...operator(pod, resource), cluster },
      targets: nodes(cluster, 20),
      address: cluster,
    }));

  const unlabelled = (net: string): Server[] =>
    stack(net).map((server, pod) => ({ ...server, labels: operator(String(pod)) }));

  test('two Kubernetes clusters that differ in the label cluster are no mistake', async () => {
    expect(await firstSaid(new Site([...stack('eu'), ...stack('us')], undefined, config), 57)).toBe('');
  });

  test('two Kubernetes clusters without that label are found', async () => {
    const said = await firstSaid(new Site([...unlabelled('eu'), ...unlabelled('us')], undefined, config), 57);
    expect(said).toMatch(/^failing: .*monitoring\/k8s, and scrape different targets.*externalLabels:\n {2}cluster:/su);
  });

  test.each([
    ['other names', (region: string) => region],
    ['the same names', () => 'node'],
  ])('two pairs that differ only in a region are found if their targets have %s', async (_name, prefixOf) => {
    const servers = ['eu', 'us'].flatMap((region, at) =>
      unlabelled(region).map((one) => ({
        ...one,
        labels: { ...one.labels, region },
        targets: nodes(prefixOf(region), 20),
        metrics: started(at),
      })),
    );
    const said = await firstSaid(new Site(servers, undefined, config), 57);
    expect(said).toMatch(/^warning: .*differ in the label region \(eu, us\).*externalLabels:\n {2}cluster: eu # us /su);
  });

  test.each([
    ['an ingress', (net: number) => `198.51.100.${net}`],
    ['two proxies', (net: number) => `198.51.100.${net}, 10.0.0.9`],
    ['a gateway that adds the port', (net: number) => `198.51.100.${net}:40123`],
    ['an ingress with IPv6', (net: number) => `2001:db8::${net}`],
  ])('they are found behind %s', async (_name, addressOf) => {
    const servers = ['eu', 'us'].flatMap((cluster, net) =>
      unlabelled(cluster).map((one) => ({
        ...one,
        address: 'ingress',
        headers: { 'x-forwarded-for': addressOf(net) },
      })),
    );
    expect(await firstSaid(new Site(servers, undefined, config), 57)).toMatch(/^failing: .*scrape different targets/su);
  });

  const databases = nodes('db', 20).map((instance, at) => ({ instance, cluster: `db-${at % 2}` }));
  test.each<[string, readonly Server[]]>([
    [
      'a pair that has two addresses',
      unlabelled('eu').flatMap((one) => [
        { ...one, until: 40 },
        { ...one, from: 45, address: 'new' },
      ]),
    ],
    [
      'a pair that moves, and gets other targets',
      [
        ...unlabelled('eu').map((one) => ({ ...one, until: 40 })),
        ...unlabelled('us').map((one) => ({ ...one, from: 45 })),
      ],
    ],
    ['two names', [...stack('eu'), ...stack('us', 'other')]],
    ['scrape targets with a cluster label', two(operator('0'), operator('1'), { targets: databases })],
    [
      'a renamed cluster',
      [...stack('eu').map((one) => ({ ...one, until: 40 })), ...stack('us').map((one) => ({ ...one, from: 45 }))],
    ],
  ])('nothing is said about %s', async (_name, servers) => {
    expect(await firstSaid(new Site(servers, undefined, config), 100)).toBe('');
  });
});

describe('with several replica labels', () => {
  const config = 'dedup: { extra_replica_labels: [rule_replica] }';
  const rulers = (label: string): Server[] =>
    two({ cluster: 'r', [label]: '0' }, { cluster: 'r', [label]: '1' }, { metrics: { load: 1 } });

  test('nothing is said about pairs that use either, with or without up', async () => {
    const scrapers = two({ cluster: 's', rule_replica: '0' }, { cluster: 's', rule_replica: '1' });
    const site = new Site([...pair('c'), ...scrapers, ...rulers('rule_replica')], undefined, config);
    expect(await firstSaid(site, 57)).toBe('');
  });

  test.each([
    ['beside a pair that works', [...pair('c'), ...rulers('replica')], '', ['replica']],
    ['beside the replica label', two({ ...A, site: 'x' }, { ...A, site: 'y' }), '', ['site']],
    ['to those that are listed', rulers('replica'), config, ['rule_replica', 'replica']],
  ])('the lines to paste add a label %s', async (_name, servers, text, labels) => {
    const [, paste = ''] = /\n(dedup:.*)$/su.exec(await firstSaid(new Site(servers, undefined, text), 57)) ?? [];
    expect(configFromText(paste).dedup).toMatchObject({ replica_label: '__replica__', extra_replica_labels: labels });
  });
});

test('a label’s name stays text in the lines to paste', async () => {
  const name = 'x: {y\n\u009B';
  const [, paste = ''] =
    /\n(dedup:.*)$/su.exec(await firstSaid(new Site(two({ [name]: 'a' }, { [name]: 'b' })), 57)) ?? [];
  expect([configFromText(paste).dedup.replica_label, paste.split('\n').length]).toEqual([name, 2]);
});

test('the finding ends after the senders have stopped', async () => {
  const site = new Site(two(named('0'), named('1'), { until: 40 }));
  expect(await firstSaid(site, 57)).not.toBe('');
  for (let second = 0; second < 180; second++) await site.advance();
  expect(await firstSaid(site, 6)).toBe('');
});

test('a doubled pair is found among many targets and clusters, in reports of a bounded size', async () => {
  const fleet = Array.from({ length: 80 }, (_, at) => pair(`c${at}`, { targets: nodes(`c${at}`, 5) })).flat();
  const site = new Site([...two(named('0'), named('1'), { targets: nodes('node', 1500) }), ...fleet]);
  expect(await firstSaid(site, 57)).toContain('replica (0, 1)');
  for (const { report } of await site.advance()) expect(JSON.stringify(report).length).toBeLessThan(70_000);
});
