import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { ROOT, tempDir, untilPasses } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { runAllSteps } from '../../../harness/stage/cleanup.ts';
import { outputOf } from '../output-of.ts';
import { AGENTS } from './agents.ts';
import { type ApiServer, kubernetes, startApiServer } from './api-server.ts';
import { helm, HELM_FOLDER, NAMESPACE, parseManifests, type Release, render, runHelm } from './chart.ts';
import { customResources, readDefinitions } from './custom-resources.ts';
import { type Manifest, ofKind, type Workload, workloadsOf } from './manifests.ts';
import { EVERYTHING, productionValues, RELEASES, stackValues, yamlBlocksOf } from './releases.ts';

const describeWith = await requires(helm, kubernetes, customResources);

/** The released commits that have a chart. */
const RELEASED = ['b42d96ef', '5a7df2f6', '7b0213ac', 'e9a8ea2f', '54508533'];
const EXAMPLES = ['single', 'split'] as const;
const CLUSTER_WIDE = /^(?:Cluster|Namespace|CustomResourceDefinition|PriorityClass)/;

const folder = tempDir('helm-cluster');
let api: ApiServer;

/** Applies a manifest, with unknown fields as errors, and returns the server's objections. */
async function apply(manifest: Manifest, { dryRun }: { dryRun: boolean }): Promise<readonly string[]> {
  const { apiVersion, kind, metadata } = manifest;
  const plural = `${kind.toLowerCase().replace(/s$/, 'se').replace(/y$/, 'ie')}s`;
  const group = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`;
  const scope = CLUSTER_WIDE.test(kind) ? '' : `/namespaces/${NAMESPACE}`;
  const query = `fieldManager=test&force=true&fieldValidation=Strict${dryRun ? '&dryRun=All' : ''}`;
  const { objections } = await api.call('PATCH', `${group}${scope}/${plural}/${metadata.name}?${query}`, manifest);
  return objections.map((objection) => `${kind} ${metadata.name}: ${objection}`);
}

/** The pod that a controller would make. Pod security refuses only pods, and merely warns of their templates. */
function podOf({ metadata: { name }, spec: { template, volumeClaimTemplates = [] } }: Workload): Manifest {
  const claims = volumeClaimTemplates.map(({ metadata }) => ({
    name: metadata.name,
    persistentVolumeClaim: { claimName: `${metadata.name}-${name}-0` },
  }));
  const spec = { ...template.spec, volumes: [...template.spec.volumes, ...claims] };
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { ...template.metadata, name: `${name}-0` }, spec };
  return pod;
}

async function objectionsTo(manifests: readonly Manifest[], options = { dryRun: true }): Promise<string[]> {
  const objections = [];
  for (const manifest of manifests) objections.push(...(await apply(manifest, options)));
  for (const pod of workloadsOf(manifests).map(podOf)) objections.push(...(await apply(pod, { dryRun: true })));
  return objections;
}

/** Installs or upgrades a release, and returns Helm's output. */
async function upgrade(name: string, release: Release, ...flags: string[]): Promise<string> {
  // The server checks the fields anyway, so Helm need not load its schemas each time.
  // It has no controller that would run the Job of a hook.
  return runHelm(['upgrade', '--install', '--disable-openapi-validation', '--no-hooks', ...flags, name], {
    ...release,
    kubeconfig: api.kubeconfig,
  });
}

/** The identities of a release's workloads, which change if one is deleted and made again. */
async function workloadsIn(release: string): Promise<{ uid: string; labels: object }[]> {
  const lists = ['statefulsets', 'deployments'].map(async (kind) => {
    const path = `/apis/apps/v1/namespaces/${NAMESPACE}/${kind}?labelSelector=app.kubernetes.io/instance%3D${release}`;
    return ((await api.call('GET', path)).body as { items: { metadata: { uid: string; labels: object } }[] }).items;
  });
  return (await Promise.all(lists)).flat().map(({ metadata: { uid, labels } }) => ({ uid, labels }));
}

const oldFolder = (commit: string) => join(folder.path, commit);

async function unpack(commit: string): Promise<void> {
  const cwd = oldFolder(commit);
  await mkdir(cwd);
  await outputOf(['git', '-C', ROOT, 'archive', `--output=${cwd}.tar`, `${commit}:deploy/helm`]);
  await outputOf(['tar', '-xf', `${cwd}.tar`], { cwd });
}

async function prepareCluster(): Promise<void> {
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
  const given = [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE, labels } },
    { apiVersion: 'scheduling.k8s.io/v1', kind: 'PriorityClass', metadata: { name: 'high' }, value: 1 },
    ...(await readDefinitions()),
  ];
  expect(await objectionsTo(given, { dryRun: false })).toEqual([]);
  await untilPasses('the custom resources to be served', async () => {
    const { body } = await api.call('GET', '/apis/monitoring.coreos.com/v1');
    expect(JSON.stringify(body)).toMatch(/(?=.*"Prometheus")(?=.*"PrometheusRule")(?=.*"ServiceMonitor")/);
    expect((await api.call('GET', '/apis/keda.sh/v1alpha1')).objections).toEqual([]);
  });
}

describeWith('on an API server that enforces the restricted Pod Security Standard', () => {
  beforeAll(async () => {
    api = await startApiServer();
    await Promise.all(RELEASED.map(unpack));
    await prepareCluster();
  });

  afterAll(() => runAllSteps([() => api.stop(), () => folder.remove()]));

  describe('the manifests and their pods are admitted without a warning', () => {
    test.each(Object.entries(RELEASES))('with %s', async (_title, release) => {
      expect(await objectionsTo(await render({ ...release, withHooks: true }))).toEqual([]);
    });

    test.each(['embedded', 'kafka'] as const)('with the production values for the log %s', async (log) => {
      expect(await objectionsTo(await render({ values: productionValues(log) }))).toEqual([]);
    });

    test('with the port for senders', async () => {
      const ingress = { ...EVERYTHING.ingress, sendersHosts: ['send.example.org'] };
      const values = { ...EVERYTHING, ingress, sendersPort: 9470 };
      expect(await objectionsTo(await render({ example: 'split', values }))).toEqual([]);
    });

    test('with each sample of the README', async () => {
      const blocks = yamlBlocksOf(join(HELM_FOLDER, 'README.md'));
      expect(blocks).not.toHaveLength(0);
      for (const values of blocks) {
        const manifests = 'kind' in values ? [values as Manifest] : await render({ example: 'split', values });
        expect(await objectionsTo(manifests)).toEqual([]);
      }
    });

    test('as is the Prometheus that the values for kube-prometheus-stack describe', async () => {
      // The stack passes these values on to its Prometheus, under the same names but for one.
      const { alertingEndpoints, ...rest } = stackValues().prometheus.prometheusSpec;
      const spec = { ...rest, alerting: { alertmanagers: alertingEndpoints } };
      const resource = { apiVersion: 'monitoring.coreos.com/v1', kind: 'Prometheus', metadata: { name: 'k8s' }, spec };
      expect(await objectionsTo([resource])).toEqual([]);
    });

    test('but not with an unknown field, or with a container that may gain privileges', async () => {
      const pod = { containerSecurityContext: { allowPrivilegeEscalation: true } };
      const manifests = await render({
        values: { pod, serviceMonitor: { enabled: true, endpoint: { misspelled: 1 } } },
      });
      const services = ofKind(manifests, 'Service').slice(0, 1);
      expect(await objectionsTo([...manifests, ...services.map((each) => ({ ...each, misspelled: 1 }))])).toEqual([
        expect.stringMatching(/^StatefulSet .*would violate PodSecurity/),
        expect.stringMatching(/^ServiceMonitor .*misspelled/),
        expect.stringMatching(/^Service .*misspelled/),
        expect.stringMatching(/^Pod .*violates PodSecurity "restricted.*allowPrivilegeEscalation/),
      ]);
    });
  });

  test('the agents replace the released ones, whose pods were refused, and may watch all pods', async () => {
    const released = parseManifests(await readFile(join(oldFolder('5a7df2f6'), 'senders/agents.yaml'), 'utf8'));
    expect(await objectionsTo(released, { dryRun: false })).toContainEqual(
      expect.stringContaining('violates PodSecurity'),
    );
    expect(await objectionsTo(AGENTS, { dryRun: false })).toEqual([]);
    const user = `system:serviceaccount:${NAMESPACE}:${workloadsOf(AGENTS)[0]?.spec.template.spec.serviceAccountName}`;
    await untilPasses('the role to apply', async () => {
      for (const verb of ['list', 'watch']) {
        const review = { spec: { user, resourceAttributes: { verb, resource: 'pods' } } };
        const { body } = await api.call('POST', '/apis/authorization.k8s.io/v1/subjectaccessreviews', review);
        expect(body).toMatchObject({ status: { allowed: true } });
      }
    });
  });

  describe.each(EXAMPLES)('the example %s', (example) => {
    const count = example === 'single' ? 1 : 6;

    test.each(RELEASED)('is upgraded in place from %s, with its values and then with today’s', async (commit) => {
      const name = `${example}-${commit}`;
      await upgrade(name, { example, folder: oldFolder(commit) });
      const before = await workloadsIn(name);
      expect(before).toHaveLength(count);
      await upgrade(name, {}, '--reuse-values');
      await upgrade(name, { example });
      expect(await workloadsIn(name)).toMatchObject(before.map(({ uid }) => ({ uid })));
    });

    test('is installed, and upgraded in place to another version with more options', async () => {
      await upgrade(example, { example });
      const before = await workloadsIn(example);
      expect(before).toHaveLength(count);
      const next = join(folder.path, `next-${example}`);
      await outputOf(['cp', '-R', HELM_FOLDER, next]);
      await outputOf(['sed', '-i', '-E', 's/^(version|appVersion):.*/\\1: 99.0.0/', join(next, 'tandem/Chart.yaml')]);
      const { pod, service, ingress, networkPolicy } = EVERYTHING;
      const options = example === 'split' ? EVERYTHING : { pod, service, ingress, networkPolicy };
      const notes = await upgrade(example, { example, folder: next, values: { ...options, sendersPort: 9470 } });
      const labels = { 'helm.sh/chart': 'tandem-99.0.0' };
      expect(await workloadsIn(example)).toMatchObject(before.map(({ uid }) => ({ uid, labels })));
      expect(notes.match(/^The pod label app.kubernetes.io\/component of \S+ is ignored/gm)).toHaveLength(count);
    });
  });

  test('an upgrade on Kafka changes no workload until the migration has ended', async () => {
    await upgrade('hooked', { example: 'split' });
    const before = await workloadsIn('hooked');
    const next = { example: 'split', values: { commonLabels: { owner: 'metrics' } } } as const;
    await expect(upgrade('hooked', next, '--no-hooks=false', '--timeout=2s')).rejects.toThrow(
      'pre-upgrade hooks failed',
    );
    expect(await workloadsIn('hooked')).toEqual(before);
  });

  test('an upgrade that changes an immutable field is refused', async () => {
    await upgrade('resized', {});
    await expect(upgrade('resized', { values: { persistence: { size: '30Gi' } } })).rejects.toThrow(
      'updates to statefulset spec for fields other than',
    );
  });
});
