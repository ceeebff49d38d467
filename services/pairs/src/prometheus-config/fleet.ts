import type { Emitted, EmittedMap } from '@tandem/go/yaml';
import type { HaLabels } from '@tandem/remote-write';

import { entriesOf, ENTRY_NAME, isForTandem, urlOfEntry, writesBelow, writeUrlOf } from './tandem-entry.ts';
import { at, itemsOf, type Plain, textOf, treeOf, withItems, withKeys, withValue } from './yaml-tree.ts';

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
  /** The selectors of the global server. */
  readonly match: readonly string[];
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

/** The keys of a `remote_write` entry that say how to reach Tandem. A scrape job takes them too. */
const CLIENT_KEY =
  /^(?:basic_auth|authorization|bearer_token(?:_file)?|oauth2|tls_config|http_headers|enable_http2|follow_redirects|no_proxy|proxy_.+)$/u;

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
  const { base, url, clusterLabel, replicaLabel } = fleet;
  const cluster = `${clusterOf(base, clusterLabel) ?? ''}-${shard}`;
  const named = withLabels(base, { [clusterLabel]: cluster, worker: String(shard), [replicaLabel]: replica });
  const jobs = itemsOf(at(base, 'scrape_configs')).map((job) =>
    withItems(job, 'relabel_configs', shardRules(fleet, shard)),
  );
  const scraping = withValue(named, 'scrape_configs', { kind: 'list', items: jobs });
  // Alertmanager deduplicates by labels, so the replicas' alerts must not carry the replica label.
  const drop = { action: 'labeldrop', regex: replicaLabel };
  const alerting = withItems(at(base, 'alerting'), 'alert_relabel_configs', [drop]);
  const given = entriesOf(base);
  const entries = given.some((entry) => isForTandem(entry, url)) ? given : [...given, treeOf({ name: ENTRY_NAME })];
  const items = entries.map((entry) =>
    isForTandem(entry, url) ? sendingAs(entry, fleet, { cluster, replica }) : entry,
  );
  return withValue(withValue(scraping, 'alerting', alerting), 'remote_write', { kind: 'list', items });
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

/** The URL repeats the external labels, so that a series with a cluster label of its own still goes with its shard. */
function sendingAs(entry: Emitted, fleet: Fleet, sender: Readonly<Record<'cluster' | 'replica', string>>): Emitted {
  const url = (writesBelow(entry, fleet.url) ? urlOfEntry(entry) : undefined) ?? writeUrlOf(fleet.url);
  for (const [name, value] of Object.entries(sender)) url.searchParams.set(name, value);
  const addressed = withValue(entry, 'url', treeOf(url.href));
  const sending = fleet.tenant === undefined ? addressed : withValue(addressed, 'headers', headersOf(entry, fleet));
  return withValue(sending, 'send_native_histograms', at(entry, 'send_native_histograms') ?? treeOf(true));
}

function headersOf(entry: Emitted | undefined, { tenant }: Fleet): EmittedMap {
  const others = withKeys(at(entry, 'headers'), (name) => name.toLowerCase() !== tenant?.header.toLowerCase());
  return tenant === undefined ? others : withValue(others, tenant.header, treeOf(tenant.name));
}

/** Returns the value of the external cluster label, if it is set. */
export function clusterOf(base: Emitted, clusterLabel: string): string | undefined {
  const label = at(at(at(base, 'global'), 'external_labels'), clusterLabel);
  return label?.kind === 'scalar' && label.text !== '' ? label.text : undefined;
}

/** The global server is no part of the cluster, and the limits for one scrape target do not fit its job. */
function globalConfig(fleet: Fleet): Emitted {
  const { base, clusterLabel, replicaLabel } = fleet;
  const global = withKeys(at(base, 'global'), (key) => !key.endsWith('_limit'));
  const labels = withKeys(at(global, 'external_labels'), (name) => name !== clusterLabel && name !== replicaLabel);
  const config = withValue(undefined, 'global', withValue(global, 'external_labels', labels));
  return withValue(config, 'scrape_configs', { kind: 'list', items: [federationJob(fleet)] });
}

function federationJob(fleet: Fleet): Emitted {
  const { base, url, federateUrl, match } = fleet;
  const { protocol, host, pathname } = new URL(federateUrl);
  const hasNativeHistograms = itemsOf(at(base, 'scrape_configs')).some(
    (job) => textOf(at(job, 'scrape_native_histograms')) === 'true',
  );
  let job = treeOf({
    job_name: 'federate',
    honor_labels: true,
    scheme: protocol.replace(':', ''),
    metrics_path: `${pathname.replace(/\/$/u, '')}/federate`,
    params: { 'match[]': match },
    ...(hasNativeHistograms && { scrape_native_histograms: true }),
    static_configs: [{ targets: [host] }],
  });
  const entry = entriesOf(base).find((each) => isForTandem(each, url));
  for (const { key, value } of withKeys(entry, (name) => CLIENT_KEY.test(name)).entries)
    job = withValue(job, textOf(key), value);
  for (const { key, value } of headersOf(entry, fleet).entries) {
    const values = treeOf({ values: [textOf(value)] });
    job = withValue(job, 'http_headers', withValue(at(job, 'http_headers'), textOf(key), values));
  }
  return job;
}
