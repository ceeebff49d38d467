// The targets of a small Kubernetes cluster, under the names that kube-prometheus' rules select.
import type { IncomingMessage, ServerResponse } from 'node:http';

import type { Random } from '@tandem/testing';

import { LoopbackServer, serveMetrics } from '../../harness/servers/loopback-server.ts';
import { MINUTE_MS, SCRAPE_MS } from './plan.ts';

const NODES = ['node-0', 'node-1', 'node-2'];
const APPS = ['cart', 'search', 'ledger'];
const PODS_PER_APP = 2;
export const POD_LIFE_MS = 2 * MINUTE_MS;

/** One thing that fails and recovers by turns. */
interface Failure {
  /** 1 while it fails, and otherwise 0. */
  readonly now: number;
  /** How long it has failed in all. */
  readonly seconds: number;
}

/** Returns a failure that mostly outlasts a rule's `for` of so many minutes. */
type Fails = (what: string, forMinutes: number) => Failure;

type Exporter = (fails: Fails, seconds: number, instance: string) => readonly string[];

const nodeExporter: Exporter = (fails, seconds) => [
  `node_nf_conntrack_entries ${100 + 800 * fails('conntrack', 0).now}`,
  'node_nf_conntrack_entries_limit 1000',
  `node_textfile_scrape_error ${fails('textfile', 0).now}`,
  `node_md_disks{device="md0",state="failed"} ${fails('raid', 0).now}`,
  `node_network_up{device="eth0"} ${1 - fails('link', 3).now * (Math.floor(seconds / 20) % 2)}`,
  `node_systemd_unit_state{name="cron.service",state="failed"} ${fails('unit', 5).now}`,
  'node_bonding_slaves{master="bond0"} 2',
  `node_bonding_active{master="bond0"} ${2 - fails('bond', 5).now}`,
  `node_timex_offset_seconds ${fails('clock', 10).now / 4}`,
  'node_memory_MemTotal_bytes 1000',
  `node_memory_MemAvailable_bytes ${500 - 450 * fails('memory', 15).now}`,
  `node_cpu_seconds_total{cpu="0",mode="user"} ${fails('cpu', 17).seconds}`,
  `node_cpu_seconds_total{cpu="0",mode="idle"} ${seconds - fails('cpu', 17).seconds}`,
];

const kubelet: Exporter = (fails, seconds, node) => [
  `kubelet_node_name{node="${node}"} 1`,
  `kubelet_certificate_manager_client_ttl_seconds ${fails('certificate', 0).now === 1 ? 200_000 : 9_000_000}`,
  `kubelet_volume_stats_capacity_bytes{persistentvolumeclaim="${node}"} 1000`,
  `kubelet_volume_stats_used_bytes{persistentvolumeclaim="${node}"} ${500 + 490 * fails('volume', 1).now}`,
  `kubelet_volume_stats_available_bytes{persistentvolumeclaim="${node}"} ${500 - 490 * fails('volume', 1).now}`,
  `kubelet_pleg_relist_duration_seconds_bucket{le="1"} ${seconds - fails('relist', 7).seconds}`,
  `kubelet_pleg_relist_duration_seconds_bucket{le="20"} ${seconds}`,
  `kubelet_pleg_relist_duration_seconds_bucket{le="+Inf"} ${seconds}`,
];

const stateMetrics: Exporter = (fails, seconds) => [
  ...NODES.flatMap((node) => [
    `kube_node_info{node="${node}"} 1`,
    `kube_node_spec_unschedulable{node="${node}"} 0`,
    `kube_node_status_condition{node="${node}",condition="Ready",status="true"} ${1 - fails(node, 15).now}`,
    `kube_node_status_condition{node="${node}",condition="DiskPressure",status="true"} ${fails(`${node} disk`, 10).now}`,
  ]),
  ...APPS.flatMap((app) => {
    const of = `namespace="${app}"`;
    const crashing = `kube_pod_container_status_waiting_reason{${of},pod="db-0",reason="CrashLoopBackOff"} 1`;
    return [
      `kube_deployment_spec_replicas{${of},deployment="${app}"} 2`,
      `kube_deployment_status_replicas_updated{${of},deployment="${app}"} 2`,
      `kube_deployment_status_replicas_available{${of},deployment="${app}"} ${2 - fails(`${app} replicas`, 15).now}`,
      `kube_persistentvolume_status_phase{persistentvolume="${app}",phase="Failed"} ${fails(`${app} volume`, 5).now}`,
      `kube_pod_owner{${of},pod="db-0",owner_kind="StatefulSet",owner_name="db"} 1`,
      `kube_pod_status_phase{${of},pod="db-0",phase="Pending"} ${fails(`${app} pending`, 15).now}`,
      ...(fails(`${app} crash`, 12).now === 1 ? [crashing] : []),
      ...(fails(`${app} job`, 15).now === 1 ? [`kube_job_failed{${of},job_name="backup"} 1`] : []),
    ];
  }),
  ...podsAt(seconds * 1000).flatMap(({ namespace, pod }) => [
    `kube_pod_info{namespace="${namespace}",pod="${pod}",node="node-0"} 1`,
    `kube_pod_owner{namespace="${namespace}",pod="${pod}",owner_kind="DaemonSet",owner_name="${namespace}"} 1`,
    `kube_pod_status_phase{namespace="${namespace}",pod="${pod}",phase="Running"} 1`,
    `kube_pod_container_resource_requests{namespace="${namespace}",pod="${pod}",resource="memory"} 10`,
  ]),
];

const EXPORTERS: Readonly<Record<string, Exporter>> = {
  'node-exporter': nodeExporter,
  kubelet,
  'kube-state-metrics': stateMetrics,
};

/** The pods are replaced one after the other. */
function podsAt(timeMs: number): readonly { readonly namespace: string; readonly pod: string }[] {
  const slots = APPS.flatMap((app) => Array.from({ length: PODS_PER_APP }, () => app));
  return slots.map((namespace, slot) => ({
    namespace,
    pod: `${namespace}-${slot}-${Math.floor(timeMs / POD_LIFE_MS + slot / slots.length)}`,
  }));
}

/** Serves `/<job>/<instance>`. Nothing fails or changes before {@link begin}. */
export class Cluster extends LoopbackServer {
  readonly #random: Random;
  /** For each failure, the times at which it begins and ends by turns. */
  readonly #turns = new Map<string, { readonly random: Random; readonly timesMs: number[] }>();
  readonly #scrapedMs = new Map<string, number>();
  #beganMs = Infinity;

  constructor(random: Random) {
    super();
    this.#random = random;
    // This draws the failures in a fixed order.
    for (const { labels } of this.targets()) this.#answer(labels['__metrics_path__'] ?? '', 0);
  }

  begin(): void {
    this.#beganMs = Date.now();
  }

  /** The present targets, for `file_sd_configs`, without their address. */
  targets(): readonly { readonly labels: Readonly<Record<string, string>> }[] {
    const timeMs = this.#timeMs();
    const isGone = this.#failure('controller manager', 15, timeMs).now === 1;
    const single = ['kube-state-metrics', 'apiserver', 'kube-scheduler', 'kube-proxy'];
    return [
      ...NODES.map((instance) => ({ job: 'node-exporter', instance, namespace: 'monitoring' })),
      ...NODES.map((instance) => ({ job: 'kubelet', instance, namespace: 'kube-system', metrics_path: '/metrics' })),
      ...[...single, ...(isGone ? [] : ['kube-controller-manager'])].map((job) => ({ job, instance: 'main' })),
      ...podsAt(timeMs).map((pod) => ({ job: 'app', instance: pod.pod, ...pod })),
    ].map((labels) => ({ labels: { ...labels, __metrics_path__: `/${labels.job}/${labels.instance}` } }));
  }

  protected handle({ url = '' }: IncomingMessage, response: ServerResponse): undefined {
    // Two scrapes of one URL at nearly the same moment get the same answer.
    const lastMs = this.#scrapedMs.get(url) ?? -Infinity;
    const timeMs = this.#timeMs() - lastMs < SCRAPE_MS / 3 ? lastMs : this.#timeMs();
    this.#scrapedMs.set(url, timeMs);
    const lines = this.#answer(url, timeMs);
    if (lines === undefined) response.writeHead(500).end();
    else serveMetrics(response, `${lines.join('\n')}\n`);
  }

  #timeMs(): number {
    return Math.max(0, Date.now() - this.#beganMs);
  }

  #answer(url: string, timeMs: number): readonly string[] | undefined {
    const [, job = '', instance = ''] = url.split(/[/?]/u);
    // Counters that add up to the time must not go back, so all of them count whole seconds.
    const seconds = Math.floor(timeMs / 1000);
    const fails: Fails = (what, minutes) => this.#failure(`${job} ${instance} ${what}`, minutes, seconds * 1000);
    if (job === 'kube-scheduler' && fails('scrape', 15).now === 1) return undefined;
    return EXPORTERS[job]?.(fails, seconds, instance) ?? [`http_requests_total{code="200"} ${seconds}`];
  }

  #failure(name: string, forMinutes: number, timeMs: number): Failure {
    const turns = this.#turns.get(name) ?? { random: this.#random.fork(), timesMs: [] };
    this.#turns.set(name, turns);
    const { random, timesMs } = turns;
    while ((timesMs.at(-1) ?? 0) <= timeMs) {
      const fromMs = (timesMs.at(-1) ?? 0) + 1000 * random.between(45, 420 + 30 * forMinutes);
      timesMs.push(fromMs, fromMs + 1000 * random.between(45 + 50 * forMinutes, 300 + 70 * forMinutes));
    }
    const failedMs = timesMs.reduce((sum, turnMs, at) => sum + Math.min(turnMs, timeMs) * (at % 2 === 0 ? -1 : 1), 0);
    return { now: timesMs.filter((turnMs) => turnMs <= timeMs).length % 2, seconds: failedMs / 1000 };
  }
}
