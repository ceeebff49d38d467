import { afterAll, expect, test } from '@jest/globals';
import { runTandem, until } from '@tandem/testing';

import type { Sample, Samples } from '../../harness/data/samples.ts';
import { compare, NO_DIFFERENCE } from '../../harness/judge/compare.ts';
import { SteadySender } from '../../harness/load/steady-sender.ts';
import type { Recorder } from '../../harness/servers/recorder.ts';
import { clusterStatus } from '../../harness/stage/tandem-api.ts';

export interface GrowStage {
  readonly ingestUrl: string;
  readonly dedupUrl: string;
  /** The configuration file and working directory for `tandem topics`. */
  readonly configFile: string;
  readonly folder: string;
  readonly target: Recorder;
}

const CLUSTERS = ['c0', 'c1', 'c2', 'c3', 'c4', 'c5', 'c6', 'c7'];
/** This cluster's elected replica stops for good before repartitioning. */
const FAILING = 'bereft';
/** This cluster resends all its requests after repartitioning. */
const RESENDING = 'echo';
const INTERVAL_MS = 250;
const SERIES = '{"__name__":"steady"}';

/** Declares the tests that grow a log to a number of partitions under load. */
export function describeGrowth(partitions: number, stage: () => GrowStage): void {
  const senders = new Map<string, SteadySender>();
  afterAll(() => {
    for (const sender of senders.values()) sender.abandon();
  });
  const start = (cluster: string, replica: string): SteadySender => {
    const sender = new SteadySender({ url: stage().ingestUrl, cluster, replica, intervalMs: INTERVAL_MS }).start();
    senders.set(`${cluster} ${replica}`, sender);
    return sender;
  };
  const sent = (cluster: string, replica: string): readonly Sample[] =>
    senders.get(`${cluster} ${replica}`)?.sent ?? [];
  const arrived = (cluster: string): readonly Sample[] => stage().target.samples(cluster).get(SERIES) ?? [];
  /** Everything that arrived, without the series that rules have recorded meanwhile. */
  const unrecorded = (cluster: string): Samples =>
    new Map([...stage().target.samples(cluster)].filter(([series]) => !series.includes('"steady:')));
  const elected = async (cluster: string): Promise<string | undefined> => {
    const status = await clusterStatus(stage().dedupUrl, cluster);
    return status?.elected === undefined ? undefined : `${status.elected.replica} ${status.epoch}`;
  };

  test('every sample of the elected replica comes out once and in order while partitions are added', async () => {
    for (const cluster of [...CLUSTERS, FAILING]) {
      start(cluster, 'a');
      await until(async () => (await elected(cluster)) === 'a 1', { what: `${cluster} to be elected` });
      start(cluster, 'b');
    }
    await until(() => arrived(FAILING).length > 10, { what: 'samples at the target' });
    await senders.get(`${FAILING} a`)?.stop();
    start(RESENDING, 'a');
    await until(() => arrived(RESENDING).length > 10, { what: 'samples to be repeated' });
    await senders.get(`${RESENDING} a`)?.stop();
    const { configFile, folder } = stage();
    const grown = await runTandem(['topics', 'grow', `--to=${partitions}`, `--config.file=${configFile}`], {
      cwd: folder,
    });
    expect(grown.output).toContain(`there are ${partitions} partitions`);
    expect(grown.exit.code).toBe(0);
    const counts = CLUSTERS.map((cluster) => arrived(cluster).length);
    await until(() => CLUSTERS.every((cluster, index) => arrived(cluster).length > (counts[index] ?? 0) + 10), {
      what: 'samples of all clusters after repartitioning',
    });
    // The sender acts as if all responses had been lost.
    await senders.get(`${RESENDING} a`)?.repeat();
    senders.get(`${RESENDING} a`)?.start();
    await until(async () => (await elected(FAILING)) === 'b 2', { what: 'the failover' });
    await Promise.all([...senders.values()].map((sender) => sender.stop()));
    for (const cluster of [...CLUSTERS, RESENDING]) {
      await until(() => arrived(cluster).at(-1)?.timestampMs === sent(cluster, 'a').at(-1)?.timestampMs, {
        what: `the last sample of ${cluster}`,
      });
      expect(await elected(cluster)).toBe('a 1');
      expect(compare(unrecorded(cluster), new Map([[SERIES, sent(cluster, 'a')]]))).toEqual(NO_DIFFERENCE);
    }
    expect([...senders.values()].some(({ refusals }) => refusals > 0)).toBe(true);
    expect(stage().target.disorder).toEqual([]);
  });

  test('a later failover catches up on samples that the standby sent before repartitioning', async () => {
    await until(() => arrived(FAILING).at(-1)?.timestampMs === sent(FAILING, 'b').at(-1)?.timestampMs, {
      what: 'the last sample of the successor',
      detail: () => JSON.stringify({ arrived: arrived(FAILING).slice(-5), sent: sent(FAILING, 'b').slice(-5) }),
    });
    const ofA = sent(FAILING, 'a');
    const lastOfA = ofA.at(-1)?.timestampMs ?? 0;
    const next = sent(FAILING, 'b').filter(({ timestampMs }) => timestampMs > lastOfA + INTERVAL_MS);
    const times = new Set(arrived(FAILING).map(({ timestampMs }) => timestampMs));
    expect([...ofA, ...next].filter(({ timestampMs }) => !times.has(timestampMs))).toEqual([]);
    expect(times.size).toBe(arrived(FAILING).length);
  });
}
