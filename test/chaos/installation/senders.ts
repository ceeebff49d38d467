import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { launchPrometheus, launchVmagent, type Peer } from '@tandem/testing';

import { REPLICA_LABEL } from '../../harness/data/samples.ts';
import { FAST_DISCOVERY } from '../../harness/stage/prometheus.ts';
import { ALONE, type Program, type Rollout } from './plan.ts';
import { DISCOVERY_MS, ruleGroups, scrapeConfigs, type View, writeRelabelConfigs } from './shapes.ts';

export interface SenderOptions extends Omit<View, 'isVmagent' | 'rolledOut'> {
  readonly program: Program;
  readonly writeUrl: string;
  /** An empty folder for its configuration and data. */
  readonly dir: string;
}

/** One Prometheus, agent or vmagent. */
export interface Sender {
  /** `<cluster>/<replica>` */
  readonly name: string;
  readonly peer: Peer;
  /** Writes a configuration that has these rollouts, which a reload or a restart then applies. */
  configure(rolledOut: readonly Rollout[]): Promise<void>;
  reload(): Promise<void>;
  stop(): Promise<void>;
}

export async function launchSender(options: SenderOptions): Promise<Sender> {
  const { cluster, replica, program, dir } = options;
  const name = `${cluster}/${replica}`;
  const file = join(dir, 'prometheus.yml');
  const peer = await (program === 'vmagent' ? startVmagent(options, name, file) : startPrometheus(options, name));
  return {
    name,
    peer,
    configure: (rolledOut) => writeFile(file, configOf(options, rolledOut)),
    reload: async () => {
      const response = await fetch(`${peer.url}/-/reload`, { method: 'POST', signal: AbortSignal.timeout(60_000) });
      const text = await response.text();
      if (!response.ok) throw new Error(`cannot reload ${name}: ${text}`);
    },
    stop: () => peer.stop(),
  };
}

async function startPrometheus(options: SenderOptions, name: string): Promise<Peer> {
  const { plan, program, dir } = options;
  await writeFile(join(dir, 'rules.yml'), JSON.stringify({ groups: ruleGroups(plan) }));
  const kind = { packaged: program === 'prometheus-2', agent: program === 'agent' };
  return launchPrometheus({ name, dir, ...kind, config: configOf(options, []), flags: FAST_DISCOVERY });
}

async function startVmagent(options: SenderOptions, name: string, file: string): Promise<Peer> {
  const { plan, replica, dir, writeUrl } = options;
  const keepList = join(dir, 'relabel.yml');
  await writeFile(keepList, JSON.stringify(writeRelabelConfigs(plan)));
  await writeFile(file, configOf(options, []));
  const flags = [
    `-promscrape.config=${file}`,
    `-promscrape.httpSDCheckInterval=${DISCOVERY_MS}ms`,
    `-remoteWrite.relabelConfig=${keepList}`,
    `-remoteWrite.flushInterval=${Math.min(plan.batchMs, 1000)}ms`,
    // Requests of several queues overtake each other, and the plain way would lose their samples.
    '-remoteWrite.queues=1',
    '-remoteWrite.forcePromProto',
    // Relabeling removes an external label that begins with two underscores, but this one is added after it.
    `-remoteWrite.label=${REPLICA_LABEL}=${replica}`,
  ];
  return launchVmagent({ name, dir, remoteWriteUrls: [writeUrl], flags });
}

function configOf(options: SenderOptions, rolledOut: readonly Rollout[]): string {
  const { plan, cluster, replica, program, writeUrl } = options;
  const isVmagent = program === 'vmagent';
  const interval = `${plan.intervalMs}ms`;
  const global = {
    scrape_interval: interval,
    scrape_timeout: `${Math.min(plan.intervalMs, 10_000)}ms`,
    external_labels: replica === ALONE || isVmagent ? { cluster } : { cluster, [REPLICA_LABEL]: replica },
  };
  const scrapes = scrapeConfigs({ ...options, isVmagent, rolledOut: new Set(rolledOut) });
  if (isVmagent) return JSON.stringify({ global, scrape_configs: scrapes });
  const remoteWrite = {
    url: writeUrl,
    write_relabel_configs: writeRelabelConfigs(plan),
    // With more shards, a sender delivers a scrape in parts that are seconds apart, to any store.
    queue_config: { max_shards: 1, batch_send_deadline: `${plan.batchMs}ms` },
    protobuf_message: program === 'prometheus-3' && replica === 'b' ? 'io.prometheus.write.v2.Request' : undefined,
  };
  return JSON.stringify({
    global: { ...global, evaluation_interval: interval },
    rule_files: program === 'agent' ? undefined : ['rules.yml'],
    scrape_configs: scrapes,
    remote_write: [remoteWrite],
  });
}
