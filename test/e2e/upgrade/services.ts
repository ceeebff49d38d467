import { delay, type Exit, launchAlerts, type TandemPeer, until, type Webhook } from '@tandem/testing';

import type { Recorder } from '../../harness/servers/recorder.ts';
import { deliveredMs, rollupsIn, Scrapes, WATERMARK_DELAY_MS } from './scrapes.ts';
import { alertmanagerConfig, type Site, untilFlushed } from './site.ts';

// The old and the new instance must each hold one of two partitions, so neither may have a second thread.
delete process.env['TANDEM_PROCESS_THREADS'];

/** The order of docs/run/upgrading.md. */
export const ORDER = ['forward', 'rollup', 'dedup', 'ingest', 'alerts'] as const;

type Service = (typeof ORDER)[number];
type Running = Pick<TandemPeer, 'url' | 'process'>;

/** One process per service, under steady load. */
export class Services {
  /** They start in the past, so that the first roll-up is due at once. */
  readonly scrapes = new Scrapes(Date.now() - WATERMARK_DELAY_MS);
  readonly #running = new Map<Service, Running[]>();
  readonly #site: Site;
  readonly #store: Recorder;
  readonly #webhook: Webhook;
  #starts = 0;

  constructor(site: Site, store: Recorder, webhook: Webhook) {
    this.#site = site;
    this.#store = store;
    this.#webhook = webhook;
  }

  /** A service's processes take turns, as they do behind a load balancer. */
  url(service: Service): string {
    const running = this.#running.get(service) ?? [];
    return running[this.scrapes.count % running.length]?.url ?? '';
  }

  async start(service: Service): Promise<Running> {
    const started = await (service === 'alerts' ? this.#startAlerts() : this.#site.launch(service));
    this.#running.set(service, [...(this.#running.get(service) ?? []), started]);
    return started;
  }

  /** Starts a second instance, lets both work, and stops the first. Returns how that one ended. */
  async replace(service: Service): Promise<Exit | undefined> {
    const started = await this.sendDuring(this.start(service));
    await this.sendDuring(service === 'alerts' ? untilFlushed(started.url) : untilWorking(service, started.url));
    // No sample passes through alerts.
    if (service !== 'alerts') await this.flow();
    const leaving = this.#running.get(service)?.shift();
    const exit = leaving && (await this.sendDuring(leaving.process.stop()));
    if (service !== 'alerts') await this.flow();
    return exit;
  }

  /** Sends until the store has a scrape that had not been sent, and a roll-up that had not been due. */
  flow(): Promise<void> {
    return this.flowPast(this.scrapes.newestMs - WATERMARK_DELAY_MS);
  }

  /** Sends until the store has a scrape that had not been sent, and a roll-up that is later than a time. */
  async flowPast(rollupMs: number): Promise<void> {
    const { newestMs } = this.scrapes;
    const isPast = (): boolean =>
      deliveredMs(this.#store) > newestMs && rollupsIn(this.#store).some(({ timestampMs }) => timestampMs > rollupMs);
    await this.sendDuring(until(isPast, { what: 'a new scrape and a new roll-up', intervalMs: 50 }));
  }

  /** Sends each scrape when it is due, until the work has ended. */
  async sendDuring<T>(work: Promise<T>): Promise<T> {
    const ended = Promise.allSettled([work]);
    while (!(await Promise.race([ended, delay(this.scrapes.pauseMs).then(() => false)])))
      await this.scrapes.send(this.url('ingest'));
    return work;
  }

  async #startAlerts(): Promise<Running> {
    const peer = await launchAlerts({
      name: `alerts-${this.#starts++}`,
      dir: this.#site.dir,
      config: alertmanagerConfig(this.#webhook),
      flags: ['--tandem.config-file=tandem.yaml', '--cluster.peer-timeout=1s'],
    });
    this.#site.own(peer.process);
    return peer;
  }
}

/** Waits until ingest has taken a request, or another service holds a partition. */
async function untilWorking(service: Service, url: string): Promise<void> {
  const sign = service === 'ingest' ? /^tandem_ingest_requests_total\S* [1-9]/m : /^tandem_\w+_lag_records\{/m;
  await until(async () => sign.test(await (await fetch(`${url}/metrics`)).text()), {
    what: `the new ${service} to share the work`,
    intervalMs: 250,
  });
}
