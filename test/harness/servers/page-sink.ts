import type { IncomingMessage, ServerResponse } from 'node:http';

import { until } from '@tandem/testing';

import { LoopbackServer, readBody } from './loopback-server.ts';

interface PagedAlert {
  readonly status: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
}

/** Receives Tandem's webhook notifications, and keeps their alerts for a test to read. */
export class PageSink extends LoopbackServer {
  readonly alerts: PagedAlert[] = [];

  /** An alertmanager.yml that sends each alert here at once. */
  get routes(): string {
    return `route: { receiver: pager, group_by: ['...'], group_wait: 0s, group_interval: 1s }
receivers: [{ name: pager, webhook_configs: [{ url: '${this.url}' }] }]
`;
  }

  async untilTold(labels: PagedAlert['labels'], status = 'firing'): Promise<void> {
    const matches = (alert: PagedAlert): boolean =>
      alert.status === status && Object.entries(labels).every(([name, value]) => alert.labels[name] === value);
    await until(() => this.alerts.some(matches), { what: `${JSON.stringify(labels)} to be ${status}` });
  }

  protected async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { alerts } = JSON.parse((await readBody(request)).toString()) as { alerts: readonly PagedAlert[] };
    this.alerts.push(...alerts);
    response.end();
  }
}
