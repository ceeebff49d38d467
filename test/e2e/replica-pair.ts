import { launchPrometheus, type PrometheusPeer } from '@tandem/testing';

export interface PairOptions {
  readonly cluster: string;
  readonly exporterPort: number;
  readonly writeUrl: string;
  readonly protobufMessage?: 'io.prometheus.write.v2.Request';
  readonly packaged: boolean;
}

export function launchReplica(replica: string, options: PairOptions): Promise<PrometheusPeer> {
  return launchPrometheus({
    name: `prometheus-${options.cluster}-${replica}`,
    packaged: options.packaged,
    config: replicaConfig(replica, options),
    flags: ['--scrape.discovery-reload-interval=500ms'],
  });
}

function replicaConfig(replica: string, { cluster, exporterPort, writeUrl, protobufMessage }: PairOptions): string {
  return `
global:
  scrape_interval: 1s
  scrape_timeout: 1s
  external_labels: { cluster: ${cluster}, __replica__: ${replica} }
scrape_configs:
  - job_name: node
    static_configs: [{ targets: ['127.0.0.1:${exporterPort}'] }]
remote_write:
  - url: ${writeUrl}
    ${protobufMessage === undefined ? '' : `protobuf_message: ${protobufMessage}`}
    queue_config: { batch_send_deadline: 100ms, min_shards: 1, max_shards: 1 }
`;
}
