import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { launchPrometheus, launchTandem, type Peer, prometheus3, runTandem, type TandemPeer } from '@tandem/testing';

import { REPLICA_LABEL } from '../../../harness/data/samples.ts';
import { TcpProxy } from '../../../harness/servers/tcp-proxy.ts';
import { runAllSteps, settleAll, withCleanup } from '../../../harness/stage/cleanup.ts';
import { withCompactEncoding } from '../../../harness/stage/compact-encoding.ts';
import { FAST_DISCOVERY } from '../../../harness/stage/prometheus.ts';
import { untilElected, untilSeen } from '../../../harness/stage/tandem-api.ts';
import { CLUSTER, type Plan, WEB, WITHOUT } from './plan.ts';
import { Pods } from './pods.ts';

/** Another program that aggregates what the pair sends, and goes through the same faults. */
export interface Rival {
  readonly name: string;
  /** Starts it, with a store of its own to write to. */
  launch(writeUrl: string): Promise<Pick<Peer, 'url' | 'process'> & { stop(): Promise<unknown> }>;
}

/** Tandem or a rival. */
export interface Aggregator extends Pick<Peer, 'process'> {
  readonly name: string;
  readonly store: Peer;
  /** The pair's way to it. */
  readonly network: TcpProxy;
}

export interface Stage {
  readonly plan: Plan;
  readonly pods: Pods;
  /** The replica that is elected first. */
  readonly elected: Peer;
  readonly tandem: TandemPeer;
  readonly raw: Peer;
  readonly reduced: Peer;
  /** Tandem is the first. */
  readonly aggregators: readonly Aggregator[];
  /** Reloads Tandem with one entry for each selector. */
  reload(selectors: readonly string[]): Promise<void>;
  /** Runs a command on Tandem's configuration, and returns what it has printed. */
  command(...args: readonly string[]): Promise<string>;
  /** Replays the log into an empty store that takes the place of the reduced one, and returns that store. */
  replay(): Promise<Peer>;
}

/** Registers something to be stopped at the end of the run. */
type Keep = <T extends { stop(): Promise<unknown> }>(one: T) => T;

const STORE_FLAGS = ['--web.enable-remote-write-receiver', '--enable-feature=promql-extended-range-selectors'];

export function withStage<T>(plan: Plan, rivals: readonly Rival[], use: (stage: Stage) => Promise<T>): Promise<T> {
  const ends: (() => unknown)[] = [];
  const keep: Keep = (one) => {
    ends.unshift(() => one.stop());
    return one;
  };
  return withCleanup(
    async () => use(await launchStage(plan, rivals, keep)),
    () => runAllSteps(ends),
  );
}

async function launchStage(plan: Plan, rivals: readonly Rival[], keep: Keep): Promise<Stage> {
  await prometheus3.acquire();
  const launchStore = async (name: string) => keep(await launchPrometheus({ name, config: '{}', flags: STORE_FLAGS }));
  const networkTo = async ({ url }: Pick<Peer, 'url'>) => keep(await new TcpProxy().start(Number(new URL(url).port)));
  const [raw, reduced] = await settleAll([launchStore('raw'), launchStore('reduced')]);
  const tandem = keep(await launchTandem({ command: 'up', config: tandemConfig(plan, raw, reduced, [WEB]) }));
  const aggregators = [{ name: 'Tandem', process: tandem.process, store: reduced, network: await networkTo(tandem) }];
  for (const rival of rivals) {
    const store = await launchStore(`store of ${rival.name}`);
    const peer = keep(await rival.launch(writeUrlOf(store)));
    aggregators.push({ name: rival.name, process: peer.process, store, network: await networkTo(peer) });
  }
  const pods = keep(await new Pods(plan).start());
  const launchReplica = async (name: string) => {
    const config = replicaConfig(plan, name, pods, aggregators);
    // A replica that stops does not wait for a receiver that is out of reach.
    const flags = [...FAST_DISCOVERY, '--storage.remote.flush-deadline=1s'];
    return keep(await launchPrometheus({ name, config, flags }));
  };
  const elected = await launchReplica('a');
  await untilElected(tandem.url, CLUSTER, 'a');
  await launchReplica('b');
  await untilSeen(tandem.url, CLUSTER, 'b');

  const run = async (file: string, args: readonly string[]): Promise<string> => {
    const { exit, output } = await runTandem([...args, `--config.file=${file}`], { cwd: tandem.dir });
    if (exit.code !== 0) throw new Error(`cannot run tandem ${args.join(' ')}: ${output}`);
    return output;
  };
  const reload: Stage['reload'] = async (selectors) => {
    await writeFile(join(tandem.dir, 'up.yaml'), tandemConfig(plan, raw, reduced, selectors));
    const response = await fetch(`${tandem.url}/-/reload`, { method: 'POST' });
    if (!response.ok) throw new Error(`cannot reload Tandem: ${await response.text()}`);
  };
  const replay: Stage['replay'] = async () => {
    const store = await launchStore('replayed');
    await writeFile(join(tandem.dir, 'replay.yaml'), tandemConfig(plan, raw, store, [WEB]));
    await run('replay.yaml', ['replay', '--target=reduced', '--from=1h']);
    return store;
  };
  const command: Stage['command'] = (...args) => run('up.yaml', args);
  return { plan, pods, elected, tandem, raw, reduced, aggregators, reload, command, replay };
}

function writeUrlOf({ url }: Pick<Peer, 'url'>): string {
  return `${url}/api/v1/write`;
}

function tandemConfig(
  { dedup, aggregateMs, isCompact }: Plan,
  raw: Peer,
  reduced: Peer,
  selectors: readonly string[],
): string {
  const aggregate = selectors.map((selector) => ({ match: [selector], without: WITHOUT }));
  const targets = [
    { name: 'raw', url: writeUrlOf(raw) },
    { name: 'reduced', url: writeUrlOf(reduced), aggregate_interval: `${aggregateMs}ms`, aggregate },
  ];
  const own = JSON.stringify({ web: { enable_lifecycle: true }, dedup, forward: { targets } });
  return isCompact === true ? withCompactEncoding(own) : own;
}

function replicaConfig(plan: Plan, replica: string, pods: Pods, aggregators: readonly Aggregator[]): string {
  return JSON.stringify({
    global: {
      scrape_interval: `${plan.scrapeMs}ms`,
      scrape_native_histograms: true,
      external_labels: { cluster: CLUSTER, [REPLICA_LABEL]: replica },
    },
    scrape_configs: [{ job_name: 'pods', http_sd_configs: [{ url: pods.discoveryUrl, refresh_interval: '1s' }] }],
    remote_write: aggregators.map(({ name, network }) => ({
      url: writeUrlOf(network),
      queue_config: plan.queue,
      metadata_config: plan.metadata,
      // Only Tandem is asked about native histograms.
      send_native_histograms: name.startsWith('Tandem'),
    })),
  });
}
