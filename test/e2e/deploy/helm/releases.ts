import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { ROOT } from '@tandem/testing';
import { parse } from 'yaml';

import { type LogName, productionFile, withRulesAndAlerts } from '../../../harness/stage/production.ts';
import type { Release } from './chart.ts';

export const ON = { enabled: true };
export const CLIENT = { ipBlock: { cidr: '192.0.2.0/24' } };
export const SCRAPER = { podSelector: { matchLabels: { app: 'prometheus' } } };
export const VIEWER = { namespaceSelector: { matchLabels: { team: 'ingress' } } };
export const RULES = readFileSync(join(ROOT, 'deploy/prometheus/tandem.rules.yml'), 'utf8');

const RESTRICTED = { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } };

export const EVERYTHING = {
  image: { repository: 'tandem', digest: `sha256:${'0'.repeat(64)}`, pullSecrets: ['registry'] },
  config: { stream: { partitions: 16 } },
  commonLabels: { owner: 'metrics' },
  existingConfigMaps: ['on'],
  rackLabel: 'topology.kubernetes.io/zone',
  pod: {
    labels: { team: 'metrics', 'app.kubernetes.io/component': 'must-not-win' },
    annotations: { owner: 'metrics' },
    envFrom: [{ secretRef: { name: 'passwords' } }],
    extraContainers: [{ name: 'proxy', image: 'proxy', securityContext: RESTRICTED }],
    nodeSelector: { pool: 'metrics' },
    tolerations: [{ operator: 'Exists' }],
    topologySpreadConstraints: [
      { maxSkew: 1, topologyKey: 'rack', whenUnsatisfiable: 'DoNotSchedule', labelSelector: {} },
      { maxSkew: 1, topologyKey: 'zone', whenUnsatisfiable: 'DoNotSchedule' },
    ],
    priorityClassName: 'high',
  },
  ingest: { autoscaling: ON, pod: { affinity: { nodeAffinity: {} } } },
  dedup: { autoscaling: ON, pod: { resources: { requests: { memory: '2Gi' } } } },
  rollup: { autoscaling: { ...ON, maxReplicas: 4 } },
  forward: { autoscaling: ON },
  alerts: { pod: { extraArgs: ['--data.retention=240h'] } },
  keda: { prometheusUrl: 'http://prometheus', authenticationRef: { name: 'keda' }, metadata: { authModes: 'basic' } },
  service: { type: 'LoadBalancer', annotations: { internal: 'true' } },
  ingress: {
    ...ON,
    loginInFront: true,
    className: 'nginx',
    annotations: { 'cert-manager.io/cluster-issuer': 'acme' },
    hosts: ['tandem.example.org'],
    tls: [{ secretName: 'tandem-tls' }],
    expose: { writes: true },
  },
  scrapeAnnotations: true,
  serviceAccount: { annotations: { role: 'tandem' } },
  probes: { protocol: 'HTTPS', httpHeaders: [{ name: 'X-Probe', value: '1' }] },
  podDisruptionBudget: { maxUnavailable: '25%' },
  serviceMonitor: { ...ON, labels: { release: 'stack' }, endpoint: { scheme: 'https' } },
  prometheusRule: { file: RULES },
  networkPolicy: {
    ...ON,
    clients: [CLIENT],
    viewers: [VIEWER],
    scrapers: [SCRAPER],
    egress: [{ ports: [{ port: 9092 }] }],
  },
};

export const RELEASES: Record<string, Release> = {
  'the defaults': {},
  'an existing claim': { values: { persistence: { existingClaim: 'old' }, serviceAccount: { create: false } } },
  'no volume': { values: { persistence: { enabled: false }, serviceMonitor: ON, networkPolicy: ON } },
  'a storage class': { example: 'single', values: { persistence: { storageClass: 'ssd' } } },
  'the longest release name': { example: 'split', name: 'x'.repeat(53) },
  'every option': { example: 'split', values: EVERYTHING },
};

/** The shipped values for production, with rules and notifications. */
export function productionValues(log: LogName): object {
  return parse(withRulesAndAlerts(productionFile(log, 'values.yaml'))) as object;
}

export function yamlBlocksOf(page: string): object[] {
  return [...readFileSync(page, 'utf8').matchAll(/```yaml\n(.*?)```/gs)].map(([, text = '']) => parse(text) as object);
}

/** Returns the blocks of the Operator's page that are headed as the values of a chart. */
export function documentedValues(chart: 'Tandem' | 'kube-prometheus-stack'): object[] {
  const page = readFileSync(join(ROOT, 'docs/start/prometheus-operator.md'), 'utf8');
  const blocks = page.split(`# values of ${chart}\n`).slice(1);
  return blocks.map((block) => parse(block.split('```')[0] ?? '') as object);
}

interface StackValues {
  grafana: { sidecar: { datasources: { alertmanager: { url: string } } } };
  prometheus: {
    prometheusSpec: {
      remoteWrite: [{ url: string }];
      alertingEndpoints: [{ name: string; port: string }];
    };
  };
}

/** All of that page's values for kube-prometheus-stack, as Helm merges them. */
export function stackValues(): StackValues {
  const blocks = documentedValues('kube-prometheus-stack') as Partial<StackValues>[];
  const prometheusSpec: unknown = Object.assign({}, ...blocks.map((block) => block.prometheus?.prometheusSpec));
  return Object.assign({}, ...blocks, { prometheus: { prometheusSpec } }) as StackValues;
}
