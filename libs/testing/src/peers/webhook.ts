import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';

import { Loopback } from '../launch/loopback.ts';
import { until } from '../until.ts';

/** A notification, as it came to the webhook. */
export interface WebhookDelivery {
  /** Name of the instance that sent it, from its `X-Sender`. */
  readonly sender: string;
  readonly groupKey: string;
  readonly status: 'firing' | 'resolved';
  readonly alerts: readonly {
    readonly status: string;
    readonly labels: Readonly<Record<string, string>>;
    readonly generatorURL?: string;
  }[];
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
export class Webhook extends Loopback {
  readonly deliveries: WebhookDelivery[] = [];
  #behaviour: WebhookBehaviour = () => 200;
  readonly #underWay = new Map<string, number>();

  /** Listens on a free port of the loopback. */
  static start(): Promise<Webhook> {
    const server = createServer();
    const webhook = new Webhook(server);
    server.on('request', (request, response) => void webhook.#take(request, response));
    return webhook.start();
  }

  get url(): string {
    return `http://127.0.0.1:${this.port}/`;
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

  async #take(request: IncomingMessage, response: ServerResponse): Promise<void> {
    // A sender may hang up in the middle of the body.
    const received = await text(request).catch(() => undefined);
    if (received === undefined) return;
    const body = JSON.parse(received) as Pick<WebhookDelivery, 'groupKey' | 'status' | 'alerts'>;
    const answer: { status?: number } = {};
    const { groupKey, status, alerts } = body;
    const delivery = {
      sender: String(request.headers['x-sender']),
      groupKey,
      status,
      alerts,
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
