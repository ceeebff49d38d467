// Runs the files of docs/rules/federation.md, with other addresses and shorter times.
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';
import {
  launchPrometheus,
  launchTandem,
  prometheus,
  type PrometheusPeer,
  type TandemPeer,
  tempDir,
  until,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';
import { parse } from 'yaml';

import { type Sample, seriesKey } from '../../harness/data/samples.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { STEP_MS, SteppingTargets } from '../../harness/servers/stepping-targets.ts';
import { settleAll } from '../../harness/stage/cleanup.ts';
import { FAST_DISCOVERY, FAST_QUEUE } from '../../harness/stage/prometheus.ts';
import { getJson } from '../../harness/stage/query.ts';
import { clusterStatus, untilElected, untilSeen } from '../../harness/stage/tandem-api.ts';
import { stoppedAfterAll } from '../stopped-after-all.ts';
import { documentedFile } from './documented-file.ts';

const PAGE = 'rules/federation.md';
/** No sample lies on its edge, where Prometheus 2 and 3 differ. */
const WINDOW_MS = 2.5 * STEP_MS;
const FLAGS = [
  `--rollup.evaluation-interval=${STEP_MS}ms`,
  '--dedup.update-timeout=1s',
  '--dedup.update-timeout-jitter=0s',
  '--dedup.failover-timeout=10s',
];
const GLOBAL_SERIES = seriesKey({ __name__: 'job:requests:rate5m', job: 'api' });

const regionalSeries = (region: string): string =>
  seriesKey({ __name__: 'region_job:requests:rate5m', job: 'api', region });

interface Pair {
  readonly a: PrometheusPeer;
  readonly b: PrometheusPeer;
}

const describeWith = await requires(prometheus);

describeWith('worker pairs, a Tandem in each of two regions, and a global Tandem', () => {
  const folder = tempDir('two-tiers');
  const started = stoppedAfterAll();
  started({ stop: () => folder.remove() });

  const launchTier = async (name: string, config: string, rules: string): Promise<TandemPeer> => {
    const dir = join(folder.path, name);
    await mkdir(dir);
    await writeFile(join(dir, 'rules.yml'), rules);
    return started(await launchTandem({ command: 'up', name, dir, config, flags: FLAGS }));
  };
  const launchRegion = async (region: string, global: TandemPeer): Promise<TandemPeer> => {
    const store = started(await new Recorder().start());
    const config = documentedFile(PAGE, 'region/tandem.yaml', {
      'http://store-eu:8428': store.url,
      'http://tandem-global:9460': global.url,
      'cluster=eu': `cluster=${region}`,
    });
    const changes = { 'region: eu': `region: ${region}`, '[5m]': `[${WINDOW_MS}ms]` };
    return launchTier(region, config, documentedFile(PAGE, 'region/rules.yml', changes));
  };
  const launchPair = async (cluster: string, region: TandemPeer, targets: SteppingTargets): Promise<Pair> => {
    const launchWorker = async (replica: string): Promise<PrometheusPeer> => {
      const documented = parse(
        documentedFile(PAGE, 'worker.yml', {
          'eu-1': cluster,
          '__replica__: a': `__replica__: ${replica}`,
          'http://tandem-eu:9460': region.url,
        }),
      ) as { readonly global: object; readonly remote_write: readonly object[] };
      const config = JSON.stringify({
        global: { ...documented.global, scrape_interval: '1s' },
        remote_write: documented.remote_write.map((entry) => ({ ...entry, queue_config: FAST_QUEUE })),
        scrape_configs: [{ job_name: 'api', proxy_url: targets.url, static_configs: [{ targets: [`${cluster}:80`] }] }],
      });
      return started(await launchPrometheus({ name: `${cluster}-${replica}`, config, flags: FAST_DISCOVERY }));
    };
    const [a, b] = await settleAll([launchWorker('a'), launchWorker('b')]);
    await settleAll([untilSeen(region.url, cluster, 'a'), untilSeen(region.url, cluster, 'b')]);
    return { a, b };
  };

  test("give each global sum once and right, through a worker's failover and a region's crash", async () => {
    const targets = started(await new SteppingTargets().start());
    const store = started(await new Recorder().start());
    const config = documentedFile(PAGE, 'global/tandem.yaml', { 'http://store-global:8428': store.url });
    const global = await launchTier('global', config, documentedFile(PAGE, 'global/rules.yml'));
    const [eu, us] = await settleAll([launchRegion('eu', global), launchRegion('us', global)]);
    const [eu1, us1] = await settleAll([launchPair('eu-1', eu, targets), launchPair('us-1', us, targets)]);

    const stored = (series: string): readonly Sample[] => store.samples('').get(series) ?? [];
    const untilStored = async (series: string, timeMs: number): Promise<void> => {
      await until(() => stored(series).some(({ timestampMs }) => timestampMs >= timeMs), {
        what: `${series} at ${timeMs} in the global store`,
        detail: () => [global, eu, us].map(({ process }) => `${process.name}:\n${process.output.tail()}`).join('\n'),
      });
    };
    // Sums count once all replicas have the whole window, and the global rule has read both regions.
    const filledMs = Date.now() + WINDOW_MS;
    await settleAll([untilStored(regionalSeries('eu'), 0), untilStored(regionalSeries('us'), 0)]);
    const fromMs = nextStep(Math.max(filledMs, Date.now() + STEP_MS));
    await untilStored(GLOBAL_SERIES, fromMs);

    const isA = (await clusterStatus(eu.url, 'eu-1'))?.elected?.replica === 'a';
    await (isA ? eu1.a : eu1.b).process.kill();
    await untilElected(eu.url, 'eu-1', isA ? 'b' : 'a');
    await untilStored(GLOBAL_SERIES, Date.now() - STEP_MS);

    await us.process.kill();
    // The other region gets ahead, so a sum that does not wait is wrong.
    await untilStored(regionalSeries('eu'), Date.now() + 2 * STEP_MS);
    await us.process.start();
    const toMs = nextStep(Date.now());
    await untilStored(GLOBAL_SERIES, toMs);

    const workers = [isA ? eu1.b : eu1.a, us1.a];
    const sums = stored(GLOBAL_SERIES).filter(({ timestampMs }) => timestampMs >= fromMs && timestampMs <= toMs);
    const expected = Array.from({ length: (toMs - fromMs) / STEP_MS + 1 }, async (_, step) => {
      const timestampMs = fromMs + step * STEP_MS;
      const rates = await Promise.all(workers.map((worker) => rateAt(worker, timestampMs)));
      const sum = rates.reduce((total, rate) => total + rate);
      return { timestampMs, value: expect.closeTo(sum, 8) };
    });
    expect(sums).toEqual(await Promise.all(expected));
    expect(new Set(sums.map(({ value }) => value)).size).toBeGreaterThan(1);
    expect(store.disorder).toEqual([]);
    expect(store.labels.toSorted()).toEqual(['__name__', 'job', 'region']);
  });
});

function nextStep(timeMs: number): number {
  return Math.ceil(timeMs / STEP_MS) * STEP_MS;
}

/** Asks a worker itself for the rate of its requests. */
async function rateAt({ url }: PrometheusPeer, timeMs: number): Promise<number> {
  const query = new URLSearchParams({ query: `sum(rate(requests_total[${WINDOW_MS}ms]))`, time: `${timeMs / 1000}` });
  const answer = await getJson(`${url}/api/v1/query?${query.toString()}`);
  return Number((answer as { data: { result: { value: [number, string] }[] } }).data.result[0]?.value[1]);
}
