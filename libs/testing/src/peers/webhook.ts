import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

import { until } from '../until.ts';

/** A notification, as it came to the webhook. */
export interface WebhookDelivery {
  /** Name of the instance that sent it, from its `X-Sender`. */
  readonly sender: string;
  readonly groupKey: string;
  readonly status: 'firing' | 'resolved';
  readonly alerts: readonly { readonly status: string; readonly labels: Readonly<Record<string, string>> }[];
  /** The arrival time, in Unix ms. */
  readonly atMs: number;
  /** The number of deliveries of the same group that were still unanswered when this one arrived. */
  readonly beside: number;
  /** Returns the response status, or `undefined` if there is none yet or the sender hung up first. */
  readonly answered: () => number | undefined;
}

/** Chooses the response status of a delivery. */
export type WebhookBehaviour = (delivery: WebhookDelivery) => number | Promise<number>;

/** A webhook that records deliveries and responds as the test wishes. */
export class Webhook {
  readonly deliveries: WebhookDelivery[] = [];
  readonly #server: Server;
  #behaviour: WebhookBehaviour = () => 200;
  readonly #underWay = new Map<string, number>();

  private constructor(server: Server) {
    this.#server = server;
  }

  /** Listens on a free port of the loopback. */
  static async start(): Promise<Webhook> {
    const server = createServer();
    const webhook = new Webhook(server);
    server.on('request', (request, response) => void webhook.#take(request, response));
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    return webhook;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/`;
  }

  /** Sets the response to later deliveries. */
  behave(behaviour: WebhookBehaviour): void {
    this.#behaviour = behaviour;
  }

  /** Deliveries about an alert, in order. */
  about(alertname: string): readonly WebhookDelivery[] {
    return this.deliveries.filter(({ alerts }) => alerts.some(({ labels }) => labels['alertname'] === alertname));
  }

  /** Waits for this many deliveries about an alert, and returns them. */
  async waitForDeliveries(alertname: string, times: number, timeoutMs?: number): Promise<readonly WebhookDelivery[]> {
    await until(() => this.about(alertname).length >= times, {
      what: `delivery ${times} about ${alertname}`,
      timeoutMs,
      detail: () => JSON.stringify(this.deliveries, undefined, 1),
    });
    return this.about(alertname);
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  async #take(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const text = await textOf(request);
    if (text === undefined) return;
    const body = JSON.parse(text) as Pick<WebhookDelivery, 'groupKey' | 'status' | 'alerts'>;
    const answer: { status?: number } = {};
    const { groupKey, status, alerts } = body;
    const delivery = {
      sender: String(request.headers['x-sender']),
      ...{ groupKey, status, alerts },
      atMs: Date.now(),
      beside: this.#begin(groupKey, response),
      answered: () => answer.status,
    };
    this.deliveries.push(delivery);
    const given = await this.#behaviour(delivery);
    if (response.closed) return;
    answer.status = given;
    response.writeHead(given).end();
  }

  /** @returns how many of the group were under way before */
  #begin(groupKey: string, response: ServerResponse): number {
    const before = this.#underWay.get(groupKey) ?? 0;
    this.#underWay.set(groupKey, before + 1);
    response.once('close', () => this.#underWay.set(groupKey, (this.#underWay.get(groupKey) ?? 1) - 1));
    return before;
  }
}

/** Resolves to `undefined` if the sender hung up in the middle of the body. */
async function textOf(request: IncomingMessage): Promise<string | undefined> {
  const chunks: Buffer[] = [];
  try {
    for await (const chunk of request) chunks.push(chunk as Buffer);
  } catch (error) {
    if (!request.complete) return undefined;
    throw error;
  }
  return Buffer.concat(chunks).toString('utf8');
}
