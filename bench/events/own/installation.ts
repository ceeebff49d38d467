import { rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import type { RuleGroup } from '@tandem/rules/planning';
import { runAllSteps } from '@tandem/system-tests/harness/stage/cleanup';
import { SERVICES } from '@tandem/system-tests/harness/stage/instance';
import {
  acquireRedis,
  createTopics,
  httpOk,
  type KafkaProcess,
  launchTandem,
  type TandemPeer,
  tempDir,
  uniquePrefix,
  until,
} from '@tandem/testing';

import { writtenGroups } from '../../alerting/rule-files.ts';
import type { Encoding } from '../../path/relays.ts';
import { pagesGroup } from './pages.ts';

const NODES = 2;
/** A build that reads an hour of a million series takes minutes to become ready. */
const READY_MS = 900_000;

export interface InstallationOptions {
  /** Without one, a single `tandem up` runs on the embedded log. */
  readonly broker: KafkaProcess | undefined;
  /** Another build's command. */
  readonly script: string | undefined;
  readonly encoding: Encoding;
  readonly groups: readonly RuleGroup[];
  readonly storeUrl: string;
  readonly alertmanagerPort: number;
}

/** Tandem's processes, with a load balancer that sends to those that have become ready. */
export class Installation {
  readonly broker: KafkaProcess | undefined;
  readonly #options: InstallationOptions;
  readonly #folder = tempDir('bench-events');
  readonly #ready = new Map<TandemPeer, string>();
  readonly #ends: (() => unknown)[] = [() => this.#folder.remove()];
  #config = '';
  #edits = 0;
  #requests = 0;

  constructor(options: InstallationOptions) {
    this.#options = options;
    this.broker = options.broker;
  }

  async start(): Promise<void> {
    const { broker, encoding, storeUrl, alertmanagerPort } = this.#options;
    const files = [await this.editRule()];
    const alertmanagers = [{ static_configs: [{ targets: [`127.0.0.1:${alertmanagerPort}`] }] }];
    const shared = broker && (await this.#sharedState(broker));
    this.#config = JSON.stringify({
      stream: { ...shared?.stream, ...(encoding === 'compact' && { encoding }) },
      lease: shared?.lease,
      storage: { path: 'data' },
      rollup: { rule_files: files, per_cluster: { files }, alerting: { enabled: true, alertmanagers } },
      forward: { targets: [{ name: 'store', url: storeUrl }] },
    });
    if (broker === undefined) return this.add('up');
    await createTopics(this.#config);
    for (let node = 0; node < NODES; node++) await Promise.all(SERVICES.map((command) => this.add(command)));
  }

  /** Returns the URL for the next request of a sender. */
  nextWriteUrl(): string {
    const all = this.instancesOf(this.broker === undefined ? 'up' : 'ingest');
    return `${all[this.#requests++ % all.length]?.url}/api/v1/write`;
  }

  /** Oldest first. */
  instancesOf(command: string): readonly TandemPeer[] {
    return [...this.#ready].flatMap(([instance, own]) => (own === command ? instance : []));
  }

  /** Starts an instance with an empty folder, and waits until it is ready. */
  async add(command: string): Promise<void> {
    const instance = await launchTandem({
      command,
      config: this.#config,
      script: this.#options.script,
      untilReady: false,
    });
    this.#ends.unshift(
      () => instance.process.kill(),
      () => instance.stop(),
    );
    const isReady = (): Promise<boolean> => httpOk(`${instance.url}/-/ready`);
    await until(isReady, { what: `${command} to be ready`, intervalMs: 500, timeoutMs: READY_MS });
    this.#ready.set(instance, command);
  }

  async remove(instance: TandemPeer, how: 'stop' | 'kill'): Promise<void> {
    this.#ready.delete(instance);
    await instance.process[how]();
  }

  /** Writes the next version of the rule file, and returns its path. */
  async editRule(): Promise<string> {
    const path = join(this.#folder.path, 'rules.json');
    const groups = [...writtenGroups(this.#options.groups), pagesGroup(++this.#edits)];
    await writeFile(`${path}.new`, JSON.stringify({ groups }));
    await rename(`${path}.new`, path);
    return path;
  }

  stop(): Promise<void> {
    return runAllSteps(this.#ends);
  }

  async #sharedState({ brokers }: KafkaProcess): Promise<Record<'stream' | 'lease', object>> {
    const redis = await acquireRedis();
    this.#ends.unshift(() => redis.close());
    const prefix = uniquePrefix('events');
    return {
      stream: { driver: 'kafka', kafka: { brokers, replication_factor: 1, topic_prefix: prefix } },
      lease: { driver: 'redis', redis: { url: redis.url, key_prefix: prefix } },
    };
  }
}
