import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { uniquePrefix } from '../kafka/acquire.ts';
import { tempDir, type TempDir } from '../launch/temp-dir.ts';
import { type AlertsPeer, launchAlerts } from './launch-alerts.ts';
import { createTopics } from './launch-tandem.ts';

export interface AlertsFleetOptions {
  /** The fleet creates its own topics on these brokers. */
  readonly brokers: readonly string[];
  readonly webhookUrl: string;
  /** `alerts.mode`. Default `all`. */
  readonly mode?: 'all' | 'owners';
  /** `group_wait`. Default a second. */
  readonly groupWait?: string;
  /** `group_interval`. */
  readonly groupInterval: string;
  /** The value of `--cluster.peer-timeout`. */
  readonly step?: string;
}

export interface AlertsInstance extends AlertsPeer {
  readonly name: string;
}

/** The instances take their positions in this order. */
const NAMES = ['a', 'b', 'c'] as const;

/** Three instances of `tandem alerts` in one cluster. Each puts its name into a header of its notifications. */
export class AlertsFleet {
  readonly instances: readonly AlertsInstance[];
  readonly #folder: TempDir;

  private constructor(instances: readonly AlertsInstance[], folder: TempDir) {
    this.instances = instances;
    this.#folder = folder;
  }

  /** Starts the instances and waits until they see each other. */
  static async start(options: AlertsFleetOptions): Promise<AlertsFleet> {
    const folder = tempDir('alerts-fleet');
    const tandem = tandemConfiguration(options);
    await createTopics(tandem);
    const instances = await Promise.all(NAMES.map((name) => instance(name, join(folder.path, name), tandem, options)));
    const fleet = new AlertsFleet(instances, folder);
    await fleet.startAll();
    return fleet;
  }

  /** Restarts the stopped instances and waits until all see each other. */
  async startAll(): Promise<void> {
    await Promise.all(this.instances.filter((one) => !one.process.running).map((one) => one.process.start()));
    for (const { url, name, process } of this.instances) {
      const knowsAll = async (): Promise<boolean> => (await peersOf(url)) === NAMES.length;
      await process.waitFor(knowsAll, { what: `${name} to know all` });
    }
  }

  /** SIGKILL to all of them at once. */
  async killAll(): Promise<void> {
    await Promise.all(this.instances.map((one) => one.process.kill()));
  }

  of(name: string): AlertsInstance {
    const found = this.instances.find((one) => one.name === name);
    if (found === undefined) throw new Error(`there is no instance "${name}"`);
    return found;
  }

  async stop(): Promise<void> {
    await Promise.all(this.instances.map((one) => one.process.stop()));
    await this.#folder.remove();
  }
}

async function instance(
  name: string,
  dir: string,
  tandem: string,
  options: AlertsFleetOptions,
): Promise<AlertsInstance> {
  const { step } = options;
  await mkdir(dir);
  const file = join(dir, 'tandem.yaml');
  await writeFile(file, tandem);
  const flags = [`--tandem.config-file=${file}`, ...(step === undefined ? [] : [`--cluster.peer-timeout=${step}`])];
  return { name, ...(await launchAlerts({ name, dir, config: alertsConfiguration(name, options), flags })) };
}

function tandemConfiguration({ brokers, mode = 'all' }: AlertsFleetOptions): string {
  const prefix = uniquePrefix('alerts');
  return `stream:
  driver: kafka
  partitions: 4
  kafka: { brokers: ${JSON.stringify(brokers)}, topic_prefix: ${prefix}, request_timeout: 3s }
alerts: { mode: ${mode} }
`;
}

/** Returns an `alertmanager.yml` whose webhook carries the instance's name in `X-Sender`. */
export function alertsConfiguration(
  name: string,
  {
    webhookUrl,
    groupInterval,
    groupWait = '1s',
  }: Pick<AlertsFleetOptions, 'webhookUrl' | 'groupInterval' | 'groupWait'>,
): string {
  return `route:
  receiver: team
  group_by: [alertname]
  group_wait: ${groupWait}
  group_interval: ${groupInterval}
  repeat_interval: 4h
receivers:
  - name: team
    webhook_configs:
      - url: ${webhookUrl}
        http_config: { http_headers: { X-Sender: { values: [${name}] } } }
`;
}

async function peersOf(url: string): Promise<number> {
  const response = await fetch(`${url}/api/v2/status`);
  const { cluster } = (await response.json()) as { cluster: { status: string; peers: readonly unknown[] } };
  return cluster.status === 'ready' ? cluster.peers.length : 0;
}

/** Posts an alert that fires for an hour, or a resolved one. */
export async function postAlert(
  { url }: Pick<AlertsPeer, 'url'>,
  alertname: string,
  state: 'firing' | 'resolved' = 'firing',
): Promise<void> {
  const nowMs = Date.now();
  const alert = {
    labels: { alertname },
    startsAt: new Date(nowMs - 1000).toISOString(),
    endsAt: new Date(state === 'firing' ? nowMs + 3_600_000 : nowMs - 1).toISOString(),
  };
  const response = await fetch(`${url}/api/v2/alerts`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify([alert]),
  });
  if (!response.ok) throw new Error(`posting ${alertname} was answered ${response.status}: ${await response.text()}`);
}

/** The fields of a notification decision that tests check. */
export interface ShownDecision {
  /** RFC 3339. */
  readonly time: string;
  readonly instance: string;
  readonly outcome: string;
  readonly reason: string;
  /** The number of requests to the receiver. */
  readonly attempts: number;
  /** Whether it was sent without the log. */
  readonly failOpen: boolean;
}

/** Fetches the decisions about an alert, newest first. */
export async function fetchDecisions(
  { url }: Pick<AlertsPeer, 'url'>,
  alertname: string,
): Promise<readonly ShownDecision[]> {
  const query = new URLSearchParams({ filter: `alertname="${alertname}"`, limit: '1000' });
  const response = await fetch(`${url}/api/v2/tandem/notifications?${query.toString()}`);
  const text = await response.text();
  if (!response.ok) throw new Error(`asking for decisions about ${alertname} was answered ${response.status}: ${text}`);
  const page = JSON.parse(text) as { notifications: readonly ShownDecision[]; nextCursor: string | null };
  if (page.nextCursor !== null) throw new Error(`there are more decisions about ${alertname} than a page holds`);
  return page.notifications;
}

/** Counts the requests to receivers. */
export function attemptsOf(decisions: readonly ShownDecision[]): number {
  return decisions.reduce((sum, { attempts }) => sum + attempts, 0);
}
