import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import {
  launchAlertmanager,
  launchPrometheus,
  launchTandem,
  type Peer,
  prometheus3,
  Random,
  type TandemPeer,
  testSeed,
} from '@tandem/testing';

import { REPLICA_LABEL } from '../../harness/data/samples.ts';
import { TcpProxy } from '../../harness/servers/tcp-proxy.ts';
import { EMBEDDED } from '../../harness/stage/backend.ts';
import { settleAll } from '../../harness/stage/cleanup.ts';
import { withCompactEncoding } from '../../harness/stage/compact-encoding.ts';
import { FAST_DISCOVERY, FAST_QUEUE } from '../../harness/stage/prometheus.ts';
import { untilElected } from '../../harness/stage/tandem-api.ts';
import { Cluster } from './cluster.ts';
import { type Journal, Pager, type Side } from './journal.ts';
import { EVALUATION_MS, SCRAPE_MS, TENANTS } from './plan.ts';
import { READ_ACROSS, writeRules } from './rules.ts';

const INTERVALS = { scrape_interval: `${SCRAPE_MS}ms`, evaluation_interval: `${EVALUATION_MS}ms` };
const DROP_REPLICA = { action: 'labeldrop', regex: REPLICA_LABEL };

export interface Site {
  readonly name: string;
  readonly cluster: Cluster;
  /** The ways to Tandem, and to the Prometheus that sees only what has arrived. */
  readonly links: readonly TcpProxy[];
  /** Tells its agents and its Prometheus of changed targets. */
  discover(): void;
}

export interface Stage {
  readonly tandem: TandemPeer;
  readonly sites: readonly Site[];
  /** Every Prometheus and agent. */
  readonly peers: readonly Peer[];
  readonly rules: number;
}

/** Each evaluates a tenant's rules across clusters. */
interface Across {
  readonly whole: Peer;
  readonly arrived: Peer;
}

/** Registers something to be stopped at the end of the run. */
export type Keep = <T extends { stop(): Promise<unknown> }>(one: T) => T;

export async function launchStage(folder: string | undefined, journal: Journal, keep: Keep): Promise<Stage> {
  await prometheus3.acquire();
  const backend = await EMBEDDED.open();
  keep({ stop: () => backend.remove() });
  const { dir } = backend;
  const rules = writeRules(dir, folder);
  const pager = keep(await new Pager(journal).start());
  const routing = (side: Side): string =>
    JSON.stringify({
      route: { receiver: 'pager', group_by: ['...'], group_wait: '0s', group_interval: '1s', repeat_interval: '24h' },
      receivers: [{ name: 'pager', webhook_configs: [{ url: `${pager.url}/${side}` }] }],
    });
  const postsTo = (port: number, prefix: string): object => ({
    path_prefix: prefix,
    static_configs: [{ targets: [`127.0.0.1:${port}`] }],
  });

  writeFileSync(join(dir, 'alertmanager.yml'), routing('tandem'));
  const rollup = {
    rule_files: [...rules.perCluster, rules.across],
    per_cluster: { files: rules.perCluster },
    evaluation_interval: INTERVALS.evaluation_interval,
    evaluation_offset: 'prometheus',
    alerting: { enabled: true, alertmanagers: [postsTo(pager.port, '/tandem')] },
  };
  const config = `${backend.config}rollup: ${JSON.stringify(rollup)}\nalerts: { config_file: alertmanager.yml }\n`;
  const tandem = keep(await launchTandem({ command: 'up', config: withCompactEncoding(config), dir }));
  tandem.process.output.onLine((line) => journal.add({ kind: 'log', line }));
  const alertmanager = keep(await launchAlertmanager({ config: routing('prometheus') }));
  const ofArrived = keep(await launchAlertmanager({ name: 'arrived', config: routing('arrived') }));

  const peers: Peer[] = [];
  const launch = async (name: string, settings: object, flags = FAST_DISCOVERY): Promise<Peer> => {
    const agent = !('rule_files' in settings);
    const peer = keep(await launchPrometheus({ name, agent, flags, config: JSON.stringify(settings) }));
    peers.push(peer);
    return peer;
  };
  const alerting = (
    tenant: string,
    alertmanagers = [postsTo(alertmanager.port, '/'), postsTo(pager.port, '/prometheus')],
  ): object => ({
    alert_relabel_configs: [DROP_REPLICA, { target_label: 'tandem_tenant', replacement: tenant }],
    alertmanagers,
  });

  const launchSite = async (tenant: string, name: string, across: Across, random: Random): Promise<Site> => {
    const cluster = keep(await new Cluster(random).start());
    const link = keep(await new TcpProxy().start(Number(new URL(tandem.url).port)));
    const toArrived = keep(await new TcpProxy().start(across.arrived.port));
    const file = join(dir, `targets-${name}.json`);
    let written = '';
    const discover = (): void => {
      const text = JSON.stringify(cluster.targets().map((one) => ({ ...one, targets: [`127.0.0.1:${cluster.port}`] })));
      if (text === written) return;
      written = text;
      writeFileSync(`${file}.new`, text);
      renameSync(`${file}.new`, file);
    };
    discover();
    const scraping = (replica: string): object => ({
      global: { ...INTERVALS, external_labels: { cluster: name, [REPLICA_LABEL]: replica } },
      scrape_configs: [{ job_name: 'all', params: { replica: [replica] }, file_sd_configs: [{ files: [file] }] }],
    });
    const toTandem = [{ url: `${link.url}/api/v1/write`, headers: { 'X-Scope-OrgID': tenant } }];
    const toAcross = [across.whole, toArrived].map(({ url }) => ({
      url: `${url}/api/v1/write`,
      queue_config: FAST_QUEUE,
      write_relabel_configs: [DROP_REPLICA, { action: 'keep', source_labels: ['__name__'], regex: READ_ACROSS }],
    }));
    await launch(`${name}-a`, { ...scraping('a'), remote_write: toTandem });
    // The external labels and the target decide the moment of a scrape, so this Prometheus scrapes when `a` does.
    const evaluating = { rule_files: rules.perCluster, alerting: alerting(tenant), remote_write: toAcross };
    await launch(name, { ...scraping('a'), ...evaluating });
    await untilElected(tandem.url, name, 'a', { intervalMs: 500, timeoutMs: 120_000 });
    await launch(`${name}-b`, { ...scraping('b'), remote_write: toTandem });
    return { name, cluster, links: [link, toArrived], discover };
  };

  const random = new Random(testSeed());
  const launchTenant = async ([tenant, names]: [string, readonly string[]]): Promise<Site[]> => {
    const seeded = names.map((name) => ({ name, own: random.fork() }));
    const settings = { global: INTERVALS, rule_files: [rules.across] };
    const flags = ['--web.enable-remote-write-receiver'];
    const toOwn = alerting(tenant, [postsTo(ofArrived.port, '/')]);
    const across = {
      whole: await launch(tenant, { ...settings, alerting: alerting(tenant) }, flags),
      arrived: await launch(`${tenant}-arrived`, { ...settings, alerting: toOwn }, flags),
    };
    return settleAll(seeded.map(({ name, own }) => launchSite(tenant, name, across, own)));
  };
  const sites = await settleAll(Object.entries(TENANTS).map(launchTenant));
  return { tandem, sites: sites.flat(), peers, rules: rules.count };
}
