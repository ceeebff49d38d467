// The senders, the store and the pager of the soak, and the books that they keep.
import { Agent, type IncomingMessage, request, type ServerResponse } from 'node:http';

import { compress, encode, REQUEST_HEADERS } from '@tandem/remote-write';

import { decodeBody } from '../../harness/data/decode-body.ts';
import { LoopbackServer, readBody } from '../../harness/servers/loopback-server.ts';
import { BACKLOG_MS, DAY_MS, type Period, SCRAPE_MS } from './plan.ts';
import { HOME, type Scrape } from './world.ts';

/** All times are ms since the start. */
export interface Books {
  /** Samples that Tandem has acknowledged to at least one replica. */
  readonly acknowledged: number;
  /** Those of them that the store never got. */
  readonly missing: readonly string[];
  /** Samples that the store got from both replicas, or that nobody sent. */
  readonly surplus: readonly string[];
  /** From the first refused write to the last. */
  readonly refusing: Period | undefined;
  readonly scrapesGivenUp: number;
  /** The results of a long window that counts `up`, beside the store's own count. */
  readonly windows: readonly { readonly atMs: number; readonly result: number; readonly stored: number }[];
  /** Each as `alertname instance status`. */
  readonly pages: readonly string[];
}

/** A sample has the same name from both replicas. */
function nameOf({ __name__, cluster, instance }: Readonly<Record<string, string>>, timeMs: number): string {
  return `${cluster} ${instance} ${__name__} ${Math.floor(timeMs / SCRAPE_MS)}`;
}

export class Outside extends LoopbackServer {
  isStoreAway = false;
  /** It rises with every request and answer. The clock waits while it does. */
  events = 0;
  readonly #startMs: number;
  readonly #agent = new Agent({ keepAlive: true });
  readonly #backlogs = new Map<string, { readonly scrapes: Scrape[]; isSending: boolean }>();
  readonly #acknowledged = new Set<string>();
  readonly #stored = new Map<string, number>();
  readonly #doubled: string[] = [];
  readonly #upMs: number[] = [];
  readonly #results = new Map<number, number>();
  readonly #pages = new Set<string>();
  #refusing: Period | undefined;
  #scrapesGivenUp = 0;

  /** @param startMs Unix ms */
  constructor(startMs: number) {
    super();
    this.#startMs = startMs;
  }

  override async stop(): Promise<void> {
    this.#agent.destroy();
    await super.stop();
  }

  /** Resolves to the status and the text of the answer. The status is 0 if there is none. */
  ask(url: string, body?: Uint8Array | string, headers = {}): Promise<readonly [status: number, text: string]> {
    this.events++;
    return new Promise<readonly [number, string]>((resolve) => {
      const options = { method: body === undefined ? 'GET' : 'POST', headers, agent: this.#agent };
      const fail = (error: unknown): void => resolve([0, String(error)]);
      request(url, options, (answer) => {
        readBody(answer).then((text) => resolve([answer.statusCode ?? 0, text.toString()]), fail);
      })
        .on('error', fail)
        .end(body);
    }).finally(() => this.events++);
  }

  /** Queues new scrapes, and has each replica send its queue in order until it is refused. */
  send(tandemUrl: string, scrapes: readonly Scrape[], nowMs: number): void {
    for (const scrape of scrapes) {
      const sender = `${scrape.tenant}/${scrape.replica}`;
      const backlog = this.#backlogs.get(sender) ?? { scrapes: [], isSending: false };
      this.#backlogs.set(sender, backlog);
      backlog.scrapes.push(scrape);
    }
    for (const [sender, backlog] of this.#backlogs) {
      if (backlog.isSending) continue;
      for (; (backlog.scrapes[0]?.timeMs ?? nowMs) < nowMs - BACKLOG_MS; backlog.scrapes.shift())
        this.#scrapesGivenUp++;
      if (backlog.scrapes.length === 0) this.#backlogs.delete(sender);
      backlog.isSending = true;
      void this.#drain(tandemUrl, backlog.scrapes, nowMs).then(() => (backlog.isSending = false));
    }
  }

  books(): Books {
    const stored = (atMs: number): number => this.#upMs.filter((ms) => ms > atMs - DAY_MS && ms <= atMs).length;
    return {
      acknowledged: this.#acknowledged.size,
      missing: [...this.#acknowledged].filter((name) => !this.#stored.has(name)),
      surplus: [...this.#doubled, ...[...this.#stored.keys()].filter((name) => !this.#acknowledged.has(name))],
      refusing: this.#refusing,
      scrapesGivenUp: this.#scrapesGivenUp,
      windows: [...this.#results].map(([atMs, result]) => ({ atMs, result, stored: stored(atMs) })),
      pages: [...this.#pages],
    };
  }

  protected async handle(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    this.events++;
    const body = await readBody(incoming);
    if (incoming.url === '/pager') this.#page(body);
    else if (this.isStoreAway) response.statusCode = 503;
    else this.#store(body);
    response.end();
    this.events++;
  }

  async #drain(tandemUrl: string, scrapes: Scrape[], nowMs: number): Promise<void> {
    for (let scrape = scrapes[0]; scrape !== undefined; scrapes.shift(), scrape = scrapes[0]) {
      const headers = { ...REQUEST_HEADERS.v1, 'x-scope-orgid': scrape.tenant };
      const [status] = await this.ask(`${tandemUrl}/api/v1/write`, compress(encode('v1', scrape.series)), headers);
      if (status !== 204) {
        if (status !== 0) this.#refusing = { fromMs: this.#refusing?.fromMs ?? nowMs, toMs: nowMs };
        return;
      }
      for (const { labels, samples } of scrape.series) {
        const named = Object.fromEntries(labels.map(({ name, value }) => [name, value]));
        if (samples[0]?.stale !== true) this.#acknowledged.add(nameOf(named, scrape.timeMs));
      }
    }
  }

  #store(body: Uint8Array): void {
    for (const { labels, samples } of decodeBody('v1', body)) {
      const { __name__: metric = '', cluster } = labels;
      for (const { timestampMs, value } of samples.filter(({ stale }) => !stale)) {
        const timeMs = timestampMs - this.#startMs;
        if (metric === 'scrapes:count' && cluster === HOME) this.#results.set(timeMs, value);
        if (metric.includes(':') || metric.startsWith('ALERTS')) continue;
        const name = nameOf(labels, timeMs);
        const beforeMs = this.#stored.get(name);
        this.#stored.set(name, timeMs);
        if (beforeMs !== undefined && beforeMs !== timeMs) this.#doubled.push(name);
        if (beforeMs === undefined && metric === 'up' && cluster === HOME) this.#upMs.push(timeMs);
      }
    }
  }

  #page(body: Buffer): void {
    const { alerts } = JSON.parse(body.toString()) as { alerts: { status: string; labels: Record<string, string> }[] };
    for (const { status, labels } of alerts) {
      if (labels['cluster'] === HOME) this.#pages.add(`${labels['alertname']} ${labels['instance']} ${status}`);
    }
  }
}
