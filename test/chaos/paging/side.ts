import { delay, httpOk, type LaunchedProcess, until, type Webhook } from '@tandem/testing';

import type { Page } from './judge.ts';

export const NAMES = ['a', 'b'] as const;
export type InstanceName = (typeof NAMES)[number];

/** The pager takes this long for a request, and any number at once. */
const ANSWER_MS = 1000;

export interface PagingInstance {
  readonly process: LaunchedProcess;
  readonly url: string;
}

/** New alerts have the default `group_interval`, so no later tick can make up for a page that is held back. */
export function routesFor(name: InstanceName, pager: Webhook): string {
  return `route:
  receiver: pager
  group_by: [name]
  group_wait: 1s
  routes: [{ matchers: ['name=~"(steady|passing).*"'], group_interval: 3s }]
receivers:
  - name: pager
    webhook_configs: [{ url: '${pager.url}', http_config: { http_headers: { X-Sender: { values: [${name}] } } } }]
`;
}

/** Two instances of Tandem or of Alertmanager, with their pager. */
export class Side {
  /** The instance whose requests end at a broken gateway. */
  cutOff: InstanceName | undefined;
  readonly instances: readonly PagingInstance[];
  readonly #pager: Webhook;

  constructor(instances: readonly PagingInstance[], pager: Webhook) {
    this.instances = instances;
    this.#pager = pager;
    pager.behave(({ sender }) => (sender === this.cutOff ? 502 : delay(ANSWER_MS).then(() => 200)));
  }

  get pages(): readonly Page[] {
    return this.#pager.deliveries
      .filter((delivery) => delivery.answered() === 200)
      .flatMap(({ alerts, atMs }) =>
        alerts.map(({ labels, status }) => ({ name: labels['name'] ?? '', status, atMs })),
      );
  }

  processes(names: readonly InstanceName[]): readonly LaunchedProcess[] {
    return names.flatMap((name) => this.instances[NAMES.indexOf(name)]?.process ?? []);
  }

  /** Kills the instance that first sends an alert, before the pager has accepted it. */
  async killSenderOf(name: string): Promise<void> {
    const { sender } = await until(
      () => this.#pager.deliveries.find(({ alerts }) => alerts[0]?.labels['name'] === name),
      { what: `a request about ${name} from ${this.instances[0]?.process.name ?? ''} or its peer` },
    );
    await Promise.all(this.processes(NAMES.filter((each) => each === sender)).map((process) => process.kill()));
  }

  async startAll(): Promise<void> {
    await Promise.all(this.processes(NAMES).flatMap((process) => (process.running ? [] : process.start())));
  }

  async untilJoined(): Promise<void> {
    for (const { url } of this.instances) {
      const isJoined = async (): Promise<boolean> => {
        const response = await fetch(`${url}/api/v2/status`);
        const { cluster } = (await response.json()) as { cluster: { status: string; peers: readonly unknown[] } };
        return cluster.status === 'ready' && cluster.peers.length === NAMES.length;
      };
      await until(isJoined, { what: `${url} to know its peer`, intervalMs: 250 });
    }
  }

  /** Silences an alert, and waits until both instances show that. */
  async silence(name: string): Promise<void> {
    const times = { startsAt: new Date(), endsAt: new Date(Date.now() + 3_600_000) };
    const matchers = [{ name: 'name', value: name, isRegex: false }];
    const response = await fetch(`${this.instances[0]?.url ?? ''}/api/v2/silences`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ ...times, matchers, createdBy: 'on-call', comment: 'known' }),
    });
    const { silenceID: id } = (await response.json()) as { silenceID: string };
    for (const { url } of this.instances) {
      await until(() => httpOk(`${url}/api/v2/silence/${id}`), { what: `the silence at ${url}` });
    }
  }
}
