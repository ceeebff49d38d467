import { writeFile } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { join } from 'node:path';

import type { Log } from '@tandem/log';
import { openKafkaLog } from '@tandem/log/kafka';
import {
  acquireRedis,
  launchTandem,
  Random,
  type TandemPeer,
  TcpBalancer,
  testSeed,
  uniquePrefix,
  Webhook,
} from '@tandem/testing';

import type { TracedSample } from '../../../harness/data/traced-samples.ts';
import { CHAOS_GROUP, EVALUATION_INTERVAL_MS } from '../../../harness/judge/log/audit-rollups.ts';
import { Load } from '../../../harness/load/load.ts';
import { NumberedSender } from '../../../harness/load/numbered-sender.ts';
import { FlakyReceiver } from '../../../harness/servers/flaky-receiver.ts';
import { has, oldBuild, type OldCommit } from '../old-build.ts';
import { alertmanagerConfig, type Site, TENANT_HEADER } from '../site.ts';
import { FAILOVER_TIMEOUT_MS, PARTITIONS } from './judge.ts';

export const PAIRS = ['c0', 'c1'];
const LOAD_INTERVAL_MS = 1000;

/** The store fails only to refuse one tenant, where forward names it, so that repeats are due to the builds. */
export class Store extends FlakyReceiver {
  refusedTenant: string | undefined;
  /** When each of the deliveries arrived, Unix ms. */
  readonly arrivedMs: number[] = [];

  constructor() {
    super(new Random(testSeed()), 0);
  }

  /** Returns what has arrived of a series, in that order and with repeats. */
  samples(series: string): readonly TracedSample[] {
    return this.deliveries.flatMap(({ samples }) => samples.filter((sample) => sample.series === series));
  }

  protected override async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const isRefused = this.refusedTenant !== undefined && request.headers[TENANT_HEADER] === this.refusedTenant;
    if (isRefused) return void response.writeHead(429).end();
    await super.handle(request, response);
    while (this.arrivedMs.length < this.deliveries.length) this.arrivedMs.push(Date.now());
  }
}

/** The rule `number` records the `scrape_number` of each cluster. Where the release can, it runs for each. */
function rules(commit: OldCommit): string {
  const number = { record: 'number', expr: 'max by (cluster) (scrape_number)' };
  const trouble = { alert: 'Trouble', expr: 'trouble == 1' };
  const groups = [
    { name: 'numbers', rules: [number] },
    ...(has(commit, 'heldWork') ? [{ name: 'troubles', rules: [trouble] }] : []),
  ];
  return JSON.stringify({ groups: [CHAOS_GROUP, ...groups] });
}

interface Servers {
  readonly brokers: readonly string[];
  readonly redisUrl: string;
  readonly prefix: string;
  readonly store: Store;
}

function tandemConfig(commit: OldCommit, { brokers, redisUrl, prefix, store }: Servers): string {
  const hasHeldWork = has(commit, 'heldWork');
  return JSON.stringify({
    stream: {
      driver: 'kafka',
      partitions: PARTITIONS,
      kafka: { brokers, topic_prefix: prefix, request_timeout: '30s' },
      ...(has(commit, 'compact') && { encoding: 'compact' }),
    },
    lease: { driver: 'redis', redis: { url: redisUrl, key_prefix: prefix } },
    dedup: {
      update_timeout: '1s',
      update_timeout_jitter: '0s',
      failover_timeout: `${FAILOVER_TIMEOUT_MS}ms`,
      watermark_delay: '10s',
      // However busy the machine is, rules wait for the clusters that are cut off.
      watermark_patience: '10m',
    },
    rollup: {
      rule_files: ['rules.yml'],
      evaluation_interval: `${EVALUATION_INTERVAL_MS}ms`,
      ...(hasHeldWork && {
        per_cluster: { groups: ['numbers', 'troubles'] },
        alerting: { enabled: true, resend_delay: '10m', silent_cluster: { after: '10m' } },
      }),
    },
    forward: {
      targets: [{ name: 'store', url: store.writeUrl, ...(hasHeldWork && { tenant_header: TENANT_HEADER }) }],
    },
    alerts: { config_file: 'alertmanager.yml' },
  });
}

/** A release on Kafka and Redis, between the load of the chaos tests and a store. */
export interface Stage {
  readonly prefix: string;
  readonly log: Log;
  readonly store: Store;
  readonly webhook: Webhook;
  readonly load: Load;
  /** Senders beside the load. `steady` and `late` share a tenant, and `refused` has its own. */
  readonly senders: Readonly<Record<'steady' | 'late' | 'refused', NumberedSender>>;
  /** The release's `tandem up`. One process for each service would take several times the CPU. */
  readonly old: TandemPeer;
  /** Starts today's `tandem up` beside it, and gives that a share of the senders. */
  launchToday(): Promise<TandemPeer>;
}

/** Everything ends with the site. */
export async function setStage(site: Site, commit: OldCommit, brokers: readonly string[]): Promise<Stage> {
  const oldTandem = oldBuild(commit).script;
  const store = site.own(await new Store().start());
  const webhook = site.own(await Webhook.start());
  const prefix = uniquePrefix('mixed');
  const config = tandemConfig(commit, { brokers, redisUrl: site.own(await acquireRedis()).url, prefix, store });
  const files = { 'tandem.yaml': config, 'rules.yml': rules(commit), 'alertmanager.yml': alertmanagerConfig(webhook) };
  for (const [name, text] of Object.entries(files)) await writeFile(join(site.dir, name), text);
  await site.run('topics create', oldTandem);

  const ports: number[] = [];
  const launch = async (name: string, script?: string): Promise<TandemPeer> => {
    // Rules run ahead of the watermark by default, where the build can. The short delay would switch that off.
    const flags = script === undefined || has(commit, 'heldWork') ? ['--dedup.watermark-early=true'] : [];
    // With more threads, one build could hold both partitions.
    const env = { TANDEM_PROCESS_THREADS: process.env['TANDEM_PROCESS_THREADS'] && '2' };
    const peer = site.own(await launchTandem({ command: 'up', name, script, flags, env, config, dir: site.dir }));
    ports.push(Number(new URL(peer.url).port));
    return peer;
  };
  const old = await launch('old', oldTandem);
  const balancer = site.own(await TcpBalancer.start({ ports }));
  const load = await Load.open({
    clusters: PAIRS,
    random: new Random(testSeed()),
    ports: [balancer.port],
    intervalMs: LOAD_INTERVAL_MS,
    hasJobPerSender: true,
  });
  site.own(load);
  load.start();
  const sender = (tenant: string, cluster: string): NumberedSender =>
    site.own(new NumberedSender({ tenant, cluster, url: `http://127.0.0.1:${balancer.port}` }));
  return {
    prefix,
    store,
    webhook,
    load,
    old,
    log: site.own(await openKafkaLog({ brokers, clientId: 'judge' })),
    senders: { steady: sender('one', 'steady'), late: sender('one', 'late'), refused: sender('two', 'refused') },
    launchToday: () => launch('today'),
  };
}
