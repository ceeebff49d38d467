import {
  launchNodeExporter,
  launchVictoriaMetrics,
  type Peer,
  type TandemPeer,
  until,
  type VictoriaMetricsPeer,
} from '@tandem/testing';

import { Recorder } from './recorder.ts';
import { completeUntil } from './samples.ts';
import { storedSamples } from './query.ts';

/** A failover takes seconds, but a replica that waits for the CPU does not count as dead. */
export const FAILOVER_TIMEOUT_MS = 8000;

export const SPREAD_CLUSTER = 'spread';
export const SPREAD = `spread: [{ cluster: ${SPREAD_CLUSTER}, shards: 4 }]`;

/** The scrape target and the two remote-write targets around Tandem. */
export interface Surroundings {
  readonly exporter: Peer;
  readonly store: VictoriaMetricsPeer;
  readonly recorder: Recorder;
  stop(): Promise<void>;
}

export async function launchSurroundings(): Promise<Surroundings> {
  const exporter = await launchNodeExporter();
  const store = await launchVictoriaMetrics();
  const recorder = await new Recorder().start();
  return {
    exporter,
    store,
    recorder,
    stop: async () => {
      await Promise.all([exporter.stop(), store.stop(), recorder.stop()]);
    },
  };
}

export interface Stage extends Surroundings {
  /** These two may be the same process. */
  readonly ingest: TandemPeer;
  readonly dedup: TandemPeer;
}

/** Configures fast elections, and the store and the recorder as targets. */
export function pipelineConfig({ store, recorder }: Surroundings): string {
  return `
dedup:
  update_timeout: 1s
  update_timeout_jitter: 0s
  failover_timeout: ${FAILOVER_TIMEOUT_MS}ms
forward:
  targets:
    - { name: victoria, url: "${store.writeUrl}" }
    - { name: recorder, url: "${recorder.writeUrl}" }
`;
}

/** Waits until both targets have all of a cluster's scrapes up to `afterMs`. */
export async function untilDelivered(
  { store, recorder }: Surroundings,
  cluster: string,
  afterMs: number,
): Promise<void> {
  const what = (target: string): string =>
    `a scrape of ${cluster} after ${new Date(afterMs).toISOString()} at ${target}`;
  await until(() => completeUntil(recorder.samples(cluster)) > afterMs, { what: what('the recorder') });
  const newestStoredMs = async (): Promise<number> => {
    await store.flush();
    return completeUntil(await storedSamples(store.url, cluster));
  };
  await until(async () => (await newestStoredMs()) > afterMs, { what: what('the store'), intervalMs: 200 });
}
