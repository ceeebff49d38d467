import type { IncomingMessage, ServerResponse } from 'node:http';

import { LoopbackServer, readBody } from '../../harness/servers/loopback-server.ts';
import type { Way } from './plan.ts';

/** What an Alertmanager has told its receiver about one alert. */
export interface Page {
  readonly way: Way;
  readonly atMs: number;
  readonly status: 'firing' | 'resolved';
  readonly labels: Readonly<Record<string, string>>;
}

/** The receiver of both Alertmanagers. */
export class Pager extends LoopbackServer {
  readonly pages: Page[] = [];

  /** Returns an `alertmanager.yml` that pages each change of each alert at once. */
  routingOf(way: Way): string {
    return JSON.stringify({
      route: { receiver: 'pager', group_by: ['...'], group_wait: '0s', group_interval: '1s', repeat_interval: '24h' },
      receivers: [{ name: 'pager', webhook_configs: [{ url: `${this.url}/${way}` }] }],
    });
  }

  protected async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const way = request.url === '/tandem' ? 'tandem' : 'plain';
    const { alerts } = JSON.parse((await readBody(request)).toString()) as { alerts: readonly Page[] };
    for (const { status, labels } of alerts) this.pages.push({ way, atMs: Date.now(), status, labels });
    response.writeHead(200).end();
  }
}
