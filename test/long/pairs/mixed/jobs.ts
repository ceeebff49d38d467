/** Each is a pair's cluster name. Both pairs call their replicas `a` and `b`. */
export const SENDERS = ['prometheus', 'vmagent'] as const;

export type Sender = (typeof SENDERS)[number];

/** The jobs that scrape the stamping target. */
export const TARGET_JOBS = [
  { job: '5s', interval: '5s', params: {} },
  { job: '15s', interval: '15s', params: {} },
  { job: '1m', interval: '1m', params: {} },
  { job: '2m', interval: '2m', params: {} },
  { job: 'stamped', interval: '5s', params: { behind_ms: ['15000'], refresh_ms: ['10000'] } },
  { job: 'delayed', interval: '15s', params: { behind_ms: ['600000'] } },
] as const;

/** The worker's job, which `honor_labels` keeps. */
const FEDERATED = 'federated';

/** The values of the label `job` that a pair must deliver. */
export function jobsOf(sender: Sender): readonly string[] {
  return [...TARGET_JOBS.map(({ job }) => job), FEDERATED, tandemJobOf(sender)];
}

/** Tandem's metrics bring their own `cluster` label, so only the job tells the two pairs' copies apart. */
function tandemJobOf(sender: Sender): string {
  return `tandem-by-${sender}`;
}

export function readerOf(sender: Sender, replica: string, job: string): string {
  return `${sender}/${replica}/${job}`;
}

export interface Ports {
  readonly target: number;
  readonly worker: number;
  readonly tandem: number;
}

/** The server that is federated has the labels of a pair's replica, as the workers of a real fleet do. */
export function workerConfig(targetPort: number): object {
  return {
    global: { scrape_interval: '15s', external_labels: { cluster: 'worker', __replica__: 'a' } },
    scrape_configs: [{ job_name: FEDERATED, static_configs: at(targetPort) }],
  };
}

/** Returns the part of the configuration that Prometheus and vmagent share. */
export function scrapeConfig(sender: Sender, replica: string, ports: Ports): object {
  const ofTarget = TARGET_JOBS.map(({ job, interval, params }) => ({
    job_name: job,
    scrape_interval: interval,
    honor_timestamps: true,
    params: { ...params, reader: [readerOf(sender, replica, job)] },
    static_configs: at(ports.target),
  }));
  return {
    global: {
      scrape_interval: '15s',
      scrape_timeout: '5s',
      external_labels: { cluster: sender, __replica__: replica },
    },
    scrape_configs: [
      ...ofTarget,
      federationJob(ports.worker),
      { job_name: tandemJobOf(sender), static_configs: at(ports.tandem) },
    ],
  };
}

/** This is the recipe in docs/samples/senders.md. */
function federationJob(workerPort: number): object {
  return {
    job_name: 'federate',
    metrics_path: '/federate',
    params: { 'match[]': [`{job="${FEDERATED}"}`] },
    honor_labels: true,
    honor_timestamps: true,
    static_configs: at(workerPort),
    metric_relabel_configs: [
      { source_labels: ['cluster'], target_label: 'source_cluster' },
      { source_labels: ['__replica__'], target_label: 'source_replica' },
      { action: 'labeldrop', regex: 'cluster|__replica__' },
    ],
  };
}

function at(port: number): readonly object[] {
  return [{ targets: [`127.0.0.1:${port}`] }];
}
