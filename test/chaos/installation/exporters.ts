// Stand-ins for the exporters that Debian does not have, and for the service discovery of Kubernetes.
import type { IncomingMessage, ServerResponse } from 'node:http';

import { LoopbackServer, serveMetrics } from '../../harness/servers/loopback-server.ts';
import { CONTAINERS, type World } from './world.ts';

interface Scrape {
  readonly world: World;
  readonly nowMs: number;
  readonly clock: number;
  /** The parameter `id`, which tells the targets of one page apart. */
  readonly id: string;
  /** `<cluster>/<replica>` */
  readonly sender: string;
}

/** The number of series in a page that has only clocks. */
export const CLOCKS = 3;
export const CORES = [8, 16, 24];
/** Each bound with the percentage of requests up to it. Prometheus 3 spells the whole numbers `1.0` and `5.0`. */
export const BUCKETS = [
  ['0.1', 30],
  ['0.5', 60],
  ['1', 80],
  ['5', 97],
  ['+Inf', 100],
] as const;

/** The lines of each exporter. A target without lines is down. */
const PAGES = {
  app: ({ world, nowMs, clock }) => [
    `app_clock_seconds ${clock}`,
    '# TYPE app_requests_total counter',
    `app_requests_total ${clock}`,
    '# TYPE app_request_seconds histogram',
    ...BUCKETS.map(([le, percent]) => `app_request_seconds_bucket{le="${le}"} ${percent * clock}`),
    `app_request_seconds_sum ${70 * clock}`,
    `app_request_seconds_count ${100 * clock}`,
    '# TYPE app_errors_total counter',
    ...world.errors(nowMs).map((code) => `app_errors_total{code="${code}"} 1`),
    ...clocks('app:scraped:seconds', clock),
    '# TYPE app_free_count gauge',
    `app_free_count ${-clock}`,
    '# TYPE app_sent_bytes counter',
    `app_sent_bytes ${clock}`,
  ],
  kubelet: ({ world, nowMs, clock }) => [
    ...clocks('kubelet_clock_seconds', clock),
    ...world.pods(nowMs).flatMap(({ namespace, pod }) => [
      `pod_cpu_limit{namespace="${namespace}",pod="${pod}"} 2`,
      // The exporter gives each scrape a random value, so a `topk` rule picks other pods on each replica.
      `pod_queue_seconds{pod="${pod}"} ${Math.random()}`,
    ]),
  ],
  cadvisor: ({ world, nowMs }) =>
    Array.from({ length: CONTAINERS }, (_, container) => {
      const atMs = world.measuredAtMs(container, nowMs);
      return `container_cpu_usage_seconds_total{container="c${container}"} ${world.clock(atMs)} ${atMs}`;
    }),
  cloud: ({ world, nowMs }) => {
    const atMs = nowMs - world.plan.pastMs;
    return clocks('cloud_clock_seconds', world.clock(atMs)).map((line) => `${line} ${atMs}`);
  },
  clocks: ({ id, clock }) => clocks(`${id}_clock_seconds`, clock),
  database: ({ clock }) => clocks('database_clock_seconds', clock, 'cluster="orders",'),
  // As in a self-scrape, each replica reads another counter under the same labels.
  self: ({ clock, sender }) => [
    '# TYPE self_queries_total counter',
    `self_queries_total ${clock + 1000 * (sender.codePointAt(sender.length - 1) ?? 0)}`,
  ],
  worker: ({ world, nowMs, clock, id }) => (world.workers(nowMs).includes(id) ? [`worker_clock_seconds ${clock}`] : []),
  state: ({ world, nowMs }) =>
    world
      .pods(nowMs)
      .map(({ namespace, pod, ip }) => `kube_pod_info{namespace="${namespace}",pod="${pod}",ip="${ip}"} 1`),
  renamed: ({ id, clock }) => [
    `renamed_clock_seconds{id="${id}"} ${clock}`,
    ...CORES.map((cores, socket) => `renamed_cores{id="${id}",socket="${socket}"} ${cores}`),
  ],
} satisfies Record<string, (scrape: Scrape) => readonly string[]>;

export type Page = keyof typeof PAGES;

function clocks(name: string, clock: number, labels = ''): string[] {
  return Array.from({ length: CLOCKS }, (_, index) => `${name}{${labels}index="${index}"} ${clock}`);
}

const STATE_ADDRESSES = { old: '10.0.9.1:8080', new: '10.0.9.2:8080' };

/** Serves `/metrics/<page>/<cluster>/<replica>`, `/discovery/<page>`, and `/status/<code>` for probes. */
export class Exporters extends LoopbackServer {
  readonly #world: World;
  readonly #blocked = new Set<string>();
  readonly #scrapes = new Map<string, number>();
  #evictedAtMs = Infinity;

  constructor(world: World) {
    super();
    this.#world = world;
  }

  get address(): string {
    return `127.0.0.1:${this.port}`;
  }

  /** Fails one sender's scrapes of these pages, until {@link unblock}. */
  block(sender: string, pages: readonly Page[]): void {
    for (const page of pages) this.#blocked.add(`${page} ${sender}`);
  }

  unblock(): void {
    this.#blocked.clear();
  }

  /** Counts a sender's scrapes of a page. */
  scrapes(sender: string, page: Page): number {
    return this.#scrapes.get(`${page} ${sender}`) ?? 0;
  }

  /** Stops kube-state-metrics. It has a new address half an interval later, and the old one lingers. */
  evictStateExporter(): void {
    this.#evictedAtMs = Date.now();
  }

  protected handle(request: IncomingMessage, response: ServerResponse): undefined {
    const { pathname, searchParams } = new URL(request.url ?? '/', this.url);
    const [, kind, name = '', ...sender] = pathname.split('/');
    if (kind === 'status') {
      response.writeHead(Number(name)).end();
    } else if (kind === 'discovery') {
      response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(this.#discover(name)));
    } else {
      const lines = this.#scrape(name as Page, sender.join('/'), searchParams.get('id') ?? '');
      if (lines.length === 0) response.writeHead(503).end();
      else serveMetrics(response, `${lines.join('\n')}\n`);
    }
  }

  #scrape(page: Page, sender: string, id: string): readonly string[] {
    const nowMs = Date.now();
    this.#scrapes.set(`${page} ${sender}`, this.scrapes(sender, page) + 1);
    if (this.#blocked.has(`${page} ${sender}`)) return [];
    if (id === STATE_ADDRESSES.old && nowMs >= this.#evictedAtMs) return [];
    return PAGES[page]({ world: this.#world, nowMs, clock: this.#world.clock(nowMs), id, sender });
  }

  #discover(page: string): object[] {
    const instances = page === 'worker' ? this.#world.workers(Date.now()) : this.#stateAddresses();
    return instances.map((instance) => ({ targets: [this.address], labels: { instance, __param_id: instance } }));
  }

  #stateAddresses(): string[] {
    const intervals = (Date.now() - this.#evictedAtMs) / this.#world.plan.intervalMs;
    return [...(intervals < 2 ? [STATE_ADDRESSES.old] : []), ...(intervals >= 0.5 ? [STATE_ADDRESSES.new] : [])];
  }
}
