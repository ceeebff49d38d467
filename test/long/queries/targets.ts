import type { IncomingMessage, ServerResponse } from 'node:http';

import { LoopbackServer, serveMetrics } from '../../harness/servers/loopback-server.ts';

export const REPLICAS = ['a', 'b'] as const;

export type Replica = (typeof REPLICAS)[number];

/** The instances of each job. Only replica `b` reaches `walled`, and only it is told of `added`. */
export const JOBS = {
  'kube-state-metrics': ['ksm:8080'],
  kubelet: ['node:10250'],
  api: ['api-0:8080', 'api-1:8080'],
  prometheus: ['localhost:9090'],
  walled: ['walled:9100'],
  added: ['added:9100'],
} as const;

export type Job = keyof typeof JOBS;

export const NAMESPACES = ['shop', 'mail', 'search', 'billing'] as const;
export const CHURN_MS = 8000;
/** Every target has this series, whose timestamp tells how far the target has come. */
export const BUILD_INFO = 'exporter_build_info';

const PODS = [0, 1, 2];
/** The churn stays in a namespace for so many changes. A restart spoils that namespace's join on its replica. */
const CHANGES_IN_A_ROW = 13;
/** Each bound with the percentage of requests up to it. Prometheus 3 spells the whole numbers `1.0` and `5.0`. */
const BUCKETS = Object.entries({ '0.1': 30, '0.5': 60, '1': 80, '2.5': 90, '5': 97, '+Inf': 100 });
const DAY_MS = 86_400_000;

/** Serves all targets of one pair, at `/<replica>/<job>`. */
export class Targets extends LoopbackServer {
  readonly #beganMs = Date.now();
  readonly #startedMs: Record<Replica, number> = { a: this.#beganMs - DAY_MS, b: this.#beganMs };
  readonly #failures = new Map<string, number>();
  #isOpenToStandby = false;

  /** Fails the replica's next scrapes of a job. */
  fail(replica: Replica, job: Job, scrapes: number): void {
    this.#failures.set(`/${replica}/${job}`, scrapes);
  }

  openToStandby(): void {
    this.#isOpenToStandby = true;
  }

  /** Resets the counters that a replica has about itself. */
  restarted(replica: Replica): void {
    this.#startedMs[replica] = Date.now();
  }

  protected handle({ url = '' }: IncomingMessage, response: ServerResponse): undefined {
    const [, replica, job] = url.split('/') as [string, Replica, Job];
    const failures = this.#failures.get(url) ?? 0;
    this.#failures.set(url, Math.max(0, failures - 1));
    const isClosed = (job === 'walled' || job === 'added') && (replica === 'a' || !this.#isOpenToStandby);
    if (failures > 0 || isClosed) response.writeHead(503).end();
    else serveMetrics(response, [...this.#linesOf(replica, job), `${BUILD_INFO} 1`, ''].join('\n'));
  }

  #linesOf(replica: Replica, job: Job): readonly string[] {
    const elapsedMs = Date.now() - this.#beganMs;
    switch (job) {
      case 'kube-state-metrics':
        return podInfo(Math.floor(elapsedMs / CHURN_MS));
      case 'kubelet':
        return eachPod((labels, pod) => [
          `pod_memory_limit_bytes{${labels}} ${(pod + 1) * 2 ** 30}`,
          // No two scrapes agree, so the replicas rank the pods differently.
          `pod_queue_seconds{${labels}} ${Math.random()}`,
        ]);
      case 'api':
        return requests(1_000_000 + elapsedMs);
      case 'prometheus':
        return counters('prometheus_engine_queries_total', 4, Date.now() - this.#startedMs[replica]);
      case 'walled':
      case 'added':
        return counters('node_interrupts_total', 40, elapsedMs);
    }
  }
}

function eachPod(linesOf: (labels: string, pod: number, namespace: number) => readonly string[]): string[] {
  return NAMESPACES.flatMap((name, namespace) =>
    PODS.flatMap((pod) => linesOf(`namespace="${name}",pod="${name}-${pod}"`, pod, namespace)),
  );
}

/** Each change gives one pod a new address. */
function podInfo(changes: number): string[] {
  const all = Array.from({ length: changes }, (_, change) => change);
  return eachPod((labels, pod, namespace) => {
    const last = all.findLast(
      (change) =>
        change % PODS.length === pod && Math.floor(change / CHANGES_IN_A_ROW) % NAMESPACES.length === namespace,
    );
    return [`kube_pod_info{${labels},pod_ip="10.${namespace}.${pod}.${(last ?? -1) + 1}"} 1`];
  });
}

function requests(hundreds: number): string[] {
  return [
    '# TYPE http_request_seconds histogram',
    ...BUCKETS.toSorted(([, x], [, y]) => x - y).map(
      ([le, percent]) => `http_request_seconds_bucket{le="${le}"} ${percent * hundreds}`,
    ),
    `http_request_seconds_sum ${70 * hundreds}`,
    `http_request_seconds_count ${100 * hundreds}`,
    '# TYPE http_in_flight gauge',
    'http_in_flight 7',
    // This counter's name does not say what it is.
    ...counters('sent_bytes', 2, hundreds),
  ];
}

function counters(name: string, count: number, value: number): string[] {
  return [`# TYPE ${name} counter`, ...Array.from({ length: count }, (_, id) => `${name}{id="${id}"} ${value + id}`)];
}
