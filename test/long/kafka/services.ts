import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import {
  freePort,
  launch,
  type LaunchedProcess,
  runTandem,
  STOP_TIMEOUT_MS,
  TANDEM,
  withoutTestVariables,
} from '@tandem/testing';

import { ADMIN, ADMIN_USERS } from '../../harness/stage/admin-user.ts';
import { withCompactEncoding } from '../../harness/stage/compact-encoding.ts';
import { USER } from './brokers.ts';
import type { Client } from './client.ts';
import type { SecretVolume } from './secrets.ts';
import { RULES } from './traffic.ts';

export const SERVICES = ['ingest', 'dedup', 'rollup', 'forward', 'alerts'] as const;

export type Service = (typeof SERVICES)[number];

const PARTITIONS = 2;

interface Addresses {
  readonly brokers: readonly string[];
  readonly redis: string;
  readonly store: string;
  readonly pager: string;
}

export interface Pod {
  readonly service: Service;
  readonly url: string;
  readonly process: LaunchedProcess;
}

/** Writes the configuration, in which every secret is a file of the volume. */
export function configure(dir: string, volume: SecretVolume, { brokers, redis, store, pager }: Addresses): void {
  const write = (name: string, content: object): void => writeFileSync(join(dir, name), JSON.stringify(content));
  const { tls } = volume;
  const http = (name: string): object => ({
    tls_config: tls,
    authorization: { credentials_file: volume.pathOf(name) },
  });
  const sasl = { mechanism: 'scram-sha-512', username: USER, password_file: volume.pathOf('kafka') };
  const kafka = { brokers, replication_factor: 3, tls: { enabled: true, ...tls }, sasl };
  const own = JSON.stringify({
    web: { config_file: 'web.yml', steering_users: [ADMIN] },
    stream: { driver: 'kafka', partitions: PARTITIONS, kafka },
    lease: { driver: 'redis', redis: { url: redis, password_file: volume.pathOf('redis'), tls } },
    ingest: { credentials: [{ bearer_token_file: volume.pathOf('sender'), any_tenant: true }] },
    rollup: { rule_files: ['rules.yml'], alerting: { own_service: true } },
    forward: { targets: [{ name: 'store', url: store, ...http('store') }] },
  });
  writeFileSync(join(dir, 'tandem.yaml'), withCompactEncoding(own));
  write('web.yml', {
    basic_auth_users: ADMIN_USERS,
    tls_server_config: { cert_file: volume.pathOf('server.crt'), key_file: volume.pathOf('server.key') },
  });
  write('rules.yml', RULES);
  const watchdog = { matchers: ['alertname="Watchdog"'], group_interval: '1s', repeat_interval: '1s' };
  write('alertmanager.yml', {
    route: { receiver: 'pager', group_by: ['...'], group_wait: '0s', group_interval: '10s', routes: [watchdog] },
    receivers: [{ name: 'pager', webhook_configs: [{ url: pager, http_config: http('pager') }] }],
  });
}

/** Tandem's processes. Nothing restarts one that ends. */
export class Services {
  /** Those that are ready and have not been asked to stop, oldest first. */
  readonly pods: Pod[] = [];
  /** Exits that nobody asked for, and unclean ones. */
  readonly failures: string[] = [];
  readonly #dir: string;
  readonly #client: Client;
  readonly #logFile: string;
  #started = 0;

  constructor(dir: string, client: Client, logFile: string) {
    this.#dir = dir;
    this.#client = client;
    this.#logFile = logFile;
  }

  urlsOf(service: Service): readonly string[] {
    return this.pods.filter((pod) => pod.service === service).map(({ url }) => url);
  }

  command(args: readonly string[]): ReturnType<typeof runTandem> {
    return runTandem([...args, '--config.file=tandem.yaml'], { cwd: this.#dir, timeoutMs: 300_000 });
  }

  async add(service: Service): Promise<Pod> {
    const name = `${service}-${++this.#started}`;
    const address = `127.0.0.1:${await freePort()}`;
    const url = `https://${address}`;
    const launched = await launch({
      name,
      command: process.execPath,
      args: [TANDEM, service, `--web.listen-address=${address}`, ...(await flagsOf(service, name))],
      cwd: this.#dir,
      env: withoutTestVariables(),
      stopTimeoutMs: STOP_TIMEOUT_MS,
      readyTimeoutMs: 300_000,
      ready: async () => (await this.#client.ask(`${url}/-/ready`)).status === 200,
    });
    const keep = (line: string): void => appendFileSync(this.#logFile, `${name} ${line}\n`);
    for (const line of launched.output.text.trimEnd().split('\n')) keep(line);
    launched.output.onLine(keep);
    const pod = { service, url, process: launched };
    this.pods.push(pod);
    void launched.exited.then(({ code, signal }) => {
      if (this.pods.includes(pod) || code !== 0) this.failures.push(`${name} ended with ${signal ?? String(code)}`);
    });
    return pod;
  }

  async remove(pods: readonly Pod[]): Promise<void> {
    const leaving = [...pods];
    for (const pod of leaving) this.pods.splice(this.pods.indexOf(pod), 1);
    await Promise.all(leaving.map((pod) => pod.process.stop()));
  }
}

async function flagsOf(service: Service, name: string): Promise<readonly string[]> {
  if (service !== 'alerts') return ['--config.file=tandem.yaml'];
  const files = ['--config.file=alertmanager.yml', '--tandem.config-file=tandem.yaml'];
  return [...files, `--cluster.peer-name=${name}`, `--cluster.listen-address=127.0.0.1:${await freePort()}`];
}
