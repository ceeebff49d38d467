// The steps of docs/migrate/moving-over.md. One pair writes in all the old ways at once, and leaves them together.
import { writeFile } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { join } from 'node:path';

import {
  launchPrometheus,
  launchTandem,
  launchVictoriaMetrics,
  launchVmagent,
  runTandem,
  until,
} from '@tandem/testing';

import { HaTracker } from '../../harness/judge/store/ha-tracker.ts';
import { ClockTarget } from '../../harness/servers/clock-target.ts';
import { LoopbackServer, readBody } from '../../harness/servers/loopback-server.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { FAST_DISCOVERY, FAST_QUEUE } from '../../harness/stage/prometheus.ts';
import { exportSeries, queryMatrix } from '../../harness/stage/query.ts';
import { metric, untilElected, untilSeen } from '../../harness/stage/tandem-api.ts';
import { scrapeTimes } from '../../harness/data/samples.ts';

export const INTERVAL_MS = 1000;
const CLUSTER = 'team1';
const WITHOUT_REPLICA = { write_relabel_configs: [{ action: 'labeldrop', regex: 'replica' }] };

/** The simulated HA tracker in front of a real store. The URL names the replica, so that bodies can pass unchanged. */
class TrackerProxy extends LoopbackServer {
  readonly tracker = new HaTracker({ updateMs: 15_000, failoverMs: 3_600_000 });
  readonly #storeUrl: string;

  constructor(storeUrl: string) {
    super();
    this.#storeUrl = storeUrl;
  }

  protected async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = await readBody(request);
    const replica = new URL(request.url ?? '', this.url).searchParams.get('replica');
    if (replica !== null && !this.tracker.passes(replica, Date.now())) return void response.writeHead(202).end();
    const headers = { 'content-type': 'application/x-protobuf', 'content-encoding': 'snappy' };
    const answer = await fetch(`${this.#storeUrl}/api/v1/write`, { method: 'POST', headers, body });
    response.writeHead(answer.status).end(await answer.text());
  }
}

/** Both ends are included. */
export interface Phase {
  readonly fromMs: number;
  readonly toMs: number;
}

export interface Move {
  /** The timestamps of `up` in replica a and in each store, with any repeats. */
  readonly times: Readonly<Record<'a' | 'shadow' | 'victoria' | 'tracker' | 'vmagent', readonly number[]>>;
  readonly whole: Phase;
  readonly trial: Phase;
  /** The time in which nothing but Tandem wrote to the stores. */
  readonly moved: Phase;
}

/** @param running receives each server, for the caller to stop */
export async function moveOverAndBack(running: { stop(): Promise<unknown> }[]): Promise<Move> {
  const started = async <T extends (typeof running)[number]>(starting: Promise<T>): Promise<T> => {
    const server = await starting;
    running.push(server);
    return server;
  };
  const exporter = await started(new ClockTarget(4).start());
  const shadow = await started(new Recorder().start());
  const behindRelay = await started(new Recorder().start());
  const victoria = await started(launchVictoriaMetrics({ flags: [`-dedup.minScrapeInterval=${INTERVAL_MS}ms`] }));
  // On a busy machine one writer can be a whole interval behind the other, for which the page asks for this window.
  const config = 'storage: { tsdb: { out_of_order_time_window: 10m } }';
  const behindTracker = await started(launchPrometheus({ config, flags: ['--web.enable-remote-write-receiver'] }));
  const proxy = await started(new TrackerProxy(behindTracker.url).start());
  const relay = await started(
    launchVmagent({
      remoteWriteUrls: [behindRelay.writeUrl],
      flags: [
        `-streamAggr.dedupInterval=${INTERVAL_MS}ms`,
        '-streamAggr.dropInputLabels=replica',
        '-remoteWrite.forcePromProto',
      ],
    }),
  );
  const relayUrl = `${relay.url}/api/v1/write`;
  const tandem = await started(launchTandem({ command: 'up', config: tandemConfig({ shadow: shadow.writeUrl }) }));

  const replicaConfig = (replica: string, ...ways: readonly ('old' | 'tandem')[]): string => {
    const entries = {
      old: [
        { url: victoria.writeUrl, ...WITHOUT_REPLICA },
        { url: `${proxy.writeUrl}?replica=${replica}`, ...WITHOUT_REPLICA },
        { url: relayUrl },
      ],
      tandem: [{ url: `${tandem.url}/api/v1/write` }],
    };
    return JSON.stringify({
      global: { scrape_interval: `${INTERVAL_MS}ms`, external_labels: { cluster: CLUSTER, replica } },
      scrape_configs: [{ job_name: 'node', static_configs: [{ targets: [`127.0.0.1:${exporter.port}`] }] }],
      remote_write: ways.flatMap((way) => entries[way]).map((entry) => ({ ...entry, queue_config: FAST_QUEUE })),
    });
  };
  const launchReplica = (name: string) =>
    started(launchPrometheus({ name, config: replicaConfig(name, 'old'), flags: FAST_DISCOVERY }));
  const forwardTo = async (stores: Readonly<Record<string, string>>): Promise<void> => {
    await writeFile(join(tandem.dir, 'up.yaml'), tandemConfig({ shadow: shadow.writeUrl, ...stores }));
    const response = await fetch(`${tandem.url}/-/reload`, { method: 'POST' });
    const answer = await response.text();
    if (!response.ok) throw new Error(`cannot reload Tandem: ${answer}`);
  };
  const stored = async () => {
    await victoria.flush();
    return {
      victoria: (await exportSeries(victoria.url, 'up')).flatMap(({ timestamps }) => timestamps),
      tracker: await timesIn(behindTracker.url),
      vmagent: scrapeTimes(behindRelay.samples(CLUSTER)),
    };
  };
  /** Waits until every store has a sample from after the next two intervals, and returns those intervals. */
  const flow = async (): Promise<Phase> => {
    const fromMs = Date.now();
    const toMs = fromMs + 2 * INTERVAL_MS;
    const hasArrived = async (): Promise<boolean> =>
      Date.now() > toMs && Object.values(await stored()).every((times) => Math.max(...times) > toMs);
    await until(hasArrived, { what: 'new samples in every store', intervalMs: 500 });
    return { fromMs, toMs };
  };
  const untilDelivered = async (): Promise<void> => {
    for (const target of ['victoria', 'tracker', 'vmagent']) {
      await until(async () => (await metric(tandem.url, 'tandem_forward_samples_total', { target })) > 0, {
        what: `samples from Tandem at ${target}`,
      });
    }
  };

  const a = await launchReplica('a');
  await until(() => proxy.tracker.elected === 'a', { what: 'the tracker’s election' });
  const b = await launchReplica('b');
  const { fromMs } = await flow();

  // The trial. Tandem first elects the replica that the tracker has not, which the pin corrects.
  await b.reload(replicaConfig('b', 'old', 'tandem'));
  await untilElected(tandem.url, CLUSTER, 'b');
  await a.reload(replicaConfig('a', 'old', 'tandem'));
  await untilSeen(tandem.url, CLUSTER, 'a');
  await runTandem(['ha', 'pin', CLUSTER, 'a', '--why=cut-over', '--config.file=up.yaml'], { cwd: tandem.dir });
  await untilElected(tandem.url, CLUSTER, 'a');
  await flow();
  const trial = await flow();

  // The cut-over.
  const oldAddresses = { victoria: victoria.writeUrl, tracker: proxy.writeUrl, vmagent: relayUrl };
  await forwardTo(oldAddresses);
  await untilDelivered();
  await flow();
  await b.reload(replicaConfig('b', 'tandem'));
  await a.reload(replicaConfig('a', 'tandem'));
  await flow();
  await forwardTo({ ...oldAddresses, vmagent: behindRelay.writeUrl });
  await flow();
  const moved = await flow();

  // The way back.
  await forwardTo(oldAddresses);
  await flow();
  await a.reload(replicaConfig('a', 'old', 'tandem'));
  await b.reload(replicaConfig('b', 'old', 'tandem'));
  const both = await flow();
  await until(() => shadow.newestScrapeMs(CLUSTER) > both.toMs, { what: 'Tandem without a lag' });
  await forwardTo({});
  await b.reload(replicaConfig('b', 'old'));
  await a.reload(replicaConfig('a', 'old'));
  const { toMs } = await flow();

  const times = { ...(await stored()), shadow: scrapeTimes(shadow.samples(CLUSTER)), a: await timesIn(a.url) };
  return { times, whole: { fromMs, toMs }, trial, moved };
}

function tandemConfig(stores: Readonly<Record<string, string>>): string {
  const targets = Object.entries(stores).map(([name, url]) => ({ name, url }));
  return JSON.stringify({
    web: { enable_lifecycle: true },
    stream: { partitions: 1 },
    dedup: { replica_label: 'replica' },
    forward: { targets },
  });
}

async function timesIn(prometheusUrl: string): Promise<readonly number[]> {
  const series = await queryMatrix(prometheusUrl, 'up[1h]');
  return series.flatMap(({ values }) => values.map(([seconds]) => Math.round(seconds * 1000)));
}
