import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { expect } from '@jest/globals';
import { acquireBinary, DOCKER_COMPOSE, httpOk, ROOT, until, untilPasses } from '@tandem/testing';

import { exportSeries, getJson, queryMatrix } from '../../harness/stage/query.ts';
import { clusterStatus, untilElected, untilSeen } from '../../harness/stage/tandem-api.ts';
import { outputOf } from './output-of.ts';

export const CLUSTER = 'example';
export const SCRAPE_INTERVAL_MS = 5000;
export const REPLICA_URLS = { a: 'http://127.0.0.1:9090', b: 'http://127.0.0.1:9091' } as const;
const STORE_URL = 'http://127.0.0.1:8428';

export type Replica = keyof typeof REPLICA_URLS;

/** One of the folders in `deploy/compose`, as it is. */
export class ComposeStack {
  readonly #folder: string;

  constructor(name: 'small' | 'full') {
    this.#folder = join(ROOT, 'deploy/compose', name);
  }

  /** @throws {Error} with Compose's output, if it fails */
  async compose(...args: readonly string[]): Promise<string> {
    return outputOf([await acquireBinary(DOCKER_COMPOSE), ...args], { cwd: this.#folder });
  }

  /** The lane has built the image, since there is no network here. */
  async up(): Promise<void> {
    try {
      await this.compose('up', '--detach', '--no-build');
    } catch (cause) {
      throw new Error(`${String(cause)}\n${await this.compose('logs', '--tail=15')}`, { cause });
    }
  }

  /** For a service without `stop_grace_period`, which Docker gives 10 s and Podman 4.3 none. */
  async stop(service: string): Promise<void> {
    await this.compose('stop', '--timeout=10', service);
  }

  /** The links in the README's table of addresses. */
  async addresses(): Promise<string[]> {
    const readme = await readFile(join(this.#folder, 'README.md'), 'utf8');
    return readme.match(/(?<=<)http:\/\/localhost:[^>]+/g) ?? [];
  }
}

/** Grafana is not run, and a Prometheus that was built from its Go module has no pages. */
export async function expectAddressesAnswer(stack: ComposeStack): Promise<void> {
  const addresses = await stack.addresses();
  expect(addresses.length).toBeGreaterThan(3);
  for (const address of addresses) {
    const url = address.replace(/:3000\/.*/, ':3000/').replace(/:909[01]$/, '$&/-/ready');
    await until(() => httpOk(url), { what: `${url} to answer` });
  }
}

/** Waits until the store has one series of `up` for each Tandem process, and each has been scraped with success. */
export async function expectOneCopy(processes: number): Promise<void> {
  await untilPasses('one copy of what the pair scrapes', async () => {
    const series = await exportSeries(STORE_URL, 'up{job="tandem"}');
    expect(
      series.map(({ metric, values }) => [metric['prometheus'], metric['prometheus_replica'], values.includes(1)]),
    ).toEqual(Array.from({ length: processes }, () => [CLUSTER, undefined, true]));
  });
}

export async function expectRollUp(): Promise<void> {
  await untilPasses('the roll-up in the store', async () => {
    expect(await exportSeries(STORE_URL, 'job:up:sum')).not.toEqual([]);
  });
}

export interface Failover {
  readonly survivor: Replica;
  readonly stoppedMs: number;
}

/** Stops the elected replica, once the other one scrapes the instance and sends too. */
export async function stopElected(stack: ComposeStack, dedupUrl: string, instance: string): Promise<Failover> {
  const elected = await until(async () => (await clusterStatus(dedupUrl, CLUSTER))?.elected?.replica, {
    what: 'an elected replica',
  });
  const survivor = elected === 'a' ? 'b' : 'a';
  await until(async () => (await scrapeTimes(survivor, instance)).length > 0, { what: 'a scrape of the standby' });
  await untilSeen(dedupUrl, CLUSTER, survivor);
  await stack.stop(`prometheus-${elected}`);
  return { survivor, stoppedMs: Date.now() };
}

/** A failover takes 30 s, so one that lost samples would leave a gap of six intervals. */
export async function expectTakeover({ survivor }: Failover, dedupUrl: string, instance: string): Promise<void> {
  await untilElected(dedupUrl, CLUSTER, survivor);
  const electedMs = Date.now();
  await untilPasses('the series to go on without a gap', async () => {
    const times = await storedTimes(instance);
    expect(times.at(-1)).toBeGreaterThan(electedMs - SCRAPE_INTERVAL_MS);
    const gapsMs = times.slice(1).map((time, index) => time - (times[index] ?? time));
    expect(Math.max(...gapsMs)).toBeLessThan(3 * SCRAPE_INTERVAL_MS);
  });
}

/** The times at which a replica has scraped an instance. */
export async function scrapeTimes(replica: Replica, instance: string): Promise<number[]> {
  const series = await queryMatrix(REPLICA_URLS[replica], `up{instance="${instance}"}[1h]`);
  return series.flatMap(({ values }) => values.map(([seconds]) => Math.round(seconds * 1000)));
}

/** The times of that instance's `up` in the store, where it must be one series. */
export async function storedTimes(instance: string): Promise<readonly number[]> {
  await httpOk(`${STORE_URL}/internal/force_flush`);
  const series = await exportSeries(STORE_URL, `up{instance="${instance}"}`);
  expect(new Set(series.map(({ metric }) => JSON.stringify(metric))).size).toBe(1);
  return series.flatMap(({ timestamps }) => timestamps).toSorted((one, other) => one - other);
}

export async function post(url: string, body: unknown): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) });
  expect({ status: response.status, text: await response.text() }).toMatchObject({ status: 200 });
}

/** Posts the same alert as each replica would, and expects one alert at every instance that the replicas notify. */
export async function expectOneAlert(
  urls: Readonly<Record<Replica, string>>,
  notified: readonly string[],
): Promise<void> {
  await untilPasses('Prometheus to know where alerts go', async () => {
    const known = JSON.stringify(await getJson(`${REPLICA_URLS.a}/api/v1/alertmanagers`));
    for (const address of notified) expect(known).toContain(`http://${address}/api/v2/alerts`);
  });
  const endsAt = new Date(Date.now() + 3_600_000).toISOString();
  for (const [replica, url] of Object.entries(urls)) {
    const labels = { alertname: 'Example', prometheus: CLUSTER, prometheus_replica: replica };
    await post(`${url}/api/v2/alerts`, [{ labels, annotations: { replica }, endsAt }]);
  }
  await untilPasses('one alert', async () => {
    for (const url of Object.values(urls)) {
      expect(await getJson(`${url}/api/v2/alerts?filter=alertname=Example`)).toMatchObject([
        { annotations: { replica: 'b' } },
      ]);
    }
  });
}
