import { delay, launchAlerts, type TandemPeer, until, type Webhook } from '@tandem/testing';

import type { Recorder } from '../../harness/servers/recorder.ts';
import { deliveredMs, rollupsIn, Scrapes, WATERMARK_DELAY_MS } from './scrapes.ts';
import { alertmanagerConfig, type Site, untilFlushed } from './site.ts';

// Both builds must hold one of two partitions, so neither may have a second thread.
delete process.env['TANDEM_PROCESS_THREADS'];

/** The order of docs/run/upgrading.md. */
export const ORDER = ['forward', 'rollup', 'dedup', 'ingest', 'alerts'] as const;

type Service = (typeof ORDER)[number];
type Running = Pick<TandemPeer, 'url' | 'process'>;

/** One process per service, under steady load. */
export class Rollout {
  /** They start in the past, so that the first roll-up is due at once. */
  readonly scrapes = new Scrapes(Date.now() - WATERMARK_DELAY_MS);
  readonly problems: string[] = [];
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

  async start(service: Service, script?: string): Promise<Running> {
    const started = await (service === 'alerts' ? this.#startAlerts(script) : this.#site.launch(service, script));
    this.#running.set(service, [...(this.#running.get(service) ?? []), started]);
    return started;
  }

  /** Starts the other build beside the running one, lets both work, and stops the earlier one. */
  async replace(service: Service, script?: string): Promise<void> {
    const repeats = this.#store.disorder.length;
    const started = await this.sendDuring(this.start(service, script));
    await this.sendDuring(service === 'alerts' ? untilFlushed(started.url) : untilWorking(service, started.url));
    if (service !== 'alerts') await this.flow();
    const leaving = this.#running.get(service)?.shift();
    const exit = leaving && (await this.sendDuring(leaving.process.stop()));
    if (exit?.code !== 0) this.problems.push(`${service} stopped with ${JSON.stringify(exit)}`);
    // No sample passes through alerts.
    if (service !== 'alerts') await this.flow();
    await this.scrapes.untilDelivered(this.#store);
    // Whether forward may repeat a sample depends on the old build, so the judge decides that at the end.
    if (service === 'forward') return;
    this.problems.push(...this.#store.disorder.slice(repeats).map((sample) => `${service} repeated ${sample}`));
  }

  /** Stops forward first and sends some more, so that the log holds undelivered samples. */
  async stopAll(): Promise<void> {
    for (const service of ORDER) {
      for (const { process } of this.#running.get(service)?.splice(0) ?? []) {
        const exit = await process.stop();
        if (exit.code !== 0) this.problems.push(`${service} stopped with ${JSON.stringify(exit)}`);
      }
      if (service === 'forward' || service === 'dedup') await this.scrapes.send(this.url('ingest'));
    }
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

  async #startAlerts(script: string | undefined): Promise<Running> {
    const peer = await launchAlerts({
      script,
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
