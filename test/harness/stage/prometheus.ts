import { launchPrometheus, type PrometheusPeer } from '@tandem/testing';

/** Makes Prometheus start scraping at once. By default it discovers targets every five seconds. */
export const FAST_DISCOVERY = ['--scrape.discovery-reload-interval=500ms'];

/** A `queue_config` that sends in order, within 100 ms of a scrape. */
export const FAST_QUEUE = { batch_send_deadline: '100ms', min_shards: 1, max_shards: 1 };

export interface PrometheusKind {
  /** Selects the distribution's Prometheus instead of the newer one. */
  readonly packaged: boolean;
  /** Without it, Prometheus sends remote write 1.0. */
  readonly protobufMessage?: 'io.prometheus.write.v2.Request' | undefined;
}

interface ReplicaOptions extends PrometheusKind {
  readonly externalLabels: Readonly<Record<string, string>>;
  /** The loopback port to scrape, by job. */
  readonly jobs: Readonly<Record<string, number>>;
  /** The query parameters of every scrape. */
  readonly params?: Readonly<Record<string, readonly string[]>>;
  /** The entries of `remote_write`. */
  readonly remoteWrite: readonly object[];
  /** The default is one second. */
  readonly intervalMs?: number;
}

/** Starts a real Prometheus as one replica of a pair. */
export function launchReplica(options: ReplicaOptions): Promise<PrometheusPeer> {
  const { packaged, protobufMessage, externalLabels, jobs, params, remoteWrite, intervalMs = 1000 } = options;
  const config = {
    global: {
      scrape_interval: `${intervalMs}ms`,
      scrape_timeout: `${Math.min(intervalMs, 10_000)}ms`,
      external_labels: externalLabels,
    },
    scrape_configs: Object.entries(jobs).map(([job, port]) => ({
      job_name: job,
      params,
      static_configs: [{ targets: [`127.0.0.1:${port}`] }],
    })),
    remote_write: remoteWrite.map((entry) => ({ ...entry, protobuf_message: protobufMessage })),
  };
  const name = ['prometheus', ...Object.values(externalLabels)].join('-');
  return launchPrometheus({ name, packaged, config: JSON.stringify(config), flags: FAST_DISCOVERY });
}
