import type { Emitted, EmittedMap } from '@tandem/go/yaml';
import type { HaLabels } from '@tandem/remote-write';

import { at, itemsOf, type Plain, treeOf, withItems, withValue } from './yaml-tree.ts';

/** Prometheus servers that share the targets of one configuration. */
interface Fleet extends HaLabels {
  /** The configuration of a single server that scrapes all targets. */
  readonly base: Emitted;
  readonly shards: number;
  /** The number of servers per shard. */
  readonly replicas: number;
  /** The base URL for remote write, such as `http://tandem:9460`. */
  readonly url: string;
  /** The base URL for /federate. */
  readonly federateUrl: string;
  /** The tenant header to send, if any. */
  readonly tenant?: { readonly header: string; readonly name: string };
}

interface NamedConfig {
  readonly name: string;
  readonly config: Emitted;
}

/** This list also limits the number of replicas. */
export const REPLICA_NAMES = Array.from('abcdefghijklmnopqrstuvwxyz');
/** A temporary label that holds a target's shard. */
const SHARD_LABEL = '__tmp_shard';
/** The labels that identify a target, including one behind a probing exporter. */
const TARGET = ['__address__', '__param_target'];
/** Matches loopback targets that are not probes. They differ on each machine, so every shard scrapes them. */
const LOCAL = String.raw`(localhost|127\.[\d.]+|\[::1\])(:\d+)?;`;

/** Returns a configuration for each replica of each shard, and one for a global server that federates from Tandem. */
export function fleetConfigs(fleet: Fleet): readonly NamedConfig[] {
  const workers = Array.from({ length: fleet.shards }, (_, shard) =>
    REPLICA_NAMES.slice(0, fleet.replicas).map((replica) => ({
      name: `prometheus-${shard}-${replica}.yml`,
      config: workerConfig(fleet, shard, replica),
    })),
  );
  return [...workers.flat(), { name: 'prometheus-global.yml', config: globalConfig(fleet) }];
}

function workerConfig(fleet: Fleet, shard: number, replica: string): Emitted {
  const { base, replicaLabel } = fleet;
  const named = withLabels(base, { worker: String(shard), [replicaLabel]: replica });
  const jobs = itemsOf(at(base, 'scrape_configs')).map((job) =>
    withItems(job, 'relabel_configs', shardRules(fleet, shard)),
  );
  const scraping = withValue(named, 'scrape_configs', { kind: 'list', items: jobs });
  // Alertmanager deduplicates by labels, so the replicas' alerts must not carry the replica label.
  const drop = { action: 'labeldrop', regex: replicaLabel };
  const alerting = withItems(at(base, 'alerting'), 'alert_relabel_configs', [drop]);
  return withItems(withValue(scraping, 'alerting', alerting), 'remote_write', [remoteWrite(fleet, shard, replica)]);
}

function withLabels(config: Emitted, labels: Readonly<Record<string, string>>): EmittedMap {
  const global = at(config, 'global');
  let external = at(global, 'external_labels');
  for (const [name, value] of Object.entries(labels)) external = withValue(external, name, treeOf(value));
  return withValue(config, 'global', withValue(global, 'external_labels', external ?? treeOf({})));
}

function shardRules({ shards }: Fleet, shard: number): readonly Plain[] {
  return [
    { source_labels: TARGET, modulus: shards, target_label: SHARD_LABEL, action: 'hashmod' },
    { source_labels: TARGET, regex: LOCAL, target_label: SHARD_LABEL, replacement: String(shard) },
    { source_labels: [SHARD_LABEL], regex: String(shard), action: 'keep' },
  ];
}

/** The URL makes each shard a separate cluster with its own election, while the cluster label stays the same. */
function remoteWrite({ base, url, clusterLabel, tenant }: Fleet, shard: number, replica: string): Plain {
  const sender = new URLSearchParams({ cluster: `${clusterOf(base, clusterLabel) ?? ''}-${shard}`, replica });
  return {
    name: 'tandem',
    url: `${url}/api/v1/write?${sender.toString()}`,
    ...(tenant === undefined ? {} : { headers: { [tenant.header]: tenant.name } }),
    send_native_histograms: true,
  };
}

/** Returns the value of the external cluster label, if it is set. */
export function clusterOf(base: Emitted, clusterLabel: string): string | undefined {
  const label = at(at(at(base, 'global'), 'external_labels'), clusterLabel);
  return label?.kind === 'scalar' && label.text !== '' ? label.text : undefined;
}

function globalConfig({ base, federateUrl, tenant }: Fleet): Emitted {
  const { protocol, host, pathname } = new URL(federateUrl);
  const job = {
    job_name: 'federate',
    honor_labels: true,
    scheme: protocol.replace(':', ''),
    metrics_path: `${pathname.replace(/\/$/u, '')}/federate`,
    ...(tenant === undefined ? {} : { http_headers: { [tenant.header]: { values: [tenant.name] } } }),
    // Matching everything is safe because /federate serves only recorded series.
    params: { 'match[]': ['{__name__=~".+"}'] },
    static_configs: [{ targets: [host] }],
  };
  return withItems(
    withValue({ kind: 'map', entries: [] }, 'global', at(base, 'global') ?? treeOf({})),
    'scrape_configs',
    [job],
  );
}
