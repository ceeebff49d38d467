import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { launchTandem, type TandemPeer, tempDir, type TempDir, until, untilPasses } from '@tandem/testing';

import { write } from '../../harness/load/write-request.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { dedupStatus, metric, readiness } from '../../harness/stage/tandem-api.ts';

const CLUSTERS = ['c0', 'c1', 'c2', 'c3', 'c4', 'c5'];
/** Loaded before Tandem, this ends every thread at a signal. */
const SABOTEUR = `process.on('worker', (worker) => process.on('SIGUSR2', () => worker.terminate()));`;

let dir: TempDir;
let store: Recorder;
let tandem: TandemPeer;
let sentMs: number[];

function configOf(threads: number, target = store, more = ''): string {
  return `
process: { threads: ${threads} }
stream: { partitions: 4 }
forward: { targets: [{ name: store, url: "${target.url}/api/v1/write", basic_auth: { username: ann, password: hunter2 } }] }
${more}`;
}

async function start(threads: number): Promise<void> {
  writeFileSync(join(dir.path, 'saboteur.cjs'), SABOTEUR);
  const env = { NODE_OPTIONS: `--require=${join(dir.path, 'saboteur.cjs')}`, TANDEM_PROCESS_THREADS: undefined };
  tandem = await launchTandem({ command: 'up', dir: dir.path, config: configOf(threads), env });
}

function reload(config: string): void {
  writeFileSync(join(dir.path, 'up.yaml'), config);
  tandem.process.signal('SIGHUP');
}

/** Both replicas of every cluster send one more sample. */
async function scrape(): Promise<void> {
  const timestampsMs = [(sentMs.at(-1) ?? Date.now() - 600_000) + 1000];
  const firstValue = sentMs.push(...timestampsMs);
  for (const replica of ['a', 'b']) {
    const writes = CLUSTERS.map((cluster) =>
      write(tandem.url, { metric: 'm', cluster, replica, timestampsMs, firstValue }),
    );
    expect((await Promise.all(writes)).map(({ status }) => status)).toEqual(CLUSTERS.map(() => 204));
  }
}

function storedMs(cluster: string, target = store): number[] {
  return [...target.samples(cluster).values()].flat().map(({ timestampMs }) => timestampMs);
}

async function expectOneInstance(threads: number): Promise<void> {
  await untilPasses('the process to show all its threads as one', async () => {
    const { partitions, clusters, degraded } = await dedupStatus(tandem.url);
    expect({
      stored: CLUSTERS.map((cluster) => storedMs(cluster)),
      partitions: partitions.map(({ partition }) => partition),
      clusters: clusters.map(({ cluster }) => cluster).sort(),
      degraded,
      threads: await metric(tandem.url, 'tandem_threads'),
      claims: await metric(tandem.url, 'tandem_forward_claimed_partitions'),
      series: await metric(tandem.url, 'tandem_dedup_series'),
      forwarded: await metric(tandem.url, 'tandem_forward_samples_total'),
      ready: (await readiness(tandem.url)).status,
    }).toEqual({
      stored: CLUSTERS.map(() => sentMs),
      partitions: [0, 1, 2, 3],
      clusters: CLUSTERS,
      degraded: [],
      threads,
      claims: 4,
      series: CLUSTERS.length,
      forwarded: sentMs.length * CLUSTERS.length,
      ready: 200,
    });
  });
}

beforeEach(async () => {
  dir = tempDir('threads');
  store = await new Recorder().start();
  sentMs = [];
});

afterEach(async () => {
  await tandem.stop();
  await store.stop();
  await dir.remove();
});

test('while threads come and go, the store gets every sample once and no counter falls', async () => {
  await start(1);
  for (const threads of [3, 1]) {
    reload(configOf(threads));
    await untilPasses(`${threads} threads`, async () => {
      if (sentMs.length < 250) await scrape();
      expect(await metric(tandem.url, 'tandem_threads')).toBe(threads);
    });
    await scrape();
    await expectOneInstance(threads);
  }
  expect(tandem.process.output.text).not.toMatch(/level=error|hunter2/u);
  expect(await tandem.stop()).toEqual({ code: 0, signal: null });
});

test('a reload reaches the threads', async () => {
  const other = await new Recorder().start();
  try {
    await start(2);
    await scrape();
    await expectOneInstance(2);
    reload(configOf(2, other, 'dedup: { failover_timeout: 77s }'));
    await untilPasses('the new target and timeout', async () => {
      if (sentMs.length < 500) await scrape();
      expect(storedMs('c0', other)).not.toEqual([]);
      expect(await metric(tandem.url, 'tandem_dedup_failover_timeout_seconds', { cluster: 'c0' })).toBe(77);
      expect((await dedupStatus(tandem.url)).degraded).toEqual([]);
    });
  } finally {
    await other.stop();
  }
});

test('when a thread dies the process says so and starts another, and neither that nor kill -9 loses a sample', async () => {
  await start(3);
  await scrape();
  tandem.process.signal('SIGUSR2');
  await untilPasses('both threads to be replaced', async () => {
    expect(await metric(tandem.url, 'tandem_task_failures_total', { task: 'thread of samples' })).toBe(2);
  });
  await scrape();
  await until(() => CLUSTERS.every((cluster) => storedMs(cluster).at(-1) === sentMs.at(-1)), { what: 'new samples' });
  expect(tandem.process.output.text).toMatch(/cannot deduplicate or forward: thread \d has failed/u);
  await scrape();
  await tandem.process.kill();
  await tandem.process.restart();
  await scrape();
  const stored = (): number[][] => CLUSTERS.map((cluster) => [...new Set(storedMs(cluster))]);
  await until(() => stored().every((timesMs) => timesMs.at(-1) === sentMs.at(-1)), { what: 'the last samples' });
  expect(stored()).toEqual(CLUSTERS.map(() => sentMs));
});
