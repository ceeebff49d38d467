import {
  launchPrometheus,
  launchTandem,
  launchVictoriaMetrics,
  launchVmagent,
  type Peer,
  type TandemPeer,
  tempDir,
  type VictoriaMetricsPeer,
} from '@tandem/testing';

import { Recording } from '../../../harness/data/recording.ts';
import { REPLICA_LABEL } from '../../../harness/data/samples.ts';
import { RecordingProxy } from '../../../harness/servers/recording-proxy.ts';
import { StampingTarget } from '../../../harness/servers/stamping-target.ts';
import { writeConfig } from '../../../harness/stage/backend.ts';
import { runAllSteps, withCleanup } from '../../../harness/stage/cleanup.ts';
import { withCompactEncoding } from '../../../harness/stage/compact-encoding.ts';
import { forwardTo } from '../../../harness/stage/pipeline.ts';
import { untilElected } from '../../../harness/stage/tandem-api.ts';
import { type Ports, scrapeConfig, type Sender, workerConfig } from './jobs.ts';

export const REPLICAS = ['a', 'b'] as const;

export interface MixedPair {
  readonly sender: Sender;
  readonly recording: Recording;
  readonly replicas: Readonly<Record<(typeof REPLICAS)[number], Peer>>;
}

/** The run has a Tandem of its own, because it kills it. */
export interface MixedStage {
  readonly target: StampingTarget;
  readonly store: VictoriaMetricsPeer;
  readonly tandem: TandemPeer;
  readonly pairs: Readonly<Record<Sender, MixedPair>>;
}

/** Registers something to be stopped at the end of the run. */
type Keep = <T extends { stop(): Promise<unknown> }>(one: T) => T;

export function withMixedStage<T>(use: (stage: MixedStage) => Promise<T>): Promise<T> {
  const ends: (() => unknown)[] = [];
  const keep: Keep = (one) => {
    ends.unshift(() => one.stop());
    return one;
  };
  return withCleanup(
    async () => use(await launchStage(keep)),
    () => runAllSteps(ends),
  );
}

/** Identifies a series by all its labels, since one pair may send it for several clusters. */
export function keyOf(labels: Readonly<Record<string, string>>): string {
  const set = Object.entries(labels).filter(([, value]) => value !== '');
  return JSON.stringify(Object.fromEntries(set.toSorted(([a], [b]) => (a < b ? -1 : 1))));
}

async function launchStage(keep: Keep): Promise<MixedStage> {
  const target = keep(await new StampingTarget().start());
  const store = keep(await launchVictoriaMetrics());
  const worker = keep(await launchPrometheus({ name: 'worker', config: JSON.stringify(workerConfig(target.port)) }));
  const tandem = keep(await launchTandem({ command: 'up', config: withCompactEncoding(forwardTo({ store })) }));
  const ports = { target: target.port, worker: worker.port, tandem: Number(new URL(tandem.url).port) };
  const pairs = {
    prometheus: await launchPair('prometheus', tandem, ports, keep),
    vmagent: await launchPair('vmagent', tandem, ports, keep),
  };
  return { target, store, tandem, pairs };
}

async function launchPair(sender: Sender, tandem: TandemPeer, ports: Ports, keep: Keep): Promise<MixedPair> {
  const recording = new Recording((labels) => keyOf({ ...labels, [REPLICA_LABEL]: '' }));
  const launch = async (replica: string): Promise<Peer> => {
    const ingestUrl = `${tandem.url}/api/v1/write`;
    const { writeUrl } = keep(await new RecordingProxy({ replica, ingestUrl, offsetMs: 0, recording }).start());
    const name = `${sender}-${replica}`;
    const config = scrapeConfig(sender, replica, ports);
    if (sender === 'prometheus') {
      const text = JSON.stringify({ ...config, remote_write: [{ url: writeUrl }] });
      return keep(await launchPrometheus({ name, config: text }));
    }
    const folder = tempDir(name);
    keep({ stop: () => folder.remove() });
    const file = await writeConfig(folder, JSON.stringify(config));
    // One queue keeps each series in order, and the proxy reads only snappy.
    const flags = [`-promscrape.config=${file}`, '-remoteWrite.queues=1', '-remoteWrite.forcePromProto'];
    return keep(await launchVmagent({ name, remoteWriteUrls: [writeUrl], flags }));
  };
  const a = await launch('a');
  await untilElected(tandem.url, sender, 'a', { intervalMs: 250 });
  return { sender, recording, replicas: { a, b: await launch('b') } };
}
