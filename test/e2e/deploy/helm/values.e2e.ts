import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { describe, expect, test } from '@jest/globals';
import { OTLP_PATHS_OF_STORES, PATHS_OF_STORES } from '@tandem/tandem';
import { documentedRoutes } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';
import { parse } from 'yaml';

import { helm, HELM_FOLDER, type Release, render } from './chart.ts';
import { backendOf, configOf, ingressRoutes, type Manifest, named, ofKind, workloadsOf } from './manifests.ts';

const describeWith = await requires(helm);

const ON = { enabled: true };
const OFF = { enabled: false };
const SERVICES = ['ingest', 'dedup', 'rollup', 'forward', 'console', 'alerts'];
const KAFKA = { stream: { driver: 'kafka' }, lease: { driver: 'redis' } };
const readChartFile = (name: string) =>
  parse(readFileSync(join(HELM_FOLDER, 'tandem', name), 'utf8')) as Record<string, object>;

/** Renders mode split with one of the settings for each service, and returns each one's limit and options. */
async function memoryOf(pods: readonly object[]): Promise<unknown[]> {
  const values = Object.fromEntries(pods.map((pod, index) => [SERVICES[index] ?? '', { pod }]));
  const workloads = workloadsOf(await render({ example: 'split', values }));
  return workloads.slice(0, pods.length).map((_, index) => {
    const [{ resources, env }] = named(workloads, `tandem-${SERVICES[index]}`).spec.template.spec.containers;
    const options = env.filter(({ name }) => name === 'NODE_OPTIONS');
    return [resources.limits?.memory, ...options.map(({ value }) => value)];
  });
}

const limit = (memory: unknown) => ({ resources: { limits: { memory } } });
const heap = (mebibytes: number) => `--max-old-space-size=${mebibytes}`;

describeWith('the values of the Helm chart', () => {
  describe('for memory', () => {
    test.each<[string, [string | number, number][]]>([
      [
        'binary units',
        [
          ['256Mi', 128],
          ['1Gi', 512],
          ['1.5Gi', 896],
          ['.5Gi', 256],
          ['+4194304Ki', 2816],
          ['1Ti', 786_176],
        ],
      ],
      [
        'decimal units',
        [
          ['500M', 238],
          ['2G', 1173],
          ['2000000k', 1173],
          ['2.G', 1173],
          ['2000000000000m', 1173],
          ['0.000000002E', 1173],
        ],
      ],
      [
        'bytes',
        [
          [2 ** 30, 512],
          [2e9, 1173],
          ['1073741824', 512],
          ['2e9', 1173],
          ['2E9', 1173],
          ['0.2e+10', 1173],
        ],
      ],
    ])('give the heap its share of a limit in %s', async (_title, cases) => {
      expect(await memoryOf(cases.map(([memory]) => limit(memory)))).toEqual(
        cases.map(([memory, mebibytes]) => [memory, heap(mebibytes)]),
      );
    });

    test('have a limit above the request unless it is removed, and keep the user’s own options', async () => {
      const pods = [
        {},
        { resources: { requests: { memory: '3Gi' } } },
        limit(0),
        limit(null),
        { env: [{ name: 'NODE_OPTIONS', value: heap(99) }] },
        { env: [{ name: 'NODE_OPTIONS', valueFrom: { configMapKeyRef: { name: 'node', key: 'options' } } }] },
      ];
      expect(await memoryOf(pods)).toEqual([
        ['2048Mi', heap(1280)],
        ['6144Mi', heap(4352)],
        [undefined],
        [undefined],
        ['2048Mi', `${heap(1280)} ${heap(99)}`],
        ['2048Mi', undefined],
      ]);
    });
  });

  describe('that would be ignored', () => {
    test.each<[string, object, string[]]>([
      [
        'mode single',
        {
          alerts: { replicas: 2 },
          console: { pod: { priorityClassName: 'low' } },
          dedup: { autoscaling: ON },
          ingest: { replicas: 0 },
          keda: { prometheusUrl: 'http://prometheus' },
          podDisruptionBudget: { maxUnavailable: 2 },
        },
        [
          'alerts.replicas needs mode: split',
          'console.pod.priorityClassName needs mode: split; use pod instead',
          'dedup.autoscaling.enabled needs mode: split',
          'ingest.replicas needs mode: split',
          'keda.prometheusUrl needs mode: split',
          'podDisruptionBudget.maxUnavailable needs mode: split',
        ],
      ],
      [
        'mode split',
        {
          mode: 'split',
          config: { ...KAFKA, console: { mode: 'disabled' } },
          ...Object.fromEntries(['alerts', 'console', 'forward', 'rollup'].map((name) => [name, { replicas: 3 }])),
          ingest: { autoscaling: { maxReplicas: 4 } },
          keda: { prometheusUrl: 'http://prometheus' },
          persistence: { size: '100Gi' },
        },
        [
          'alerts.replicas needs config.alerts.config_file',
          'console.replicas has no effect with config.console.mode: disabled',
          'forward.replicas needs config.forward.targets',
          'ingest.autoscaling.maxReplicas needs ingest.autoscaling.enabled',
          'keda.prometheusUrl needs autoscaling.enabled: true for dedup, rollup or forward',
          'persistence.size needs mode: single',
          'rollup.replicas needs rule files or federation selectors in config.rollup',
        ],
      ],
      [
        'other values',
        {
          ingress: { hosts: ['example.org'] },
          networkPolicy: { egress: [{}] },
          persistence: { existingClaim: 'old', storageClass: 'ssd' },
          probes: { protocol: 'TCP', httpHeaders: [{ name: 'X-Probe', value: '1' }] },
          prometheusRule: { labels: { release: 'stack' } },
          serviceAccount: { create: false, annotations: { role: 'tandem' } },
          serviceMonitor: { labels: { release: 'stack' } },
        },
        [
          'ingress.hosts needs ingress.enabled',
          'networkPolicy.egress needs networkPolicy.enabled',
          'persistence.storageClass has no effect with persistence.existingClaim',
          'probes.httpHeaders needs probes.protocol: HTTP or HTTPS',
          'prometheusRule.labels.release needs prometheusRule.enabled',
          'serviceAccount.annotations.role needs serviceAccount.create: true',
          'serviceMonitor.labels.release needs serviceMonitor.enabled',
        ],
      ],
      [
        'a missing volume',
        { persistence: { ...OFF, existingClaim: 'old' } },
        ['persistence.existingClaim needs persistence.enabled: true'],
      ],
    ])('because of %s are all named', async (_title, values, problems) => {
      await expect(render({ values })).rejects.toThrow(`would be ignored:\n  ${problems.join('\n  ')}\n\n`);
    });

    test('are not those of a switch that says it is off, nor a copy of all defaults', async () => {
      const defaults = readChartFile('values.yaml');
      const copied = SERVICES.map((name) => [name, { ...defaults[name], replicas: name === 'console' ? 1 : 2 }]);
      const values = {
        ...defaults,
        ...(Object.fromEntries(copied) as object),
        image: { repository: 'tandem' },
        ingress: { ...OFF, hosts: ['example.org'] },
        podDisruptionBudget: OFF,
      };
      expect(ofKind(await render({ values }), 'Ingress')).toEqual([]);
    });

    test('are told from the defaults of values.yaml', () => {
      expect(readChartFile('values.yaml')).toMatchObject(readChartFile('conditional-defaults.yaml'));
    });
  });

  describe('for the Ingress', () => {
    const CONSOLE = ['/', '/api/v1/console', '/console', '/docs'];
    const hosts = ['*.example.com', 'tandem.example.org'];
    const to = (service: string, paths: string[]) => paths.map((path) => `${path} ${service}`);

    test.each<[string, Release['example'], object, string[], string | undefined]>([
      ['no writes of the single pod', 'single', {}, to('tandem', CONSOLE), 'http://tandem.example.org'],
      [
        'each part from its service',
        'split',
        { tls: [{ hosts: ['*.example.org'] }] },
        ['/api/v2 tandem-alerts', ...to('tandem-console', CONSOLE)],
        'https://tandem.example.org',
      ],
      ['the alerts API alone', 'split', { expose: { console: false } }, ['/api/v2 tandem-alerts'], undefined],
    ])('publish %s, and link to the console', async (_title, example, ingress, routes, url) => {
      const manifests = await render({
        example,
        values: { ingress: { ...ON, loginInFront: true, hosts, ...ingress } },
      });
      for (const host of hosts) {
        expect(ingressRoutes(manifests, host).map(({ path, backend }) => `${path} ${backend.service.name}`)).toEqual(
          routes,
        );
      }
      expect(configOf(manifests).web['external_url']).toBe(url);
    });

    const HOST = 'tandem.example.org';
    const config = { alerts: { config_file: '/alertmanager.yml' } };
    const ofIngest = documentedRoutes().flatMap(({ path, by }) => (by === 'ingest' ? [path] : []));
    const writes = [...ofIngest, ...PATHS_OF_STORES, ...OTLP_PATHS_OF_STORES].map((path) => path.replace(/:\w+/, '7'));
    const others = documentedRoutes().flatMap(({ path, by }) => (by === 'ingest' ? [] : [path]));
    const published = (manifests: readonly Manifest[], paths: readonly string[]) =>
      new Set(paths.flatMap((path) => to(path, [backendOf(manifests, HOST, path) ?? []].flat())));
    const leading = (paths: readonly string[], backend: string) => paths.map((path) => `${backend} ${path}`);

    test.each([
      ['single', 0, 'tandem:http'],
      ['split', 0, 'tandem-ingest:http'],
      ['single', 9470, 'tandem-senders:senders'],
      ['split', 9470, 'tandem-senders:senders'],
    ] as const)('lead all writes and nothing else in mode %s with sendersPort %d to %s', async (example, port, end) => {
      const ingress = { ...ON, hosts: [HOST], expose: { console: false, alerts: false, writes: true } };
      const manifests = await render({ example, values: { config, ingress, sendersPort: port } });
      expect(published(manifests, [...writes, ...others])).toEqual(new Set(leading(writes, end)));
    });

    test.each([
      ['single', 'tandem-headless:senders'],
      ['split', 'tandem-alerts-headless:senders'],
    ] as const)('give senders a host for their writes and alerts in mode %s', async (example, end) => {
      const ingress = { ...ON, sendersHosts: [HOST], tls: [{ secretName: 'tls' }] };
      const manifests = await render({ example, values: { config, ingress, sendersPort: 9470 } });
      expect(published(manifests, [...writes, ...others])).toEqual(
        new Set([...leading(writes, 'tandem-senders:senders'), ...leading(['/api/v2/alerts'], end)]),
      );
      expect(ofKind(manifests, 'Ingress')).toMatchObject([{ spec: { tls: [{ hosts: [HOST] }] } }]);
    });
  });

  describe('for host names', () => {
    test('allow each Service in each form, beside the user’s own names', async () => {
      const values = { clusterDomain: 'k8s.internal', config: { web: { allowed_hosts: ['lb.example.org'] } } };
      const manifests = await render({ example: 'split', values });
      const names = ofKind(manifests, 'Service').flatMap(({ metadata: { name } }) =>
        ['', '.monitoring', '.monitoring.svc', '.monitoring.svc.k8s.internal'].map((domain) => `${name}${domain}`),
      );
      expect(configOf(manifests).web).toEqual({
        allowed_hosts: expect.arrayContaining([...names, 'lb.example.org']),
      });
    });

    test('keep open what the user has opened', async () => {
      const config = { web: { allowed_hosts: [] } };
      expect(configOf(await render({ values: { config } })).web).toEqual({ allowed_hosts: [] });
    });
  });

  describe('in files', () => {
    const FILES = { 'jobs.rules.yml': '', 'alertmanager.yml': '', 'mail.tmpl': '', 'ca.pem': '' };
    const config = {
      rollup: { rule_files: ['jobs.rules.yml'] },
      alerts: { config_file: 'alertmanager.yml' },
      stream: { kafka: { tls: { ca_file: 'ca.pem' } } },
    };
    const podsWith = async (changed: object, more: object) =>
      workloadsOf(await render({ values: { config: { ...config, ...more }, files: { ...FILES, ...changed } } }));

    test('replace the pods only if Tandem does not reload them', async () => {
      const before = await podsWith({}, {});
      expect(await podsWith({ 'jobs.rules.yml': '#', 'alertmanager.yml': '#', 'mail.tmpl': '#' }, {})).toEqual(before);
      expect(await podsWith({ 'ca.pem': '#' }, {})).not.toEqual(before);
      expect(await podsWith({}, { log: { format: 'json' } })).not.toEqual(before);
    });

    test('all replace the pods if polling is off', async () => {
      const off = { reload: { poll_interval: '0s' } };
      expect(await podsWith({ 'jobs.rules.yml': '#' }, off)).not.toEqual(await podsWith({}, off));
    });
  });
});
