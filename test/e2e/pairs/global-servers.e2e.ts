// One global Prometheus federates from a worker that never fails, and another from a Tandem behind that worker's pair.
import type { IncomingMessage, ServerResponse } from 'node:http';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import {
  launchPrometheus,
  launchTandem,
  prometheus3,
  type PrometheusPeer,
  type TandemPeer,
  until,
  untilPasses,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { LoopbackServer, serveMetrics } from '../../harness/servers/loopback-server.ts';
import { FAST_DISCOVERY, FAST_QUEUE, launchReplica } from '../../harness/stage/prometheus.ts';
import { queryMatrix } from '../../harness/stage/query.ts';
import { clusterStatus } from '../../harness/stage/tandem-api.ts';

const SELECTOR = '{job="node"}';
const CONFIG = `
stream: { partitions: 2 }
dedup: { update_timeout: 1s, update_timeout_jitter: 0s, failover_timeout: 3s }
`;

/** Its pods come and go. `clock_total` differs at each scrape, so a sample with a wrong timestamp shows. */
class Exporter extends LoopbackServer {
  pods: readonly string[] = ['first', 'steady'];

  protected handle(_request: IncomingMessage, response: ServerResponse): undefined {
    const pods = this.pods.map((pod) => `pod_info{pod="${pod}"} 1\n`);
    serveMetrics(response, `clock_total ${Date.now()}\nundefined_ratio NaN\n${pods.join('')}`);
  }
}

/** It scrapes more often than the workers, so it gets most samples twice. */
function launchGlobal(name: string, url: string): Promise<PrometheusPeer> {
  const job = {
    job_name: 'federate',
    honor_labels: true,
    metrics_path: '/federate',
    params: { 'match[]': [SELECTOR] },
    scrape_interval: '500ms',
    scrape_protocols: ['PrometheusProto'],
    static_configs: [{ targets: [new URL(url).host] }],
    metric_relabel_configs: [{ action: 'labeldrop', regex: '__replica__' }],
  };
  return launchPrometheus({ name, config: JSON.stringify({ scrape_configs: [job] }), flags: FAST_DISCOVERY });
}

/** Returns each stored sample as its series, time and value. The external label is left out, which workers do not store. */
async function samplesAt({ url }: PrometheusPeer): Promise<readonly { series: string; atMs: number; text: string }[]> {
  return (await queryMatrix(url, `${SELECTOR}[1h]`)).flatMap(({ metric, values }) =>
    values.map(([seconds, value]) => {
      const series = JSON.stringify({ ...metric, cluster: undefined });
      return { series, atMs: seconds * 1000, text: `${series} ${seconds} ${value}` };
    }),
  );
}

/** Returns the sorted series of one answer of `/federate`, without the replica label. */
async function servedAt(url: string): Promise<readonly string[]> {
  const text = await (await fetch(`${url}/federate?match[]=${encodeURIComponent(SELECTOR)}`)).text();
  const sorted = (labels: string): readonly string[] =>
    labels
      .split(',')
      .filter((label) => !label.startsWith('__replica__'))
      .sort();
  return Array.from(
    text.matchAll(/^(\w+)\{(.*)\} /gmu),
    ([, name, labels = '']) => `${name} ${sorted(labels).join()}`,
  ).sort();
}

const describeWith = await requires(prometheus3);

describeWith('a global Prometheus that scrapes Tandem without any setting', () => {
  const running: { stop(): Promise<unknown> }[] = [];
  let exporter: Exporter;
  let tandem: TandemPeer;
  let dying: PrometheusPeer;
  let worker: PrometheusPeer;
  let ofWorker: PrometheusPeer;
  let ofTandem: PrometheusPeer;

  const started = async <T extends { stop(): Promise<unknown> }>(starting: Promise<T>): Promise<T> => {
    const one = await starting;
    running.push(one);
    return one;
  };
  const launchWorker = (replica: string): Promise<PrometheusPeer> =>
    started(
      launchReplica({
        packaged: false,
        externalLabels: { cluster: 'prod', __replica__: replica },
        jobs: { node: exporter.port },
        remoteWrite: [{ url: `${tandem.url}/api/v1/write`, queue_config: FAST_QUEUE }],
      }),
    );
  const untilElected = (replica: string): Promise<unknown> =>
    until(async () => (await clusterStatus(tandem.url, 'prod'))?.elected?.replica === replica, {
      what: `the election of ${replica}`,
    });

  /** Waits until both serve the exporter's pods, and both global servers have two new samples of every series. */
  const untilAgreed = async (): Promise<void> => {
    const fromMs = Date.now();
    await untilPasses('the same series', async () => {
      const [ours, theirs] = await Promise.all([servedAt(tandem.url), servedAt(worker.url)]);
      expect(theirs.flatMap((series) => /pod="(\w+)"/u.exec(series)?.[1] ?? [])).toEqual(exporter.pods.toSorted());
      expect(ours).toEqual(theirs);
      for (const global of [ofTandem, ofWorker]) {
        const fresh = (await samplesAt(global)).filter(({ atMs }) => atMs > fromMs);
        const rated = [...Map.groupBy(fresh, ({ series }) => series).values()].filter(({ length }) => length > 1);
        expect(rated.length).toBeGreaterThanOrEqual(theirs.length);
      }
    });
  };

  beforeAll(async () => {
    exporter = await started(new Exporter().start());
    tandem = await started(launchTandem({ command: 'up', config: CONFIG }));
    dying = await launchWorker('a');
    await untilElected('a');
    worker = await launchWorker('b');
    [ofWorker, ofTandem] = await Promise.all([
      started(launchGlobal('of-worker', worker.url)),
      started(launchGlobal('of-tandem', tandem.url)),
    ]);
  });
  afterAll(async () => {
    for (const one of running.toReversed()) await one.stop();
  });

  test('gets what a worker serves, through a failover, a restart and series that come and go', async () => {
    await untilAgreed();
    exporter.pods = ['second', 'steady'];
    await untilAgreed();

    await dying.process.kill();
    await untilElected('b');
    exporter.pods = ['third', 'steady'];
    await untilAgreed();

    exporter.pods = ['first', 'steady'];
    await tandem.process.restart();
    await untilAgreed();

    const [ours, theirs] = await Promise.all([samplesAt(ofTandem), samplesAt(ofWorker)]);
    expect(new Set(ours.map(({ series }) => series))).toEqual(new Set(theirs.map(({ series }) => series)));
    // The killed replica starts again, so that the test can query its own storage for the samples that it has sent.
    await tandem.process.kill();
    await dying.process.restart();
    const scraped = new Set([...(await samplesAt(dying)), ...(await samplesAt(worker))].map(({ text }) => text));
    expect(ours.filter(({ text }) => !scraped.has(text))).toEqual([]);
    for (const { url } of [ofTandem, ofWorker]) {
      const metrics = await (await fetch(`${url}/metrics`)).text();
      const refused = metrics.match(
        /^prometheus_target_scrapes_sample_(?:duplicate_timestamp|out_of_order)_total .*/gmu,
      );
      expect(refused?.map((line) => line.split(' ')[1])).toEqual(['0', '0']);
    }
  });
});
