import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { launchTandem, type TandemOptions, type TandemPeer, tempDir, untilPasses } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { runAllSteps } from '../../harness/stage/cleanup.ts';
import { type ApiServer, kubernetes, startApiServer } from '../deploy/helm/api-server.ts';
import { helm, NAMESPACE, render } from '../deploy/helm/chart.ts';
import { customResources, readDefinitions } from '../deploy/helm/custom-resources.ts';
import { type Manifest, workloadsOf } from '../deploy/helm/manifests.ts';
import { groupsAt, keepSending, metricsAt, resultsAt, rulesAt, specOf } from './rules-view.ts';

const describeWith = await requires(helm, kubernetes, customResources);

const SELECTED = {
  rule_selector: {
    matchLabels: { ruler: 'tandem' },
    matchExpressions: [{ key: 'stage', operator: 'NotIn', values: ['draft'] }],
  },
  rule_namespace_selector: { matchExpressions: [{ key: 'rules', operator: 'Exists' }] },
  namespace_tenants: true,
  per_cluster: ['team-b/*'],
};
const BASE = 'PrometheusRule/monitoring/base';
const OF_A = 'team-a:PrometheusRule/team-a/own';
const OF_B = 'team-b:PrometheusRule/team-b/own';

const folder = tempDir('rule-resources');
const started: TandemPeer[] = [];
let api: ApiServer;
let isApiRunning = false;
let tandem: TandemPeer;
const loads = { 'team-a': 3, 'team-b': 5 };
let stopSending = (): void => undefined;

function pathOf({ apiVersion, kind, metadata }: Manifest): string {
  const { name, namespace } = metadata as { name: string; namespace?: string };
  const scope = namespace === undefined ? '' : `/namespaces/${namespace}`;
  return `${apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`}${scope}/${kind.toLowerCase()}s/${name}`;
}

async function apply(manifest: Manifest): Promise<void> {
  expect((await api.call('PATCH', `${pathOf(manifest)}?fieldManager=test&force=true`, manifest)).objections).toEqual(
    [],
  );
}

const namespaceOf = (name: string, labels: Record<string, string>): Manifest => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name, labels },
});

function resourceOf(where: string, expr: string, labels: Record<string, string> = { ruler: 'tandem' }): Manifest {
  const [namespace = '', name = ''] = where.split('/');
  const metadata = { name, namespace, labels };
  const resource = {
    apiVersion: 'monitoring.coreos.com/v1',
    kind: 'PrometheusRule',
    metadata,
    spec: specOf(name, expr),
  };
  return resource;
}

/** Installs the account and the role of a release, and returns what a pod gets to use them. */
async function accountOf(release: string, selectors: object): Promise<Record<'server' | 'token' | 'ca', string>> {
  const manifests = await render({ name: release, values: { config: { rollup: { kubernetes: selectors } } } });
  for (const manifest of manifests.filter(({ kind }) => /Role|ServiceAccount/u.test(kind))) await apply(manifest);
  const { body } = await api.call('POST', `/api/v1/namespaces/${NAMESPACE}/serviceaccounts/${release}/token`, {
    spec: {},
  });
  const { clusters } = JSON.parse(await readFile(api.kubeconfig, 'utf8')) as {
    clusters: [{ cluster: { server: string; 'certificate-authority': string } }];
  };
  const { server, 'certificate-authority': caFile } = clusters[0].cluster;
  return { server, token: (body as { status: { token: string } }).status.token, ca: await readFile(caFile, 'utf8') };
}

/** Returns a kubeconfig with no other rights than those of a release. */
async function kubeconfigOf(release: string, selectors: object): Promise<string> {
  const { server, token, ca } = await accountOf(release, selectors);
  const file = join(folder.path, `${release}.kubeconfig`);
  const kubeconfig = {
    clusters: [{ name: 'test', cluster: { server, 'certificate-authority-data': btoa(ca) } }],
    users: [{ name: 'pod', user: { token } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'pod', namespace: NAMESPACE } }],
    'current-context': 'test',
  };
  await writeFile(file, JSON.stringify(kubeconfig), { mode: 0o600 });
  return file;
}

/** Returns options that start Tandem as in a pod: with the API server's address, and its token mounted. */
async function podOf(release: string, selectors: object): Promise<Pick<TandemOptions, 'env' | 'runWith'>> {
  const { server, token, ca } = await accountOf(release, selectors);
  const run = join(folder.path, release);
  const account = join(run, 'secrets/kubernetes.io/serviceaccount');
  await mkdir(account, { recursive: true });
  for (const [name, text] of Object.entries({ token, 'ca.crt': ca, namespace: NAMESPACE }))
    await writeFile(join(account, name), text);
  const { hostname, port } = new URL(server);
  return {
    env: { KUBERNETES_SERVICE_HOST: hostname, KUBERNETES_SERVICE_PORT: port },
    runWith: ['unshare', '--map-root-user', '--mount', 'sh', '-c', 'mount --bind "$0" /var/run && exec "$@"', run],
  };
}

async function launch(
  file: string | undefined,
  selectors: object,
  pod?: Pick<TandemOptions, 'env' | 'runWith'>,
): Promise<TandemPeer> {
  const rollup = {
    evaluation_interval: '2s',
    tenant_limits: { min_interval: '1s' },
    kubernetes: { ...selectors, kubeconfig_file: file },
  };
  const peer = await launchTandem({
    ...pod,
    command: 'up',
    config: JSON.stringify({ stream: { partitions: 2 }, dedup: { watermark_delay: '10s' }, rollup }),
  });
  started.push(peer);
  return peer;
}

const untilRules = (expected: Record<string, unknown>, peer = tandem): Promise<void> =>
  untilPasses('the rules', async () => expect(await rulesAt(peer)).toEqual(expected));

const untilResults = (tenant: string, expected: Record<string, number>): Promise<void> =>
  untilPasses(`the results of ${tenant}`, async () => expect(await resultsAt(tandem, tenant)).toEqual(expected));

describeWith('a Tandem whose only rules are PrometheusRule resources, with the role of the chart', () => {
  beforeAll(async () => {
    api = await startApiServer();
    isApiRunning = true;
    for (const name of [NAMESPACE, 'team-a']) await apply(namespaceOf(name, { rules: 'yes' }));
    await apply(namespaceOf('team-b', {}));
    for (const definition of await readDefinitions())
      if (definition.metadata.name.startsWith('prometheusrules.')) await apply(definition);
    await untilPasses('the resource to be served', () => apply(resourceOf('monitoring/base', 'sum(load)')));
    await apply(resourceOf('monitoring/unlabelled', 'vector(1)', {}));
    await apply(resourceOf('monitoring/draft', 'vector(2)', { ruler: 'tandem', stage: 'draft' }));
    await apply(resourceOf('team-a/own', 'base * 10'));
    await apply(resourceOf('team-b/own', 'sum(load) * 100'));
    tandem = await launch(await kubeconfigOf('tandem', SELECTED), SELECTED);
    stopSending = keepSending(() => tandem, loads);
  });
  afterAll(() => stopSending());
  afterAll(() =>
    runAllSteps([
      ...started.map((peer) => () => peer.stop()),
      async () => (isApiRunning ? api.stop() : undefined),
      () => folder.remove(),
    ]),
  );

  test('runs those that both selectors select, each for its tenant', async () => {
    await untilRules({ [BASE]: 'sum(load)', [OF_A]: 'base * 10' });
    await untilResults('team-a', { base: 3, own: 30 });
    await untilResults('team-b', { base: 5 });
    expect(await rulesAt(tandem, 'team-b')).toEqual({ [BASE]: 'sum(load)' });
  });

  test('reads only its own namespace without a namespace selector, and needs no ClusterRole for that', async () => {
    const file = await kubeconfigOf('tandem-narrow', { rule_selector: {} });
    const narrow = await launch(file, { rule_selector: {} });
    await untilRules(
      {
        [BASE]: 'sum(load)',
        'PrometheusRule/monitoring/draft': 'vector(2)',
        'PrometheusRule/monitoring/unlabelled': 'vector(1)',
      },
      narrow,
    );
    expect((await narrow.stop()).code).toBe(0);
    const wide = await launch(file, { rule_selector: {}, rule_namespace_selector: {} });
    await untilRules({ '!PrometheusRule': expect.stringMatching(/403 .*forbidden.* at the cluster scope/u) }, wide);
    expect((await wide.stop()).code).toBe(0);
  });

  test("uses the account of its pod, and takes a resource's tenant from a label", async () => {
    const selectors = { rule_selector: { matchLabels: { ruler: 'pod' } }, tenant_label: 'team' };
    await apply(resourceOf('monitoring/labelled', 'vector(3)', { ruler: 'pod', team: 'shop' }));
    const peer = await launch(undefined, selectors, await podOf('tandem-pod', selectors));
    await untilRules({ 'shop:PrometheusRule/monitoring/labelled': 'vector(3)' }, peer);
    expect((await peer.stop()).code).toBe(0);
  });

  test('names a kubeconfig that is invalid, and prints no part of it', async () => {
    const file = join(folder.path, 'invalid.kubeconfig');
    await writeFile(file, 'users:\n  - user: { token: hunter2-token\n');
    const peer = await launch(file, { rule_selector: {} });
    await untilRules({ '!PrometheusRule': expect.stringContaining(`cannot use ${file}`) }, peer);
    expect(JSON.stringify(await groupsAt(peer)) + peer.process.output.text).not.toContain('hunter2');
    await peer.stop();
  });

  test('keeps the last good version of a broken resource and names it, while the others change', async () => {
    await apply(resourceOf('team-a/own', 'base *'));
    await apply(resourceOf('monitoring/base', 'sum(load) + 1'));
    await apply(namespaceOf('team-b', { rules: 'yes' }));
    const problem = expect.stringMatching(/^group "g", rule 1, "own": could not parse expression/u);
    await untilRules({
      [BASE]: 'sum(load) + 1',
      [OF_A]: 'base * 10',
      [`!${OF_A}`]: problem,
      [OF_B]: 'sum(load) * 100',
    });
    expect(await metricsAt(tandem)).toContain(`tandem_rollup_rule_set_broken{rule_set="${OF_A}"} 1`);
    expect((await groupsAt(tandem)).find(({ file }) => file === OF_B)).toMatchObject({
      tenant: 'team-b',
      perCluster: true,
    });
    await untilResults('team-a', { base: 4, own: 40 });
    await untilResults('team-b', { base: 6, own: 500 });
  });

  test('ends the rules of a resource that is deleted', async () => {
    expect((await api.call('DELETE', pathOf(resourceOf('team-b/own', '')))).objections).toEqual([]);
    await untilResults('team-b', { base: 6 });
  });

  test('goes on with the last rules while the API server is away, also after a crash', async () => {
    isApiRunning = false;
    await api.stop();
    const last = {
      [BASE]: 'sum(load) + 1',
      [OF_A]: 'base * 10',
      [`!${OF_A}`]: expect.any(String),
      '!PrometheusRule': expect.stringContaining('cannot read from Kubernetes'),
    };
    await untilRules(last);
    await tandem.process.kill();
    await tandem.process.start();
    await untilRules(last);
    loads['team-a'] = 7;
    await untilResults('team-a', { base: 8, own: 80 });
  });

  test('gets a token from the chart only in the pods that read resources', async () => {
    const withToken = async (rollup: object): Promise<string[]> => {
      const workloads = workloadsOf(await render({ example: 'split', values: { config: { rollup } } }));
      return workloads
        .filter((each) => JSON.stringify(each).includes('"automountServiceAccountToken":true'))
        .map(({ metadata }) => metadata.name);
    };
    expect(await withToken({ kubernetes: { rule_selector: {} } })).toEqual(['tandem-rollup']);
    expect(await withToken({})).toEqual([]);
  });
});
