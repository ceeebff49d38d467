import type { IncomingMessage, ServerResponse } from 'node:http';

import { decodeBody, inflateBody } from '../../harness/data/decode-body.ts';
import { LoopbackServer, readBody } from '../../harness/servers/loopback-server.ts';
import { GROWN_LABEL, LOUD } from './plan.ts';
import type { LabelSet } from './series.ts';

export interface StoredSample {
  readonly timestampMs: number;
  readonly value: number;
  readonly arrivalMs: number;
}

export interface StoredSeries {
  readonly tenant: string;
  readonly labels: LabelSet;
  readonly samples: StoredSample[];
}

export interface ProbePage {
  readonly tenant: string;
  /** The time of the first sample that shows the failure. */
  readonly timestampMs: number;
  readonly arrivalMs: number;
}

/** The store and the pager. To stay cheap, it passes over the loud tenant's requests that have an id. */
export class Destination extends LoopbackServer {
  readonly series = new Map<string, StoredSeries>();
  readonly pages: ProbePage[] = [];
  /** The time of each tenant's newest `up`, and of the cause of its newest page. */
  readonly newestMs = new Map<string, number>();

  protected async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = await readBody(request);
    if (request.url === '/pages') this.#page(body);
    else this.#store(String(request.headers['x-scope-orgid']), body);
    response.writeHead(204).end();
  }

  #page(body: Buffer): void {
    const { alerts } = JSON.parse(body.toString()) as { alerts: readonly { labels: LabelSet }[] };
    for (const { labels } of alerts) {
      if (labels['alertname'] !== 'ProbeFailed') continue;
      const tenant = labels['tandem_tenant'] ?? '';
      this.newestMs.set(`page of ${tenant}`, Number(labels['since']));
      this.pages.push({ tenant, timestampMs: Number(labels['since']), arrivalMs: Date.now() });
    }
  }

  #store(tenant: string, body: Buffer): void {
    const { buffer, byteOffset, byteLength } = inflateBody(body);
    if (tenant === LOUD && Buffer.from(buffer, byteOffset, byteLength).includes(GROWN_LABEL)) return;
    const arrivalMs = Date.now();
    for (const { labels, samples } of decodeBody('v1', body)) {
      if (labels['__name__'] === 'up') this.newestMs.set(tenant, samples.at(-1)?.timestampMs ?? 0);
      const key = JSON.stringify([tenant, labels]);
      const series = this.series.get(key) ?? { tenant, labels, samples: [] };
      this.series.set(key, series);
      for (const { timestampMs, value } of samples) series.samples.push({ timestampMs, value, arrivalMs });
    }
  }
}
