import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { beforeAll, describe, expect, test } from '@jest/globals';
import { promtool3, ROOT, runPromtoolOn } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';
import { parse } from 'yaml';

import { AGENT_CONFIG } from './agents.ts';
import { helm, HELM_FOLDER, render, runHelm } from './chart.ts';
import { configOf, ingressRoutes, type Manifest, named, ofKind, selects, workloadsOf } from './manifests.ts';
import { CLIENT, documentedValues, EVERYTHING, ON, RELEASES, RULES, SCRAPER, stackValues, VIEWER } from './releases.ts';

const describeWith = await requires(helm);
// Debian builds Prometheus without Kubernetes' service discovery.
const describeWithDiscovery = await requires(promtool3);

const podsOf = (component: string) => ({
  podSelector: { matchLabels: { 'app.kubernetes.io/name': 'tandem', 'app.kubernetes.io/component': component } },
});

describeWith('the Helm chart', () => {
  let full: Manifest[];

  beforeAll(async () => {
    full = await render({ example: 'split', values: EVERYTHING });
  });

  test.each(['single', 'split'] as const)('passes helm lint with the example %s', async (example) => {
    expect(await runHelm(['lint', '--strict'], { example })).toContain('0 chart(s) failed');
  });

  test('lets alerts start without Kafka, and adds no volume claim, which an upgrade could not', async () => {
    const workloads = workloadsOf(await render({ example: 'split' }));
    const alone = workloads.filter(({ spec }) => spec.template.spec.initContainers === undefined);
    expect(alone.map(({ metadata, spec }) => [metadata.name, spec.volumeClaimTemplates])).toEqual([
      ['tandem-alerts', undefined],
    ]);
  });

  test('asks for the image of this version of Tandem', () => {
    const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { version: string };
    const chart: unknown = parse(readFileSync(join(HELM_FOLDER, 'tandem', 'Chart.yaml'), 'utf8'));
    expect(chart).toMatchObject({ appVersion: version });
  });

  describe.each(Object.entries(RELEASES))('with %s', (_title, release) => {
    let manifests: Manifest[];

    beforeAll(async () => {
      manifests = await render(release);
    });

    test('has unique names of a valid length', () => {
      expect(new Set(manifests.map(({ kind, metadata }) => `${kind}/${metadata.name}`)).size).toBe(manifests.length);
      expect(
        manifests.filter(({ kind, metadata }) => metadata.name.length > (kind === 'StatefulSet' ? 52 : 63)),
      ).toEqual([]);
    });

    test('each workload and its Services select its own pods, on their port', () => {
      const workloads = workloadsOf(manifests);
      expect(workloads).toHaveLength(release.example === 'split' ? 6 : 1);
      for (const workload of workloads) {
        const { template, serviceName } = workload.spec;
        const { labels } = template.metadata;
        const [{ name, containerPort }] = template.spec.containers[0].ports;
        expect(workloads.filter(({ spec }) => selects(spec.selector.matchLabels, labels))).toEqual([workload]);
        const services = ofKind(manifests, 'Service').filter(({ spec }) => selects(spec.selector, labels));
        expect(services.map(({ metadata }) => metadata.name)).toEqual(
          [workload.metadata.name, serviceName ?? []].flat(),
        );
        for (const { spec } of services) expect(spec.ports).toMatchObject([{ port: containerPort, targetPort: name }]);
      }
    });

    test('each mount has exactly one volume', () => {
      for (const { spec } of workloadsOf(manifests)) {
        const { volumes, containers, initContainers = [] } = spec.template.spec;
        const claims = (spec.volumeClaimTemplates ?? []).map(({ metadata }) => metadata);
        const names = [...volumes, ...claims].map(({ name }) => name).sort();
        for (const { volumeMounts } of [containers[0], ...initContainers]) {
          expect(volumeMounts.map(({ name }) => name).sort()).toEqual(names);
        }
      }
    });
  });

  test.each([
    ['ingest', 9461, [SCRAPER, CLIENT]],
    ['dedup', 9462, [SCRAPER]],
    ['rollup', 9463, [SCRAPER, CLIENT]],
    ['forward', 9464, [SCRAPER]],
    ['alerts', 9093, [SCRAPER, CLIENT, podsOf('console')]],
    ['console', 9465, [SCRAPER, VIEWER]],
  ])('gives %s one budget, one scrape, and one policy that opens port %d', (service, port, from) => {
    const { metadata, spec: pod } = named(workloadsOf(full), `tandem-${service}`).spec.template;
    const { labels } = metadata;
    expect(pod.containers[0].ports).toMatchObject([{ containerPort: port }]);
    expect(metadata.annotations).toMatchObject({ 'prometheus.io/port': String(port), 'prometheus.io/scheme': 'https' });
    const budgets = ofKind(full, 'PodDisruptionBudget').filter(({ spec }) =>
      selects(spec.selector.matchLabels, labels),
    );
    expect(budgets).toHaveLength(1);
    const policies = ofKind(full, 'NetworkPolicy').filter(({ spec }) => selects(spec.podSelector.matchLabels, labels));
    expect(policies).toMatchObject([{ spec: { ingress: [{ from, ports: [{ port }] }] } }]);
    const monitor = named(ofKind(full, 'ServiceMonitor'), 'tandem').spec;
    const scraped = ofKind(full, 'Service').filter(
      (each) => selects(monitor.selector.matchLabels, each.metadata.labels) && selects(each.spec.selector, labels),
    );
    expect(scraped).toMatchObject([
      { metadata: { name: `tandem-${service}` }, spec: { ports: [{ name: monitor.endpoints[0].port }] } },
    ]);
  });

  test('lets only the console connect to alerts when egress is restricted', () => {
    const policies = ofKind(full, 'NetworkPolicy');
    expect(named(policies, 'tandem-console').spec).toMatchObject({
      egress: [{}, { to: [podsOf('alerts')], ports: [{ port: 9093 }] }, { ports: [{ port: 9092 }] }],
    });
    expect(named(policies, 'tandem-dedup').spec).toMatchObject({ egress: [{}, { ports: [{ port: 9092 }] }] });
  });

  test('moves clients, the load balancer and the Ingress’ writes to the senders’ port', async () => {
    const manifests = await render({ example: 'split', values: { ...EVERYTHING, sendersPort: 9470 } });
    const senders = { name: 'senders', port: 9470, targetPort: 'senders' };
    const services = ofKind(manifests, 'Service');
    expect(services.filter(({ spec }) => spec.type === 'LoadBalancer')).toMatchObject([
      {
        metadata: { name: 'tandem-senders' },
        spec: { ports: [senders], selector: podsOf('ingest').podSelector.matchLabels },
      },
    ]);
    expect(named(services, 'tandem-alerts-headless').spec.ports).toContainEqual(senders);
    expect(ingressRoutes(manifests, 'tandem.example.org')).toContainEqual({
      path: '/api/v1/write',
      pathType: 'Exact',
      backend: { service: { name: 'tandem-senders', port: { name: 'senders' } } },
    });
    const others = { 'tandem-ingest': [SCRAPER], 'tandem-alerts': [SCRAPER, VIEWER, podsOf('console')] };
    for (const [name, from] of Object.entries(others)) {
      const [{ ports }] = named(workloadsOf(manifests), name).spec.template.spec.containers;
      expect(ports).toContainEqual({ name: 'senders', containerPort: 9470 });
      expect(named(ofKind(manifests, 'NetworkPolicy'), name).spec.ingress).toMatchObject([
        { from, ports: [{ port: ports[0].containerPort }] },
        { from: [CLIENT], ports: [{ port: 9470 }] },
      ]);
    }
  });

  test('admits nobody if the network policy has no peers', async () => {
    const manifests = await render({ values: { networkPolicy: { ...ON, clients: [], scrapers: [] } } });
    expect(named(ofKind(manifests, 'NetworkPolicy'), 'tandem').spec.ingress).toBeUndefined();
  });

  test('gives every alerts pod an address, even while it is unready', () => {
    expect(named(ofKind(full, 'Service'), 'tandem-alerts-headless').spec).toMatchObject({
      clusterIP: 'None',
      publishNotReadyAddresses: true,
    });
  });

  test('leaves the number of pods to the autoscalers, up to the number of partitions', () => {
    const scalers = ofKind(full, 'ScaledObject', 'HorizontalPodAutoscaler');
    const scaled = ofKind(full, 'Deployment').filter(({ metadata }) => metadata.name !== 'tandem-console');
    for (const { apiVersion, kind, metadata, spec } of scaled) {
      expect(spec.replicas).toBeUndefined();
      expect(named(scalers, metadata.name).spec.scaleTargetRef).toEqual({ apiVersion, kind, name: metadata.name });
    }
    expect(ofKind(full, 'ScaledObject').map(({ spec }) => spec.maxReplicaCount)).toEqual([16, 4, 16]);
  });

  test('applies the pod settings of a service to that service alone', () => {
    const container = (name: string) => named(workloadsOf(full), name).spec.template.spec.containers[0];
    expect(container('tandem-dedup')).toHaveProperty('resources.requests', { cpu: '100m', memory: '2Gi' });
    expect(container('tandem-forward')).toHaveProperty('resources.requests', { cpu: '100m', memory: '256Mi' });
  });

  test('takes the rack from a label of the pod', () => {
    const fieldRef = { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" };
    expect(JSON.stringify(full)).toContain(
      JSON.stringify({ name: 'TANDEM_STREAM_KAFKA_CLIENT_RACK', valueFrom: { fieldRef } }),
    );
  });

  test('leaves out the services that have nothing to do', async () => {
    const config = { stream: { driver: 'kafka' }, lease: { driver: 'redis' }, console: { mode: 'disabled' } };
    const manifests = await render({ values: { mode: 'split', config } });
    expect(workloadsOf(manifests).map(({ metadata }) => metadata.name)).toEqual(['tandem-ingest', 'tandem-dedup']);
  });

  test('passes alerting rules on unchanged', () => {
    expect(named(ofKind(full, 'PrometheusRule'), 'tandem').spec).toEqual(parse(RULES));
  });

  test('passes the settings of the Ingress on', () => {
    expect(named(ofKind(full, 'Ingress'), 'tandem')).toMatchObject({
      metadata: { annotations: EVERYTHING.ingress.annotations },
      spec: { ingressClassName: 'nginx', tls: [{ secretName: 'tandem-tls', hosts: ['tandem.example.org'] }] },
    });
  });

  test('has the Services that the values for kube-prometheus-stack name', async () => {
    const [values] = documentedValues('Tandem');
    const manifests = await render({ example: 'single', values: { ...values } });
    const { prometheus, grafana } = stackValues();
    const { remoteWrite, alertingEndpoints } = prometheus.prometheusSpec;
    const portsOf = (name?: string) => named(ofKind(manifests, 'Service'), name).spec.ports;
    for (const { url } of [...remoteWrite, grafana.sidecar.datasources.alertmanager]) {
      const { hostname, port } = new URL(url);
      expect(portsOf(hostname.split('.')[0])).toMatchObject([{ port: Number(port) }]);
      expect(configOf(manifests).web['allowed_hosts']).toContain(hostname);
    }
    expect(portsOf(alertingEndpoints[0].name)).toMatchObject([{ name: alertingEndpoints[0].port }]);
    expect(named(ofKind(manifests, 'ServiceMonitor'), 'tandem').metadata.labels).toHaveProperty('release');
  });

  test.each<[string, object]>([
    ['image.repository is required', { image: {} }],
    ['replicaCount', { dedup: { replicaCount: 3 } }],
    ['terminationGracePeriodSeconds', { pod: { terminationGracePeriodSeconds: 5 } }],
    ['needs config.stream.driver: kafka', { config: { stream: { driver: 'embedded' } } }],
    ['needs config.lease.driver: redis', { config: { lease: { driver: 'embedded' } } }],
    ['the chart sets them', { config: { storage: { path: '/data' } } }],
    ['files cannot contain tandem.yaml', { files: { 'tandem.yaml': '' } }],
    ['"absent.yml", which is not in files', { config: { alerts: { config_file: 'absent.yml' } } }],
    ['dedup.replicas is 9, but config.stream.partitions is 8', { dedup: { replicas: 9 } }],
    ['forward.autoscaling.maxReplicas is 9, but', { forward: { autoscaling: { ...ON, maxReplicas: 9 } } }],
    ['ingest.replicas must be between 1 and', { ingest: { replicas: 11, autoscaling: ON } }],
    ['dedup.autoscaling needs keda.prometheusUrl', { dedup: { autoscaling: ON } }],
    ['sendersPort sets it', { config: { web: { senders_listen_address: ':9470' } } }],
    ['sendersPort is already the port of tandem-alerts', { sendersPort: 9093 }],
    ['ingress.enabled needs ingress.hosts', { ingress: ON }],
    ['ingress.sendersHosts needs sendersPort', { ingress: { ...ON, sendersHosts: ['a'] } }],
    ['a is in both', { sendersPort: 9470, ingress: { ...ON, hosts: ['a'], sendersHosts: ['a'] } }],
    [
      'ingress.expose.writes needs',
      { sendersPort: 9470, ingress: { ...ON, sendersHosts: ['a'], expose: { writes: true } } },
    ],
    ['ingress.expose names nothing', { ingress: { ...ON, hosts: ['a'], expose: { console: false, alerts: false } } }],
    ['is 512m, but must be at least 128Mi', { pod: { resources: { limits: { memory: '512m' } } } }],
    ['cover the request of 256Mi', { pod: { resources: { limits: { memory: '200Mi' } } } }],
    ['/pod/resources/limits/memory', { pod: { resources: { limits: { memory: '2GB' } } } }],
    ['must be the text of a rule file', { prometheusRule: { file: 'tandem.rules.yml' } }],
  ])('rejects bad values: %s', async (message, values) => {
    await expect(render({ example: 'split', values })).rejects.toThrow(message);
  });
});

describeWithDiscovery('the agents that find pods by their annotations', () => {
  test('have a configuration that promtool accepts', async () => {
    const checked = await runPromtoolOn({ 'agent.yml': AGENT_CONFIG }, 'check', 'config', '--agent', 'agent.yml');
    expect(checked).toMatchObject({ exitCode: 0 });
  });
});
