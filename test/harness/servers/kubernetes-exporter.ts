import type { IncomingMessage, ServerResponse } from 'node:http';

import { Random } from '@tandem/testing';

import { LoopbackServer, serveMetrics } from './loopback-server.ts';

const SERIES_PER_TARGET = 500;

/** Serves a fixed set of Kubernetes series with growing counters and changing gauges, one target per path. */
export class KubernetesExporter extends LoopbackServer {
  readonly paths: readonly string[];
  readonly series: number;
  readonly #targets: readonly Target[];

  constructor(seed: number, series: number) {
    super();
    const random = new Random(seed);
    this.#targets = Array.from({ length: Math.ceil(series / SERIES_PER_TARGET) }, () => targetOf(random));
    this.paths = this.#targets.map((_, i) => `/${i}`);
    this.series = this.#targets.length * SERIES_PER_TARGET;
  }

  protected handle(request: IncomingMessage, response: ServerResponse): undefined {
    const target = this.#targets[Number(request.url?.slice(1))];
    if (target === undefined) response.writeHead(404).end();
    else serveMetrics(response, target.text());
  }
}

interface Target {
  text(): string;
}

function targetOf(random: Random): Target {
  const names = new Set<string>();
  while (names.size < SERIES_PER_TARGET) {
    for (const labels of scrapeOfTarget(random, {})) {
      if (names.size < SERIES_PER_TARGET) names.add(nameOf(labels));
    }
  }
  const series = Array.from(names, (name) => ({
    name,
    value: random.between(0, 999_999),
    isCounter: random.next() < 0.7,
  }));
  return {
    text: () => {
      for (const each of series) {
        if (each.isCounter) each.value += random.between(0, 999);
        else each.value = random.next() * 1e9;
      }
      return series.map(({ name, value }) => `${name} ${value}\n`).join('');
    },
  };
}

function nameOf({ __name__: name = '', ...labels }: Labels): string {
  const pairs = Object.entries(labels).map(([label, value]) => `${label}="${value}"`);
  return `${name}{${pairs.join(',')}}`;
}

export type Labels = Readonly<Record<string, string>>;

/** A metric name and the labels that distinguish its series within a target. */
interface Metric {
  readonly name: string;
  readonly own?: Readonly<Record<string, readonly string[]>>;
}

type TargetKind = (random: Random) => readonly Labels[];

const SERVICES = ['checkout', 'cart', 'payment', 'frontend', 'search', 'recommendation', 'shipping', 'ledger'] as const;
const NAMESPACES = ['shop', 'platform', 'kube-system', 'monitoring'] as const;
const PHASES = ['Pending', 'Running', 'Succeeded', 'Failed', 'Unknown'];
const LE = ['0.005', '0.01', '0.025', '0.05', '0.1', '0.25', '0.5', '1', '2.5', '5', '10', '+Inf'];

const CADVISOR: readonly Metric[] = [
  { name: 'container_cpu_usage_seconds_total', own: { cpu: ['total'] } },
  { name: 'container_cpu_cfs_throttled_periods_total' },
  { name: 'container_memory_working_set_bytes' },
  { name: 'container_memory_rss' },
  { name: 'container_network_receive_bytes_total', own: { interface: ['eth0', 'lo'] } },
  { name: 'container_network_transmit_bytes_total', own: { interface: ['eth0', 'lo'] } },
  { name: 'container_fs_reads_bytes_total', own: { device: ['/dev/nvme0n1', '/dev/nvme1n1'] } },
  { name: 'container_fs_writes_bytes_total', own: { device: ['/dev/nvme0n1', '/dev/nvme1n1'] } },
];
const KUBE: readonly Metric[] = [
  { name: 'kube_pod_status_phase', own: { phase: PHASES } },
  { name: 'kube_pod_container_status_restarts_total' },
  { name: 'kube_pod_container_resource_requests', own: { resource: ['cpu', 'memory'] } },
  { name: 'kube_pod_container_status_ready' },
];
const NODE: readonly Metric[] = [
  {
    name: 'node_cpu_seconds_total',
    own: {
      cpu: ['0', '1', '2', '3'],
      mode: ['idle', 'iowait', 'irq', 'nice', 'softirq', 'steal', 'system', 'user'],
    },
  },
  { name: 'node_network_receive_bytes_total', own: { device: ['eth0', 'eth1', 'cni0', 'lo'] } },
  { name: 'node_filesystem_avail_bytes', own: { mountpoint: ['/', '/boot', '/var/lib/kubelet'] } },
  { name: 'node_memory_MemAvailable_bytes' },
];
const GO: readonly Metric[] = [
  { name: 'http_request_duration_seconds_bucket', own: { handler: ['/', '/api/v1/items'], le: LE } },
  { name: 'http_requests_total', own: { code: ['200', '404', '500'], method: ['GET', 'POST'] } },
  { name: 'go_gc_duration_seconds', own: { quantile: ['0', '0.25', '0.5', '0.75', '1'] } },
  { name: 'go_memstats_alloc_bytes' },
  { name: 'process_resident_memory_bytes' },
];

const TARGETS: readonly [TargetKind, ...TargetKind[]] = [
  (random) => {
    const node = nodeOf(random);
    const common = { ...podOf(random), endpoint: 'https-metrics', instance: `${node.address}:10250`, job: 'kubelet' };
    return seriesOf(CADVISOR, { ...common, metrics_path: '/metrics/cadvisor', node: node.name, service: 'kubelet' });
  },
  (random) => {
    const common = { ...podOf(random), endpoint: 'http', instance: '10.0.7.31:8080', job: 'kube-state-metrics' };
    const uid = [8, 4, 4, 4, 12].map((digits) => hex(random, digits)).join('-');
    return seriesOf(KUBE, { ...common, service: 'kube-state-metrics', uid });
  },
  (random) => {
    const exporter = { namespace: 'monitoring', container: 'node-exporter', pod: `node-exporter-${hex(random, 5)}` };
    const instance = nodeOf(random).name;
    return seriesOf(NODE, {
      ...exporter,
      endpoint: 'metrics',
      instance,
      job: 'node-exporter',
      service: 'node-exporter',
    });
  },
  (random) => {
    const pod = podOf(random);
    const instance = `${nodeOf(random).address}:8080`;
    return seriesOf(GO, { ...pod, endpoint: 'metrics', instance, job: pod.container, service: pod.container });
  },
];

/** Returns the series of a random Kubernetes target: cAdvisor, kube-state-metrics, node exporter or a Go service. */
export function scrapeOfTarget(random: Random, external: Labels): readonly Labels[] {
  return random
    .pick(TARGETS)(random)
    .map((labels) => ({ ...labels, ...external }));
}

function podOf(random: Random): { readonly namespace: string; readonly container: string; readonly pod: string } {
  const container = random.pick(SERVICES);
  return { namespace: random.pick(NAMESPACES), container, pod: `${container}-${hex(random, 9)}-${hex(random, 5)}` };
}

function nodeOf(random: Random): { readonly address: string; readonly name: string } {
  const address = `10.0.${random.between(0, 7)}.${1 + random.between(0, 249)}`;
  return { address, name: `ip-${address.replaceAll('.', '-')}.eu-west-1.compute.internal` };
}

function seriesOf(metrics: readonly Metric[], common: Labels): readonly Labels[] {
  return metrics.flatMap(({ name, own = {} }) => {
    let all: readonly Labels[] = [{ __name__: name, ...common }];
    for (const [label, values] of Object.entries(own)) {
      all = all.flatMap((labels) => values.map((value) => ({ ...labels, [label]: value })));
    }
    return all;
  });
}

function hex(random: Random, digits: number): string {
  return Array.from({ length: digits }, () => random.between(0, 15).toString(16)).join('');
}
