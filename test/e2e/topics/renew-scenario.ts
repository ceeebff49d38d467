import { readFile, writeFile } from 'node:fs/promises';

import { afterAll, expect, test } from '@jest/globals';
import { runTandem, until } from '@tandem/testing';

import type { Sample } from '../../harness/data/samples.ts';
import { compare, NO_DIFFERENCE } from '../../harness/judge/compare.ts';
import { SteadySender } from '../../harness/load/steady-sender.ts';
import { clusterStatus } from '../../harness/stage/tandem-api.ts';
import type { GrowStage } from './grow-scenario.ts';

const SERIES = 12;
const INTERVAL_MS = 250;
/** Each of these has a single target, which is divided by series at first. */
const ONE_TARGET = ['echo', 'bereft'];
const spread = (shards: Readonly<Record<string, number>>, by = 'target'): string =>
  Object.entries(shards)
    .map(([cluster, count]) => `{ cluster: ${cluster}, shards: ${count}, by: ${by} }`)
    .join(', ');
/** The initial `stream.spread`. */
export const SPREAD_BEFORE = `${spread({ big: 2, less: 4 })}, ${spread({ echo: 2, bereft: 4 }, 'series')}`;
const SPREAD_AFTER = spread({ big: 4, echo: 4, bereft: 4, more: 4 });

interface RenewStage extends GrowStage {
  /** The files in which `stream.spread` is changed. */
  readonly configFiles: readonly string[];
}

/** Declares the tests that change the shards under load. */
export function describeRenewal(stage: () => RenewStage): void {
  const senders = new Map<string, SteadySender>();
  afterAll(() => {
    for (const sender of senders.values()) sender.abandon();
  });
  const elected = async (cluster: string): Promise<string | undefined> => {
    const status = await clusterStatus(stage().dedupUrl, cluster);
    return status?.elected && `${status.elected.replica} ${status.epoch} ${status.shards ?? 1}`;
  };
  const start = (cluster: string, replica: string): void => {
    const options = { url: stage().ingestUrl, cluster, replica, intervalMs: INTERVAL_MS, series: SERIES };
    const labels = ONE_TARGET.includes(cluster) ? { instance: 'host', job: 'node' } : {};
    senders.set(`${cluster} ${replica}`, new SteadySender({ ...options, labels }).start());
  };
  const sent = (cluster: string, replica: string): readonly Sample[] =>
    senders.get(`${cluster} ${replica}`)?.sent ?? [];
  const arrived = (cluster: string): readonly (readonly Sample[])[] => [...stage().target.samples(cluster).values()];
  const oldestEnd = (cluster: string): number =>
    arrived(cluster).length < SERIES ? 0 : Math.min(...arrived(cluster).map((list) => list.at(-1)?.timestampMs ?? 0));

  test('clusters keep their elected replica, and resent requests are still dropped', async () => {
    for (const cluster of ['big', 'bereft', 'more', 'less']) {
      start(cluster, 'a');
      await until(async () => (await elected(cluster))?.startsWith('a 1'), { what: cluster });
      start(cluster, 'b');
    }
    await until(() => oldestEnd('bereft') > 0, { what: 'all series' });
    await senders.get('bereft a')?.stop();
    start('echo', 'a');
    await until(() => oldestEnd('echo') > 0, { what: 'samples to be repeated' });
    await senders.get('echo a')?.stop();
    for (const file of stage().configFiles) {
      await writeFile(file, (await readFile(file, 'utf8')).replace(SPREAD_BEFORE, SPREAD_AFTER));
    }
    const { folder, configFile } = stage();
    const renewed = await runTandem(['topics', 'renew', `--config.file=${configFile}`], { cwd: folder });
    expect(renewed).toMatchObject({ exit: { code: 0 } });
    const renewedMs = Date.now();
    await until(() => ['big', 'more', 'less'].every((cluster) => oldestEnd(cluster) > renewedMs + 2000), {
      what: 'samples of all series after resharding',
    });
    expect(await Promise.all(['big', 'more', 'less'].map(elected))).toEqual(['a 1 4', 'a 1 4', 'a 1 1']);
    // The sender acts as if all responses had been lost.
    await senders.get('echo a')?.repeat();
    senders.get('echo a')?.start();
    await until(async () => (await elected('bereft')) === 'b 2 4', { what: 'the failover' });
    await Promise.all([...senders.values()].map((sender) => sender.stop()));
    for (const cluster of ['big', 'echo', 'more', 'less']) {
      const last = sent(cluster, 'a').at(-1)?.timestampMs;
      await until(() => oldestEnd(cluster) === last, { what: 'the last samples' });
      const expected = new Map(
        Array.from(stage().target.samples(cluster).keys(), (series) => [series, sent(cluster, 'a')]),
      );
      expect(compare(stage().target.samples(cluster), expected)).toEqual(NO_DIFFERENCE);
    }
    expect(stage().target.disorder).toEqual([]);
  });

  test('a later failover catches up on samples that the standby sent before resharding', async () => {
    await until(() => oldestEnd('bereft') === sent('bereft', 'b').at(-1)?.timestampMs, { what: 'the last samples' });
    const lastOfA = sent('bereft', 'a').at(-1)?.timestampMs ?? 0;
    const next = sent('bereft', 'b').filter(({ timestampMs }) => timestampMs > lastOfA + INTERVAL_MS);
    for (const list of arrived('bereft')) {
      const times = new Set(list.map(({ timestampMs }) => timestampMs));
      expect([...sent('bereft', 'a'), ...next].filter(({ timestampMs }) => !times.has(timestampMs))).toEqual([]);
    }
  });
}
