import { type Emitted, type EmittedMap } from '@tandem/alertmanager/go-yaml';
import { type IdentityLabels } from '@tandem/remote-write';

import { at, itemsOf, type Plain, treeOf, withItems, withValue } from './tree.ts';

/** Prometheus servers that share the targets of one configuration. */
export interface Fleet extends IdentityLabels {
  /** The configuration, as if one server did everything. */
  readonly base: Emitted;
  /** Servers the targets are divided among. */
  readonly shards: number;
  /** Servers that scrape the same targets. */
  readonly replicas: number;
  /** Where Tandem takes remote write: `http://tandem:9460`. */
  readonly url: string;
  /** Where Tandem answers /federate. */
  readonly federateUrl: string;
  /** Whose the servers are, and the header that says it. Default: nothing says it. */
  readonly tenant?: { readonly header: string; readonly name: string };
}

/** A configuration with the name of its file. */
export interface NamedConfig {
  readonly name: string;
  readonly config: Emitted;
}

/** What replicas are called; there are no more. */
export const REPLICA_NAMES = Array.from('abcdefghijklmnopqrstuvwxyz');
/** A label that is not kept: which shard a target belongs to. */
const SHARD_LABEL = '__tmp_shard';
/** What a target is told by: its address, and behind an exporter that probes others theirs. */
const TARGET = ['__address__', '__param_target'];
/** An address that is another server on each machine; nothing is probed through it. */
const LOCAL = String.raw`(localhost|127\.[\d.]+|\[::1\])(:\d+)?;`;

/** The configurations of all servers, and of one that reads from Tandem what is recorded over all of them. */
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
  // Alerts of the replicas are the same ones: Alertmanager tells them by their labels.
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

/** The replicas of each shard are a cluster of their own, which is elected for by itself; the label stays the same. */
function remoteWrite({ base, url, clusterLabel, tenant }: Fleet, shard: number, replica: string): Plain {
  const sender = new URLSearchParams({ cluster: `${clusterOf(base, clusterLabel) ?? ''}-${shard}`, replica });
  return {
    name: 'tandem',
    url: `${url}/api/v1/write?${sender.toString()}`,
    ...(tenant === undefined ? {} : { headers: { [tenant.header]: tenant.name } }),
    send_native_histograms: true,
  };
}

/** The name that all servers have in common; `undefined` where the configuration gives none. */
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
    // There is nothing but what rules record.
    params: { 'match[]': ['{__name__=~".+"}'] },
    static_configs: [{ targets: [host] }],
  };
  return withItems(
    withValue({ kind: 'map', entries: [] }, 'global', at(base, 'global') ?? treeOf({})),
    'scrape_configs',
    [job],
  );
}
