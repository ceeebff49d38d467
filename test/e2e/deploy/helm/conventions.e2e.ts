// The values that users know from other charts.
import { cp, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';
import { tempDir } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';
import { parse } from 'yaml';

import { helm, HELM_FOLDER, type Release, render } from './chart.ts';
import { type Manifest, named, ofKind, type Workload, workloadsOf } from './manifests.ts';
import { EVERYTHING, ON, RULES } from './releases.ts';

const describeWith = await requires(helm);

/** Renders a chart that has Tandem's as a dependency, and these values in its own values.yaml. */
async function renderParent(values: object): Promise<Manifest[]> {
  const folder = tempDir('helm-parent');
  const parent = join(folder.path, 'tandem');
  try {
    await mkdir(parent);
    await writeFile(join(parent, 'Chart.yaml'), JSON.stringify({ apiVersion: 'v2', name: 'parent', version: '1.0.0' }));
    await writeFile(join(parent, 'values.yaml'), JSON.stringify(values));
    await cp(join(HELM_FOLDER, 'tandem'), join(parent, 'charts/tandem'), { recursive: true });
    return await render({ folder: folder.path });
  } finally {
    await folder.remove();
  }
}

describeWith('the Helm chart', () => {
  test('keeps the pods of a service apart beside a node affinity, unless the user has another anti-affinity', async () => {
    const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [] } };
    const values = { pod: { affinity: { nodeAffinity } }, forward: { pod: { affinity: { podAntiAffinity: {} } } } };
    const workloads = workloadsOf(await render({ example: 'split', values }));
    const { template, selector } = named(workloads, 'tandem-dedup').spec;
    const apart = { podAffinityTerm: { labelSelector: selector } };
    expect(template.spec).toMatchObject({
      affinity: { nodeAffinity, podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [apart, apart] } },
    });
    expect(named(workloads, 'tandem-forward').spec.template.spec).toHaveProperty('affinity.podAntiAffinity', {});
  });

  test('spreads the pods of each service by a constraint without a selector', async () => {
    const zones = { maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule' };
    const own = { ...zones, topologyKey: 'rack', labelSelector: {} };
    const values = { pod: { topologySpreadConstraints: [zones, own] } };
    for (const { spec } of workloadsOf(await render({ example: 'split', values }))) {
      const expected = [{ ...zones, labelSelector: spec.selector }, own];
      expect(spec.template.spec).toHaveProperty('topologySpreadConstraints', expected);
    }
  });

  test('gives common labels to every object and pod, and keeps them out of the selectors', async () => {
    const commonLabels = { owner: 'metrics', 'app.kubernetes.io/name': 'must-not-win' };
    const manifests = await render({ example: 'split', values: { ...EVERYTHING, commonLabels } });
    const pods = workloadsOf(manifests).map(({ spec }) => spec.template);
    for (const { metadata } of [...manifests, ...pods]) {
      expect(metadata.labels).toMatchObject({ owner: 'metrics', 'app.kubernetes.io/name': 'tandem' });
    }
    for (const { spec } of workloadsOf(manifests)) expect(spec.selector.matchLabels).not.toHaveProperty('owner');
  });

  test('migrates a log on Kafka before an upgrade, in a pod that has the new files and can end', async () => {
    const hooksOf = async (release: Release): Promise<Manifest[]> =>
      (await render({ ...release, withHooks: true })).filter((each) => JSON.stringify(each).includes('pre-upgrade'));
    const hooks = await hooksOf({ example: 'split', values: EVERYTHING });
    expect(hooks.map(({ kind }) => kind).toSorted()).toEqual(['Job', 'NetworkPolicy', 'Secret']);
    const job = hooks.find(({ kind }) => kind === 'Job') as Workload;
    const { containers, initContainers, volumes } = job.spec.template.spec;
    expect([containers.map(({ args }) => args), initContainers]).toEqual([[['migrate', '--wait=3m']], undefined]);
    expect(volumes[0]?.secret?.secretName).toBe(ofKind(hooks, 'Secret')[0]?.metadata.name);
    expect(await hooksOf({ example: 'single' })).toEqual([]);
  });

  test('takes another name, and adds objects that may use templates', async () => {
    const extraObjects = [
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: '{{ .Release.Name }}-a' } },
      'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {{ include "tandem.fullname" . }}-b',
    ];
    const manifests = await render({ name: 'prod', values: { nameOverride: 'ha', extraObjects } });
    expect(named(workloadsOf(manifests), 'prod-ha').spec.selector.matchLabels['app.kubernetes.io/name']).toBe('ha');
    expect(ofKind(manifests, 'ConfigMap').map(({ metadata }) => metadata.name)).toEqual(['prod-a', 'prod-ha-b']);
  });

  test('has Tandem’s own alerting rules behind a switch', async () => {
    const rulesWith = async (prometheusRule: object): Promise<object[]> =>
      ofKind(await render({ values: { prometheusRule } }), 'PrometheusRule').map(({ spec }) => spec);
    expect(await rulesWith(ON)).toEqual([parse(RULES)]);
    expect(await rulesWith({ enabled: false, file: RULES })).toEqual([]);
  });

  const EXTERNAL = { web: { external_url: 'https://example.org/tandem/' } };

  test.each<[string, object, string]>([
    ['web.external_url', { config: EXTERNAL }, 'https://example.org/tandem/'],
    [
      'an Ingress',
      { ingress: { ...ON, loginInFront: true, hosts: ['tandem.example.org'] } },
      'http://tandem.example.org/',
    ],
    ['no console', { config: { ...EXTERNAL, console: { mode: 'disabled' } } }, ''],
    ['an address from a variable', { config: { web: { external_url: 'https://${HOST}/' } } }, ''],
    ['a file of the user’s', { config: EXTERNAL, prometheusRule: { file: RULES } }, ''],
  ])('links the alerts to the runbook, given %s', async (_, values, base) => {
    const [rule] = ofKind(await render({ values: { prometheusRule: ON, ...values } }), 'PrometheusRule');
    expect(rule?.spec).toEqual(parse(RULES.replaceAll('runbook: docs/', `runbook: ${base}docs/`)));
  });

  test.each([
    ['team/tandem', 'mirror.example.org/team/tandem:1'],
    ['registry.example.org/tandem', 'registry.example.org/tandem:1'],
    ['registry:5000/tandem', 'registry:5000/tandem:1'],
  ])('pulls %s as %s under a parent with a registry', async (repository, image) => {
    const manifests = await renderParent({
      global: { imageRegistry: 'mirror.example.org', imagePullSecrets: ['a', { name: 'b' }] },
      tandem: { image: { repository, tag: '1', pullSecrets: ['a'] } },
    });
    expect(named(workloadsOf(manifests), 'tandem').spec.template.spec).toMatchObject({
      containers: [{ image }],
      imagePullSecrets: [{ name: 'a' }, { name: 'b' }],
    });
  });

  test('leaves the user and the groups to OpenShift when a parent asks for it', async () => {
    const manifests = await renderParent({ tandem: { image: { repository: 'tandem' }, openShift: true } });
    expect(named(workloadsOf(manifests), 'tandem').spec.template.spec).toHaveProperty('securityContext', {
      runAsNonRoot: true,
      fsGroupChangePolicy: 'OnRootMismatch',
      seccompProfile: { type: 'RuntimeDefault' },
    });
  });
});
