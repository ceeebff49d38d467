import {
  freePorts,
  launchAlertmanager,
  launchAlerts,
  type LaunchedProcess,
  tempDir,
  until,
  Webhook,
} from '@tandem/testing';

import { runAllSteps } from '../../harness/stage/cleanup.ts';
import type { Page } from '../paging/judge.ts';

export const RESOLVE_TIMEOUT_MS = 8000;
const NAMES = ['a', 'b', 'c'];

export type Program = 'tandem' | 'alertmanager';

/** An alert as its sender posts it. Its `name` is unique, and those of one `sender` share a group. */
export interface Post {
  readonly labels: { readonly sender: string; readonly name: string; readonly role?: string };
  readonly startsAt?: Date;
  readonly endsAt?: Date;
}

interface Instance {
  readonly process: LaunchedProcess;
  readonly url: string;
}

/** Up to three instances of Tandem or of Alertmanager, with their pager. */
export class Cluster {
  readonly program: Program;
  readonly #pager: Webhook;
  readonly #addresses: readonly string[];
  readonly #folder = tempDir('senders');
  readonly #instances: Instance[] = [];

  private constructor(program: Program, pager: Webhook, addresses: readonly string[]) {
    this.program = program;
    this.#pager = pager;
    this.#addresses = addresses;
  }

  /** It has no instance until it is scaled up. */
  static async create(program: Program): Promise<Cluster> {
    const addresses = (await freePorts(NAMES.length)).map((port) => `127.0.0.1:${port}`);
    return new Cluster(program, await Webhook.start(), addresses);
  }

  get pages(): readonly Page[] {
    return this.#pager.deliveries.flatMap(({ alerts, atMs }) =>
      alerts.map(({ labels, status }) => ({ name: labels['name'] ?? '', status, atMs })),
    );
  }

  async scaleUp(): Promise<void> {
    this.#instances.push(await this.#launch(this.#instances.length));
    await this.#untilAll('status', 'to know its peers', (body) => {
      const { cluster } = body as { cluster: { status: string; peers: readonly unknown[] } };
      return cluster.status === 'ready' && cluster.peers.length === this.#instances.length;
    });
  }

  async scaleDown(way: 'stop' | 'kill'): Promise<void> {
    await this.#instances.pop()?.process[way]();
  }

  /** Posts to one instance after the other. */
  async post(alerts: readonly Post[]): Promise<void> {
    for (const { url } of this.#instances) await call(url, 'POST', 'alerts', alerts);
  }

  /** Posts alerts, and waits for a later notification that has the last of them with a status. */
  async postUntil(status: string, alerts: readonly Post[]): Promise<void> {
    const from = this.pages.length;
    await this.post(alerts);
    await this.untilTold(alerts.at(-1)?.labels.name ?? '', status, from);
  }

  /** @param from the number of earlier pages, which do not count */
  async untilTold(name: string, status: string, from = 0): Promise<void> {
    const isTold = (): boolean => this.pages.slice(from).some((page) => page.name === name && page.status === status);
    await until(isTold, { what: `"${status}" for ${name} from ${this.program}` });
  }

  /** Makes or changes the silence of an alert, and waits until all instances show that. Returns its ID. */
  async silence(name: string, id?: string): Promise<string> {
    const times = { startsAt: new Date(), endsAt: new Date(Date.now() + 3_600_000) };
    const matchers = [{ name: 'name', value: name, isRegex: false }];
    const silence = { ...times, id, matchers, createdBy: 'on-call', comment: 'known' };
    const answer = await call(this.#instances[0]?.url ?? '', 'POST', 'silences', silence);
    const { silenceID } = JSON.parse(answer) as { silenceID: string };
    await this.#untilAll('silences', 'to show the silence', (body) => JSON.stringify(body).includes(silenceID));
    return silenceID;
  }

  async lift(id: string): Promise<void> {
    await call(this.#instances.at(-1)?.url ?? '', 'DELETE', `silence/${id}`);
  }

  stop(): Promise<void> {
    const stops = this.#instances.map((instance) => () => instance.process.stop());
    return runAllSteps([...stops, () => this.#pager.stop(), () => this.#folder.remove()]);
  }

  #launch(index: number): Promise<Instance> {
    const name = NAMES[index] ?? '';
    const config = `global: { resolve_timeout: ${RESOLVE_TIMEOUT_MS}ms }
route: { receiver: pager, group_by: [sender], group_wait: 0s, group_interval: 1s }
inhibit_rules: [{ source_matchers: [role=site], target_matchers: [role=host] }]
receivers: [{ name: pager, webhook_configs: [{ url: '${this.#pager.url}' }] }]
`;
    const flags = ['--cluster.peer-timeout=1s'];
    if (this.program === 'tandem') return launchAlerts({ name, dir: this.#folder.path, config, flags });
    const cluster = { address: this.#addresses[index] ?? '', peers: this.#addresses.slice(0, index) };
    const gossip = [`--cluster.peer-name=${name}`, '--cluster.gossip-interval=50ms'];
    return launchAlertmanager({ version: '0.35', config, cluster, flags: [...flags, ...gossip] });
  }

  async #untilAll(path: string, what: string, holds: (body: unknown) => boolean): Promise<void> {
    for (const { url } of this.#instances) {
      const isShown = async (): Promise<boolean> => holds(JSON.parse(await call(url, 'GET', path)));
      await until(isShown, { what: `${this.program} at ${url} ${what}` });
    }
  }
}

async function call(url: string, method: string, path: string, body?: object): Promise<string> {
  const headers = { 'content-type': 'application/json' };
  const response = await fetch(`${url}/api/v2/${path}`, { method, headers, body: body ? JSON.stringify(body) : null });
  const text = await response.text();
  if (!response.ok) throw new Error(`cannot ${method} ${path}: ${response.status} ${text}`);
  return text;
}
