import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { launchNullSink, type NullSink } from '@tandem/system-tests/harness/servers/null-sink';
import { launchTandem, launchVmagent, type Peer, tempDir, vmagent150 } from '@tandem/testing';

export const WITHOUT = ['pod', 'instance'] as const;
export const INTERVAL = '30s';

const COUNTERS = '.+_(total|sum|count|bucket)';
const OF_PROMETHEUS = 'up|scrape_.+';

interface Launched extends Pick<Peer, 'url' | 'process'> {
  stop(): Promise<unknown>;
}

/** A program that aggregates what the pairs send, and writes to a sink of its own. */
export interface Aggregating {
  readonly name: string;
  readonly pid: number;
  readonly writeUrl: string;
  readonly sink: NullSink;
  stop(): Promise<void>;
}

/** @param script the command of another build */
export function aggregatingTandem(name: string, script?: string): Promise<Aggregating> {
  return withSink(name, (url) => {
    const store = { url, aggregate_interval: INTERVAL, aggregate: [{ match: ['{job=~".+"}'], without: WITHOUT }] };
    return launchTandem({ command: 'up', config: JSON.stringify({ forward: { targets: [store] } }), script });
  });
}

/** It deduplicates and aggregates the same series as Tandem. It passes on the others from both replicas. */
export async function aggregatingVmagent(): Promise<Aggregating> {
  await vmagent150.acquire();
  const shared = {
    interval: INTERVAL,
    dedup_interval: INTERVAL,
    without: WITHOUT,
    drop_input_labels: ['__replica__'],
    keep_metric_names: true,
  };
  const aggregations = [
    { ...shared, match: `{__name__=~"${COUNTERS}"}`, outputs: ['total_prometheus'] },
    { ...shared, match: `{__name__!~"${COUNTERS}|${OF_PROMETHEUS}",quantile=""}`, outputs: ['sum_samples'] },
  ];
  return withSink('vmagent', async (url) => {
    const folder = tempDir('stream-aggregation');
    const file = join(folder.path, 'aggregations.yml');
    await writeFile(file, JSON.stringify(aggregations));
    const flags = [`-streamAggr.config=${file}`, '-remoteWrite.forcePromProto'];
    const peer = await launchVmagent({ dir: folder.path, remoteWriteUrls: [url], flags });
    return { ...peer, stop: () => peer.stop().then(() => folder.remove()) };
  });
}

async function withSink(name: string, launch: (sinkUrl: string) => Promise<Launched>): Promise<Aggregating> {
  const sink = await launchNullSink();
  const peer = await launch(sink.writeUrl);
  const stop = async (): Promise<void> => {
    await peer.stop();
    await sink.stop();
  };
  return { name, sink, stop, pid: peer.process.pid, writeUrl: `${peer.url}/api/v1/write` };
}
